/* bucket.h - restic's repositories in a scenario, and the invariants of backups off site. Pure.
 *
 * A worker gets only the passwords of its own services. The managers list only snapshots that were
 * saved completely. Pruning never follows a failure. It never deletes a volume's last snapshot, or
 * data that a remaining state needs, unless the operator has given that data up.
 */
#ifndef SB_TESTS_SIM_BUCKET_H
#define SB_TESTS_SIM_BUCKET_H
#include "scenario.h"

/* Runs TRANSFER_BACKUP. Returns its error, or writes its report. */
[[nodiscard]] int bucket_run(struct host *host, const struct transfer *x, struct buf *out);
/* The step "dumps are whole", or hanging, failing or truncated: sets how database dumps behave.
 * Loading a truncated dump fails after it has written a part. */
void bucket_change_dumps(struct scenario *s, char *const *args);
/* Returns true if the job is a dump that does not end yet. */
bool bucket_is_hanging(const struct sim *sim, const struct transfer *x);
/* The step "volume * is too busy to capture": each job with this volume fails, until the step names
 * another volume. */
void bucket_make_busy(struct scenario *s, char *const *args);
/* The step "folder * is too large to capture". It lasts until the step names another folder. */
void bucket_make_huge(struct scenario *s, char *const *args);
/* The step "all images have the VOLUME *". bucket_image_volume returns that path, or NULL. */
void bucket_declare_volume(struct scenario *s, char *const *args);
const char *bucket_image_volume(const struct sim *sim);
/* "containers of * cannot read restored files", like a database's next major version. */
void bucket_change_format(struct scenario *s, char *const *args);
bool bucket_is_unreadable(const struct host *host, const struct container *c);
/* The operator gives up the backups of that stack or service. */
void bucket_permit_deletion(struct scenario *s, const char *name);
/* Returns true if the snapshot with that id exists, and has the part. */
bool bucket_has_part(struct scenario *s, const char *id, const struct restic_part *part);
/* Returns how many snapshots exist. */
uint32_t bucket_count(struct scenario *s);
/* The steps "the bucket is working, full, damaged, half-damaged (not the state), emptied or pruned"
 * (of all states but the last), and "the bucket shows its snapshots". */
void bucket_change(struct scenario *s, char *const *args);
void bucket_show(struct scenario *s, char *const *args);
/* "the swarm NAME saves with its clock N hours off": another swarm's state appears beside the last
 * one. "unnamed" is a swarm of level 3, and "twin" a copy of this swarm's disks. */
void bucket_save_other(struct scenario *s, char *const *args);
#endif
