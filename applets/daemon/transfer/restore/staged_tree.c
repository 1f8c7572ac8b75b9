/* Implements staged_tree.h. SLOT is the transfer's staging folder, PLACE the folder into which the
 * archive is unpacked, and ID the volume's id.
 *
 *	SLOT/unpacked.ID	PLACE, or a link to it, which precopy_sweep follows
 *	SLOT/manifest		a link to PLACE/manifest, so that the daemon keeps SLOT
 *	PLACE/manifest		is empty, and exists once the content is complete
 *	PLACE/content		the volume's next folder or file
 *	SLOT/moved		identifies the content that has left PLACE, in a mark's format
 *
 * Easy to get wrong: SLOT must not be mistaken for a copy without files, whose import would empty
 * the volume. That is why its manifest is a link: no job reads a manifest through a link. */
#include "applets/daemon/transfer/restore/staged_tree.h"
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/manifest_file.h"
#include "applets/daemon/transfer/job/room.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/lib/model/volume.h"
#include "base/path.h"
#include "io/file.h"

enum { STAGED_MB = 1 << 20 };

#define STAGED_CONTENT "content"
#define STAGED_MOVED   "moved"

static const char *name_staging_place(struct job *job)
{
	char id[ID_LEN + 1];

	volume_id(job->order.what->volumes.items[0], id);
	return arena_printf(&job->arena, "unpacked.%s", id);
}

/* ---- the place ---- */

/* Returns a folder on the file system on which the volume is, or would be created; or nullptr. */
static const char *find_target_folder(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = job->order.what->volumes.items[0], *engine_dir = job->order.engine_dir;
	const char *path = *name == '/' ? name : volumes->items->root;
	struct stat st;

	if (volumes->items->device)
		path = volumes->items->device;
	if (!path && slice_of(engine_dir).len && access(engine_dir, F_OK) == 0)
		path = arena_printf(&job->arena, "%s/volumes/%s", engine_dir, name);
	if (!path || *path != '/')
		return nullptr;
	path = file_resolve(&job->arena, path);
	while (path[1] && (stat(path, &st) < 0 || !S_ISDIR(st.st_mode)))
		path = path_clean(&job->arena, path, SLICE(".."));
	return path;
}

/* Returns true if a rename can cross from one folder to the other. The device is not enough,
 * because two mounts of one file system share it. So this tries to rename ".", which always fails,
 * but with EXDEV only across mounts. */
static bool may_rename_between(struct job *job, const char *from, const char *to)
{
	struct stat first, second;

	if (stat(from, &first) < 0 || stat(to, &second) < 0 || first.st_dev != second.st_dev)
		return false;
	return rename(arena_printf(&job->arena, "%s/.", from),
		      arena_printf(&job->arena, "%s/.", to)) < 0 &&
	       errno != EXDEV;
}

/* Returns a folder of the engine from which a rename reaches the target, or nullptr. */
static const char *find_engine_folder(struct job_volumes *volumes, const char *target)
{
	struct job *job = volumes->job;
	const char *root = volumes->items->root, *engine_dir = job->order.engine_dir;

	if (slice_of(engine_dir).len && may_rename_between(job, engine_dir, target))
		return engine_dir;
	if (!root || *job->order.what->volumes.items[0] == '/')
		return nullptr;
	const char *above = path_clean(&job->arena, root, SLICE(".."));

	return may_rename_between(job, above, target) ? above : nullptr;
}

static struct staged_tree_disk measure_target_disk(struct job *job, const char *target)
{
	const int fd = job_check(open(target, O_PATH | O_CLOEXEC), target);
	struct statvfs about;

	job_check(fstatvfs(fd, &about), target);
	const struct staged_tree_disk disk = { target, (uint64_t)about.f_blocks * about.f_frsize,
					       room_left(job, fd) };

	close(fd);
	return disk;
}

/* Creates and enters the folder in which the archive is unpacked. The link to it is made durable
 * first, so that no crash leaves a folder that the daemon cannot find. The owner is checked,
 * because a rootless engine's user could swap the folder. */
static void enter_new_place(struct job *job, const char *folder)
{
	const char *name = name_staging_place(job);
	const char *place = folder ? arena_printf(&job->arena, "%s/swarmbox-%s", folder,
						  job->order.what->slot) :
				     name;
	const int slot_fd = job_check(open(".", O_RDONLY), job->folder);
	struct stat st;

	if (folder)
		job_check(symlink(place, name), place);
	job_check(symlink(arena_printf(&job->arena, "%s/" STORED_COPY, name), STORED_COPY), place);
	job_check(fsync(slot_fd), job->folder);
	close(slot_fd);
	job_check(mkdir(place, 0700), place);
	const int fd = job_check(open(place, O_RDONLY | O_DIRECTORY | O_NOFOLLOW), place);

	job_check(fstat(fd, &st), place);
	if (folder && st.st_uid != geteuid())
		job_fail(ERR_EXISTS, "%s is in the way: remove it", place);
	job_check(fchdir(fd), place);
	close(fd);
}

struct staged_tree_disk staged_tree_enter(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *target = find_target_folder(volumes);
	const bool needs_other = target && !may_rename_between(job, ".", target);
	const char *other = needs_other ? find_engine_folder(volumes, target) : nullptr;

	enter_new_place(job, other);
	job->unfinished = STAGED_TREE_TOP;
	return needs_other && !other ? measure_target_disk(job, target) :
				       (struct staged_tree_disk){};
}

/* Two folders count as being on one disk if their file systems have the same size, as in
 * job/room.c. */
void staged_tree_require_room(struct job *job, const struct staged_tree_disk *disk, uint64_t bytes)
{
	if (!disk->path)
		return;
	const struct staged_tree_disk own = measure_target_disk(job, ".");
	const uint64_t left_bytes =
		own.size_bytes == disk->size_bytes ? own.left_bytes : disk->left_bytes;

	if (bytes > left_bytes)
		job_fail(ERR_FULL,
			 "unpacking the archive needs %ju MB, but only %ju MB are available: make "
			 "room on the disk of %s",
			 (bytes + STAGED_MB - 1) / STAGED_MB, left_bytes / STAGED_MB, disk->path);
}

void staged_tree_commit(const char *inner)
{
	char path[FILE_PATH_MAX];
	struct errmsg why;

	/* it fits, because `inner` has at most one file name */
	(void)snprintf(path, sizeof(path), STAGED_TREE_TOP "%s", inner);
	job_check(rename(path, STAGED_CONTENT), path);
	if (file_write(STORED_COPY, SLICE(""), 0600, FILE_DURABLE, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

/* ---- the import ---- */

struct staged_tree staged_tree_find(struct job_volumes *volumes)
{
	struct arena *a = &volumes->job->arena;
	const char *place = file_resolve(a, name_staging_place(volumes->job));
	const char *content = arena_printf(a, "%s/" STAGED_CONTENT, place);
	struct stat st;

	if (access(arena_printf(a, "%s/" STORED_COPY, place), F_OK) < 0)
		return (struct staged_tree){};
	if (lstat(content, &st) < 0)
		return (struct staged_tree){ .place = place };
	return (struct staged_tree){ place, content, S_ISREG(st.st_mode) };
}

bool staged_tree_is_in_place(struct job_volumes *volumes, const char *root)
{
	const uint64_t moved = marks_load(volumes, STAGED_MOVED).step;

	return moved && moved == marks_identify_present(volumes, root);
}

bool staged_tree_move(struct job_volumes *volumes, const struct staged_tree *staged,
		      const char *root)
{
	const uint64_t identity = marks_identify_content(volumes, root, staged->content);
	struct errmsg why;

	if (marks_store(volumes, STAGED_MOVED, identity, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	if (rename(staged->content, marks_fresh(volumes, root)) == 0)
		return true;
	if (errno != EXDEV)
		job_check(-1, staged->content);
	return false;
}
