/* Implements displaced.h.
 *
 * Easy to get wrong: the undo deletes the present content, and may be repeated after it has
 * succeeded, even with another generation. So it first records the inode of the content to bring
 * back, and does nothing once the volume has that inode. The inode also finds the content again
 * after an interrupted exchange has renamed it. */
#include "applets/daemon/transfer/restore/displaced.h"
#include <assert.h>
#include <string.h>
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/volumes/marks.h"

/* Returns the content that the first import after the generation `since` replaced, or NULL if the
 * volume was empty then. */
static const char *find_first_displaced(const struct strings *all, uint64_t since)
{
	const char *first = NULL;
	uint64_t least = UINT64_MAX;

	for (uint32_t i = 0; i < all->count; i++) {
		assert(all->items[i]);
		struct slice rest = slice_of(strrchr(all->items[i], '-') + 1);
		const char *kind = rest.data - strlen("before-");
		uint64_t generation = 0;

		if (slice_has_prefix(slice_of(kind), "before-") &&
		    slice_to_u64(slice_cut(&rest, '.'), UINT64_MAX, &generation) == 0 &&
		    generation > since && generation < least) {
			first = all->items[i];
			least = generation;
		}
	}
	return first;
}

static const char *find_noted_content(struct job_volumes *volumes, const struct strings *all,
				      uint64_t noted)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (marks_identify_content(volumes, volumes->items->place, all->items[i]) == noted)
			return all->items[i];
	}
	return NULL;
}

void displaced_bring_back(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const struct transfer *x = job->order.what;
	const char *name = x->volumes.items[0];
	uint64_t since = 0;
	struct errmsg why;

	job_volumes_find(volumes);
	const struct job_volume *v = volumes->items;

	job_refuse_unseen(v->unseen);
	if (slice_to_u64(slice_after(slice_of(x->slot), ARCHIVE_FORMER), UINT64_MAX, &since) < 0 ||
	    !v->place || !marks_settle(volumes, v->place))
		job_fail(ERR_NO_VOLUME, "the engine has lost the volume %s", name);
	marks_refuse_newer(volumes, v->place);
	const char *note = arena_printf(&job->arena, "%s.return-%ju", v->place, since);
	const uint64_t noted = marks_load(volumes, note).step;
	const struct strings all = marks_displaced(volumes, v->place, MARKS_DISPLACED_MAX);

	/* An earlier job has brought the content back, and tasks may have written to it since. */
	if (noted && noted == marks_identify_present(volumes, v->place)) {
		if (marks_write(volumes, v->place, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		return;
	}
	if (v->user)
		job_fail(ERR_IN_USE, "another container uses %s: stop %s", name, v->user);
	job_volumes_refuse_mount(v);
	/* If an interrupted job has recorded which content to bring back, use that content. */
	const char *earlier = noted ? find_noted_content(volumes, &all, noted) : NULL;

	if (!earlier)
		earlier = find_first_displaced(&all, since);
	/* Without earlier content, make the volume empty: empty content is not kept when it is
	 * replaced. */
	if (!earlier)
		earlier = restore_target_make_empty(volumes, v->place);
	if (marks_store(volumes, note, marks_identify_content(volumes, v->place, earlier), &why) <
	    0)
		job_fail(ERR_IO, "%s", why.text);
	marks_replace_and_delete(volumes, v->place, earlier);
	job->note = arena_printf(&job->arena, "volume %s has its earlier content again", name);
}
