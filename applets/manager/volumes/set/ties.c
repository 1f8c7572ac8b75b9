/* Keeps a task from starting on an empty path where it has had files before. Implements the ties
 * part of private.h.
 *
 * A tie is a host path that tasks need, but in which they keep no data. So a home without its files
 * lacks no data: the set is copied, moves and fails over as before, and only the tasks that mount
 * the path wait. */
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/set/private.h"

static bool is_mounted_by(const struct list *volumes, const struct volume *v)
{
	const struct mounted *m = mounted_find(volumes, v->name);

	return m && !m->is_of_group;
}

/* Returns the time from which the label swarmbox.volume.wait lets all tasks that mount v start
 * without v's files. Returns 0 if a task must wait without a limit. */
static int64_t find_end_of_wait(const struct set_step *x, const struct volume *v)
{
	struct pinned_tasks it = {};
	const struct task *t;
	int64_t end_ns = 0;

	while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		const struct service *s = state_service(x->state, t->service_id);
		const int64_t wait_ns = settings_of_service(&s->spec).volume_wait_ns;

		if (it.mount->is_of_group)
			continue;
		if (wait_ns < 0)
			return 0;
		if (time_after(t->meta.created_at, wait_ns) > end_ns)
			end_ns = time_after(t->meta.created_at, wait_ns);
	}
	return end_ns;
}

/* Returns true if one of the folders in `set` lies around v's path; with or_within, also for one
 * within it. */
static bool has_overlap(const struct volume_set *set, const struct volume *v, bool or_within)
{
	const char *path = persistent_path(v->name);

	for (uint32_t i = 0; i < set->count; i++) {
		const char *folder = set->members[i]->name;

		if (*folder != '/')
			continue;
		if (host_path_is_within(path, folder))
			return true;
		if (or_within && host_path_is_within(folder, path))
			return true;
	}
	return false;
}

void ties_check(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);

	if (v->arrival) {
		/* A folder around this host path arrives with it, and brings whatever files the
		 * path has. */
		if (has_overlap(x->set, v, false))
			v->needs_files = false;
		return;
	}
	if (home && home->files == TIE_FILLED)
		v->needs_files = true;
	if (!volume_lacks_files(v))
		return;
	const int64_t end_ns = find_end_of_wait(x, v);

	if (!end_ns || !set_step_is_due(x, end_ns))
		return;
	v->needs_files = false;
	effects_log(x->event->pass->fx, LOG_WARNING, "volume %s continues without its files on %s",
		    v->name, holder_hostname(x->state, home));
}

struct strings ties_list_filled(const struct set_step *x)
{
	struct strings all = {};

	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (v->needs_files && !volume_lacks_files(v))
			all = strings_with(x->arena, &all, v->name);
	}
	return all;
}

enum tie_arrival ties_plan_arrival(const struct set_step *x, const struct volume *v)
{
	if (!persistent_is_tie(v->name) || !v->arrival)
		return TIE_NEEDS_PATH;
	/* The new home needs nothing if an overlapping folder moves together with v, because that
	 * folder creates the path. */
	if (has_overlap(x->set, v, !v->needs_files))
		return TIE_NEEDS_NOTHING;
	/* A move has already checked the files on its target, before the tasks stopped, so they
	 * need no second check. */
	if (!arrivals_is_failover(v))
		return v->needs_files ? TIE_NEEDS_NOTHING : TIE_NEEDS_PATH;
	/* Require nothing if some tasks of these volumes do not mount the path. Missing files must
	 * not undo the failover of those tasks. */
	if (mount_users_do_without(x->arena, x->state, &x->set->names, v))
		return TIE_NEEDS_NOTHING;
	if (!v->needs_files)
		return TIE_NEEDS_PATH;
	/* The new home needs only the path if swarmbox.volume.wait lets the tasks start without the
	 * files. */
	return find_end_of_wait(x, v) ? TIE_NEEDS_PATH : TIE_NEEDS_FILES;
}

const char *ties_explain(const struct set_step *x, const struct volume *v)
{
	const struct task *t = x->event->task;

	if (v->arrival || !volume_lacks_files(v))
		return nullptr;
	const struct list all = t ? mounted_by_task(x->arena, t) : (struct list){};
	const char *host = holder_hostname(x->state, volume_home(v));

	if (t && !is_mounted_by(&all, v))
		return nullptr;
	return arena_printf(x->arena,
			    "%s has no files on %s: %s, or accept that with 'swarmbox volume "
			    "forget %s --keep %s'",
			    persistent_path(v->name), host,
			    volume_home(v)->files == TIE_UNMOUNTED ? "mount its disk" :
								     "copy them there",
			    volume_argument(x->arena, v->name), host);
}
