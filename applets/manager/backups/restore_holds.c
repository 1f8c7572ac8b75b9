/* Implements restore_holds.h. */
#include "applets/manager/backups/restore_holds.h"
#include <string.h>
#include "applets/manager/backups/dumps.h"
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include "applets/manager/mounts/bind_volume.h"

#define SEE_STATUS    ": see 'swarmbox offsite status'"
#define YET_TO_RETURN "its data has not been restored from the backup yet" SEE_STATUS

/* What one repository's restore requests mean for one task. */
struct task_stake {
	int is_own; /* the task's service belongs to the repository */
	int mounts_target;
	int serves_dump; /* the task is a database that gets a dump, or one of its dependencies */
	int has_dump, awaits_dump;
	int awaits_volume, awaits_fetch;
};

static bool is_needed_by(const struct pass *pass, const struct service *db, const struct service *s)
{
	const struct strings before = coverage_dependencies(pass->arena, pass->state, db);
	const struct group group = group_find(pass->arena, pass->state, db);

	if (strings_have(&before, s->spec.name))
		return true;
	for (uint32_t i = 0; i < group.count; i++) {
		const struct strings of_member =
			coverage_dependencies(pass->arena, pass->state, group.members[i].service);

		/* The database needs the other services of its sidecar group, and their
		 * dependencies. The exception is a member that itself depends on the database: it
		 * is a client, so its dependencies are not needed. */
		if (group.members[i].service == s || (strings_have(&of_member, s->spec.name) &&
						      !strings_have(&of_member, db->spec.name)))
			return true;
	}
	return false;
}

/* Returns true if the task mounts the target's folder, or a folder in it, under another name. For a
 * task of another stack, it is the same folder only on the target's host. */
static bool uses_target_path(const struct pass *pass, const struct repository *r,
			     const struct task *t, const char *target, int is_own)
{
	const struct volume_holder *home = volume_home(state_volume(pass->state, target));

	if (!is_own && !(home && slice_is(slice_of(t->node_id), home->node_id)))
		return false;
	const char *path = bind_volume_path(pass->arena, pass->state, r, target);

	return path && bind_volume_has_path(pass->arena, pass->state, t, path);
}

static struct task_stake find_stake(const struct pass *pass, const struct repository *r,
				    const struct service *s, const struct task *t)
{
	const struct list mounted = mounted_by_task(pass->arena, t);
	struct task_stake is = { .is_own = strcmp(coverage_repository(pass->arena, s), r->name) ==
					   0 };

	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);
		const char *target = offsite_target(request);
		const int is_open = request->stage != OFFSITE_RESTORED;
		const struct service *db =
			request->part.kind == RESTIC_DUMP ?
				state_find_name(pass->state, OBJECT_SERVICE, target) :
				NULL;

		if (request->part.is_only_checked)
			continue;
		is.awaits_fetch |= request->stage == OFFSITE_WANTED && !request->err;
		is.has_dump |= db != NULL;
		is.awaits_dump |= db && is_open;
		is.serves_dump |= db && is_needed_by(pass, db, s);
		if (request->part.kind != RESTIC_VOLUME)
			continue;
		is.awaits_volume |= is_open;
		is.mounts_target |= mounted_find(&mounted, target) != NULL ||
				    uses_target_path(pass, r, t, target, is.is_own);
	}
	return is;
}

/* Returns true while the restore of a stack that has no data is still waiting for its services, or
 * downloading the data. */
static bool awaits_first_data(const struct repository *r, const struct task_stake *is)
{
	if (r->restore.awaits_services)
		return true;
	return r->restore.phase == RESTORE_FETCHING && (is->awaits_fetch || is->awaits_dump);
}

/* Returns true if r's restore keeps the task described by `is` from running. is_blank: the
 * repository's services have no data to run on. */
static bool is_held_by(const struct repository *r, const struct task_stake *is, bool is_blank)
{
	const bool is_unsettled = is->awaits_volume || r->restore.phase >= RESTORE_REVERTING;

	/* A fetch changes nothing, so services that have data keep running. */
	if (r->restore.phase == RESTORE_FETCHING && !is_blank)
		return false;
	/* If the stack has no data to run on, all its tasks wait until the restore has brought the
	 * data. */
	if (is->is_own && is_blank && (is_unsettled || awaits_first_data(r, is)))
		return true;
	/* A task that mounts any of the restored volumes waits until all of them have their
	 * content. */
	if (is->mounts_target && is_unsettled)
		return true;
	if (!is->has_dump || is->serves_dump)
		return false;
	/* While a dump is loaded, any other task of the stack or of these volumes may be a client
	 * of the database, and must wait. */
	return is->is_own || is->mounts_target;
}

/* Returns the task's service if a restore may keep the task from running, or else NULL. The
 * container of a `compose run` is left to its user, who may need it for a repair. It only must not
 * start while the data is being replaced. */
static const struct service *find_held_service(const struct state *state,
					       const struct repository *r, const struct task *t)
{
	const struct service *s = state_service(state, t->service_id);
	const int is_replacing =
		r->restore.phase == RESTORE_SWITCHING || r->restore.phase == RESTORE_REVERTING;

	if (!s || !t->spec.container_spec)
		return NULL;
	if (!data_writers_settings(s).is_one_off)
		return s;
	return is_replacing && t->status.state < TASK_ASSIGNED ? s : nullptr;
}

static struct restore_hold describe_hold(const struct repository *r, const struct task *t,
					 const struct task_stake *is, bool is_blank)
{
	const bool has_switched = r->restore.phase != RESTORE_FETCHING;
	const bool lacks_data = is_blank || r->restore.phase == RESTORE_STUCK;

	return (struct restore_hold){
		.why = lacks_data ? YET_TO_RETURN : "its data is being restored" SEE_STATUS,
		.must_stop = has_switched && !in_place_is_at_rest(t),
		.must_rest = has_switched && !is->serves_dump,
	};
}

struct restore_hold restore_holds_find(const struct pass *pass, const struct task *t)
{
	const struct offsite_plan *plan = repository_plan(pass->state);
	bool awaits_dump = false, serves_dump = false;

	for (struct map_entry *e = state_first(pass->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const struct service *s =
			repository_has_restore(r) ? find_held_service(pass->state, r, t) : nullptr;

		if (!s)
			continue;
		const struct task_stake is = find_stake(pass, r, s, t);
		const bool is_blank = repository_is_recovering(plan, r) || r->restore.is_blank;

		if (is_held_by(r, &is, is_blank))
			return describe_hold(r, t, &is, is_blank);
		awaits_dump |= is.awaits_dump && repository_is_advancing(plan, r);
		serves_dump |= is.serves_dump;
	}
	if (!plan || !plan->recovery || !state_service(pass->state, t->service_id))
		return (struct restore_hold){};
	/* In a recovery, no task starts before each lost host has a replacement node. */
	if (!plan->recovery->is_placed)
		return (struct restore_hold){ .why = YET_TO_RETURN };
	/* Tasks of other stacks may be a database's clients, too, so they wait for its dump. But
	 * they do not wait for a restore that has failed. */
	return (struct restore_hold){ .why = awaits_dump && !serves_dump ? YET_TO_RETURN :
									   nullptr };
}

const struct task *restore_holds_find_running(const struct pass *pass, const struct repository *r)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK); e; e = map_next(e)) {
		const struct task *t = state_entry(e);
		const struct service *s = find_held_service(pass->state, r, t);

		if (!s || !task_occupies_node(t) || in_place_is_at_rest(t))
			continue;
		/* A node that is down cannot report that its task has ended. */
		if (!node_query_is_up(pass->state, t->node_id))
			continue;
		const struct task_stake is = find_stake(pass, r, s, t);

		if (is_held_by(r, &is, r->restore.is_blank))
			return t;
	}
	return NULL;
}

int restore_holds_check_databases(struct arena *a, const struct state *s,
				  const struct repository *r, struct errmsg *msg)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db = state_find_name(s, OBJECT_SERVICE, request->part.target);

		if (request->part.kind != RESTIC_DUMP || !db)
			continue;
		const struct list mounted = mounted_by_slot(a, db, 1);
		const struct strings emptied = dumps_emptied(a, s, db);
		const struct strings gone = dumps_lost_volumes(a, s, db);

		for (uint32_t n = 0; n < mounted.count; n++) {
			const char *name = LIST_AT(&mounted, struct mounted, n)->name;
			const struct restic_part part = { RESTIC_VOLUME, .name = name };
			const struct volume *v = state_volume(s, name);

			if (!v || !holder_is_lost(s, volume_home(v)))
				continue;
			/* A lost volume is no obstacle if loading the dump creates it again,
			 * empty. */
			if (strings_have(&emptied, name) ||
			    (!request->is_spare && strings_have(&gone, name)))
				continue;
			if (!repository_find_request(r, RESTIC_VOLUME, name))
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
