/* Implements task_tree.h. The tree has only folders and files, so no path leads through a link. */
#include "applets/daemon/working/task_tree.h"
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/job/selinux.h"
#include "io/dir.h"
#include "io/file.h"
#include "applets/lib/model/projected.h"

/* Returns 0, or -1 with errno. */
static int make_tree_entry(struct arena *a, const char *folder, const char *path,
			   const struct projected_entry *e, const struct owners *owners)
{
	switch (e->kind) {
	case PROJECTED_BIND:
		return symlink(path, arena_printf(a, "%s/" PROJECTED_LINK "%u", folder, e->number));
	case PROJECTED_FILE:
		return rename(arena_printf(a, "%s/%u", folder, e->number), path);
	case PROJECTED_FOLDER:
		break;
	}
	if (mkdir(path, 0700) < 0)
		return -1;
	(void)selinux_share(path); /* a failure is logged when the task's files are labelled */
	if (chmod(path, e->mode) < 0)
		return -1;
	return chown(path, owners_map(owners, OWNERS_TO_HOST, OWNERS_USER, e->uid),
		     owners_map(owners, OWNERS_TO_HOST, OWNERS_GROUP, e->gid));
}

int task_tree_build(const char *folder, const struct effect_task_files *x,
		    const struct owners *owners, struct errmsg *msg)
{
	struct arena a;
	int err = 0;

	arena_init(&a);
	for (uint32_t i = 0; i < x->sent_count && err == 0; i++) {
		const char *path =
			arena_printf(&a, "%s/" PROJECTED_TREE "/%s", folder, x->sent[i].path);
		struct slice above = { path, (size_t)(strrchr(path, '/') - path) };

		if (x->sent[i].kind == PROJECTED_BIND)
			err = file_mkdirs(arena_str(&a, above), 0700, msg);
		if (err == 0 && make_tree_entry(&a, folder, path, &x->sent[i], owners) < 0)
			err = errmsg_set(msg, file_code(errno), "%s: %s", path, strerror(errno));
	}
	arena_done(&a);
	return err;
}

void task_tree_remove(const char *folder)
{
	char path[FILE_PATH_MAX];

	if (snprintf(path, sizeof(path), "%s/" PROJECTED_TREE, folder) < (int)sizeof(path))
		(void)dir_remove(path); /* most tasks have no tree */
}
