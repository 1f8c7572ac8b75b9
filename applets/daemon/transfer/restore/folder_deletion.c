/* Implements folder_deletion.h.
 *
 * Easy to get wrong: the order ends when the node no longer lists the folder. So the folder itself
 * is deleted last, and a job that is interrupted earlier runs again. */
#include "applets/daemon/transfer/restore/folder_deletion.h"
#include <errno.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"
#include "base/path.h"
#include "io/dir.h"
#include "io/file.h"

static const char *folder_above(struct arena *a, const char *path)
{
	return path_clean(a, path, SLICE(".."));
}

/* Fails if the folder, or a folder above it, is a symbolic link, which a container may have put
 * there. Only PROJECTS_FOLDER itself may be a link. */
static void refuse_links(struct job *job, const char *name)
{
	for (const char *path = name; projects_is_own(path);
	     path = folder_above(&job->arena, path)) {
		struct stat st;

		if (lstat(path, &st) == 0 && S_ISLNK(st.st_mode))
			job_fail(ERR_INVALID,
				 "%s is a symbolic link: delete the link and its files yourself",
				 path);
	}
}

static void refuse_mounts(struct job *job, const char *path)
{
	const char *mount =
		disks_is_mount_point(job, path) ? path : disks_find_inner_mount(job, path);

	if (mount)
		job_fail(ERR_IN_USE, "%s is a mount point: unmount it first", mount);
}

/* Returns the paths to delete, with the folder itself at the end. */
static struct strings list_doomed_paths(struct job_volumes *volumes, const char *name,
					const char *place)
{
	struct arena *a = &volumes->job->arena;
	const char *store = tracked_object_store(a, name);
	struct strings all = marks_surely_displaced(volumes, place, MARKS_DISPLACED_MAX);

	all = strings_with(a, &all, precopy_folder(volumes, place));
	if (store)
		all = strings_with(a, &all, store);
	return strings_with(a, &all, name);
}

void folder_deletion_run(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;

	if (!projects_owns_data(name))
		job_fail(ERR_INVALID, "%s is not in a project's folder: delete it yourself", name);
	refuse_links(job, name);
	job_refuse_unseen(folders_find(volumes, name).unseen);
	const char *place = folders_place(volumes, name);

	marks_refuse_newer(volumes, place);
	if (folders_is_off_disk(volumes, name))
		job_fail(ERR_NOT_FOUND, "the disk of %s is missing: mount it first", name);
	/* If the volume's folders do not exist, no interrupted job needs to be finished. */
	(void)marks_settle(volumes, place);
	const struct strings doomed = list_doomed_paths(volumes, name, place);

	for (uint32_t i = 0; i < doomed.count; i++)
		refuse_mounts(job, doomed.items[i]);
	for (uint32_t i = 0; i < doomed.count; i++) {
		if (dir_remove(doomed.items[i]) < 0)
			job_fail(file_code(errno), "cannot delete %s: %s", doomed.items[i],
				 strerror(errno));
	}
	/* Remove the empty folders above, but stop at a folder that is itself a volume, which has a
	 * record in DATA/folders. */
	for (const char *above = folder_above(&job->arena, name); projects_is_own(above);
	     above = folder_above(&job->arena, above)) {
		if (access(folders_place(volumes, above), F_OK) == 0 || rmdir(above) < 0)
			break;
	}
	job->note = arena_printf(&job->arena, "folder %s is deleted", name);
}
