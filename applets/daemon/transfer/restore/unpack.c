/* Writes the last whole copy into the volumes. Implements unpack.h. */
#include "applets/daemon/transfer/restore/unpack.h"
#include <sys/stat.h>
#include <unistd.h>
#include "applets/daemon/transfer/blocks/blocks.h"
#include "applets/daemon/transfer/release/release_store.h"
#include "applets/daemon/transfer/release/release_versions.h"
#include "applets/daemon/transfer/restore/direct_restore.h"
#include "applets/daemon/transfer/restore/bind_device.h"
#include "applets/daemon/transfer/restore/housekeeping.h"
#include "applets/daemon/transfer/restore/precopy.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/restore/single_file.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/folders.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "base/bytes.h"
#include "applets/lib/model/project.h"
#include "io/file.h"

#define KEEPING_FILE "keeping"

static int is_marked(struct job_volumes *volumes, const char *volume)
{
	const char *root = job_volumes_get(volumes, volume)->root;

	return root && marks_read(volumes, root);
}

int unpack_is_needed(struct job_volumes *volumes, struct slice manifest)
{
	const struct transfer *x = volumes->job->order.what;
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	if (bytes_get_u64(manifest.data) != x->generation) {
		for (uint32_t i = 0; i < x->volumes.count; i++) {
			if (!is_marked(volumes, x->volumes.items[i]))
				return transfer_as_copy(x)->is_copied;
		}
		return 0;
	}
	while (blocks_next(&r, &e)) {
		const char *name = restore_target_of(volumes->job, &e);

		if (name && !is_marked(volumes, name))
			return 1;
	}
	return 0;
}

void unpack_find_target(struct job_volumes *volumes, const char *name)
{
	const struct labels options = bind_device_read_options(volumes->job, name);

	restore_target_create(volumes, name, &transfer_as_restore(volumes->job->order.what)->labels,
			      &options);
	job_volumes_find(volumes);
	bind_device_create_folder(volumes);
}

void unpack_settle_target(struct job_volumes *volumes)
{
	if (volumes->items->root && marks_settle(volumes, volumes->items->root))
		marks_refuse_newer(volumes, volumes->items->root);
}

void unpack_replace(struct job_volumes *volumes, const char *root,
		    const struct manifest_entry *file, const char *warning)
{
	struct job *job = volumes->job;
	const char *name = job->order.what->volumes.items[0];

	if (projects_is_releases(name))
		release_versions_carry(job, root, marks_fresh(volumes, root));
	if (!file)
		release_store_arrive(job, name, marks_fresh(volumes, root));
	job->note = arena_printf(&job->arena, "volume %s is restored", name);
	if (file)
		single_file_replace(volumes, root, file);
	else
		marks_replace(volumes, root);
	if (warning)
		job->note = arena_printf(&job->arena, "%s; %s", job->note, warning);
}

static void restore_volume(struct job_volumes *volumes, struct blocks *blocks,
			   struct manifest_reader from, const char *root)
{
	const char *warning = precopy_finish(volumes, blocks, root, from);
	struct manifest_entry top;

	(void)blocks_next(&from, &top); /* the caller has read it */
	unpack_replace(volumes, root, S_ISDIR(top.numbers[ENTRY_MODE]) ? NULL : &top, warning);
}

/* Fails with ERR_NO_COPY if the copy is older than the order's step. */
static void require_copy_step(struct job_volumes *volumes)
{
	const struct transfer_restore *x = transfer_as_restore(volumes->job->order.what);
	const struct volume_mark wanted = { .generation = x->copy_generation,
					    .step = x->copy_step };

	if (wanted.step && !lineage_descends(marks_load(volumes, STORED_STEP), wanted))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
}

/* Fails unless the order can use this copy. */
static void require_wanted_copy(struct job_volumes *volumes, struct slice manifest)
{
	const struct transfer *x = volumes->job->order.what;
	const uint64_t oldest = transfer_as_restore(x)->copy_generation;
	uint64_t generation = bytes_get_u64(manifest.data);

	if (generation > x->generation)
		job_fail(ERR_STALE, "this node has a newer copy than the managers know");
	require_copy_step(volumes);
	if (generation < (oldest ? oldest : x->generation))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
}

/* The outer folder has brought the content, from the same copy. */
static void mark_carried_folder(struct job_volumes *volumes, const char *name)
{
	struct errmsg why;

	job_volumes_find(volumes);
	rights_mark(volumes);
	const char *root = restore_target_outdated(volumes, name);

	if (root && marks_write(volumes, root, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

void unpack_stage_keeping(void)
{
	struct errmsg why;

	if (file_write(KEEPING_FILE, SLICE(""), 0600, FILE_DURABLE, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
}

static void keep_present_content(struct job_volumes *volumes, const char *name)
{
	struct job *job = volumes->job;
	const struct labels options = bind_device_read_options(job, name);
	struct errmsg why;

	restore_target_create(volumes, name, &transfer_as_restore(job->order.what)->labels,
			      &options);
	job_volumes_find(volumes);
	job_refuse_unseen(volumes->items->unseen);
	rights_restore(volumes);
	const char *place = volumes->items->place;

	if (!place || !marks_settle(volumes, place))
		job_fail(ERR_NO_VOLUME, "the engine has lost the volume %s", name);
	if (marks_write(volumes, place, 0, &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	job->note = arena_printf(&job->arena, "volume %s keeps the data that it has", name);
}

void unpack_volumes(struct job_volumes *volumes, struct blocks *blocks, struct slice manifest)
{
	const struct transfer *x = volumes->job->order.what;
	const char *name = x->volumes.items[0];
	struct manifest_reader r;
	struct manifest_entry e;
	int is_in_copy = 0;

	if (access(KEEPING_FILE, F_OK) == 0) {
		keep_present_content(volumes, name);
		return;
	}
	if (folders_is_carried(volumes, name)) {
		mark_carried_folder(volumes, name);
		return;
	}
	if (single_file_place(volumes, name) || direct_restore_place(volumes, name))
		return;
	require_wanted_copy(volumes, manifest);
	single_file_expect(volumes, name, manifest);
	unpack_find_target(volumes, name);
	rights_restore(volumes);
	unpack_settle_target(volumes);
	r = blocks_reader(manifest);
	for (struct manifest_reader at = r; blocks_next(&r, &e); at = r) {
		if (!restore_target_of(volumes->job, &e))
			continue;
		const char *root = restore_target_outdated(volumes, name);

		is_in_copy = 1;
		if (root)
			restore_volume(volumes, blocks, at, root);
	}
	if (!is_in_copy && transfer_as_restore(x)->copy_step)
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
	/* The volume has joined its group after this copy, or its last home never created it. */
	if (!is_in_copy && restore_target_outdated(volumes, name))
		housekeeping_empty(volumes, name, volumes->items->root);
}
