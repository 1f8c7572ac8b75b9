/* conversion.h - `stack deploy` over a project, which makes a stack of it. Pure. */
#ifndef SB_STACK_CONVERSION_H
#define SB_STACK_CONVERSION_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/plan.h"

/* Warns if the deploy would replace or prune a service of `compose up`, or be the first stack under
 * a project's name. Returns a description of that step for cli_require_consent, or NULL. */
const char *conversion_warn(struct cli *cli, const struct stack *stack,
			    const struct plan_state *state, bool prunes);
#endif
