/* Keeps a task from starting on an empty path where it has had files before. Implements the ties
 * part of private.h.
 *
 * A tie has no content, so a home without its files lacks no data: the set is copied, moves and
 * fails over as before, and only the tasks that mount the path wait. */
#include "applets/manager/volumes/facts/users.h"
#include "applets/manager/volumes/set/private.h"

static int is_mounted_by(const struct list *volumes, const struct volume *v)
{
	const struct mounted *m = mounted_find(volumes, v->name);

	return m && !m->is_of_group;
}

/* Returns the task's swarmbox.volume.wait; less than 0: it has none. */
static int64_t patience_of(const struct set_step *x, const struct task *t)
{
	return settings_of_service(&state_service(x->state, t->service_id)->spec).volume_wait_ns;
}

/* Returns 1 if a member's folder lies around v's path; with or_within, also for one within it. */
static int has_overlap(const struct volume_set *set, const struct volume *v, int or_within)
{
	for (uint32_t i = 0; i < set->count; i++) {
		const char *folder = set->members[i]->name, *path = kept_path(v->name);

		if (*folder == '/' &&
		    (kept_is_within(path, folder) || (or_within && kept_is_within(folder, path))))
			return 1;
	}
	return 0;
}

void ties_check(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	struct bound_tasks it = { 0 };
	const struct task *t;
	int64_t end_ns = 0;

	if (v->arrival && has_overlap(x->set, v, 0))
		v->needs_files = 0; /* that folder brings whatever the path has */
	else if (home && !v->arrival && home->files == TIE_FILLED)
		v->needs_files = 1;
	if (v->arrival || !volume_lacks_files(v))
		return;
	while ((t = bound_next(x->arena, x->state, v->meta.id, &it))) {
		if (!is_mounted_by(&it.volumes, v))
			continue;
		if (patience_of(x, t) < 0)
			return;
		const int64_t own_ns = time_after(t->meta.created_at, patience_of(x, t));

		end_ns = own_ns > end_ns ? own_ns : end_ns;
	}
	if (!end_ns || !members_is_due(x, end_ns))
		return;
	v->needs_files = 0;
	effects_log(x->event->turn->fx, LOG_WARNING, "volume %s continues without its files on %s",
		    v->name, bound_host(x->state, home));
}

struct strings ties_list_filled(const struct set_step *x)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < x->set->count; i++) {
		const struct volume *v = x->set->members[i];

		if (v->needs_files && !volume_lacks_files(v))
			all = strings_with(x->arena, &all, v->name);
	}
	return all;
}

enum tie_arrival ties_plan_arrival(const struct set_step *x, const struct volume *v)
{
	if (!kept_is_tie(v->name) || !v->arrival ||
	    bound_level(x->state, members_home_id(x->set)) < TIE_FILES_LEVEL)
		return TIE_NEEDS_PATH;
	if (!v->needs_files)
		return has_overlap(x->set, v, 1) ? TIE_NEEDS_NOTHING : TIE_NEEDS_PATH;
	/* A move has checked its target before the tasks stopped. */
	if (!arrivals_is_failover(v) || has_overlap(x->set, v, 0) ||
	    users_do_without(x->arena, x->state, &x->set->names, v))
		return TIE_NEEDS_NOTHING;
	return TIE_NEEDS_FILES;
}

const char *ties_explain(const struct set_step *x, const struct volume *v)
{
	const struct task *t = x->event->task;

	if (v->arrival || !volume_lacks_files(v))
		return NULL;
	const struct list all = t ? mounted_by_task(x->arena, t) : (struct list){ 0 };
	const char *host = bound_host(x->state, volume_home(v));

	if (t && !is_mounted_by(&all, v))
		return NULL;
	return arena_printf(x->arena,
			    "%s has no files on %s: %s, or accept that with 'swarmbox volume "
			    "forget %s --keep %s'",
			    kept_path(v->name), host,
			    volume_home(v)->files == TIE_UNMOUNTED ? "mount its disk" :
								     "copy them there",
			    volume_argument(x->arena, v->name), host);
}
