/* Implements tar_import.h. */
#include "applets/daemon/transfer/archives/tar_import.h"
#include "applets/daemon/transfer/archives/tar_jobs.h"
#include "applets/daemon/transfer/archives/tar_unpacker.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/restore/staged_tree.h"
#include "applets/daemon/transfer/restore/unpack.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"

/* Copies the unpacked archive to the folder for the volume's new content. Returns a warning, or
 * nullptr. */
static const char *copy_staged_tree(struct job_volumes *volumes, const struct staged_tree *staged,
				    const char *root)
{
	struct tar_unpacker *u = arena_new(&volumes->job->arena, sizeof(*u));

	u->job = volumes->job;
	u->top = marks_fresh(volumes, root);
	u->is_bare_file = staged->is_file;
	tar_unpacker_init(u, (struct tar_tree_config){ .volume = staged->content,
						       .kind = staged->is_file ? TAR_TREE_FILE :
										 TAR_TREE_FOLDER });
	tar_jobs_copy_folder(u, staged->content, staged->content);
	tar_unpacker_finish(u);
	tar_unpacker_sync(u);
	return u->warning;
}

/* Handles a repeated import, whose content an earlier job has already taken. Fails if that job was
 * interrupted, because the volume then still has its former content. */
static void confirm_earlier_import(struct job_volumes *volumes, const char *root)
{
	struct errmsg why;

	if (!staged_tree_is_in_place(volumes, root))
		job_fail(ERR_IO,
			 "it was interrupted, and the volume has its former content: try again");
	if (marks_write(volumes, root, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

bool tar_import_place(struct job_volumes *volumes)
{
	const char *name = volumes->job->order.what->volumes.items[0];
	const struct staged_tree staged = staged_tree_find(volumes);

	if (!staged.place || folders_is_carried(volumes, name))
		return false;
	if (staged.is_file)
		folders_expect_file(volumes, name);
	unpack_find_target(volumes, name);
	rights_import(volumes, staged.place);
	unpack_settle_target(volumes);
	const char *root = restore_target_outdated(volumes, name);

	if (!root)
		return true;
	if (!staged.content) {
		confirm_earlier_import(volumes, root);
		return true;
	}
	const char *warning = staged_tree_move(volumes, &staged, root) ?
				      nullptr :
				      copy_staged_tree(volumes, &staged, root);

	unpack_replace(volumes, root, staged.is_file ? &(struct manifest_entry){} : nullptr,
		       warning);
	return true;
}
