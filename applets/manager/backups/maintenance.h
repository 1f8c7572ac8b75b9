/* maintenance.h - checks and prunes one repository at the end of a backup run. Pure.
 *
 * The problem. Old snapshots must go, but a deletion cannot be undone. The newer snapshots may be
 * damaged or incomplete, and another swarm or a restore may need the old ones.
 *
 * The design. Deleting has three steps, and each may be left to a later run. A check reads the
 * repository. If nothing forbids pruning (may_prune), retention.h moves snapshots to r->expired.
 * About once a week, a "sweep" makes restic delete the expired snapshots. The repository with the
 * swarm's state is pruned first, because its snapshots decide which snapshots of the other
 * repositories are needed.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_MAINTENANCE_H
#define SB_APPLETS_MANAGER_BACKUPS_MAINTENANCE_H
#include "applets/manager/backups/private.h"

/* Checks and prunes the repository r. Call it once the backup run has saved the swarm's state.
 * `state` is the repository with the backups of the swarm's state, and may be r itself. */
void maintenance_step(struct backup_pass *backups, struct repository *r,
		      const struct repository *state);
/* Processes the result of r's job: a check of the repository, or the deletion of expired
 * snapshots. */
void maintenance_take_result(struct backup_pass *backups, struct repository *r,
			     const struct restic_report *in);
/* Returns true if the repository's object can list one more run. */
bool maintenance_has_room(const struct repository *r);
#endif
