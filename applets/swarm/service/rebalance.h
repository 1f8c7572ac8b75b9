/* rebalance.h - `service rebalance`: spreads the named services, or else the projects. Pure.
 *
 * The managers choose the projects' moves (applets/manager/project_placement/spreading.h).
 */
#ifndef SB_APPLETS_SERVICE_REBALANCE_H
#define SB_APPLETS_SERVICE_REBALANCE_H
#include "applets/lib/cli/cli.h"

struct rebalance_options {
	struct rows_options rows;
	int detach, is_dry;
};

extern const struct option rebalance_rows[];

/* Returns the exit status. */
[[nodiscard]] int rebalance_command(struct cli *cli);
#endif
