/* undelete.h - recreates a removed stack from a saved state of the swarm. Pure.
 *
 * The stack is sent as a deploy plan, so the same checks and limits apply. A secret, config or
 * network whose name exists keeps its present content: the old content may have leaked, or others
 * may use the object.
 */
#ifndef SB_APPLETS_BACKUP_OFFSITE_UNDELETE_H
#define SB_APPLETS_BACKUP_OFFSITE_UNDELETE_H
#include "applets/backup/offsite/commands.h"
#include "applets/stack/deploy/plan.h"

/* Builds the plan in cli->arena, and checks that the managers would accept it. Changes *stack, but
 * nothing in the swarm. Returns 0, or an error with msg. */
[[nodiscard]] int undelete_prepare(struct cli *cli, struct offsite_stack *stack, struct plan *plan,
				   struct errmsg *msg);
/* Sends the managers the project's record (what the swarm stores about it besides its services),
 * and then the deploy plan. Returns 0, or an error with msg. */
[[nodiscard]] int undelete_run(struct cli *cli, const char *name, const struct offsite_stack *stack,
			       struct plan *plan, struct errmsg *msg);
#endif
