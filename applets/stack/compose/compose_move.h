/* move.h - `compose move`, which needs only the project's name. Pure.
 *
 * docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_COMPOSE_VERBS_MOVE_H
#define SB_COMPOSE_VERBS_MOVE_H
#include "applets/lib/cli/cli.h"

struct move_options {
	int cancel, detach, quiet;
};

/* Returns the exit status. */
int move_project(struct cli *cli);
#endif
