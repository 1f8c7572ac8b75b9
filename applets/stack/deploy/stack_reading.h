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
	/* service names as in a compose file; other projects' services are listed too if they have
	 * such a name and have mounts */
	struct strings keys;
	/* also read the configs' content, and list all networks and secrets, because changes.h
	 * needs a name for each id */
	bool is_for_changes;
};

/* Reads the stack's part of the swarm into *state. Errors are those of cli_get. */
[[nodiscard]] int stack_reading_get(struct cli *cli, const struct stack_reading *r,
				    struct plan_state *state, struct errmsg *msg);
/* Sends the requests of stack_reading_get in advance (lib/cli/prefetch.h). */
void stack_reading_announce(struct cli *cli, const struct stack_reading *r);
/* Returns the query parameters that limit a list of networks to those related to the stack, as
 * stack_reading_get does; in a. */
const char *stack_reading_of_networks(struct arena *a, const struct stack_reading *r);
/* Returns the path that lists the swarm's volumes, in a. It omits the named volumes that only other
 * stacks have had, unless `names` has them. A name may be a template. */
const char *stack_reading_of_volumes(struct arena *a, const char *stack,
				     const struct strings *names);
#endif
