/*
 * Implements precopy.h.
 *
 *	_data.ready/tree	beside each volume's folder: its files so far
 *	_data.ready/manifest	describes that tree; it is missing while the tree changes
 *	DATA/copies/move.SLOT/	links to these folders, so that the daemon finds what is left
 */
#include "applets/daemon/transfer/restore/precopy.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/restore/mirror.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/bytes.h"
#include "io/dir.h"
#include "io/file.h"

const char *precopy_folder(struct job_volumes *volumes, const char *root)
{
	return marks_name_beside(volumes, root, "ready");
}

void precopy_note_move(struct job *job)
{
	const char *name = arena_printf(&job->arena, MOVE_FOLDER "%s", job->order.what->slot);

	(void)mkdir(name, 0700); /* it may exist */
}

/* Opens and locks the folder. Returns -1 if it is missing, belongs to another user, or is open to
 * other users. That can happen if the volume is a link into a user's folder. */
static int open_precopy_folder(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW);
	struct stat st;

	if (fd < 0)
		return -1;
	if (fstat(fd, &st) < 0 || st.st_uid != geteuid() || (st.st_mode & 077)) {
		close(fd);
		return -1;
	}
	(void)flock(fd, LOCK_EX); /* the error is ignored, because NFS may refuse locks */
	return fd;
}

static const char *update_precopy_tree(struct blocks *blocks, int fd, const char *folder,
				       struct manifest_reader from)
{
	struct job *job = blocks->job;
	const char *tree = arena_printf(&job->arena, "%s/tree", folder);
	struct manifest_file old =
		manifest_file_read(job, arena_printf(&job->arena, "%s/" STORED_COPY, folder));

	if (unlinkat(fd, STORED_COPY, 0) < 0 && old.is_whole)
		job_check(-1, folder);
	job_check(fsync(fd), folder);
	job->unfinished = folder;
	if (!old.is_whole)
		job_remove_tree(tree);
	const char *warning = mirror_write(blocks, tree, from, old.manifest, -1);

	manifest_file_done(&old);
	return warning;
}

const char *precopy_finish(struct job_volumes *volumes, struct blocks *blocks, const char *root,
			   struct manifest_reader from)
{
	const char *fresh = marks_fresh(volumes, root), *folder = precopy_folder(volumes, root);
	int fd = open_precopy_folder(folder);

	if (fd < 0)
		return mirror_write(blocks, fresh, from,
				    manifest_file_read(volumes->job, "").manifest, -1);
	const char *warning = update_precopy_tree(blocks, fd, folder, from);

	job_check(renameat(fd, "tree", AT_FDCWD, fresh), fresh);
	job_check(fsync(fd), folder);
	volumes->job->unfinished = fresh;
	close(fd);
	job_remove_tree(folder);
	return warning;
}

static void prepare_volume(struct job_volumes *volumes, struct blocks *blocks, const char *name,
			   struct manifest_reader from, struct manifest_file draft)
{
	const char *root = job_volumes_get(volumes, name)->root;

	if (root)
		(void)marks_settle(volumes, root); /* restore_target_outdated reports a failure */
	if (!restore_target_outdated(volumes, name))
		return;
	const char *folder = precopy_folder(volumes, root);

	/* if the disk is missing, fail now, before the tasks stop */
	(void)marks_fresh(volumes, root);
	if (access(folder, F_OK) < 0)
		job_check(mkdir(folder, 0700), folder);
	int fd = open_precopy_folder(folder);

	if (fd < 0)
		job_fail(ERR_IO, "%s is in the way: remove it", folder);
	/* Label the folder now, so that its files inherit the label, and need none while the tasks
	 * are stopped. */
	selinux_copy(root, folder);
	/* precopy_finish repeats any warning */
	(void)update_precopy_tree(blocks, fd, folder, from);
	room_require(volumes->job, fd, draft.manifest.len);
	manifest_file_write(fd, STORED_COPY, draft.manifest);
	volumes->job->unfinished = NULL;
	close(fd);
}

/* Returns the path, from DATA/copies, of the link to the folder of one of the order's volumes. */
static const char *name_precopy_link(struct job *job, uint32_t index)
{
	return arena_printf(&job->arena, MOVE_FOLDER "%s/%u", job->order.what->slot, index);
}

bool precopy_has_begun(struct job *job, uint32_t index)
{
	return access(name_precopy_link(job, index), F_OK) == 0;
}

static void create_moving_volumes(struct job_volumes *volumes, struct slice draft)
{
	const struct transfer *x = volumes->job->order.what;
	struct arena *a = &volumes->job->arena;

	for (uint32_t i = 0; i < transfer_as_restore(x)->members.count; i++) {
		const struct transfer_member *m =
			LIST_AT(&transfer_as_restore(x)->members, struct transfer_member, i);

		if (folders_find_outer(volumes, m->name))
			continue;
		single_file_expect(volumes, m->name, draft);
		restore_target_create(volumes, m->name, &m->labels, NULL);
	}
	job_volumes_find(volumes);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		const char *root = volumes->items[i].root;

		if (root) /* symlink's error is ignored, because the link may already exist */
			(void)!symlink(
				precopy_folder(volumes, root),
				arena_printf(a, "../%s", name_precopy_link(volumes->job, i)));
	}
}

void precopy_unpack(struct job_volumes *volumes, struct blocks *blocks)
{
	struct job *job = volumes->job;
	const struct transfer *x = job->order.what;
	struct manifest_entry e;

	precopy_note_move(job);
	blocks_enter(blocks);
	blocks_open_draft(blocks); /* unlike blocks_open, this lets other jobs add copies */
	const struct manifest_file draft = manifest_file_read(job, STORED_DRAFT);
	struct manifest_reader r = blocks_reader(draft.manifest);

	if (bytes_get_u64(draft.manifest.data) != x->generation)
		job_fail(ERR_IO, "the files that were fetched are gone");
	create_moving_volumes(volumes, draft.manifest);
	rights_restore(volumes);
	for (struct manifest_reader at = r; blocks_next(&r, &e); at = r) {
		const char *name = restore_target_of(job, &e);

		if (name && !folders_find_outer(volumes, name))
			prepare_volume(volumes, blocks, name, at, draft);
	}
}

/* Removes the folders to which the links in `note` lead. Each manifest is removed first, so that a
 * later move does not trust half a tree. */
static void remove_precopy_folders(const char *note)
{
	for (struct dir d = dir_open(note); dir_next(&d);) {
		char path[FILE_PATH_MAX + 1] = "";
		int fd = readlinkat(d.fd, d.name, path, FILE_PATH_MAX) > 0 ?
				 open_precopy_folder(path) :
				 -1;

		if (fd < 0)
			continue;
		(void)unlinkat(fd, STORED_COPY, 0); /* it may be missing */
		if (fsync(fd) == 0)
			job_remove_tree(path);
		close(fd);
	}
}

/* Returns true if the block store at slot_fd has only the blocks of a move that ran out of disk
 * space. */
static bool has_only_unfit_blocks(int slot_fd)
{
	if (unlinkat(slot_fd, STORED_FULL, 0) < 0)
		return false;
	/* Keep the block store if it has a complete copy, or if that cannot be checked. */
	return faccessat(slot_fd, STORED_COPY, F_OK, 0) < 0 && errno == ENOENT;
}

void precopy_sweep(const char *note, const char *slot_folder)
{
	const int fd = open(slot_folder, O_RDONLY | O_DIRECTORY);
	const bool is_in_use =
		fd >= 0 && (flock(fd, LOCK_EX | LOCK_NB) < 0 || blocks_is_draft_open(fd));

	if (!is_in_use) {
		remove_precopy_folders(note);
		if (fd >= 0 && has_only_unfit_blocks(fd))
			job_remove_tree(slot_folder);
		job_remove_tree(note);
	}
	if (fd >= 0)
		close(fd);
}
