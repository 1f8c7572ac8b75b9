/* dotenv.h - reads an env file as Compose does. Pure.
 *
 *	NAME=text # comment	also "export NAME=", "NAME = " and "NAME: "; with variables
 *	NAME="text"		with variables and escapes such as \n; it may have several lines
 *	NAME='text'		as it is, except for \'; it may have several lines
 *	NAME			the value from outside, if there is any
 *
 * Only LF ends a line. Source: compose-spec/compose-go, the package dotenv.
 *
 * docs/reference/compose-files.md says how a stack's env_file differs.
 */
#ifndef SB_STACK_DOTENV_H
#define SB_STACK_DOTENV_H
#include "applets/stack/load/interpolate.h"
#include "base/map.h"
#include "applets/lib/model/table.h"

enum {
	/* limit for all of a file's values together, since each may repeat the earlier ones */
	DOTENV_BYTES_MAX = 8 << 20,
	DOTENV_WARNINGS_MAX = 100, /* more than a user reads */
};

#define DOTENV_CR "a CR does not end a line: save the file with LF or CRLF"

struct dotenv {
	struct arena *arena; /* for all results */
	const char *path; /* for messages */
	struct variables outside; /* these take precedence over the file's own variables */
	struct map *values; /* name -> char *; may have the values of earlier files */
	struct map *lines; /* name -> unsigned *: where it was last set; may be NULL */
	/* name -> struct strings *: the other variables that this variable's value refers to; may
	 * be NULL */
	struct map *ingredients;
	struct strings warnings; /* "PATH:LINE: what" */
	size_t bytes; /* of all values so far */
};

/* Adds the variables of a file's text. 0, or ERR_INVALID or ERR_LIMIT with msg "PATH:LINE: why".
 * No message contains a value. */
[[nodiscard]] int dotenv_read(struct dotenv *d, struct slice text, struct errmsg *msg);
/* Returns a copy of an env file's text in which each unused or commented-out entry is replaced by a
 * comment; in a. dotenv_read must have accepted the text. An entry is used if Compose itself reads
 * it, or its name is a word in one of `users` or in a later entry that is used. Adds the used
 * entries to `users`. */
struct slice dotenv_omit_unused(struct arena *a, struct slice text, struct strings *users);
/* Returns the number of the first line with a CR inside its text, or 0. */
unsigned dotenv_find_cr(struct slice text);
#endif
