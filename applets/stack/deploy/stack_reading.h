/* stack_reading.h - reads the part of the swarm that the plans for one stack need. Pure.
 *
 * The manager narrows each list (applets/manager/api/near.h). A list may still have others'
 * objects, so a caller must not take an object for the stack's because it is listed.
 */
#ifndef SB_APPLETS_STACK_DEPLOY_STACK_READING_H
#define SB_APPLETS_STACK_DEPLOY_STACK_READING_H
#include <stdbool.h>
#include "applets/stack/deploy/plan.h"

struct stack_reading {
	const char *name;
	const struct stack *wanted; /* whose names others may have; it may be empty */
	struct strings keys; /* also lists other projects' services with these keys and mounts */
	bool is_for_changes; /* changes.h needs the configs' content, and the names of all ids */
};

/* Errors as cli_get. */
[[nodiscard]] int stack_reading_get(struct cli *cli, const struct stack_reading *r,
				    struct plan_state *state, struct errmsg *msg);
/* Announces its requests (lib/cli/prefetch.h). */
void stack_reading_announce(struct cli *cli, const struct stack_reading *r);
/* Returns the parameters that narrow a list of networks in the same way, in a. */
const char *stack_reading_of_networks(struct arena *a, const struct stack_reading *r);
/* Returns the path that lists the swarm's volumes, in a. It omits the named volumes that only other
 * stacks have had, unless `names` has them. A name may be a template. */
const char *stack_reading_of_volumes(struct arena *a, const char *stack,
				     const struct strings *names);
#endif
