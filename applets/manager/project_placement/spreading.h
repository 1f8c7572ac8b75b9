/* spreading.h - the moves that spread the projects evenly over the nodes again. Pure.
 *
 * Each project that runs counts once, on its home. A move goes to a node that has at least two
 * projects fewer. The projects that need nothing of a host go first, so that as little data as
 * possible has to move. A project that must run beside another one stays.
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_SPREADING_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_SPREADING_H
#include "applets/manager/pass/pass.h"

struct spreading_move {
	const char *project;
	const char *from, *to; /* ids of nodes */
	/* the data or setting that lets only an operator move the project, or NULL */
	const char *hold;
};

/* Returns struct spreading_move, in the pass's arena. Changes nothing. */
struct list spreading_plan(struct pass *pass);
#endif
