/* undelete.h - creates a removed stack again, from what a saved state has of it. Pure.
 *
 * It is sent as a deploy's plan, and so has its checks and limits. A secret, config or network
 * whose name exists keeps its present content: the old one may have leaked, or others use it.
 */
#ifndef SB_APPLETS_BACKUP_OFFSITE_UNDELETE_H
#define SB_APPLETS_BACKUP_OFFSITE_UNDELETE_H
#include "applets/backup/offsite/commands.h"
#include "applets/stack/deploy/plan.h"

/* Gives the plan, in cli->arena, once the managers would accept it. Changes *stack, but
 * nothing in the swarm. 0, or an error with msg. */
[[nodiscard]] int undelete_prepare(struct cli *cli, struct offsite_stack *stack, struct plan *plan,
				   struct errmsg *msg);
/* Sends it, after the project's record. The same results. */
[[nodiscard]] int undelete_run(struct cli *cli, const char *name, const struct offsite_stack *stack,
			       struct plan *plan, struct errmsg *msg);
#endif
