/* restore_target.h - the volume that is to get new content. I/O; an error ends the job.
 *
 * Every job that replaces a volume's content first creates the volume if it is missing, and then
 * asks restore_target_outdated, which decides whether the content may and must be replaced.
 */
#ifndef SB_APPLETS_TRANSFER_RESTORE_TARGET_H
#define SB_APPLETS_TRANSFER_RESTORE_TARGET_H
#include "applets/daemon/transfer/manifest/manifest.h"
#include "applets/lib/model/table.h"

struct job;
struct job_volumes;

/* Returns the volume's name if it is safe to use in the path of a request to the engine; else
 * fails. */
const char *restore_target_check_name(const char *name);
/* Returns the volume's name if the entry is the root of one of the order's volumes, else NULL. */
const char *restore_target_of(struct job *job, const struct manifest_entry *e);
/* Creates a volume in the engine, unless it exists. options: of the local driver; may be NULL. */
void restore_target_create(struct job_volumes *volumes, const char *name,
			   const struct labels *labels, const struct labels *options);
/* Returns the volume's root if it needs the content of the order's generation, or NULL if it
 * already has that content. Fails if the content cannot be replaced. Call marks_settle first. */
const char *restore_target_outdated(struct job_volumes *volumes, const char *name);
/* Creates the empty folder or file of marks_fresh for the order's one volume, and returns it. */
const char *restore_target_make_empty(struct job_volumes *volumes, const char *root);
#endif
