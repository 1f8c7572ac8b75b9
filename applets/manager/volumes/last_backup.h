/* last_backup.h - the off-site backup from which a lost volume can be restored. Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_LAST_BACKUP_H
#define SB_APPLETS_MANAGER_VOLUMES_LAST_BACKUP_H
#include "applets/manager/state/state.h"

struct last_backup {
	const char *name; /* for `offsite restore`: the volume, or the service with its dump */
	int64_t run_at; /* the time of the backup, or 0 if there is none */
	const char *node_id; /* the node that made the backup */
};

/* Returns the volume's newest backup; the name is borrowed from the state. */
struct last_backup last_backup_find(const struct state *s, const struct volume *v);
/* Returns the reachable host with the newest old data of v that is newer than the backup, or NULL.
 * Reads only the backup's `run_at` and `node_id`. */
const struct volume_holder *last_backup_find_newer(const struct state *s, const struct volume *v,
						   struct last_backup backup);
#endif
