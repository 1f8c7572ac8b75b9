/* option_checks.h - checks the options of `up`, and applies --scale. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_OPTION_CHECKS_H
#define SB_APPLETS_STACK_COMPOSE_UP_OPTION_CHECKS_H
#include "applets/stack/compose/up/up.h"

/* Returns why the options do not go together, or NULL. */
[[nodiscard]] const char *option_checks_find_conflict(const struct up_options *o,
						      const struct strings *keys);
/* Gives the chosen services the replicas of u->o.scales, and checks the name in --exit-code-from.
 * 0, or an error with u->msg. */
[[nodiscard]] int option_checks_apply_scales(struct up *u);
#endif
