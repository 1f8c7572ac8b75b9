/* stack_reading.h - reads the part of the swarm that the plans for one stack need. Pure.
 *
 * The manager filters each list (applets/manager/api/near.h). A list may still include objects of
 * others, so a caller must not assume that a listed object belongs to the stack.
 */
#ifndef SB_APPLETS_STACK_DEPLOY_STACK_READING_H
#define SB_APPLETS_STACK_DEPLOY_STACK_READING_H
#include <stdbool.h>
#include "applets/stack/deploy/plan.h"

struct stack_reading {
	const char *name;
	/* the stack to deploy: objects with the same names are listed, whatever their stack; may be
	 * empty */
	const struct stack *wanted;
	struct strings keys; /* also lists other projects' services with these keys and mounts */
	bool is_for_changes; /* changes.h needs the configs' content, and the names of all ids */
};

/* Reads the stack's part of the swarm into *state. Errors are those of cli_get. */
[[nodiscard]] int stack_reading_get(struct cli *cli, const struct stack_reading *r,
				    struct plan_state *state, struct errmsg *msg);
/* Sends the requests of stack_reading_get in advance (lib/cli/prefetch.h). */
void stack_reading_announce(struct cli *cli, const struct stack_reading *r);
/* Returns the parameters that narrow a list of networks in the same way, in a. */
const char *stack_reading_of_networks(struct arena *a, const struct stack_reading *r);
/* Returns the path that lists the swarm's volumes, in a. It omits the named volumes that only other
 * stacks have had, unless `names` has them. A name may be a template. */
const char *stack_reading_of_volumes(struct arena *a, const char *stack,
				     const struct strings *names);
#endif
