/* renames.h - refuses a deploy that would run a renamed service beside its former self. Pure.
 *
 * A deploy that does not prune leaves the services that its files no longer have: the orphans.
 * After a rename, the orphan and the new service would write to one volume for good. Their node
 * cannot object, because neither container is told to end. The same holds for a service that hands
 * its volume to another, if its own update may come late or be undone.
 *
 * A new service is considered renamed if it has the command, the image and a writable volume of an
 * orphan. Handing a volume over is refused if the old user has `depends_on`, `start-first` or an
 * automatic rollback, because its container may then outlast the deploy.
 */
#ifndef SB_APPLETS_STACK_RENAMES_H
#define SB_APPLETS_STACK_RENAMES_H
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/plan.h"

/* Looks for a service that the deploy would start on the writable volume or folder of such a
 * service. If it has that service's image and command, returns ERR_IN_USE; otherwise prints a
 * warning. flag: the command's option that removes orphans; NULL if the user has given it.
 * 0, or also an error of cli_get; with msg. */
[[nodiscard]] int renames_check(struct cli *cli, const struct stack *stack,
				const struct plan_state *state, const char *flag,
				struct errmsg *msg);

/* A stored service and a service of the deploy, with their names for one volume or folder. */
struct renames_pair {
	const struct service_spec *former, *next;
	const char *former_data, *next_data;
	const char *node_id; /* on which the former service's tasks count; NULL: any */
};

/* Finds out whether the next service has the former's image, with any command, and would begin to
 * write beside it. Both must have a container. 0, or an error of cli_get with msg. */
[[nodiscard]] int renames_find_collision(struct cli *cli, const struct renames_pair *pair,
					 int *collides, struct errmsg *msg);
#endif
