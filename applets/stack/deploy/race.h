/* race.h - explains a deploy that has lost against another deploy of its stack. Pure. */
#ifndef SB_STACK_RACE_H
#define SB_STACK_RACE_H
#include "applets/stack/deploy/plan.h"

/* Call it after the manager has refused a plan with ERR_EXISTS. It reads the swarm again, and
 * replaces msg if one of the plan's new objects exists by now. `replaced` is that field of the
 * plan's state. Returns ERR_EXISTS. */
[[nodiscard]] int race_explain_conflict(struct cli *cli, const struct stack *stack,
					const struct plan *refused, struct strings replaced,
					struct errmsg *msg);
/* After CLI_STALE_TRIES outdated plans: sets msg, and returns ERR_STALE. */
[[nodiscard]] int race_explain_attempts(const struct stack *stack, struct errmsg *msg);
#endif
