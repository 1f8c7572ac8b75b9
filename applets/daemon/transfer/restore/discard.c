/* Implements discard.h. */
#include "applets/daemon/transfer/restore/discard.h"
#include <assert.h>
#include <sys/stat.h>
#include "applets/daemon/transfer/job/measure.h"
#include "applets/daemon/transfer/restore/restore_target.h"
#include "applets/daemon/transfer/rights.h"
#include "applets/daemon/transfer/volumes/disks.h"
#include "applets/daemon/transfer/volumes/marks.h"
#include "applets/daemon/transfer/volumes/old_content.h"
#include "applets/daemon/transfer/volumes/volume_users.h"
#include "applets/lib/model/project.h"
#include "io/dir.h"

/* What the job does with the volume's present content on this host, as opposed to the replaced
 * contents beside it. */
enum own_fate {
	OWN_STAYS,
	OWN_FOLDER_GOES, /* a host's folder: renamed as old data, and then deleted */
	/* an engine's volume: it is emptied, and its version counters are removed */
	OWN_VOLUME_EMPTIES,
};

static bool exists_at(const char *path)
{
	return stat(path, &(struct stat){}) == 0;
}

/* Fails if a container uses the path or it contains a mount. `name` is the name of the volume at
 * that path, or the path itself. */
static void refuse_busy_path(struct job_volumes *volumes, const char *name, const char *path)
{
	const struct json *user = *volume_users_list(volumes->job, name, 0);
	/* The user's folder itself may be a mount point: the job then deletes only its entries. */
	const bool stays = strcmp(path, volumes->job->order.what->volumes.items[0]) == 0;
	const char *mount = !stays && disks_is_mount_point(volumes->job, path) ?
				    path :
				    disks_find_inner_mount(volumes->job, path);

	if (user)
		job_fail(ERR_IN_USE, "a container uses %s: stop %s", name,
			 volume_users_name(volumes->job, user));
	if (mount)
		job_fail(ERR_IN_USE, "%s is a mount point: unmount it first", mount);
}

/* Fails if a user's folder may contain a person's work, because people may keep working in their
 * own folder. A file system without birth times, such as NFS, may even show the live data. */
static void refuse_users_work(struct job_volumes *volumes, const char *name, const char *place)
{
	const char *why = NULL;

	if (exists_at(arena_printf(&volumes->job->arena, "%s/.git", name)))
		why = "is a git checkout";
	else if (volumes->items->is_file)
		why = "is a single file, which may belong to a checkout";
	else if (!dir_birth(place))
		why = "is on a file system that does not record creation times";
	else if (measure_is_newer(name, marks_written_at(volumes, place)))
		why = "has changed since the swarm last copied it";
	if (why)
		job_fail(ERR_STALE, "%s %s: look at it, and delete it yourself", name, why);
}

static bool is_left_folder(struct job_volumes *volumes, const char *place)
{
	/* A different generation, the volume's version counter, means that the data has returned
	 * here since the managers ordered the deletion. */
	if (marks_read(volumes, place) != volumes->job->order.what->generation)
		return false;
	/* Also check that the folder was not replaced. Its version counters are stored elsewhere,
	 * so they survive when the user replaces the folder. */
	return marks_covers_content(volumes, place);
}

/* Renames the folder as old data before its deletion, so that a half-deleted folder is never
 * mistaken for the data. */
static void retire_left_folder(struct job_volumes *volumes, const char *name, const char *place)
{
	/* Skip this check for a folder under /var/lib/swarmbox-projects, because people do not work
	 * there. */
	if (!projects_owns_data(name))
		refuse_users_work(volumes, name, place);
	if (!is_left_folder(volumes, place))
		job_fail(ERR_STALE, "%s is not what the swarm has left there: delete it yourself",
			 name);
	refuse_busy_path(volumes, name, name);
	marks_retire(volumes, place);
}

/* Empties a volume whose data has moved to another node. The engine's volume is kept, because a
 * stopped container or other old data may need it. */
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

static void require_unchanged(struct job_volumes *volumes, const char *place, const char *displaced)
{
	const char *name = volumes->job->order.what->volumes.items[0];

	if (old_content_examine(volumes, name, place, displaced).state != CONTENT_UNCHANGED)
		job_fail(ERR_STALE, "%s has changed meanwhile: run the command again",
			 displaced ? displaced : name);
}

/* Returns the old contents that the order deletes. `known` lists those that existed before the job
 * renamed the volume's folder, which is then included too. It may be NULL. */
static struct strings choose_displaced(struct job_volumes *volumes, const char *place,
				       const struct strings *known)
{
	const struct strings *named = &transfer_as_discard(volumes->job->order.what)->paths;
	const struct strings all = marks_surely_displaced(volumes, place, MARKS_DISPLACED_MAX);
	struct strings chosen = { all.items, 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const bool is_ordered = !named->count || strings_have(named, all.items[i]);
		const bool is_retired_folder = known && !strings_have(known, all.items[i]);

		if (is_ordered || is_retired_folder)
			chosen.items[chosen.count++] = all.items[i];
	}
	return chosen;
}

static enum own_fate choose_own_fate(const struct transfer *x, const char *place)
{
	/* The managers request the deletion of the present content by giving its generation. */
	if (!x->generation)
		return OWN_STAYS;
	/* The folder may be gone already, because a prune has deleted the folder around it. */
	if (transfer_as_discard(x)->paths.count && !exists_at(place))
		return OWN_STAYS;
	const char *name = x->volumes.items[0];
	/* In a prune, a folder under /var/lib/swarmbox-projects is only emptied here. The prune
	 * then removes it like an empty volume. */
	const bool is_like_volume = projects_owns_data(name) && transfer_as_discard(x)->paths.count;

	return *name == '/' && !is_like_volume ? OWN_FOLDER_GOES : OWN_VOLUME_EMPTIES;
}

static void delete_displaced(struct job_volumes *volumes, const char *place, const char *path)
{
	assert(*marks_ending(volumes, place, path) == '.'); /* it is not the present content */
	marks_forget_history(volumes, place, path);
	job_remove_tree(path);
	if (lstat(path, &(struct stat){}) == 0)
		job_fail(ERR_IO, "%s cannot be deleted completely: check it on that host", path);
}

struct strings discard_run(struct job_volumes *volumes)
{
	struct job *job = volumes->job;
	const char *name = job->order.what->volumes.items[0];
	const bool must_be_unchanged = transfer_as_discard(job->order.what)->paths.count > 0;

	job_volumes_find(volumes);
	const char *place = volumes->items->place;

	job_refuse_unseen(volumes->items->unseen);
	if (!place || !marks_settle(volumes, place))
		return (struct strings){};
	struct strings doomed = choose_displaced(volumes, place, NULL);
	const enum own_fate own = choose_own_fate(job->order.what, place);
	const struct strings deleted =
		own == OWN_STAYS ? doomed : strings_with(&job->arena, &doomed, name);

	for (uint32_t i = 0; i < doomed.count; i++) {
		refuse_busy_path(volumes, doomed.items[i], doomed.items[i]);
		if (must_be_unchanged)
			require_unchanged(volumes, place, doomed.items[i]);
	}
	if (must_be_unchanged && own != OWN_STAYS)
		require_unchanged(volumes, place, NULL);
	/* Each case asks the engine before it calls rights_restore, which removes the job's access
	 * to the engine. */
	switch (own) {
	case OWN_STAYS:
		rights_restore(volumes);
		break;
	case OWN_FOLDER_GOES: {
		const struct strings known =
			marks_surely_displaced(volumes, place, MARKS_DISPLACED_MAX);

		retire_left_folder(volumes, name, place);
		doomed = choose_displaced(volumes, place, &known);
		rights_restore(volumes);
		break;
	}
	case OWN_VOLUME_EMPTIES:
		refuse_busy_volume(volumes, name, place);
		rights_restore(volumes);
		empty_left_volume(volumes, place);
		break;
	}
	for (uint32_t i = 0; i < doomed.count; i++)
		delete_displaced(volumes, place, doomed.items[i]);
	marks_drop_empty_store(volumes, place);
	job->note = arena_printf(&job->arena, "old data of volume %s is deleted", name);
	return deleted;
}
