/* Implements restore_steps.h. */
#include "applets/manager/backups/restore_steps.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/present_data.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/backups/restore_volumes.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/mounts/bind_volume.h"
#include "applets/manager/placement/node_query.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/session.h"
#include "applets/manager/backups/drill_seal.h"

#define RETRY_NS (MINUTE_NS / 2)

enum { DOUBLINGS_MAX = 7 }; /* RETRY_NS doubles up to about an hour */
/* failed starts of a database on its volumes; its restart policy may allow only three */
enum { STARTS_MAX = 2 };

static void enter_phase(struct repository *r, enum restore_phase next)
{
	static const unsigned allowed[] = {
		[RESTORE_FETCHING] = 1U << RESTORE_SWITCHING | 1U << RESTORE_STUCK,
		[RESTORE_SWITCHING] = 1U << RESTORE_REVERTING,
		[RESTORE_REVERTING] = 1U << RESTORE_STUCK,
		[RESTORE_STUCK] = 1U << RESTORE_FETCHING,
	};

	assert(allowed[r->restore.phase] >> next & 1);
	r->restore.phase = (int)next;
}

static void end_restore(struct repository *r)
{
	r->requests.count = 0;
	r->restore = (struct offsite_restore){ 0 };
}

/* Returns the first request of that kind and stage, or NULL. Skips a spare dump and an image that
 * has failed. */
static struct restore_request *find_request_at(const struct repository *r, int kind, int stage)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);

		if (w->part.kind == kind && w->stage == stage && !w->err && !w->is_spare)
			return w;
	}
	return NULL;
}

static const struct service *find_database(const struct backup_pass *k,
					   const struct restore_request *w)
{
	return state_find_name(k->state, OBJECT_SERVICE, offsite_target(w));
}

/* ---- failures ---- */

/* Returns true for a part that is restored, and that no revert has touched, as it had no former
 * data. */
static bool stays_restored(const struct restore_request *w)
{
	if (w->stage != OFFSITE_RESTORED || w->part.kind == RESTIC_DUMP)
		return false;
	return !w->had_data && !w->lost_home && !w->is_fallback;
}

/* Returns the request as it was before its first step. A fallback to the dump is taken back. */
static struct restore_request renew_request(const struct restore_request *w)
{
	const bool was_spare = w->is_spare || (w->is_fallback && w->part.kind == RESTIC_DUMP);

	return (struct restore_request){ w->part, w->snapshot, .node_id = w->node_id,
					 .is_emptied = w->is_emptied && !w->is_fallback,
					 .is_spare = was_spare };
}

/* Enters RESTORE_STUCK, and resets each request that another attempt must repeat. */
static void enter_stuck(struct repository *r)
{
	struct restore_request *all = r->requests.items;
	const bool has_switched = r->restore.phase != RESTORE_FETCHING;
	uint32_t count = 0;

	enter_phase(r, RESTORE_STUCK);
	for (uint32_t i = 0; i < r->requests.count; i++) {
		if (has_switched && !stays_restored(&all[i]))
			all[i] = renew_request(&all[i]);
		/* The next switch finds the volumes to empty again. */
		if (!all[i].is_emptied)
			all[count++] = all[i];
	}
	r->requests.count = count;
}

/* Returns true if the step that the request has taken cannot be undone. */
static bool is_irreversible(const struct restore_request *w)
{
	/* A dump has gone into the present data. */
	if (w->part.kind == RESTIC_DUMP)
		return w->had_data;
	if (w->part.kind != RESTIC_VOLUME || w->part.is_only_checked)
		return false;
	/* A volume was filled that had no data anywhere. */
	return w->stage >= OFFSITE_RESTORED && !w->had_data && !w->lost_home;
}

/* Returns true if the services would start on volumes that are empty, or that have only a part of
 * the backup. */
static bool lacks_former_data(const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		if (is_irreversible(LIST_AT(&r->requests, struct restore_request, i)))
			return true;
	}
	return r->restore.is_blank;
}

/* Ends a restore that has failed and has nothing left to undo, or marks it as stuck. */
static void settle_failure(struct backup_pass *k, struct repository *r)
{
	const int is_recovering = repository_is_recovering(k->plan, r);

	r->restore_at = k->turn->wall_ns;
	if (!is_recovering) /* a recovery keeps its warnings about existing data */
		r->restore_warnings.count = 0;
	r->restore.failures += (uint64_t)is_recovering;
	if (is_recovering || (lacks_former_data(r) && !r->restore.is_staged))
		enter_stuck(r);
	else
		end_restore(r);
}

static void fail_restore(struct backup_pass *k, struct repository *r, struct restore_request *w,
			 const char *err)
{
	struct restic_part shown = w->part;

	if (shown.kind != RESTIC_OWN_IMAGE && !offsite_is_restore_test(offsite_target(w)))
		shown.name = offsite_target(w);
	const char *text = arena_printf(
		k->arena, "%s %s: %s",
		coverage_title(k->arena, &shown,
			       coverage_find(&k->covered, shown.kind, shown.name)),
		offsite_is_restore_test(r->name) ? "cannot be restored" : "was not restored", err);

	w->stage = OFFSITE_WANTED;
	r->restore_at = k->turn->wall_ns;
	/* An image that fails does not block the restore of data. */
	if (shown.kind == RESTIC_OWN_IMAGE) {
		w->err = text;
		return;
	}
	r->restore_err = text;
	if (w->is_fallback)
		r->restore_err = arena_printf(
			k->arena, "the database did not start on its restored volumes, and %s",
			text);
	if (r->restore.phase == RESTORE_SWITCHING)
		enter_phase(r, RESTORE_REVERTING);
	else
		settle_failure(k, r);
}

static void wait_or_fail(struct backup_pass *k, struct repository *r, struct restore_request *w,
			 const char *err)
{
	const int64_t since = k->turn->wall_ns - PATIENCE_NS;

	/* A recovery's timeout starts only when it has its hosts. */
	if (r->restore_at < since && (!k->plan->recovery || k->plan->recovery->until < since))
		fail_restore(k, r, w, err);
}

/* ---- fetching ---- */

/* Returns the node for a volume's new content. former: where its backup was made. s may be NULL. */
static const char *choose_volume_node(const struct backup_pass *k, const char *name,
				      const char *former, const struct service *s)
{
	const struct volume_holder *home = volume_home(state_volume(k->state, name));

	if (home && node_query_is_up(k->state, home->node_id))
		return home->node_id;
	return recovery_choose_node(k, home ? home->node_id : former, s);
}

/* Returns the service whose constraints apply to the request, or NULL. */
static const struct service *find_request_user(const struct backup_pass *k,
					       const struct restore_request *w)
{
	const struct covered *c = coverage_find(&k->covered, RESTIC_VOLUME, offsite_target(w));

	if (offsite_is_restore_test(offsite_target(w)))
		return state_find_name(k->state, OBJECT_SERVICE, RESTORE_TEST_SERVICE);
	if (w->part.kind == RESTIC_DUMP)
		return find_database(k, w);
	return c ? c->service : NULL;
}

/* Returns NULL if no node fits. */
static const char *choose_request_node(const struct backup_pass *k, const struct restore_request *w)
{
	/* The leader takes images, and the parts that are only read. */
	if (w->part.kind == RESTIC_OWN_IMAGE || (w->part.is_only_checked && !w->part.is_dry_run))
		return k->control->node_id;
	const struct service *s = find_request_user(k, w);
	const struct covered *c = coverage_find(&k->covered, w->part.kind, offsite_target(w));
	const struct strings emptied = w->part.kind == RESTIC_DUMP && s ?
					       dumps_emptied(k->arena, k->state, s) :
					       (struct strings){ 0 };
	const struct task *t = coverage_task(k->state, s, 0);

	/* A dump goes to the node of the volumes that it fills. */
	if (emptied.count)
		return choose_volume_node(k, emptied.items[0], w->node_id, s);
	/* A volume goes to its home. A folder that is not a volume, and any other dump, goes to the
	 * task's node. */
	if (w->part.kind == RESTIC_VOLUME && !(c && c->is_loose && t))
		return choose_volume_node(k, w->part.target, w->node_id, s);
	return t && node_query_is_up(k->state, t->node_id) ? t->node_id :
							     recovery_choose_node(k, w->node_id, s);
}

static const char *explain_no_node(const struct backup_pass *k, const struct restore_request *w)
{
	const struct service *s = find_request_user(k, w);

	if (!s)
		return "no manager is ready for it";
	return arena_printf(k->arena,
			    "no node meets the constraints of %s: change them, label a node, "
			    "or add one",
			    s->spec.name);
}

/* Returns why the dump cannot be loaded, or NULL. */
static const char *find_dump_obstacle(const struct backup_pass *k, const struct restore_request *w)
{
	const struct service *db = find_database(k, w);

	if (!db)
		return "its service was removed";
	if (!data_writers_settings(db).backup_load)
		return "its service needs a command in the label " BACKUP_LOAD_LABEL;
	return NULL;
}

/* Returns why the volume cannot be restored, or NULL. */
static const char *find_volume_obstacle(const struct backup_pass *k, const struct repository *r,
					const char *name)
{
	const struct repository *saved =
		r->restore.source ? repository_find(k->state, r->restore.source) : r;

	return backup_jobs_distrust(k, saved ? saved : r, state_volume(k->state, name));
}

/* Returns true if the part is fetched next to its target: a folder outside the project may be
 * larger than its node's own disk. This excludes a folder within another part, which may be
 * replaced first, together with the fetched data. */
static bool is_fetched_beside(const struct backup_pass *k, const struct restic_part *part)
{
	const struct covered *c = part->kind == RESTIC_VOLUME && !part->is_only_checked ?
					  coverage_find(&k->covered, part->kind, part->target) :
					  NULL;

	for (uint32_t i = 0; c && c->is_outside && i < k->covered.count; i++) {
		const struct covered *other = LIST_AT(&k->covered, struct covered, i);

		if (other->omission || other->part.kind != RESTIC_VOLUME ||
		    strcmp(other->part.name, part->target) == 0)
			continue;
		const char *around = bind_volume_path(k->arena, k->state, NULL, other->part.name);

		if (around && host_path_is_within(part->target, around))
			return false;
	}
	return c && c->is_outside;
}

/* Returns why the part cannot be fetched to that node, or NULL. node_id: NULL if none fits. */
static const char *find_fetch_obstacle(const struct backup_pass *k, const struct repository *r,
				       const struct restore_request *w, const char *node_id)
{
	const char *err = node_id ? backup_jobs_obstacle(k, node_id) : explain_no_node(k, w);

	if (err)
		return err;
	if (w->part.kind <= RESTIC_DUMP && repository_is_recovering(k->plan, r) &&
	    node_level(state_node(k->state, node_id)) < RESTIC_VACANT_LEVEL)
		return arena_printf(k->arena,
				    "the swarmbox of %s would replace the data that it has: run "
				    "'swarmbox upgrade'",
				    node_query_name(k->state, node_id));
	/* A part that is only read needs no target, unless a dry run tests the target. */
	if (w->part.kind == RESTIC_VOLUME && (!w->part.is_only_checked || w->part.is_dry_run))
		return find_volume_obstacle(k, r, w->part.target);
	if (w->part.kind == RESTIC_DUMP && !w->part.is_only_checked)
		return find_dump_obstacle(k, w);
	return nullptr;
}

static void begin_fetch(struct backup_pass *k, struct repository *r, struct restore_request *w)
{
	const char *node_id = choose_request_node(k, w);
	const char *err = find_fetch_obstacle(k, r, w, node_id);
	const struct covered *c = coverage_find(&k->covered, w->part.kind, w->part.name);
	struct restic_part part = w->part;

	assert(w->stage == OFFSITE_WANTED);
	if (err) {
		fail_restore(k, r, w, err);
		return;
	}
	if (part.kind == RESTIC_OWN_IMAGE && c && !c->earlier)
		part.alias = c->service->spec.task_template.container_spec->image;
	part.may_be_live = is_fetched_beside(k, &part);
	part.command = nullptr; /* a recovery's request still has the dump command */
	backup_jobs_begin(k, r, node_id,
			  (struct restic_order){ RESTIC_FETCH, .parts = { &part, 1 },
						 .snapshots = { &w->snapshot, 1 } });
}

/* Waits for the client to create a removed stack's services, and then requests their images. */
static void await_services(struct backup_pass *k, struct repository *r)
{
	if (!map_find(&k->deployed, slice_of(r->name))) {
		if (r->restore_at > k->turn->wall_ns - PATIENCE_NS)
			return;
		r->restore_err = "a restore was cancelled, because the services were not created";
		r->restore_at = k->turn->wall_ns;
		end_restore(r);
		return;
	}
	for (uint32_t i = 0; i < k->covered.count; i++) {
		const struct covered *c = LIST_AT(&k->covered, struct covered, i);
		const struct offsite_snapshot *n = repository_newest(
			r, RESTIC_OWN_IMAGE, c->part.name, r->restore.awaits_services);

		/* A pushed image may have been saved again since. */
		if (!n && !c->part.target)
			n = repository_newest(r, RESTIC_OWN_IMAGE, c->part.name, INT64_MAX);
		if (n && c->part.kind == RESTIC_OWN_IMAGE && strcmp(c->repository, r->name) == 0)
			repository_request(k->arena, r, &c->part, n);
	}
	r->restore.awaits_services = 0;
	r->restore_at = k->turn->wall_ns;
	if (!r->requests.count)
		end_restore(r);
}

/* ---- switching ---- */

/* Returns a staged request whose volume has moved to another node meanwhile, or NULL. */
static struct restore_request *find_moved_request(const struct backup_pass *k,
						  const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		const char *node_id = w->stage == OFFSITE_STAGED ? choose_request_node(k, w) : NULL;

		if (node_id && strcmp(node_id, w->node_id) != 0)
			return w;
	}
	return NULL;
}

static void add_restore_warning(struct backup_pass *k, struct repository *r, const char *text)
{
	if (!strings_have(&r->restore_warnings, text))
		r->restore_warnings = strings_with(k->arena, &r->restore_warnings, text);
}

/* Empties a volume by importing the dump's staging folder, which has no files of any volume. */
static void request_empty_volume(struct backup_pass *k, struct repository *r,
				 const struct restore_request *dump, const char *name)
{
	struct restore_request *w = repository_find_request(r, RESTIC_VOLUME, name);

	if (!w) {
		w = repository_request(k->arena, r,
				       &(struct restic_part){ RESTIC_VOLUME, .name = name },
				       &(struct offsite_snapshot){ .id = dump->snapshot });
	} else if (w->stage == OFFSITE_RESTORED && dump->is_fallback && !w->is_emptied) {
		w->is_fallback = 1;
		w->first_generation = w->generation;
	}
	w->stage = OFFSITE_STAGED;
	w->node_id = dump->node_id;
	w->folder = dump->folder;
	w->is_emptied = 1;
}

/* A backup of 0.5 lacks the database's other folders. If their host is lost, the database would
 * wait for them, so they begin empty. */
static void request_empty_volumes(struct backup_pass *k, struct repository *r, uint32_t index)
{
	const struct restore_request dump = *LIST_AT(&r->requests, struct restore_request, index);
	const struct service *db = find_database(k, &dump);

	if (!db)
		return;
	const struct strings names = dumps_emptied(k->arena, k->state, db);
	const struct strings lost = dumps_lost_volumes(k->arena, k->state, db);

	for (uint32_t i = 0; i < names.count; i++)
		request_empty_volume(k, r, &dump, names.items[i]);
	for (uint32_t i = 0; i < lost.count; i++) {
		if (repository_find_request(r, RESTIC_VOLUME, lost.items[i]))
			continue;
		request_empty_volume(k, r, &dump, lost.items[i]);
		add_restore_warning(
			k, r,
			arena_printf(k->arena,
				     "%s begins empty: its node is gone, and that backup lacks it",
				     lost.items[i]));
	}
}

static void begin_switch(struct backup_pass *k, struct repository *r)
{
	for (uint32_t i = 0, count = r->requests.count; i < count; i++) {
		const struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);

		if (w->part.kind == RESTIC_DUMP && w->stage == OFFSITE_STAGED)
			request_empty_volumes(k, r, i);
	}
	enter_phase(r, RESTORE_SWITCHING);
	r->restore_at = k->turn->wall_ns;
}

/* Starts the databases that were stopped, or have crashed permanently: they would get no task for
 * their new content. Call this only while the restore holds them. Returns 1 until each has a
 * task. */
static int wake_databases(struct backup_pass *k, const struct repository *r)
{
	int is_waking = 0;

	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db = w->part.kind == RESTIC_DUMP ? find_database(k, w) : NULL;
		const struct task *t = db ? current_task_newest(k->state, db->meta.id, NULL) : NULL;
		const struct desired_container start = { .serial = (uint64_t)(k->turn->wall_ns /
									      MS_NS) };

		if (!t || !in_place_is_set(&db->spec.task_template))
			continue;
		/* Its new task must not run before the volumes are replaced. */
		if (!in_place_is_at_rest(t) || !restore_holds_find(k->turn, t).why)
			continue;
		struct service woken = *db;

		is_waking = 1;
		woken.wish = &start;
		if (in_place_newer_state(t->wish, db->wish) == t->wish &&
		    txn_has_room(k->turn->txn, 2) &&
		    !txn_touches(k->turn->txn, OBJECT_SERVICE, db->meta.id))
			txn_put(k->turn->txn, OBJECT_SERVICE, &woken);
	}
	return is_waking;
}

static void load_dump(struct backup_pass *k, struct repository *r, struct restore_request *w)
{
	const struct service *db = find_database(k, w);
	const struct task *t = coverage_task(k->state, db, 1);
	const struct task *last = db ? current_task_newest(k->state, db->meta.id, NULL) : NULL;
	const char *reason = last ? condition_reason_of_task(k->arena, last) : NULL;
	const char *err = backup_jobs_obstacle(k, w->node_id);

	assert(r->restore.phase == RESTORE_SWITCHING && w->stage == OFFSITE_STAGED);
	err = err ? err : find_dump_obstacle(k, w);
	err = err ? err : drill_seal_explain_service(k->arena, k->state, db);
	if (err) {
		fail_restore(k, r, w, err);
	} else if (!t) {
		err = arena_printf(k->arena, "its service has no healthy task%s%s",
				   reason ? ": " : "", reason ? reason : "");
		if (last && condition_of_task(last) >= SLOT_STOPPED)
			fail_restore(k, r, w, err);
		else
			wait_or_fail(k, r, w, err);
	} else if (strcmp(t->node_id, w->node_id) != 0) {
		w->stage = OFFSITE_WANTED; /* without a volume, its task may start anywhere */
	} else {
		struct restic_part part = { RESTIC_DUMP,
					    w->part.name,
					    offsite_target(w),
					    .task_id = t->meta.id,
					    .command = data_writers_settings(db).backup_load,
					    .probe = data_writers_settings(db).backup_dump };

		w->had_data = !dumps_emptied(k->arena, k->state, db).count;
		backup_jobs_begin_now(k, r, w->node_id,
				      (struct restic_order){ RESTIC_LOAD, .parts = { &part, 1 } });
	}
}

/* ---- spare dumps ---- */

/* Returns how the database has fared since its volumes were last replaced. */
static struct condition find_start(const struct backup_pass *k, const struct repository *r,
				   const struct service *db)
{
	struct conditions all;
	struct state_tasks it;
	size_t count = 0;

	for (const struct task *t = state_service_tasks(k->state, db->meta.id, &it); t;
	     t = state_tasks_next(&it))
		count++;
	condition_init(&all, k->arena, db, count, 0);
	for (const struct task *t = state_service_tasks(k->state, db->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->meta.updated_at >= r->restore_at || task_is_active(t))
			condition_add(&all, t);
	}
	return all.count ? all.slots[0] : (struct condition){ 0 };
}

/* What a database has shown about its restored volumes. */
enum database_start {
	START_IS_OPEN,
	START_HAS_PASSED,
	START_TELLS_NOTHING, /* inconclusive: the volumes stay, with a warning */
	START_HAS_FAILED, /* the database gets its dump instead */
};

/* t: the task that has failed, else the present one; or NULL. */
static enum database_start classify_start(const struct backup_pass *k, const struct repository *r,
					  const struct service *db, const struct condition *c,
					  const struct task *t)
{
	const struct health_config *check = db->spec.task_template.container_spec->healthcheck;
	const int64_t settle_ns = check && check->test.count > 1 ? SETTLE_NS : UNCHECKED_SETTLE_NS;
	const bool is_late = k->turn->wall_ns > r->restore_at + PATIENCE_NS;
	const bool has_failed = c->failures >= STARTS_MAX || c->is >= SLOT_PUT_OFF;

	/* The database must stay ready for a while. */
	if (c->is == SLOT_READY)
		return k->turn->wall_ns >= condition_ready_since(c->task) + settle_ns ?
			       START_HAS_PASSED :
			       START_IS_OPEN;
	if (!has_failed && !is_late)
		return START_IS_OPEN;
	/* Only a program that has run says something about its volumes: a missing image does
	 * not. */
	if (!t || !pinned_has_started(t))
		return START_TELLS_NOTHING;
	/* A database that was stopped says nothing about its volumes either. */
	if (c->is == SLOT_STOPPED || c->is == SLOT_HALTED)
		return START_TELLS_NOTHING;
	return START_HAS_FAILED;
}

/* w: the database's spare dump. */
static void judge_start(struct backup_pass *k, struct repository *r, struct restore_request *w,
			const struct service *db)
{
	const struct condition c = find_start(k, r, db);
	const struct task *t = c.failed ? c.failed : c.task;
	const char *reason = t ? condition_reason(k->arena, &c) : nullptr;

	assert(w->is_spare && w->stage != OFFSITE_RESTORED);
	reason = reason ? reason : "it is not healthy";
	switch (classify_start(k, r, db, &c, t)) {
	case START_IS_OPEN:
		break;
	case START_HAS_PASSED:
		w->stage = OFFSITE_RESTORED;
		break;
	case START_TELLS_NOTHING:
		w->stage = OFFSITE_RESTORED;
		add_restore_warning(
			k, r,
			arena_printf(k->arena,
				     "%s has its volumes again, but has not run on them: %.200s",
				     db->spec.name, reason));
		break;
	case START_HAS_FAILED:
		w->is_spare = 0;
		w->is_fallback = 1;
		add_restore_warning(
			k, r,
			arena_printf(
				k->arena,
				"%s did not start on its restored volumes (%.200s), so its dump "
				"was loaded, which may lack other databases, users and settings. "
				"The restored files stay beside the volumes",
				db->spec.name, reason));
		break;
	}
}

/* Returns 1 while a database has yet to start on its volumes, or has just failed to. */
static int await_starts(struct backup_pass *k, struct repository *r)
{
	int is_open = 0;

	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db = w->is_spare ? find_database(k, w) : NULL;

		if (!db || w->stage == OFFSITE_RESTORED)
			continue;
		/* The start is not awaited if the dump could not replace the volumes anyway. */
		if (!dumps_emptied(k->arena, k->state, db).count || !dumps_can_load(db))
			continue;
		if (drill_seal_explain_service(k->arena, k->state, db))
			continue;
		judge_start(k, r, w, db);
		is_open |= w->stage != OFFSITE_RESTORED;
	}
	return is_open;
}

/* Returns the dump to fetch or to load, or NULL. Emptying further volumes stops all databases, and
 * a server that is stopped in its init scripts never finishes them. So loads come before fetches.
 * The exception is a database that depends on another one, whose dump has yet to be fetched. */
static struct restore_request *choose_next_dump(const struct backup_pass *k,
						const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *w = LIST_AT(&r->requests, struct restore_request, i);
		int must_wait = 0;

		if (w->part.kind != RESTIC_DUMP || w->stage != OFFSITE_STAGED)
			continue;
		const struct service *db = find_database(k, w);
		const struct strings before =
			db ? coverage_dependencies(k->arena, k->state, db) : (struct strings){ 0 };

		for (uint32_t n = 1; n < before.count; n++) {
			const struct restore_request *other =
				repository_find_request(r, RESTIC_DUMP, before.items[n]);

			must_wait |= other && other->is_fallback && other->stage == OFFSITE_WANTED;
		}
		if (!must_wait)
			return w;
	}
	return find_request_at(r, RESTIC_DUMP, OFFSITE_WANTED);
}

/* ---- the phases ---- */

static int is_only_for_rollback(const struct backup_pass *k, const struct restic_part *part)
{
	for (uint32_t i = 0; i < k->covered.count; i++) {
		const struct covered *c = LIST_AT(&k->covered, struct covered, i);

		if (!c->earlier && strcmp(c->part.name, part->name) == 0)
			return 0;
	}
	return 1;
}

/* Ends a restore whose data is in place. A recovery keeps retrying the images that its tasks
 * need. */
static void finish_restore(struct backup_pass *k, struct repository *r)
{
	struct restore_request *all = r->requests.items;
	const uint64_t failures = r->restore.failures + 1;
	const int is_recovering = repository_is_recovering(k->plan, r);
	uint32_t count = 0;

	r->restore_err = NULL;
	r->restore_at = k->turn->wall_ns;
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct offsite_part *p =
			repository_part(r, all[i].part.kind, offsite_target(&all[i]));

		if (p)
			p->had_files = 0;
		r->restore_err = all[i].err ? all[i].err : r->restore_err;
		if (all[i].err && is_recovering && !is_only_for_rollback(k, &all[i].part))
			all[count++] = all[i];
	}
	end_restore(r);
	r->requests.count = count;
	r->restore.failures = count ? failures : 0;
}

static void run_switch(struct backup_pass *k, struct repository *r)
{
	struct restore_request *next = find_request_at(r, RESTIC_VOLUME, OFFSITE_STAGED);
	const struct task *running = next ? restore_holds_find_running(k->turn, r) : NULL;

	/* No volume is replaced before all held tasks have ended. */
	if (running) {
		wait_or_fail(k, r, next,
			     arena_printf(k->arena, "%s has not stopped", running->service_name));
		return;
	}
	if (next && wake_databases(k, r)) {
		wait_or_fail(k, r, next, "its database cannot be started");
		return;
	}
	const struct import_outcome result = restore_volumes_import(k, r);

	if (result.request)
		(result.may_pass ? wait_or_fail : fail_restore)(k, r, result.request, result.why);
	/* Dumps wait until all volumes are in place. */
	if (result.request || next || find_request_at(r, RESTIC_VOLUME, OFFSITE_IMPORTING))
		return;
	drill_seal_note_filled(k->arena, k->state, r);
	const int awaits_start = await_starts(k, r);
	struct restore_request *dump = choose_next_dump(k, r);

	if (dump && dump->stage == OFFSITE_WANTED)
		begin_fetch(k, r, dump);
	else if (dump)
		load_dump(k, r, dump);
	else if (!awaits_start)
		finish_restore(k, r);
}

static void run_fetch(struct backup_pass *k, struct repository *r)
{
	struct restore_request *w = find_request_at(r, RESTIC_VOLUME, OFFSITE_WANTED);

	w = w ? w : find_request_at(r, RESTIC_DUMP, OFFSITE_WANTED);
	w = w ? w : find_request_at(r, RESTIC_OWN_IMAGE, OFFSITE_WANTED);
	if (w)
		begin_fetch(k, r, w);
	else if (!r->restore.is_staged && find_moved_request(k, r))
		find_moved_request(k, r)->stage = OFFSITE_WANTED;
	else
		begin_switch(k, r);
}

static void run_revert(struct backup_pass *k, struct repository *r)
{
	const int is_waking = wake_databases(k, r) && r->restore_at > k->turn->wall_ns - MINUTE_NS;

	if (!restore_volumes_revert(k, r) || is_waking)
		return;
	if (!lacks_former_data(r) && !repository_is_recovering(k->plan, r))
		r->restore_err =
			arena_printf(k->arena, "%s; all data is as before", r->restore_err);
	settle_failure(k, r);
}

/* ---- the steps ---- */

int restore_steps_reopen(const struct state *s, struct repository *r)
{
	if (r->restore.is_staged)
		return 0;
	if (r->restore.phase == RESTORE_REVERTING && restore_volumes_is_blocked(s, r))
		enter_stuck(r);
	if (r->restore.phase == RESTORE_STUCK) {
		enter_phase(r, RESTORE_FETCHING);
		r->restore.is_blank = 1;
	}
	if (r->restore.phase != RESTORE_FETCHING)
		return 0;
	for (uint32_t i = 0; i < r->requests.count; i++)
		LIST_AT(&r->requests, struct restore_request, i)->err = NULL;
	r->restore_err = NULL;
	return 1;
}

/* Returns 1 while a recovery pauses after a failure. */
static int rest_or_reopen(struct backup_pass *k, struct repository *r)
{
	const uint64_t failures = r->restore.failures ? r->restore.failures - 1 : 0;
	const int64_t pause_ns = RETRY_NS << (failures < DOUBLINGS_MAX ? failures : DOUBLINGS_MAX);
	const char *err = r->restore_err;

	if (!repository_is_recovering(k->plan, r) || !err)
		return 0;
	/* Volumes that are being replaced, or undone, cannot wait. */
	if (r->restore.phase == RESTORE_SWITCHING || r->restore.phase == RESTORE_REVERTING)
		return 0;
	if (k->turn->wall_ns < r->restore_at + pause_ns)
		return 1;
	(void)restore_steps_reopen(k->state, r); /* it succeeds in these phases */
	r->restore_err = err; /* the error stays until a step succeeds */
	return 0;
}

void restore_steps_next(struct backup_pass *k, struct repository *r)
{
	/* Managers that have returned to an older state must not swap anything back. */
	if (r->restore.is_staged && r->restore.era != k->control->era) {
		r->restore_err = "a load was cancelled, because the managers were restored";
		end_restore(r);
		return;
	}
	if (r->job || rest_or_reopen(k, r))
		return;
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the decoder checks it */
	switch ((enum restore_phase)r->restore.phase) {
	case RESTORE_FETCHING:
		if (r->restore.awaits_services)
			await_services(k, r);
		else
			run_fetch(k, r);
		break;
	case RESTORE_SWITCHING:
		run_switch(k, r);
		break;
	case RESTORE_REVERTING:
		run_revert(k, r);
		break;
	case RESTORE_STUCK:
		if (!map_find(&k->deployed, slice_of(r->name)))
			end_restore(r); /* there are no services to hold */
		break;
	}
}

void restore_steps_take_result(struct backup_pass *k, struct repository *r,
			       const struct restic_report *in)
{
	const struct restic_part *part = r->job->order.parts.items;
	const int is_load = r->job->order.verb == RESTIC_LOAD;
	struct restore_request *w = repository_find_request(
		r, part->kind,
		part->target && part->kind != RESTIC_OWN_IMAGE ? part->target : part->name);

	if (!w)
		return;
	if (in->err) {
		fail_restore(k, r, w, in->err);
		return;
	}
	if (in->occupied.count && !repository_is_recovering(k->plan, r)) {
		fail_restore(k, r, w, "it is not empty: choose a new or empty folder");
		return;
	}
	const int is_staged = !is_load && part->kind <= RESTIC_DUMP && !part->is_only_checked;

	w->stage = is_staged ? OFFSITE_STAGED : OFFSITE_RESTORED;
	w->node_id = r->job->node_id;
	w->folder = is_staged ? arena_printf(k->arena, ARCHIVE_FOLDER "%s", r->job->id) : NULL;
	r->restore_err = NULL;
	r->restore_at = k->turn->wall_ns;
	if (in->occupied.count)
		present_data_keep(k, r, *w, &in->occupied);
	else if (is_staged && w->is_fallback)
		request_empty_volumes(k, r,
				      (uint32_t)(w - (struct restore_request *)r->requests.items));
}

void restore_steps_abandon(struct repository *r)
{
	switch ((enum restore_phase)r->restore.phase) {
	case RESTORE_FETCHING:
		/* Nothing has changed, so services that have data keep running. */
		if (r->restore.is_blank)
			enter_stuck(r);
		else
			end_restore(r);
		break;
	case RESTORE_SWITCHING:
		enter_phase(r, RESTORE_REVERTING);
		enter_stuck(r);
		break;
	case RESTORE_REVERTING:
		enter_stuck(r);
		break;
	case RESTORE_STUCK:
		break;
	}
	assert(r->restore.phase == RESTORE_STUCK || !r->requests.count);
}

const char *restore_steps_cancel(struct arena *a, const struct state *s, struct repository *r)
{
	static const char cancelled[] = "a restore was cancelled";

	switch ((enum restore_phase)r->restore.phase) {
	case RESTORE_FETCHING:
		r->restore_err = cancelled;
		/* Services without data start only after a second cancel, except in a recovery. */
		if (r->restore.is_blank && !repository_is_recovering(repository_plan(s), r))
			enter_stuck(r);
		else
			end_restore(r);
		break;
	case RESTORE_SWITCHING:
		r->restore_err = cancelled;
		enter_phase(r, RESTORE_REVERTING);
		break;
	case RESTORE_REVERTING:
		/* The former data is already being put back, which is all that a cancel could
		 * do. */
		if (!restore_volumes_is_blocked(s, r))
			return nullptr;
		return arena_printf(a,
				    "the former data of %s is on a node that is down: start "
				    "that node, or run the restore again",
				    r->name);
	case RESTORE_STUCK:
		/* The user lets the services start as they are. */
		r->restore_err = nullptr;
		end_restore(r);
		break;
	}
	if (r->job && (r->job->order.verb == RESTIC_FETCH || r->job->order.verb == RESTIC_LOAD))
		r->job = nullptr;
	return nullptr;
}
