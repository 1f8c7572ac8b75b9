/* renames.h - refuses a deploy that would run a renamed service beside its former self. Pure.
 *
 * A deploy that does not prune leaves the services that its files no longer have: the orphans.
 * After a rename, the orphan and the new service would both keep writing to one volume. Their node
 * cannot prevent this, because neither container is told to stop. The same applies to a service
 * that hands its volume to another, if its own update may be delayed or undone.
 *
 * A new service is considered renamed if it has the command, the image and a writable volume of an
 * orphan. Handing a volume over is refused if the old user has `depends_on`, `start-first` or an
 * automatic rollback, because its container may then outlast the deploy.
 */
#ifndef SB_APPLETS_STACK_RENAMES_H
#define SB_APPLETS_STACK_RENAMES_H
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/plan.h"

/* Looks for a service that the deploy would start on a volume or folder to which an orphan, or a
 * service with a delayed update, still writes. Returns ERR_IN_USE if both have the same image and
 * command, and otherwise only warns. `flag` is the command's option that removes orphans, or NULL
 * if the user has given it. Returns 0, or an error with msg, including those of cli_get. */
[[nodiscard]] int renames_check(struct cli *cli, const struct stack *stack,
				const struct plan_state *state, const char *flag,
				struct errmsg *msg);

/* A stored service and a service of the deploy, with their names for one volume or folder. */
struct renames_pair {
	const struct service_spec *former, *next;
	const char *former_data, *next_data;
	const char *node_id; /* consider only the former service's tasks on this node; NULL: all */
};

/* Sets *collides if pair->next has the image of pair->former, with any command, and would begin to
 * write to the data while the former still does. Both must have a container spec. Returns 0, or an
 * error of cli_get with msg. */
[[nodiscard]] int renames_find_collision(struct cli *cli, const struct renames_pair *pair,
					 int *collides, struct errmsg *msg);
#endif
