/* words.h - splits command lines and lists such as "a=1,b=2". Pure. */
#ifndef SB_APPLETS_CLI_WORDS_H
#define SB_APPLETS_CLI_WORDS_H
#include "base/arena.h"
#include "base/err.h"
#include "applets/lib/model/table.h"

/*
 * Splits a text into words like Docker (google/shlex): blanks and line breaks separate words; '...'
 * keeps everything; "..." keeps everything but \, which makes the next character literal, as it
 * does outside quotes; a word that begins with # starts a comment. 0, ERR_INVALID (an unclosed
 * quote, or a \ at the end) or ERR_LIMIT (more than MODEL_LIST_MAX words), with msg. The words are
 * in a.
 */
int words_split(struct arena *a, struct slice text, struct strings *out, struct errmsg *msg);

/* Splits one line of CSV (RFC 4180): a field may be quoted, with quotes inside it doubled. 0;
 * ERR_INVALID (an unclosed quote, text after a quoted field) or ERR_LIMIT, with msg. */
int words_csv(struct arena *a, const char *text, struct strings *out, struct errmsg *msg);

/* Returns 1 if the list, whose words have one blank between them, has this word. */
int words_have(const char *list, struct slice word);

/* Splits "key=value" ("key" has an empty value). Returns the key in a; *value points into text. */
const char *words_key(struct arena *a, const char *text, const char **value);

/* Writes "key=value" texts as the member `key`, an object. If a key occurs twice, the last value
 * counts. */
void words_put_pairs(struct json_writer *w, const char *key, const struct strings *pairs);
/* Returns text quoted as one word of a shell, in a: 'it'\''s'. */
const char *words_quote(struct arena *a, const char *text);
#endif
