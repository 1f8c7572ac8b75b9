/* command_words.h - splits a command that is one text into its words, as Compose does. Pure.
 *
 * Unlike in words_split, # begins no comment, and \n and \t outside single quotes are a line break
 * and a tab. `...` and $(...) stay in their word as they are written. A shell's operator outside
 * quotes ends the command. Source: mattn/go-shellwords 1.0.17.
 */
#ifndef SB_APPLETS_STACK_LOAD_COMMAND_WORDS_H
#define SB_APPLETS_STACK_LOAD_COMMAND_WORDS_H
#include "applets/lib/model/table.h"
#include "base/arena.h"
#include "base/err.h"

struct command_words {
	struct strings words;
	struct slice dropped; /* the text from the first of ; & | < and >; else empty */
};

/* The words live in a. 0; ERR_INVALID: a quote is not closed, or a backslash ends the text;
 * ERR_LIMIT: more than MODEL_LIST_MAX words. */
[[nodiscard]] int command_words_split(struct arena *a, struct slice text, struct command_words *out,
				      struct errmsg *msg);
#endif
