/* stack_render.h - converts a compose file to the lines of the golden files. Pure. */
#ifndef SB_UNIT_STACK_RENDER_H
#define SB_UNIT_STACK_RENDER_H
#include "applets/stack/load/load.h"
#include "base/buf.h"

/*
 * Loads text as the stack "S" from the file "F" in /dir. The environment is HOME=/home/me, TAG=1.2,
 * EMPTY=, PORT=8080, N=3, YES=true, SECRET=a$b; the only readable file is /dir/web.env.
 * tools/docker-specs uses the same values with docker's client.
 */
int stack_load_test(struct arena *a, struct slice text, struct slice over, struct stack *stack,
		    struct errmsg *msg);	/* over: a second file, unless it is empty */

/* The same, but a service's refusals only go to stack->faults, so that its spec can be compared. */
int stack_load_despite_refusals(struct arena *a, struct slice text, struct slice over,
				struct stack *stack, struct errmsg *msg);

extern const char stack_env_file[];	/* content of /dir/web.env */

/*
 * Loads text as above and adds to out a line for each
 *	warning TEXT
 *	external NAME
 *	secret JSON, config JSON	("external secret JSON")
 *	network JSON
 *	service JSON
 * or the one line "error TEXT".
 */
void stack_render(struct slice text, struct buf *out);
void stack_render_as(enum dialect dialect, struct slice text, struct slice over, struct buf *out);
/* Loads with stack_load_despite_refusals, and begins with a line "refused TEXT" for each. */
void stack_render_despite_refusals(struct slice text, struct buf *out);

/* Returns the error of a text, or "" if it loads; in a static buffer. */
const char *stack_error(const char *text);
#endif
