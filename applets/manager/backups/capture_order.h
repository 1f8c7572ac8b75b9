/* capture_order.h - the order in which a run reads a repository's volumes and dumps. Pure.
 *
 * The problem. An application writes a file, and then the database row that refers to it. If the
 * files are read before the database, a restore can have the row without the file.
 *
 * The design. A capture is a snapshot of a part's data that stays on its host for a later upload.
 * One job captures all volumes of a host together, dependencies come before the services that need
 * them, and uploads wait for the last capture.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_CAPTURE_ORDER_H
#define SB_APPLETS_MANAGER_BACKUPS_CAPTURE_ORDER_H
#include "applets/manager/backups/private.h"

/* A volume, folder or dump that the backup run has yet to save. */
struct unsaved_part {
	const struct covered *covered;
	const char *node_id;
	int is_captured;
	/* The name of the database or outside folder if the part needs a separate job, or NULL. */
	const char *apart;
};

/* Begins the next job for a repository's volumes and dumps. list: struct unsaved_part, not
 * empty. */
void capture_order_begin_next(struct backup_pass *backups, struct repository *r,
			      const struct list *list);
/* Returns the description of a restic job for the current backup run. The caller adds what to
 * save. */
struct restic_order capture_order_new(const struct backup_pass *backups, enum restic_verb verb);
#endif
