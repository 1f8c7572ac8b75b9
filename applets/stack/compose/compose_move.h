/* compose_move.h - `compose move`, which needs only the project's name. Pure.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_COMPOSE_MOVE_H
#define SB_APPLETS_STACK_COMPOSE_COMPOSE_MOVE_H
#include "applets/lib/cli/cli.h"

struct move_options {
	int cancel, detach, quiet;
};

/* Returns the exit status. */
[[nodiscard]] int compose_move_run(struct cli *cli);
#endif
