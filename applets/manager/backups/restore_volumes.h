/* restore_volumes.h - replaces a restore's volumes, and brings their former content back. Pure.
 *
 * Both are imports, which volume_set_step carries out. An import leaves the former content beside
 * the volume, so a second import undoes it. A volume's request goes through these stages:
 *
 *	WANTED --> STAGED --> IMPORTING --> RESTORED <--> REVERTING --> REVERTED
 *	  ^                       |             |                          ^
 *	  +------- failed --------+             +---- needs no import -----+
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_VOLUMES_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_VOLUMES_H
#include "applets/manager/backups/private.h"

struct import_outcome {
	struct restore_request *request; /* the request that has failed or must wait, or NULL */
	const char *why;
	int may_pass; /* waiting may help */
};

/* Follows the imports of r's volumes. If none is running, begins the imports that are staged. */
struct import_outcome restore_volumes_import(struct backup_pass *backups, struct repository *r);
/* Brings the former content of r's volumes back. Returns true when that is done. */
bool restore_volumes_revert(struct backup_pass *backups, struct repository *r);
/* Returns true if restore_volumes_revert waits for a node that is down. */
bool restore_volumes_is_blocked(const struct state *s, const struct repository *r);
#endif
