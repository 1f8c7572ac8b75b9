/*
 * Confines each kind of job (io/sandbox.h). Implements rights.h.
 *
 * A job keeps the daemon's user, who owns the copies and may use the engine. Easy to get wrong: no
 * job may read from its connection before the last of these calls. The exception is a sender that
 * dials: after rights_capture, it reads the step of the copy from the authenticated receiver.
 */
#include "applets/daemon/transfer/rights.h"
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/volumes/fixed_folder.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "io/file.h"
#include "io/sandbox.h"
#include "applets/lib/model/project.h"
#include "applets/lib/model/tracked.h"

/* Returns the right that a file of another user needs, or 0. */
static unsigned right_for_owner(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 && st.st_uid != geteuid() ? SANDBOX_ANY_OWNER : 0;
}

/* Returns "" for a name in the root directory. */
static const char *folder_above(struct job *job, const char *path)
{
	const char *slash = strrchr(path, '/');

	return arena_str(&job->arena, (struct slice){ path, slash ? (size_t)(slash - path) : 0 });
}

/* The socket of a rootless engine, and the folders above it, belong to another user. */
static unsigned rights_to_reach_engine(struct job *job)
{
	char real[FILE_PATH_MAX];
	unsigned rights = SANDBOX_ENGINE;

	if (!realpath(job->runner.engine_path, real))
		return rights;
	for (const char *path = real; *path; path = folder_above(job, path))
		rights |= right_for_owner(path);
	return rights;
}

void rights_load_image(struct job *job)
{
	sandbox_confine(rights_to_reach_engine(job));
}

void rights_save_image(struct job *job)
{
	const char *name = arena_printf(&job->arena, ".empty.%d", (int)getpid());

	/* Work in an empty folder and remove it, because no file can be created in a removed
	 * folder. */
	(void)mkdir(name, 0700); /* a killed job may have left it */
	job_check(chdir(name), job->folder);
	job_check(rmdir(arena_printf(&job->arena, "../%s", name)), job->folder);
	sandbox_confine(rights_to_reach_engine(job) | SANDBOX_NARROW);
}

void rights_send_image(void)
{
	sandbox_enter();
	sandbox_confine(0);
}

/* Adds a sandbox rule for the folder that records the volume's files from releases
 * (model/tracked.h), if the volume may have one. Returns the number of added rules. That folder may
 * be created or replaced, so the rule is for its parent. */
static size_t allow_store(struct job *job, const char *volume, int only_reads,
			  struct sandbox_folder *rule)
{
	const char *store = tracked_object_store(&job->arena, volume);

	if (store)
		*rule = (struct sandbox_folder){ folder_above(job, store),
						 only_reads ? SANDBOX_READ : SANDBOX_ALL };
	return store != NULL;
}

/* Limits the job's file access to its folder in DATA/copies and its volumes. If `captures` is set,
 * also allows what freezer.c needs for a snapshot. `other` is a further folder, or NULL. */
static void limit_to_volumes_and(struct job_volumes *volumes, int captures, const char *other)
{
	struct job *job = volumes->job;
	enum { OTHER_FOLDERS = 5 };
	uint32_t count = job->order.what->volumes.count;
	const struct list tracked = transfer_tracked(job->order.what);
	struct sandbox_folder *folders = arena_array(
		&job->arena, 4 * (size_t)count + tracked.count + OTHER_FOLDERS, sizeof(*folders));
	size_t n = 0;

	if (job->is_in_slot)
		folders[n++] = (struct sandbox_folder){ ".", SANDBOX_ALL };
	if (other)
		folders[n++] = (struct sandbox_folder){ other, SANDBOX_ALL };
	for (uint32_t i = 0; i < count; i++) {
		const char *root = volumes->items[i].place;
		const char *target = root ? marks_link_target(volumes, root) : NULL;

		if (!root)
			continue;
		n += allow_store(job, job->order.what->volumes.items[i], captures, &folders[n]);
		/* Allow the parent folder, which has the volume's version counters. The volume's
		 * own folder needs its own rule, because it may be a link to elsewhere. */
		folders[n++] = (struct sandbox_folder){ folder_above(job, root), SANDBOX_ALL };
		folders[n++] = (struct sandbox_folder){ root, SANDBOX_READ };
		if (!target || (captures && !marks_is_replacing(volumes, root)))
			continue;
		if (marks_is_fixed(volumes, root))
			folders[n++] = (struct sandbox_folder){ target, SANDBOX_ALL };
		else if (!fixed_folder_is_at_top(job, target))
			folders[n++] =
				(struct sandbox_folder){ folder_above(job, target), SANDBOX_ALL };
	}
	for (uint32_t i = 0; i < tracked.count; i++)
		n += allow_store(job, LIST_AT(&tracked, struct tracked_folder, i)->volume, 0,
				 &folders[n]);
	if (captures) {
		folders[n++] = (struct sandbox_folder){ "/proc", SANDBOX_READ };
		folders[n++] = (struct sandbox_folder){ "/sys/fs/cgroup", SANDBOX_WRITE };
		folders[n++] = (struct sandbox_folder){ folder_above(job, job->frozen_link),
							SANDBOX_LINK };
	}
	sandbox_limit_files(folders, n);
}

static void limit_to_volumes(struct job_volumes *volumes, int captures)
{
	limit_to_volumes_and(volumes, captures, NULL);
}

void rights_capture(struct job_volumes *volumes)
{
	limit_to_volumes(volumes, 1);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE | SANDBOX_NARROW);
}

void rights_stream(struct job_volumes *volumes)
{
	uint32_t count = volumes->job->order.what->volumes.count;
	struct sandbox_folder *folders =
		arena_array(&volumes->job->arena, 2 * (size_t)count, sizeof(*folders));
	size_t n = 0;

	for (const struct job_volume *v = volumes->items; v < volumes->items + count; v++) {
		if (v->root)
			folders[n++] = (struct sandbox_folder){ v->root, SANDBOX_READ };
		n += allow_store(volumes->job,
				 volumes->job->order.what->volumes.items[v - volumes->items], 1,
				 &folders[n]);
	}
	sandbox_limit_files(folders, n);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE);
}

void rights_compare(struct job_volumes *volumes, const struct job_volume *all,
		    const struct strings *names)
{
	struct job *job = volumes->job;
	struct sandbox_folder *folders =
		arena_array(&job->arena, 3 * (size_t)names->count + 1, sizeof(*folders));
	size_t n = 0;

	folders[n++] = (struct sandbox_folder){ ".", SANDBOX_READ };
	for (uint32_t i = 0; i < names->count; i++) {
		const char *place = all[i].place;

		if (!place)
			continue;
		folders[n++] = (struct sandbox_folder){ folder_above(job, place), SANDBOX_READ };
		if (marks_link_target(volumes, place))
			folders[n++] = (struct sandbox_folder){ place, SANDBOX_READ };
		n += allow_store(job, names->items[i], 1, &folders[n]);
	}
	sandbox_limit_files(folders, n);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE);
}

void rights_remove(struct job *job)
{
	unsigned rights = rights_to_reach_engine(job) | right_for_owner(job->folder);

	sandbox_limit_files(&(struct sandbox_folder){ job->folder, SANDBOX_ALL }, 1);
	sandbox_confine(rights | SANDBOX_STORE | SANDBOX_NARROW);
}

void rights_restore(struct job_volumes *volumes)
{
	limit_to_volumes(volumes, 0);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_RESTORE);
}

void rights_import(struct job_volumes *volumes, const char *place)
{
	limit_to_volumes_and(volumes, 0, place);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE | SANDBOX_RESTORE);
}

void rights_mark(struct job_volumes *volumes)
{
	limit_to_volumes(volumes, 0);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER);
}

void rights_fit(struct job_volumes *volumes)
{
	umask(0);
	limit_to_volumes(volumes, 0);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE | SANDBOX_RESTORE);
}

void rights_inventory(struct job_volumes *volumes, const struct job_volume *listed, size_t count)
{
	struct job *job = volumes->job;
	struct sandbox_folder *folders = arena_array(&job->arena, 3 * count + 2, sizeof(*folders));
	size_t n = 0;

	folders[n++] = (struct sandbox_folder){ PROJECTS_FOLDER, SANDBOX_READ };
	if (transfer_as_list(job->order.what)->has_copies || job->order.measures)
		folders[n++] = (struct sandbox_folder){ job->folder, SANDBOX_READ };
	for (const struct job_volume *v = listed; v < listed + count; v++) {
		if (!v->place)
			continue;
		folders[n++] = (struct sandbox_folder){ folder_above(job, v->place), SANDBOX_READ };
		folders[n++] = (struct sandbox_folder){ v->place, SANDBOX_READ };
		if (job->order.measures && marks_link_target(volumes, v->place))
			folders[n++] = (struct sandbox_folder){
				folder_above(job, marks_link_target(volumes, v->place)),
				SANDBOX_READ
			};
	}
	sandbox_limit_files(folders, n);
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER);
}

void rights_move_blocks(struct job *job)
{
	unsigned rights = SANDBOX_STORE | right_for_owner(".");

	/* Also restrict file access to the working directory, for hosts on which the root directory
	 * cannot be changed. Only a receiving job needs this: a sender is already restricted. */
	if (job->order.what->action == TRANSFER_FETCH || job->order.what->action == TRANSFER_STAGE)
		sandbox_limit_files(&(struct sandbox_folder){ ".", SANDBOX_ALL }, 1);
	sandbox_enter();
	sandbox_confine(rights);
}

void rights_unpack(void)
{
	sandbox_limit_files(&(struct sandbox_folder){ ".", SANDBOX_ALL }, 1);
	sandbox_enter();
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_RESTORE);
}

void rights_copy_source(struct job *job)
{
	const struct sandbox_folder folders[] = {
		{ ".", SANDBOX_ALL },
		{ transfer_as_stage(job->order.what)->sources.items[0], SANDBOX_READ }
	};

	job_refuse_unseen(job_check_path(job, folders[1].path));
	sandbox_limit_files(folders, sizeof(folders) / sizeof(*folders));
	sandbox_confine(SANDBOX_STORE | SANDBOX_ANY_OWNER | SANDBOX_CAPTURE | SANDBOX_RESTORE);
}
