/* staged_tree.h - the place in which an archive is unpacked until its import. I/O; an error ends
 * the job.
 *
 * The "place" is the folder into which the files are unpacked. The "slot" is the transfer's staging
 * folder in DATA/copies.
 *
 * The files should be written only once, so they are unpacked on the volume's own file system, and
 * then renamed into the volume. But they are never unpacked in or beside a user's folder, which a
 * container may see, and which another archive of the same import may replace. So the place is in
 * the first of these folders from which a rename can reach the volume: the slot, the engine's
 * folder, and the engine's folder for that volume. If no rename can, the files are unpacked in the
 * slot, and the import copies them. The place is removed with the slot.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_RESTORE_STAGED_TREE_H
#define SB_APPLETS_DAEMON_TRANSFER_RESTORE_STAGED_TREE_H
#include "base/slice.h"

struct job;
struct job_volumes;

#define STAGED_TREE_TOP "tree" /* the folder to unpack into, in the place */

/* The disk to which the import must copy the files. */
struct staged_tree_disk {
	/* a folder on that disk; nullptr if a rename suffices, or if the disk is unknown */
	const char *path;
	uint64_t size_bytes, left_bytes;
};

/* Creates the folder in which the archive for the job's only volume is unpacked, and makes it the
 * working directory. Call it in the transfer's staging folder, after job_volumes_find. */
struct staged_tree_disk staged_tree_enter(struct job_volumes *volumes);
/* Fails unless the import can copy so many bytes. */
void staged_tree_require_room(struct job *job, const struct staged_tree_disk *disk, uint64_t bytes);
/* Notes that the files, which must be durable, are whole. inner: the path within STAGED_TREE_TOP
 * that becomes the volume; empty for that folder itself. */
void staged_tree_commit(const char *inner);

/* What a TRANSFER_RESTORE finds. */
struct staged_tree {
	/* the folder with the unpacked archive, or nullptr if the volume has no complete one */
	const char *place;
	/* the unpacked folder or file, or nullptr if an earlier job has moved it away */
	const char *content;
	bool is_file;
};

/* Call this function and the next two in the transfer's staging folder, and this one before the job
 * is sandboxed. */
struct staged_tree staged_tree_find(struct job_volumes *volumes);
/* Returns true if the content has become that of the volume at `root`. The managers may repeat the
 * order with another generation. */
bool staged_tree_is_in_place(struct job_volumes *volumes, const char *root);
/* Renames the unpacked content to the folder for the volume's new content (marks_fresh). Returns
 * false if that folder is on another file system. */
[[nodiscard]] bool staged_tree_move(struct job_volumes *volumes, const struct staged_tree *staged,
				    const char *root);
#endif
