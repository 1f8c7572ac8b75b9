/* format.h - describes the content of a backup for the user. Pure. */
#ifndef SB_APPLETS_BACKUP_FORMAT_H
#define SB_APPLETS_BACKUP_FORMAT_H
#include "applets/lib/cli/rows.h"
#include "applets/manager/state/state.h"

struct backup_seen {
	const char *node_id, *swarm_id;
	int64_t time_ns;		/* when it was made */
	int is_locked;			/* format 1 with autolock: swarm_id is "", and the fields
					 * below are not known */
	uint64_t index;			/* the last entry in the log */
	size_t counts[OBJECT_KINDS];
	size_t pairs;			/* in the key-value store */
};

/* Writes one row, as a table or as JSON. */
void backup_seen_write(const struct backup_seen *seen, enum rows_form form, struct arena *a,
		       struct buf *out);
/* Returns "node N of swarm S at index I (2 nodes, 1 service, ...)". */
const char *backup_seen_text(const struct backup_seen *seen, struct arena *a);
#endif
