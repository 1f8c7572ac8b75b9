/* interpolate.h - replaces variables in a compose file. Pure.
 *
 *	$NAME ${NAME}		its value; nothing if it is not set
 *	${NAME:-text}		text if it is not set or empty
 *	${NAME-text}		text if it is not set
 *	${NAME:?text}		an error with text if it is not set or empty
 *	${NAME?text}		an error with text if it is not set
 *	${NAME:+text}		text if it is set and not empty, else nothing
 *	${NAME+text}		text if it is set, else nothing
 *	$$			a plain $
 *
 * text ends at its }. It is only interpolated if it contains another ${, as in the Compose
 * Specification: docker's stacks keep a plain $ there. NAME is [A-Za-z_][A-Za-z0-9_]*. Anything
 * else after a $ is an error. Source: docker/cli cli/compose/template.
 *
 * In Compose's dialect text is always interpolated, its braces pair up, and it has one line. A $
 * that begins no variable is plain. Source: compose-spec/compose-go, the package template.
 */
#ifndef SB_STACK_INTERPOLATE_H
#define SB_STACK_INTERPOLATE_H
#include "base/buf.h"
#include "base/err.h"

enum {
	INTERPOLATE_NAME_MAX = 255,
	INTERPOLATE_DEPTH_MAX = 16,	/* levels of ${ in texts */
	INTERPOLATE_USE_MAX = 1024,	/* interpolate_next omits a longer text */
};

/* Whose meaning a file has: that of `docker stack deploy`, or of `docker compose`. */
enum dialect { DIALECT_STACK, DIALECT_COMPOSE };

struct variables {
	void *context;
	const char *(*get)(void *context, const char *name);	/* returns NULL if not set */
	enum dialect dialect;
};

/*
 * Appends text to out with its variables replaced. *unset: the first variable that is not set and
 * has no default, else the empty slice. 0, or ERR_INVALID with msg. The caller checks whether out
 * is full.
 */
int interpolate(const struct variables *vars, struct slice text, struct buf *out,
		struct slice *unset, struct errmsg *msg);

struct interpolate_use {
	struct slice name;
	int colon;	/* an empty value counts as not set */
	char kind;	/* '-', '?', '+', or 0 */
	struct slice text;
};

/* Gives the next variable in Compose's dialect, also one in another's text, and moves *rest on.
 * Returns 0 at the end. */
int interpolate_next(struct slice *rest, struct interpolate_use *use);
#endif
