/* marks.h - keeps a volume's version, and replaces its content. I/O; an error ends the job.
 *
 * Several hosts may have data under one volume's name, and a disk may be restored to an earlier
 * state. So each volume has a mark beside its folder, a file with version counters
 * (model/lineage.h). A container starts only on data with the newest mark, also for a restart in
 * place or without a manager.
 *
 * Content and mark must change together, although a job may end at any step. So new content is
 * built beside the volume (marks_fresh), and exchanged by renames (marks_replace). Renaming the
 * mark commits the exchange. The next job undoes or finishes an interrupted exchange
 * (marks_settle). The previous content stays beside the volume as *displaced* content, until a user
 * discards it. For a mount point, and a folder such as /data, "beside" means in a subfolder
 * (fixed_folder.h).
 *
 * If `_data` is a symbolic link, the link stays. New content replaces the link's target, which must
 * exist, and the older content is kept in TARGET.before-GENERATION. Removing the volume deletes
 * neither folder. The `device` of a volume with `o: bind` is replaced in the same way.
 */
#ifndef SB_APPLETS_TRANSFER_MARKS_H
#define SB_APPLETS_TRANSFER_MARKS_H
#include "applets/daemon/transfer/volumes/job_volumes.h"

enum { MARKS_DISPLACED_MAX = 10000 }; /* the most that a job lists; each move or import adds one */

/* Reads a file with a mark; zeros if it is missing. */
struct volume_mark marks_load(struct job_volumes *volumes, const char *path);
/* Returns the step, the counter that each copy raises, of the copy stored in `folder`. Returns 0 if
 * the folder has no copy of this generation. */
uint64_t marks_step_of_copy(struct job_volumes *volumes, const char *folder, uint64_t generation);
/* Writes the order's generation and this step, durably. 0, or an error of file_write with msg. */
[[nodiscard]] int marks_store(struct job_volumes *volumes, const char *path, uint64_t step,
			      struct errmsg *msg);
/* Returns the identity (model/lineage.h) of a folder, or of the target that was noted for it. Call
 * it before the job is confined. */
uint64_t marks_identify(struct job_volumes *volumes, const char *folder);
/* Returns the volume's version counters. The field `name` is not set. */
struct volume_mark marks_of_volume(struct job_volumes *volumes, const struct job_volume *v);
/* Returns true if another job may have replaced v's folder meanwhile, so that `mark` (from
 * marks_of_volume) combines the new generation with the old identity. If that were reported, the
 * managers would refuse the new folder permanently. */
bool marks_is_torn(struct job_volumes *volumes, const struct job_volume *v,
		   struct volume_mark mark);
/* Fails with ERR_NO_VOLUME unless the volume's version counters fit the managers' order
 * (lineage_allows). If the node's container cannot see the volume, fails with that error
 * instead. */
void marks_require(struct job_volumes *volumes, const char *name, const struct job_volume *v);

/* Returns the volume's generation, the main version counter in its mark, or 0 without a mark. Here
 * and below, `place` is the path beside which the mark is stored (struct job_volume). */
uint64_t marks_read(struct job_volumes *volumes, const char *place);
/* Notes where the place leads if it is a symbolic link, while the job may still read links. */
void marks_follow_link(struct job_volumes *volumes, const char *place);
/* Records the target like marks_follow_link, for a volume that binds the host's folder `device`. */
void marks_follow_device(struct job_volumes *volumes, const char *place, const char *device);
/* Returns the recorded target, which may not exist, or NULL if the place is not a link. */
const char *marks_link_target(struct job_volumes *volumes, const char *place);
/* Returns true if the volume's folder cannot be renamed. */
bool marks_is_fixed(struct job_volumes *volumes, const char *place);
/* Returns a path on the volume's disk, outside its data, for a purpose such as "ready". Call
 * marks_make_store before you create it. */
const char *marks_name_beside(struct job_volumes *volumes, const char *place, const char *purpose);
/* These create the subfolder for the paths of marks_name_beside, and remove it if it is empty. Only
 * a folder that cannot be renamed has such a subfolder. */
void marks_make_store(struct job_volumes *volumes, const char *place);
void marks_drop_empty_store(struct job_volumes *volumes, const char *place);
/* Returns a number that identifies a folder that will become the volume's content, or 0 if it is
 * missing. After the exchange, marks_identify_present returns the same number. */
uint64_t marks_identify_content(struct job_volumes *volumes, const char *place, const char *folder);
uint64_t marks_identify_present(struct job_volumes *volumes, const char *place);
/* Fails with ERR_STALE if the volume's generation is newer than the order's. */
void marks_refuse_newer(struct job_volumes *volumes, const char *place);
/* Writes the volume's mark with the order's generation and lineage, and a step of at least
 * least_step. Calls marks_refuse_newer first. Returns as marks_store does. */
[[nodiscard]] int marks_write(struct job_volumes *volumes, const char *place, uint64_t least_step,
			      struct errmsg *msg);
/* Returns at most so many paths of the folders with content that was replaced, sorted. */
struct strings marks_displaced(struct job_volumes *volumes, const char *place, uint32_t max);
/* Works like marks_displaced, but omits folders that a user may have given such a name. */
struct strings marks_surely_displaced(struct job_volumes *volumes, const char *place, uint32_t max);
/* Returns when the volume's version counters were last written, which each start and each copy
 * does, in Unix ns. Returns 0 if the volume has none. */
int64_t marks_written_at(struct job_volumes *volumes, const char *place);
struct marks_history {
	uint64_t generation; /* 0: not known */
	int64_t marked_at; /* as marks_written_at; 0: the content is known to have changed since */
};
/* Returns the generation of a volume's content, and when it was last recorded. `displaced` is a
 * path of replaced content from marks_surely_displaced, or NULL for the present content. */
struct marks_history marks_history(struct job_volumes *volumes, const char *place,
				   const char *displaced);
/* Removes the record that marks_history reads for the replaced content at `displaced`. Call it
 * before that content is deleted. */
void marks_forget_history(struct job_volumes *volumes, const char *place, const char *displaced);
/* Returns the suffix that `displaced`, a path of replaced content, adds to the name of the volume's
 * folder, such as ".before-12". */
const char *marks_ending(struct job_volumes *volumes, const char *place, const char *displaced);
/* Returns true if the volume has version counters, and its folder was not created after they were
 * written. A git checkout must also be unchanged since then. Call it before the job is
 * sandboxed. */
bool marks_covers_content(struct job_volumes *volumes, const char *place);
/* Moves the volume's present content aside as old data. Leaves nothing in its place, or an empty
 * folder if the folder cannot be renamed. */
void marks_retire(struct job_volumes *volumes, const char *place);
/* Removes the mark, as if the swarm had never used the volume. */
void marks_remove(struct job_volumes *volumes, const char *place);
/* Returns true if a job replaces the volume's content, or was interrupted while it did so. */
bool marks_is_replacing(struct job_volumes *volumes, const char *place);
/* Locks the volume until the next call, and finishes or undoes what an interrupted job has left.
 * Returns false if this process cannot see the volume's folders. */
[[nodiscard]] bool marks_settle(struct job_volumes *volumes, const char *place);
/* Returns the name of the folder for new content, which a failure or marks_settle removes. Fails if
 * the volume's disk is missing. */
const char *marks_fresh(struct job_volumes *volumes, const char *place);
/* Makes the folder of marks_fresh, which must be durable, the volume's content, with the order's
 * generation. Keeps the earlier content beside it, and copies its SELinux label. */
void marks_replace(struct job_volumes *volumes, const char *place);
/* Works like marks_replace, but the new content is the folder `displaced` beside the volume, and
 * the present content is deleted. */
void marks_replace_and_delete(struct job_volumes *volumes, const char *place,
			      const char *displaced);
#endif
