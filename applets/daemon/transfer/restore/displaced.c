/* Brings a volume's former content back (ARCHIVE_FORMER of model/session.h), or deletes it.
 * Implements the former part of restore.h.
 *
 * Easy to get wrong: the return deletes the present content, and may be repeated after it has
 * succeeded, even with another generation. So it first notes the inode of the content to return
 * to, and does nothing once the volume has that. The inode also finds the content again after an
 * interrupted exchange has given it another name. */
#include <sys/stat.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/restore/restore.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/old_content.h"
#include "io/dir.h"
#include "applets/lib/model/project.h"

enum { DISPLACED_MAX = 10000 };

/* Returns 0 if nothing has that path. */
static uint64_t inode_of(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ? st.st_ino : 0;
}

/* Returns what the first import after that generation has displaced; NULL: the volume was empty. */
static const char *find_first_displaced(const struct strings *all, uint64_t since)
{
	const char *first = NULL;
	uint64_t least = UINT64_MAX;

	for (uint32_t i = 0; i < all->count; i++) {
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

static const char *find_by_inode(const struct strings *all, uint64_t inode)
{
	for (uint32_t i = 0; i < all->count; i++) {
		if (inode_of(all->items[i]) == inode)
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
	const struct strings all = marks_displaced(volumes, v->place, DISPLACED_MAX);

	if (noted && noted == inode_of(v->device ? v->device : v->place)) {
		if (marks_write(volumes, v->place, 0, &why) < 0)
			job_fail(ERR_IO, "%s", why.text);
		return;
	}
	if (v->user)
		job_fail(ERR_IN_USE, "another container uses %s: stop %s", name, v->user);
	job_volumes_refuse_mount(v);
	const char *former = noted ? find_by_inode(&all, noted) : NULL;

	former = former ? former : find_first_displaced(&all, since);
	former = former ? former : restore_target_make_empty(volumes, v->place);
	if (marks_store(volumes, note, inode_of(former), &why) < 0)
		job_fail(ERR_IO, "%s", why.text);
	marks_replace_and_delete(volumes, v->place, former);
	job->note = arena_printf(&job->arena, "volume %s has its earlier content again", name);
}

/* ---- deleting ---- */

/* name: of the volume with that path, or the path itself. */
static void refuse_busy_path(struct job_volumes *volumes, const char *name, const char *path)
{
	const struct json *user = *job_volumes_users(volumes, name, 0);
	const char *mount = disks_is_mount_point(volumes->job, path) ?
				    path :
				    disks_find_inner_mount(volumes->job, path);

	if (user)
		job_fail(ERR_IN_USE, "a container uses %s: stop %s", name,
			 job_volumes_user_name(volumes, user));
	if (mount)
		job_fail(ERR_IN_USE, "%s is a mount point: unmount it first", mount);
}

/* People may go on working in a folder of theirs. A filesystem without birth times, such as NFS,
 * may even show the live data. */
static void refuse_users_work(struct job_volumes *volumes, const char *name, const char *place)
{
	const char *why = NULL;

	if (inode_of(arena_printf(&volumes->job->arena, "%s/.git", name)))
		why = "is a checkout of git";
	else if (volumes->items->is_file)
		why = "is a single file, which may be a checkout's";
	else if (!dir_birth(place))
		why = "lies on a filesystem that does not tell its age";
	else if (measure_is_newer(name, marks_written_at(volumes, place)))
		why = "has changed since the swarm last copied it";
	if (why)
		job_fail(ERR_STALE, "%s %s: look at it, and delete it yourself", name, why);
}

/* The folder first gets the name of a former content, so that half of it never passes for data. */
static void retire_left_folder(struct job_volumes *volumes, const char *name, const char *place)
{
	if (!projects_is_own(name))
		refuse_users_work(volumes, name, place);
	if (marks_read(volumes, place) != volumes->job->order.what->generation ||
	    !marks_covers_content(volumes, place))
		job_fail(ERR_STALE, "%s is not what the swarm has left there: delete it yourself",
			 name);
	refuse_busy_path(volumes, name, name);
	marks_retire(volumes, place);
}

/* The engine's volume stays: an ended container, or other old data, may need it. */
static void empty_left_volume(struct job_volumes *volumes, const char *place)
{
	marks_replace_and_delete(volumes, place, restore_target_make_empty(volumes, place));
	marks_remove(volumes, place);
}

static void refuse_busy_volume(struct job_volumes *volumes, const char *name, const char *place)
{
	if (marks_read(volumes, place) != volumes->job->order.what->generation)
		job_fail(ERR_STALE, "%s is not what the swarm has left there", name);
	refuse_busy_path(volumes, name, place);
}

static void require_unchanged(struct job_volumes *volumes, const char *place, const char *former)
{
	const char *name = volumes->job->order.what->volumes.items[0];

	if (old_content_examine(volumes, name, place, former).state != CONTENT_UNCHANGED)
		job_fail(ERR_STALE, "%s has changed meanwhile: run the command again",
			 former ? former : name);
}

/* Returns the former contents that the order takes. known: all that were there before the job
 * retired the folder, which it takes, too; or NULL. */
static struct strings choose_former(struct job_volumes *volumes, const char *place,
				    const struct strings *known)
{
	const struct strings *named = &transfer_as_discard(volumes->job->order.what)->paths;
	const struct strings all = marks_surely_displaced(volumes, place, DISPLACED_MAX);
	struct strings chosen = { all.items, 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (!named->count || strings_have(named, all.items[i]) ||
		    (known && !strings_have(known, all.items[i])))
			chosen.items[chosen.count++] = all.items[i];
	}
	return chosen;
}

struct strings displaced_discard(struct job_volumes *volumes)
{
	const struct transfer *x = volumes->job->order.what;
	struct stat st;

	job_volumes_find(volumes);
	const struct job_volume *v = volumes->items;

	job_refuse_unseen(v->unseen);
	if (!v->place || !marks_settle(volumes, v->place))
		return (struct strings){ 0 };
	struct strings all = choose_former(volumes, v->place, NULL);
	struct strings deleted = all;
	/* A prune may have deleted a folder together with the folder around it. */
	const int takes_own =
		x->generation && (!transfer_as_discard(x)->paths.count || inode_of(v->place));
	const char *name = x->volumes.items[0];

	for (uint32_t i = 0; i < all.count; i++) {
		refuse_busy_path(volumes, all.items[i], all.items[i]);
		if (transfer_as_discard(x)->paths.count)
			require_unchanged(volumes, v->place, all.items[i]);
	}
	if (takes_own && transfer_as_discard(x)->paths.count)
		require_unchanged(volumes, v->place, NULL);
	if (takes_own)
		deleted = strings_with(&volumes->job->arena, &deleted, name);
	if (takes_own && *name == '/') {
		const struct strings known =
			marks_surely_displaced(volumes, v->place, DISPLACED_MAX);

		retire_left_folder(volumes, name, v->place);
		all = choose_former(volumes, v->place, &known);
	} else if (takes_own) {
		refuse_busy_volume(volumes, name, v->place);
	}
	rights_restore(volumes);
	if (takes_own && *name != '/')
		empty_left_volume(volumes, v->place);
	for (uint32_t i = 0; i < all.count; i++) {
		marks_forget_history(volumes, v->place, all.items[i]);
		job_remove_tree(all.items[i]);
		if (lstat(all.items[i], &st) == 0)
			job_fail(ERR_IO, "%s cannot be deleted whole: look at it on that host",
				 all.items[i]);
	}
	volumes->job->note =
		arena_printf(&volumes->job->arena, "old data of volume %s is deleted", name);
	return deleted;
}
