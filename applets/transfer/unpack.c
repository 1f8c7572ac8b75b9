/* Writes the last whole copy into the volumes. Implements the unpack part of restore.h. */
#include "applets/transfer/blocks.h"
#include "applets/transfer/job.h"
#include "applets/transfer/job_fail.h"
#include "applets/transfer/job_volumes.h"
#include "applets/transfer/marks.h"
#include "applets/transfer/restore.h"
#include "applets/transfer/rights.h"
#include "applets/transfer/single_file.h"
#include "applets/transfer/stored.h"
#include "base/bytes.h"

const char *unpack_volume_of(const struct manifest_entry *e)
{
	const char *name = e->numbers[ENTRY_DEPTH] ? NULL : arena_str(&job_state.arena, e->name);

	return name && strings_have(&job_state.order.what->volumes, name) ? name : NULL;
}

static int is_marked(const char *volume)
{
	const char *root = job_volumes_get(volume)->root;

	return root && marks_read(root);
}

int unpack_is_needed(struct slice manifest)
{
	const struct transfer *x = job_state.order.what;
	struct manifest_reader r = blocks_reader(manifest);
	struct manifest_entry e;

	if (bytes_get_u64(manifest.data) != x->generation) {
		for (uint32_t i = 0; i < x->volumes.count; i++) {
			if (!is_marked(x->volumes.items[i]))
				return x->is_copied;
		}
		return 0;
	}
	while (blocks_next(&r, &e)) {
		const char *name = unpack_volume_of(&e);

		if (name && !is_marked(name))
			return 1;
	}
	return 0;
}

static void restore_volume(struct manifest_reader from, const char *name, const char *root)
{
	const char *warning = ready_finish(root, from);

	job_state.note = arena_printf(&job_state.arena, "volume %s is restored", name);
	marks_replace(root);
	if (warning)
		job_state.note = arena_printf(&job_state.arena, "%s; %s", job_state.note, warning);
}

/* Fails with ERR_NO_COPY if the copy is older than the order's step. */
static void require_copy_step(void)
{
	const struct transfer *x = job_state.order.what;
	const struct volume_mark wanted = { .generation = x->restores, .step = x->step };

	if (x->step && !lineage_descends(marks_load(STORED_STEP), wanted))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
}

/* Returns 1 if the order can use this copy. */
static int is_wanted_copy(struct slice manifest)
{
	const struct transfer *x = job_state.order.what;
	uint64_t generation = bytes_get_u64(manifest.data);

	if (job_state.order.is_ordered && generation > x->generation)
		job_fail(ERR_STALE, "this node has a newer copy than the managers know");
	require_copy_step();
	if (x->restores ? generation >= x->restores : generation == x->generation)
		return 1;
	if (x->restores || session_is_volume_duty(x))
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
	return 0;
}

void unpack_volumes(void)
{
	const struct transfer *x = job_state.order.what;
	int is_alone = session_is_volume_duty(x), is_in_copy = 0;
	struct manifest_reader r;
	struct manifest_entry e;
	struct slice manifest;

	blocks_enter();
	manifest = blocks_open();
	if (is_alone && single_file_place(x->volumes.items[0]))
		return;
	if (is_alone && is_wanted_copy(manifest))
		chores_create(x->volumes.items[0], &x->labels);
	job_volumes_find();
	rights_restore();
	r = blocks_reader(manifest);
	for (uint32_t i = 0; i < x->volumes.count; i++) {
		if (job_state.volumes[i].root && marks_settle(job_state.volumes[i].root))
			marks_refuse_newer(job_state.volumes[i].root);
	}
	if (!is_wanted_copy(manifest)) {
		if (unpack_is_needed(manifest))
			job_fail(ERR_NO_VOLUME, SESSION_VOLUME_LOST);
		return;
	}
	for (struct manifest_reader at = r; blocks_next(&r, &e); at = r) {
		const char *name = unpack_volume_of(&e), *root;

		if (!name || (!x->restores && !is_alone && is_marked(name)))
			continue;
		is_in_copy = 1;
		root = chores_outdated(name);
		if (root)
			restore_volume(at, name, root);
	}
	if (!is_in_copy && x->step)
		job_fail(ERR_NO_COPY, SESSION_COPY_LOST);
	/* The volume has joined its group after this copy, or its last home never created it. */
	if (is_alone && !is_in_copy && chores_outdated(x->volumes.items[0]))
		chores_empty(x->volumes.items[0], job_state.volumes[0].root);
}
