/* Implements direct_restore.h. FOLDER is the folder to restore, SLOT the transfer's staging folder,
 * and ID the volume's id.
 *
 *	FOLDER.swarmbox-SLOT/files	restic's target
 *	FOLDER.swarmbox-SLOT/tree	the next content, once it is complete
 *	SLOT/beside.ID			a link to FOLDER.swarmbox-SLOT, for precopy_sweep
 *	SLOT/inode.ID			the tree's inode, in the format of a version file (mark)
 *
 * Easy to get wrong: the managers may repeat the order with another version counter (generation)
 * after the tree has replaced the folder. The job detects this by the inode. */
#include "applets/daemon/transfer/restore/direct_restore.h"
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/path.h"
#include "io/file.h"
#include "applets/lib/model/volume.h"

static const char *name_in_slot(struct job *job, const char *kind, const char *volume)
{
	char id[ID_LEN + 1];

	volume_id(volume, id);
	return arena_printf(&job->arena, "%s.%s", kind, id);
}

static const char *name_staged_tree(struct job *job, const char *volume)
{
	return arena_printf(&job->arena, "%s/tree", name_in_slot(job, "beside", volume));
}

/* sync: fsync or syncfs. */
static void sync_folder_by(const char *path, int (*sync)(int fd))
{
	const int fd = job_check(open(path, O_RDONLY | O_DIRECTORY), path);

	job_check(sync(fd), path);
	close(fd);
}

const char *direct_restore_begin(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	struct arena *a = &job->arena;
	struct errmsg why;

	if (job->owners.ranges[0][0].count)
		return NULL;
	marks_follow_link(volumes, name);
	const char *target = marks_link_target(volumes, name);

	/* Create a missing folder such as /data first, so that it is recognised as a folder that
	 * cannot be renamed (fixed_folder.h). */
	if (!target && fixed_folder_is_at_top(job, name))
		folders_create(volumes, name);
	const bool is_fixed = marks_is_fixed(volumes, name);
	const char *slot = job->order.what->slot;
	const char *folder =
		is_fixed ? marks_name_beside(volumes, name, slot) :
			   arena_printf(a, "%s.swarmbox-%s", target ? target : name, slot);
	const char *files = arena_printf(a, "%s/files", folder);

	job_check(symlink(folder, name_in_slot(job, "beside", name)), folder);
	sync_folder_by(".", fsync);
	if (!target && file_mkdirs(path_clean(a, name, SLICE("..")), 0755, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	marks_make_store(volumes, name);
	job_remove_tree(folder); /* this job may have left the folder before a restart */
	job_check(mkdir(folder, 0700), folder);
	selinux_open_to_engine(folder);
	job_check(mkdir(files, 0700), files);
	return files;
}

void direct_restore_stage(struct job_volumes *volumes, const char *name, const char *tree)
{
	struct job *job = volumes->job;
	const char *staged = name_staged_tree(job, name);
	struct errmsg why;

	job_check(rename(tree, staged), tree);
	sync_folder_by(staged, syncfs);
	if (marks_store(volumes, name_in_slot(job, "inode", name),
			marks_identify_content(volumes, name, staged), &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

bool direct_restore_place(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const uint64_t inode = marks_load(volumes, name_in_slot(job, "inode", name)).step;
	struct errmsg why;

	if (!inode)
		return false;
	const char *folder = file_resolve(&job->arena, name_in_slot(job, "beside", name));

	folders_create(volumes, name);
	job_volumes_find(volumes);
	rights_restore(volumes);
	if (volumes->items->root && marks_settle(volumes, volumes->items->root))
		marks_refuse_newer(volumes, volumes->items->root);
	const char *root = restore_target_outdated(volumes, name);

	if (!root)
		return true;
	if (marks_identify_present(volumes, root) == inode) {
		if (marks_write(volumes, root, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		return true;
	}
	job_check(rename(name_staged_tree(job, name), marks_fresh(volumes, root)), folder);
	job->note = arena_printf(&job->arena, "volume %s is restored", name);
	marks_replace(volumes, root);
	job_remove_tree(folder);
	marks_drop_empty_store(volumes, root);
	return true;
}
