/* pruning.h - `volume prune`. Pure.
 *
 * The managers say which old data is safe to delete (applets/manager/api/old_data.h). They and the
 * node check each deletion again, and the command names only what the user has seen.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_VOLUME_PRUNING_H
#define SB_APPLETS_VOLUME_PRUNING_H
#include "applets/lib/cli/cli.h"

struct pruning_options {
	struct rows_options rows;
	int force, is_dry;
};

extern const struct option pruning_options[];

/* Returns the exit status, which is 0 also if data was spared. */
int pruning_run(struct cli *cli);
#endif
