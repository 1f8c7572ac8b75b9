/* environment.h - files of environment variables, for --env-file and env_file. Pure.
 *
 * Docker's form (docker/cli pkg/kvfile): a line is NAME=value, or NAME for the value that the
 * caller has. There are no quotes and no variables, and # begins a comment only at a line's start.
 * Blanks before a name and a byte order mark at the file's start do not count.
 */
#ifndef SB_APPLETS_SPEC_ENVIRONMENT_H
#define SB_APPLETS_SPEC_ENVIRONMENT_H
#include "base/arena.h"
#include "base/err.h"
#include "base/slice.h"

struct environment {
	struct slice rest;	/* the file's text; then what is still to be read */
	unsigned line;		/* start with 0 */
};

/* 1 with the next line that is not empty, 0 at the end, or ERR_INVALID with msg: no name, a blank
 * in it, or a NUL. value->data is NULL when there is no '='. */
int environment_next(struct environment *e, struct slice *name, struct slice *value,
		     struct errmsg *msg);
/* "name=value" in a, of any length. */
const char *environment_join(struct arena *a, struct slice name, struct slice value);
#endif
