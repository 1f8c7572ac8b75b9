/* present_data.h - keeps a restore from replacing data that the user has not named. Pure.
 *
 * A recovery expects blank hosts, but a host may have kept newer data than the backup, and a
 * drill's host may mount production's storage. Only the node can tell. So each job that fetches
 * data for a recovery lists the volumes that must be missing or empty, and the node reports those
 * that have data. The restore then keeps their existing content.
 *
 * `restore --as` into a folder that is no volume of the swarm has the same check, but fails if the
 * folder has data.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_PRESENT_DATA_H
#define SB_APPLETS_MANAGER_BACKUPS_PRESENT_DATA_H
#include "applets/manager/backups/repository.h"

struct backup_pass;

/* Returns the field `vacant` for the fetch of one of r's requests: the volumes that must be missing
 * or empty. The list is in a. */
struct strings present_data_list_guarded(struct arena *a, const struct state *s,
					 const struct repository *r,
					 const struct restic_part *part);
/* Handles a node's report that the volumes in `occupied` already have data. Call it after the
 * recovery's request `fetched` has been fetched. Adds a warning for each such volume, and drops
 * each dump that would replace one. r is a copy that the caller stores; pointers to its requests
 * become invalid. */
void present_data_keep(struct backup_pass *backups, struct repository *r,
		       struct restore_request fetched, const struct strings *occupied);
#endif
