/* stored_copies.h - measures and frees the copies of a volume. I/O; an error ends the job. */
#ifndef SB_APPLETS_DAEMON_TRANSFER_BLOCKS_STORED_COPIES_H
#define SB_APPLETS_DAEMON_TRANSFER_BLOCKS_STORED_COPIES_H
#include "applets/lib/model/table.h"

#define STORED_SHADOW "shadow" /* DATA/copies/shadow.ID has a volume's snapshot for backups */

struct job;

/* Adds to `sizes` (with measure_add) the space that the node's copies use for each volume. */
void stored_copies_measure(struct job *job, struct list *sizes);
/* Removes this node's stored copies that contain the volume, unless they are newer than the
 * managers' order or that order says to keep them. Also removes the volume's last snapshot for a
 * backup. */
void stored_copies_free(struct job *job, const char *name);
#endif
