/* volume_prune.h - `volume prune`. Pure.
 *
 * The managers say which old data is safe to delete (applets/manager/api/volumes/old_data.h). They
 * and the node (daemon/transfer/restore/discard.c) check each deletion again, and the command names
 * only what the user has seen.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_SWARM_VOLUME_VOLUME_PRUNE_H
#define SB_APPLETS_SWARM_VOLUME_VOLUME_PRUNE_H
#include "applets/lib/cli/cli.h"

struct volume_prune_options {
	struct rows_options rows;
	int force, is_dry;
};

extern const struct option volume_prune_options[];

/* Returns the exit status, which is 0 also if data was spared. */
[[nodiscard]] int volume_prune_run(struct cli *cli);
#endif
