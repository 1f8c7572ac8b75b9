/* check_wholes.h - a project stays together, and stops in order; in seeds and scenarios. Pure.
 *
 * The checks know the operator's specs, the engines, and what `service ps`, `node ls`, `health` and
 * `compose move` show. They apply to a project's services with one replica and no constraint. The
 * judge checks the rules for the project's data (judge/wholes.c).
 *
 * No project runs on two working hosts for SPLIT_MAX_S seconds, unless `health` reports one of its
 * services.
 *
 * In a drain or a move, no task is shut down while a container of a dependent service runs on its
 * host. The exceptions are an update, a failing host, a dependent that hangs, and a replacement
 * task that already serves.
 */
#ifndef SB_TESTS_SIM_CHECK_WHOLES_H
#define SB_TESTS_SIM_CHECK_WHOLES_H
#include "sim.h"

enum { SPLIT_MAX_S = 45 };

/* To be called each second, after check_affinity_look. */
void check_wholes_look(struct sim *sim);
/* Observes a committed change. */
void check_wholes_changed(struct sim *sim, const struct change *change);
#endif
