/* Which tasks a restore keeps from running. Implements the holds parts of backup_loop.h and private.h.
 *
 * No task may see a part of the old data beside a part of the new. So the users of the volumes wait
 * until all are replaced. While a dump is loaded, any service of the stack may be a client of the
 * database: only that runs, with its dependencies and its group. */
#include <string.h>
#include "applets/manager/backups/private.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/bind_volume.h"

#define SEE_STATUS ": see 'swarmbox offsite status'"

/* What one repository's wishes mean for one task. */
struct stake {
	int is_own; /* the task's service belongs to the repository */
	int mounts_target;
	int serves_dump; /* it is a database that gets a dump, or such a database needs it */
	int has_dump, awaits_dump;
	int awaits_volume, awaits_fetch;
};

static int is_needed_by(const struct pass *turn, const struct service *db, const struct service *s)
{
	const struct strings before = coverage_dependencies(turn->arena, turn->state, db);
	const struct group group = group_find(turn->arena, turn->state, db);

	if (strings_have(&before, s->spec.name))
		return 1;
	for (uint32_t i = 0; i < group.count; i++) {
		const struct strings of_member =
			coverage_dependencies(turn->arena, turn->state, group.members[i].service);

		/* A member that starts after the database is its client, and needs none for it. */
		if (group.members[i].service == s || (strings_have(&of_member, s->spec.name) &&
						      !strings_have(&of_member, db->spec.name)))
			return 1;
	}
	return 0;
}

/* Returns 1 if the task has the target's folder, or a folder in it, under another name. Of another
 * stack, only a task on the target's host has that same folder. */
static int uses_target_path(const struct pass *turn, const struct repository *r,
			    const struct task *t, const char *target, int is_own)
{
	const struct volume_holder *home = volume_home(state_volume(turn->state, target));

	if (!is_own && !(home && slice_is(slice_of(t->node_id), home->node_id)))
		return 0;
	const char *path = bind_volume_path(turn->arena, turn->state, r, target);

	return path && bind_volume_has_path(turn->arena, turn->state, t, path);
}

static struct stake find_stake(const struct pass *turn, const struct repository *r,
			       const struct service *s, const struct task *t)
{
	const struct list mounted = mounted_by_task(turn->arena, t);
	struct stake is = { .is_own = strcmp(coverage_repository(turn->arena, s), r->name) == 0 };

	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		const char *target = offsite_target(w);
		const int is_open = w->stage != OFFSITE_RESTORED;
		const struct service *db =
			w->part.kind == RESTIC_DUMP ?
				state_find_name(turn->state, OBJECT_SERVICE, target) :
				NULL;

		if (w->part.is_only_checked)
			continue;
		is.awaits_fetch |= w->stage == OFFSITE_WANTED && !w->err;
		is.has_dump |= db != NULL;
		is.awaits_dump |= db && is_open;
		is.serves_dump |= db && is_needed_by(turn, db, s);
		if (w->part.kind != RESTIC_VOLUME)
			continue;
		is.awaits_volume |= is_open;
		is.mounts_target |= mounted_find(&mounted, target) != NULL ||
				    uses_target_path(turn, r, t, target, is.is_own);
	}
	return is;
}

static int is_held_by(const struct repository *r, const struct stake *is, int is_blank)
{
	const int phase = r->restore.phase;
	const int is_unsettled = is->awaits_volume || phase >= RESTORE_REVERTING;

	if (phase == RESTORE_FETCHING && !is_blank)
		return 0;
	if (is->is_own && is_blank &&
	    (is_unsettled || r->restore.awaits_services ||
	     (phase == RESTORE_FETCHING && (is->awaits_fetch || is->awaits_dump))))
		return 1;
	if (is->mounts_target && is_unsettled)
		return 1;
	return (is->is_own || is->mounts_target) && is->has_dump && !is->serves_dump;
}

/* The container of a `compose run` is its user's business, and may be for a repair. It only must
 * not start while the data is being replaced. */
static const struct service *find_held_service(const struct state *state,
					       const struct repository *r, const struct task *t)
{
	const struct service *s = state_service(state, t->service_id);
	const int is_replacing =
		r->restore.phase == RESTORE_SWITCHING || r->restore.phase == RESTORE_REVERTING;

	if (!s || !t->spec.container_spec)
		return NULL;
	return !data_writers_settings(s).is_one_off ||
			       (is_replacing && t->status.state < TASK_ASSIGNED) ?
		       s :
		       NULL;
}

struct restore_hold restore_holds_find(const struct pass *turn, const struct task *t)
{
	const struct offsite_plan *plan = repository_plan(turn->state);
	int awaits_dump = 0, serves_dump = 0;

	if (!plan)
		return (struct restore_hold){ 0 };
	for (struct map_entry *e = state_first(turn->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const struct service *s = r->requests.count || r->restore.awaits_services ?
						  find_held_service(turn->state, r, t) :
						  NULL;

		if (!s)
			continue;
		const struct stake is = find_stake(turn, r, s, t);
		const int is_blank = repository_is_recovering(plan, r) || r->restore.is_blank;

		if (is_held_by(r, &is, is_blank))
			return (struct restore_hold){
				is_blank || r->restore.phase == RESTORE_STUCK ?
					"its data has yet to return from the backup" SEE_STATUS :
					"its stack's data is being restored" SEE_STATUS,
				r->restore.phase != RESTORE_FETCHING && !in_place_is_at_rest(t),
				r->restore.phase != RESTORE_FETCHING && !is.serves_dump
			};
		awaits_dump |= is.awaits_dump && repository_is_advancing(plan, r);
		serves_dump |= is.serves_dump;
	}
	/* In a recovery, other stacks may be clients, too. But a failure holds none of them. */
	if (plan->recovery && state_service(turn->state, t->service_id) &&
	    (!plan->recovery->is_placed || (awaits_dump && !serves_dump)))
		return (struct restore_hold){
			.why = "its data has yet to return from the backup" SEE_STATUS
		};
	return (struct restore_hold){ 0 };
}

const struct task *restore_holds_find_running(const struct pass *turn, const struct repository *r)
{
	for (struct map_entry *e = state_first(turn->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct service *s = find_held_service(turn->state, r, t);

		if (!s || !task_occupies_node(t) || !node_query_is_up(turn->state, t->node_id) ||
		    in_place_is_at_rest(t))
			continue;
		const struct stake is = find_stake(turn, r, s, t);

		if (is_held_by(r, &is, r->restore.is_blank))
			return t;
	}
	return NULL;
}

int restore_holds_check_databases(struct arena *a, const struct state *s,
				  const struct repository *r, struct errmsg *msg)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db = state_find_name(s, OBJECT_SERVICE, w->part.target);

		if (w->part.kind != RESTIC_DUMP || !db)
			continue;
		const struct list mounted = mounted_by_slot(a, db, 1);
		const struct strings emptied = coverage_emptied(a, s, db);
		const struct strings gone = coverage_lost_for_dump(a, s, db);

		for (uint32_t n = 0; n < mounted.count; n++) {
			const char *name = LIST_AT(&mounted, struct mounted, n)->name;
			const struct restic_part part = { RESTIC_VOLUME, .name = name };
			const struct volume *v = state_volume(s, name);

			if (v && holder_is_lost(s, volume_home(v)) &&
			    !strings_have(&emptied, name) &&
			    (w->is_spare || !strings_have(&gone, name)) &&
			    !repository_find_request(r, RESTIC_VOLUME, name))
				return errmsg_set(msg, ERR_INVALID,
						  "%s also needs %s, which is lost and not in this "
						  "backup: start its node, or give it up with "
						  "'swarmbox volume forget %s'",
						  db->spec.name, coverage_title(a, &part, NULL),
						  volume_argument(a, name));
		}
	}
	return 0;
}
