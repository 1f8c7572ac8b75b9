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

/* Returns the first restore request of that kind and stage, or NULL. Skips a dump that is only a
 * fallback, and an image that has failed. */
static struct restore_request *find_request_at(const struct repository *r, int kind, int stage)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);

		if (request->part.kind == kind && request->stage == stage && !request->err &&
		    !request->is_spare)
			return request;
	}
	return NULL;
}

static const struct service *find_database(const struct backup_pass *backups,
					   const struct restore_request *request)
{
	return state_find_name(backups->state, OBJECT_SERVICE, offsite_target(request));
}

/* ---- failures ---- */

/* Returns true if the request's volume or image keeps its restored content when the restore is
 * undone, because it had no former data to put back. */
static bool stays_restored(const struct restore_request *request)
{
	if (request->stage != OFFSITE_RESTORED || request->part.kind == RESTIC_DUMP)
		return false;
	return !request->had_data && !request->lost_home && !request->is_fallback;
}

/* Returns the request as it was before its first step. A fallback to the dump is taken back. */
static struct restore_request renew_request(const struct restore_request *request)
{
	const bool was_spare =
		request->is_spare || (request->is_fallback && request->part.kind == RESTIC_DUMP);

	return (struct restore_request){ request->part, request->snapshot,
					 .node_id = request->node_id,
					 .is_emptied = request->is_emptied && !request->is_fallback,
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
		/* Drop the requests that only empty a volume for a dump: the next attempt adds them
		 * again. */
		if (!all[i].is_emptied)
			all[count++] = all[i];
	}
	r->requests.count = count;
}

/* Returns true if the request has already changed a database or volume that has no former data to
 * put back. */
static bool is_irreversible(const struct restore_request *request)
{
	/* Loading a dump into a database's existing data cannot be undone. */
	if (request->part.kind == RESTIC_DUMP)
		return request->had_data;
	if (request->part.kind != RESTIC_VOLUME || request->part.is_only_checked)
		return false;
	/* The restore has filled a volume that had no data on any host. */
	return request->stage >= OFFSITE_RESTORED && !request->had_data && !request->lost_home;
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
static void settle_failure(struct backup_pass *backups, struct repository *r)
{
	const int is_recovering = repository_is_recovering(backups->plan, r);

	r->restore_at = backups->pass->wall_ns;
	if (!is_recovering) /* a recovery keeps its warnings about existing data */
		r->restore_warnings.count = 0;
	r->restore.failures += (uint64_t)is_recovering;
	if (is_recovering || (lacks_former_data(r) && !r->restore.is_staged))
		enter_stuck(r);
	else
		end_restore(r);
}

static void fail_restore(struct backup_pass *backups, struct repository *r,
			 struct restore_request *request, const char *err)
{
	struct restic_part shown = request->part;

	if (shown.kind != RESTIC_OWN_IMAGE && !offsite_is_restore_test(offsite_target(request)))
		shown.name = offsite_target(request);
	const char *text = arena_printf(
		backups->arena, "%s %s: %s",
		coverage_title(backups->arena, &shown,
			       coverage_find(&backups->covered, shown.kind, shown.name)),
		offsite_is_restore_test(r->name) ? "cannot be restored" : "was not restored", err);

	request->stage = OFFSITE_WANTED;
	r->restore_at = backups->pass->wall_ns;
	/* An image that fails does not block the restore of data. */
	if (shown.kind == RESTIC_OWN_IMAGE) {
		request->err = text;
		return;
	}
	r->restore_err = text;
	if (request->is_fallback)
		r->restore_err = arena_printf(
			backups->arena,
			"the database did not start on its restored volumes, and %s", text);
	if (r->restore.phase == RESTORE_SWITCHING)
		enter_phase(r, RESTORE_REVERTING);
	else
		settle_failure(backups, r);
}

static void wait_or_fail(struct backup_pass *backups, struct repository *r,
			 struct restore_request *request, const char *err)
{
	const int64_t since = backups->pass->wall_ns - PATIENCE_NS;

	/* A recovery's timeout starts only when it has its hosts. */
	if (r->restore_at < since &&
	    (!backups->plan->recovery || backups->plan->recovery->until < since))
		fail_restore(backups, r, request, err);
}

/* ---- fetching ---- */

/* Returns the node for a volume's new content. former: where its backup was made. s may be NULL. */
static const char *choose_volume_node(const struct backup_pass *backups, const char *name,
				      const char *former, const struct service *s)
{
	const struct volume_holder *home = volume_home(state_volume(backups->state, name));

	if (home && node_query_is_up(backups->state, home->node_id))
		return home->node_id;
	return recovery_choose_node(backups, home ? home->node_id : former, s);
}

/* Returns the service whose constraints apply to the request, or NULL. */
static const struct service *find_request_user(const struct backup_pass *backups,
					       const struct restore_request *request)
{
	const struct covered *c =
		coverage_find(&backups->covered, RESTIC_VOLUME, offsite_target(request));

	if (offsite_is_restore_test(offsite_target(request)))
		return state_find_name(backups->state, OBJECT_SERVICE, RESTORE_TEST_SERVICE);
	if (request->part.kind == RESTIC_DUMP)
		return find_database(backups, request);
	return c ? c->service : NULL;
}

/* Returns NULL if no node fits. */
static const char *choose_request_node(const struct backup_pass *backups,
				       const struct restore_request *request)
{
	/* Images are fetched to the leader's node, and so is data that a verification only
	 * reads. */
	if (request->part.kind == RESTIC_OWN_IMAGE ||
	    (request->part.is_only_checked && !request->part.is_dry_run))
		return backups->control->node_id;
	const struct service *s = find_request_user(backups, request);
	const struct covered *c =
		coverage_find(&backups->covered, request->part.kind, offsite_target(request));
	const struct strings emptied = request->part.kind == RESTIC_DUMP && s ?
					       dumps_emptied(backups->arena, backups->state, s) :
					       (struct strings){ 0 };
	const struct task *t = coverage_task(backups->state, s, 0);

	/* A dump goes to the node of the volumes that it fills. */
	if (emptied.count)
		return choose_volume_node(backups, emptied.items[0], request->node_id, s);
	/* A volume goes to its home. A folder that is not a volume, and any other dump, goes to the
	 * task's node. */
	if (request->part.kind == RESTIC_VOLUME && !(c && c->is_loose && t))
		return choose_volume_node(backups, request->part.target, request->node_id, s);
	return t && node_query_is_up(backups->state, t->node_id) ?
		       t->node_id :
		       recovery_choose_node(backups, request->node_id, s);
}

static const char *explain_no_node(const struct backup_pass *backups,
				   const struct restore_request *request)
{
	const struct service *s = find_request_user(backups, request);

	if (!s)
		return "no manager is ready for it";
	return arena_printf(backups->arena,
			    "no node meets the constraints of %s: change them, label a node, "
			    "or add one",
			    s->spec.name);
}

/* Returns why the dump cannot be loaded, or NULL. */
static const char *find_dump_obstacle(const struct backup_pass *backups,
				      const struct restore_request *request)
{
	const struct service *db = find_database(backups, request);

	if (!db)
		return "its service was removed";
	if (!data_writers_settings(db).backup_load)
		return "its service needs a command in the label " BACKUP_LOAD_LABEL;
	return NULL;
}

/* Returns why the volume cannot be restored, or NULL. */
static const char *find_volume_obstacle(const struct backup_pass *backups,
					const struct repository *r, const char *name)
{
	const struct repository *saved =
		r->restore.source ? repository_find(backups->state, r->restore.source) : r;

	return backup_jobs_distrust(backups, saved ? saved : r, state_volume(backups->state, name));
}

/* Returns true if the part is fetched next to its target: a folder outside the project may be
 * larger than its node's own disk. This excludes a folder within another part, which may be
 * replaced first, together with the fetched data. */
static bool is_fetched_beside(const struct backup_pass *backups, const struct restic_part *part)
{
	const struct covered *c =
		part->kind == RESTIC_VOLUME && !part->is_only_checked ?
			coverage_find(&backups->covered, part->kind, part->target) :
			NULL;

	for (uint32_t i = 0; c && c->is_outside && i < backups->covered.count; i++) {
		const struct covered *other = LIST_AT(&backups->covered, struct covered, i);

		if (other->omission || other->part.kind != RESTIC_VOLUME ||
		    strcmp(other->part.name, part->target) == 0)
			continue;
		const char *around =
			bind_volume_path(backups->arena, backups->state, NULL, other->part.name);

		if (around && host_path_is_within(part->target, around))
			return false;
	}
	return c && c->is_outside;
}

/* Returns why the part cannot be fetched to that node, or NULL. node_id: NULL if none fits. */
static const char *find_fetch_obstacle(const struct backup_pass *backups,
				       const struct repository *r,
				       const struct restore_request *request, const char *node_id)
{
	const char *err = node_id ? backup_jobs_obstacle(backups, node_id) :
				    explain_no_node(backups, request);

	if (err)
		return err;
	if (request->part.kind <= RESTIC_DUMP && repository_is_recovering(backups->plan, r) &&
	    node_level(state_node(backups->state, node_id)) < RESTIC_VACANT_LEVEL)
		return arena_printf(backups->arena,
				    "the swarmbox of %s would replace the data that it has: run "
				    "'swarmbox upgrade'",
				    node_query_name(backups->state, node_id));
	/* A part that is only read needs no target, unless a dry run tests the target. */
	if (request->part.kind == RESTIC_VOLUME &&
	    (!request->part.is_only_checked || request->part.is_dry_run))
		return find_volume_obstacle(backups, r, request->part.target);
	if (request->part.kind == RESTIC_DUMP && !request->part.is_only_checked)
		return find_dump_obstacle(backups, request);
	return nullptr;
}

static void begin_fetch(struct backup_pass *backups, struct repository *r,
			struct restore_request *request)
{
	const char *node_id = choose_request_node(backups, request);
	const char *err = find_fetch_obstacle(backups, r, request, node_id);
	const struct covered *c =
		coverage_find(&backups->covered, request->part.kind, request->part.name);
	struct restic_part part = request->part;

	assert(request->stage == OFFSITE_WANTED);
	if (err) {
		fail_restore(backups, r, request, err);
		return;
	}
	if (part.kind == RESTIC_OWN_IMAGE && c && !c->earlier)
		part.alias = c->service->spec.task_template.container_spec->image;
	part.may_be_live = is_fetched_beside(backups, &part);
	/* a recovery's request still has the dump command, which a fetch does not need */
	part.command = nullptr;
	backup_jobs_begin(backups, r, node_id,
			  (struct restic_order){ RESTIC_FETCH, .parts = { &part, 1 },
						 .snapshots = { &request->snapshot, 1 } });
}

/* Waits for the client to create a removed stack's services, and then requests their images. */
static void await_services(struct backup_pass *backups, struct repository *r)
{
	if (!map_find(&backups->deployed, slice_of(r->name))) {
		if (r->restore_at > backups->pass->wall_ns - PATIENCE_NS)
			return;
		r->restore_err = "a restore was cancelled, because the services were not created";
		r->restore_at = backups->pass->wall_ns;
		end_restore(r);
		return;
	}
	for (uint32_t i = 0; i < backups->covered.count; i++) {
		const struct covered *c = LIST_AT(&backups->covered, struct covered, i);
		const struct offsite_snapshot *snapshot = repository_newest(
			r, RESTIC_OWN_IMAGE, c->part.name, r->restore.awaits_services);

		/* If the run lacks a pushed image, use a later snapshot: the image may have been
		 * saved again since. */
		if (!snapshot && !c->part.target)
			snapshot = repository_newest(r, RESTIC_OWN_IMAGE, c->part.name, INT64_MAX);
		if (snapshot && c->part.kind == RESTIC_OWN_IMAGE &&
		    strcmp(c->repository, r->name) == 0)
			repository_request(backups->arena, r, &c->part, snapshot);
	}
	r->restore.awaits_services = 0;
	r->restore_at = backups->pass->wall_ns;
	if (!r->requests.count)
		end_restore(r);
}

/* ---- switching ---- */

/* Returns a restore request whose data was fetched to one node, although its volume has since moved
 * to another; or NULL. */
static struct restore_request *find_moved_request(const struct backup_pass *backups,
						  const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);
		const char *node_id = request->stage == OFFSITE_STAGED ?
					      choose_request_node(backups, request) :
					      NULL;

		if (node_id && strcmp(node_id, request->node_id) != 0)
			return request;
	}
	return NULL;
}

static void add_restore_warning(struct backup_pass *backups, struct repository *r, const char *text)
{
	if (!strings_have(&r->restore_warnings, text))
		r->restore_warnings = strings_with(backups->arena, &r->restore_warnings, text);
}

/* Empties a volume by importing the dump's staging folder, which has no files of any volume. */
static void request_empty_volume(struct backup_pass *backups, struct repository *r,
				 const struct restore_request *dump, const char *name)
{
	struct restore_request *request = repository_find_request(r, RESTIC_VOLUME, name);

	if (!request) {
		request = repository_request(backups->arena, r,
					     &(struct restic_part){ RESTIC_VOLUME, .name = name },
					     &(struct offsite_snapshot){ .id = dump->snapshot });
	} else if (request->stage == OFFSITE_RESTORED && dump->is_fallback &&
		   !request->is_emptied) {
		request->is_fallback = 1;
		request->first_generation = request->generation;
	}
	request->stage = OFFSITE_STAGED;
	request->node_id = dump->node_id;
	request->folder = dump->folder;
	request->is_emptied = 1;
}

/* Adds requests that empty the volumes into which the dump at `index` is loaded. A backup by
 * version 0.5 lacks the database's other folders. If their host is lost, the database would wait
 * for them, so they are emptied, too. */
static void request_empty_volumes(struct backup_pass *backups, struct repository *r, uint32_t index)
{
	const struct restore_request dump = *LIST_AT(&r->requests, struct restore_request, index);
	const struct service *db = find_database(backups, &dump);

	if (!db)
		return;
	const struct strings names = dumps_emptied(backups->arena, backups->state, db);
	const struct strings lost = dumps_lost_volumes(backups->arena, backups->state, db);

	for (uint32_t i = 0; i < names.count; i++)
		request_empty_volume(backups, r, &dump, names.items[i]);
	for (uint32_t i = 0; i < lost.count; i++) {
		if (repository_find_request(r, RESTIC_VOLUME, lost.items[i]))
			continue;
		request_empty_volume(backups, r, &dump, lost.items[i]);
		add_restore_warning(
			backups, r,
			arena_printf(backups->arena,
				     "%s begins empty: its node is gone, and that backup lacks it",
				     lost.items[i]));
	}
}

static void begin_switch(struct backup_pass *backups, struct repository *r)
{
	for (uint32_t i = 0, count = r->requests.count; i < count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);

		if (request->part.kind == RESTIC_DUMP && request->stage == OFFSITE_STAGED)
			request_empty_volumes(backups, r, i);
	}
	enter_phase(r, RESTORE_SWITCHING);
	r->restore_at = backups->pass->wall_ns;
}

/* Starts the databases that were stopped, or have crashed permanently: otherwise no task would run
 * on their restored data. Call this only while the restore keeps their tasks from running. Returns
 * 1 until each database has a task. */
static int wake_databases(struct backup_pass *backups, const struct repository *r)
{
	int is_waking = 0;

	for (uint32_t i = 0; i < r->requests.count; i++) {
		const struct restore_request *request =
			LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db =
			request->part.kind == RESTIC_DUMP ? find_database(backups, request) : NULL;
		const struct task *t =
			db ? current_task_newest(backups->state, db->meta.id, NULL) : NULL;
		const struct desired_container start = {
			.serial = (uint64_t)(backups->pass->wall_ns / MS_NS)
		};

		if (!t || !in_place_is_set(&db->spec.task_template))
			continue;
		/* Start the database only while the restore holds it back, because its new task
		 * must not run before the volumes are replaced. */
		if (!in_place_is_at_rest(t) || !restore_holds_find(backups->pass, t).why)
			continue;
		struct service woken = *db;

		is_waking = 1;
		woken.wish = &start;
		if (in_place_newer_state(t->wish, db->wish) == t->wish &&
		    txn_has_room(backups->pass->txn, 2) &&
		    !txn_touches(backups->pass->txn, OBJECT_SERVICE, db->meta.id))
			txn_put(backups->pass->txn, OBJECT_SERVICE, &woken);
	}
	return is_waking;
}

static void load_dump(struct backup_pass *backups, struct repository *r,
		      struct restore_request *request)
{
	const struct service *db = find_database(backups, request);
	const struct task *t = coverage_task(backups->state, db, 1);
	const struct task *last =
		db ? current_task_newest(backups->state, db->meta.id, NULL) : NULL;
	const char *reason = last ? condition_reason_of_task(backups->arena, last) : NULL;
	const char *err = backup_jobs_obstacle(backups, request->node_id);

	assert(r->restore.phase == RESTORE_SWITCHING && request->stage == OFFSITE_STAGED);
	err = err ? err : find_dump_obstacle(backups, request);
	err = err ? err : drill_seal_explain_service(backups->arena, backups->state, db);
	if (err) {
		fail_restore(backups, r, request, err);
	} else if (!t) {
		err = arena_printf(backups->arena, "its service has no healthy task%s%s",
				   reason ? ": " : "", reason ? reason : "");
		if (last && condition_of_task(last) >= SLOT_STOPPED)
			fail_restore(backups, r, request, err);
		else
			wait_or_fail(backups, r, request, err);
	} else if (strcmp(t->node_id, request->node_id) != 0) {
		/* fetch again: a database without a volume may start on another node than the
		 * dump's */
		request->stage = OFFSITE_WANTED;
	} else {
		struct restic_part part = { RESTIC_DUMP,
					    request->part.name,
					    offsite_target(request),
					    .task_id = t->meta.id,
					    .command = data_writers_settings(db).backup_load,
					    .probe = data_writers_settings(db).backup_dump };

		request->had_data = !dumps_emptied(backups->arena, backups->state, db).count;
		backup_jobs_begin_now(backups, r, request->node_id,
				      (struct restic_order){ RESTIC_LOAD, .parts = { &part, 1 } });
	}
}

/* ---- spare dumps ---- */

/* Returns how the database has fared since its volumes were last replaced. */
static struct condition find_start(const struct backup_pass *backups, const struct repository *r,
				   const struct service *db)
{
	struct conditions all;
	struct state_tasks it;
	size_t count = 0;

	for (const struct task *t = state_service_tasks(backups->state, db->meta.id, &it); t;
	     t = state_tasks_next(&it))
		count++;
	condition_init(&all, backups->arena, db, count, 0);
	for (const struct task *t = state_service_tasks(backups->state, db->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->meta.updated_at >= r->restore_at || task_is_active(t))
			condition_add(&all, t);
	}
	return all.count ? all.slots[0] : (struct condition){ 0 };
}

/* The result of starting a database on its restored volumes. */
enum database_start {
	START_IS_OPEN,
	START_HAS_PASSED,
	START_TELLS_NOTHING, /* inconclusive: the volumes stay, with a warning */
	START_HAS_FAILED, /* the database gets its dump instead */
};

/* Returns whether the database has started on its restored volumes. t: its task that has failed, or
 * else its current task; or NULL. */
static enum database_start classify_start(const struct backup_pass *backups,
					  const struct repository *r, const struct service *db,
					  const struct condition *c, const struct task *t)
{
	const struct health_config *check = db->spec.task_template.container_spec->healthcheck;
	const int64_t settle_ns = check && check->test.count > 1 ? SETTLE_NS : UNCHECKED_SETTLE_NS;
	const bool is_late = backups->pass->wall_ns > r->restore_at + PATIENCE_NS;
	const bool has_failed = c->failures >= STARTS_MAX || c->is >= SLOT_PUT_OFF;

	/* The database must stay ready for a while. */
	if (c->is == SLOT_READY)
		return backups->pass->wall_ns >= condition_ready_since(c->task) + settle_ns ?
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

/* Checks whether the database has started on its restored volumes, and falls back to its dump if it
 * has failed. request: the restore request for that dump. */
static void judge_start(struct backup_pass *backups, struct repository *r,
			struct restore_request *request, const struct service *db)
{
	const struct condition c = find_start(backups, r, db);
	const struct task *t = c.failed ? c.failed : c.task;
	const char *reason = t ? condition_reason(backups->arena, &c) : nullptr;

	assert(request->is_spare && request->stage != OFFSITE_RESTORED);
	reason = reason ? reason : "it is not healthy";
	switch (classify_start(backups, r, db, &c, t)) {
	case START_IS_OPEN:
		break;
	case START_HAS_PASSED:
		request->stage = OFFSITE_RESTORED;
		break;
	case START_TELLS_NOTHING:
		request->stage = OFFSITE_RESTORED;
		add_restore_warning(
			backups, r,
			arena_printf(backups->arena,
				     "%s has its volumes again, but has not run on them: %.200s",
				     db->spec.name, reason));
		break;
	case START_HAS_FAILED:
		request->is_spare = 0;
		request->is_fallback = 1;
		add_restore_warning(
			backups, r,
			arena_printf(
				backups->arena,
				"%s did not start on its restored volumes (%.200s), so its dump "
				"was loaded, which may lack other databases, users and settings. "
				"The restored files stay beside the volumes",
				db->spec.name, reason));
		break;
	}
}

/* Returns true while a database has yet to start on its volumes, or has just failed to. */
static bool await_starts(struct backup_pass *backups, struct repository *r)
{
	bool is_open = false;

	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);
		const struct service *db =
			request->is_spare ? find_database(backups, request) : NULL;

		if (!db || request->stage == OFFSITE_RESTORED)
			continue;
		/* The start is not awaited if the dump could not replace the volumes anyway. */
		if (!dumps_emptied(backups->arena, backups->state, db).count || !dumps_can_load(db))
			continue;
		if (drill_seal_explain_service(backups->arena, backups->state, db))
			continue;
		judge_start(backups, r, request, db);
		is_open |= request->stage != OFFSITE_RESTORED;
	}
	return is_open;
}

/* Returns the dump to fetch or to load, or NULL. Emptying further volumes stops all databases, and
 * a server that is stopped in its init scripts never finishes them. So loads come before fetches.
 * The exception is a database that depends on another one, whose dump has yet to be fetched. */
static struct restore_request *choose_next_dump(const struct backup_pass *backups,
						const struct repository *r)
{
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct restore_request *request = LIST_AT(&r->requests, struct restore_request, i);
		int must_wait = 0;

		if (request->part.kind != RESTIC_DUMP || request->stage != OFFSITE_STAGED)
			continue;
		const struct service *db = find_database(backups, request);
		const struct strings before =
			db ? coverage_dependencies(backups->arena, backups->state, db) :
			     (struct strings){ 0 };

		for (uint32_t n = 1; n < before.count; n++) {
			const struct restore_request *other =
				repository_find_request(r, RESTIC_DUMP, before.items[n]);

			must_wait |= other && other->is_fallback && other->stage == OFFSITE_WANTED;
		}
		if (!must_wait)
			return request;
	}
	return find_request_at(r, RESTIC_DUMP, OFFSITE_WANTED);
}

/* ---- the phases ---- */

static bool is_only_for_rollback(const struct backup_pass *backups, const struct restic_part *part)
{
	for (uint32_t i = 0; i < backups->covered.count; i++) {
		const struct covered *c = LIST_AT(&backups->covered, struct covered, i);

		if (!c->earlier && strcmp(c->part.name, part->name) == 0)
			return false;
	}
	return true;
}

/* Ends a restore whose data is in place. A recovery keeps retrying the images that its tasks
 * need. */
static void finish_restore(struct backup_pass *backups, struct repository *r)
{
	struct restore_request *all = r->requests.items;
	const uint64_t failures = r->restore.failures + 1;
	const int is_recovering = repository_is_recovering(backups->plan, r);
	uint32_t count = 0;

	r->restore_err = NULL;
	r->restore_at = backups->pass->wall_ns;
	for (uint32_t i = 0; i < r->requests.count; i++) {
		struct offsite_part *p =
			repository_part(r, all[i].part.kind, offsite_target(&all[i]));

		if (p)
			p->had_files = 0;
		r->restore_err = all[i].err ? all[i].err : r->restore_err;
		if (all[i].err && is_recovering && !is_only_for_rollback(backups, &all[i].part))
			all[count++] = all[i];
	}
	end_restore(r);
	r->requests.count = count;
	r->restore.failures = count ? failures : 0;
}

static void run_switch(struct backup_pass *backups, struct repository *r)
{
	struct restore_request *next = find_request_at(r, RESTIC_VOLUME, OFFSITE_STAGED);
	const struct task *running = next ? restore_holds_find_running(backups->pass, r) : NULL;

	/* No volume is replaced before all tasks that the restore stops have ended. */
	if (running) {
		wait_or_fail(
			backups, r, next,
			arena_printf(backups->arena, "%s has not stopped", running->service_name));
		return;
	}
	if (next && wake_databases(backups, r)) {
		wait_or_fail(backups, r, next, "its database cannot be started");
		return;
	}
	const struct import_outcome result = restore_volumes_import(backups, r);

	if (result.request)
		(result.may_pass ? wait_or_fail : fail_restore)(backups, r, result.request,
								result.why);
	/* Dumps wait until all volumes are in place. */
	if (result.request || next || find_request_at(r, RESTIC_VOLUME, OFFSITE_IMPORTING))
		return;
	drill_seal_note_filled(backups->arena, backups->state, r);
	const int awaits_start = await_starts(backups, r);
	struct restore_request *dump = choose_next_dump(backups, r);

	if (dump && dump->stage == OFFSITE_WANTED)
		begin_fetch(backups, r, dump);
	else if (dump)
		load_dump(backups, r, dump);
	else if (!awaits_start)
		finish_restore(backups, r);
}

static void run_fetch(struct backup_pass *backups, struct repository *r)
{
	struct restore_request *request = find_request_at(r, RESTIC_VOLUME, OFFSITE_WANTED);

	request = request ? request : find_request_at(r, RESTIC_DUMP, OFFSITE_WANTED);
	request = request ? request : find_request_at(r, RESTIC_OWN_IMAGE, OFFSITE_WANTED);
	if (request)
		begin_fetch(backups, r, request);
	else if (!r->restore.is_staged && find_moved_request(backups, r))
		find_moved_request(backups, r)->stage = OFFSITE_WANTED;
	else
		begin_switch(backups, r);
}

static void run_revert(struct backup_pass *backups, struct repository *r)
{
	const int is_waking =
		wake_databases(backups, r) && r->restore_at > backups->pass->wall_ns - MINUTE_NS;

	if (!restore_volumes_revert(backups, r) || is_waking)
		return;
	if (!lacks_former_data(r) && !repository_is_recovering(backups->plan, r))
		r->restore_err =
			arena_printf(backups->arena, "%s; all data is as before", r->restore_err);
	settle_failure(backups, r);
}

/* ---- the steps ---- */

bool restore_steps_reopen(const struct state *s, struct repository *r)
{
	if (r->restore.is_staged)
		return false;
	if (r->restore.phase == RESTORE_REVERTING && restore_volumes_is_blocked(s, r))
		enter_stuck(r);
	if (r->restore.phase == RESTORE_STUCK) {
		enter_phase(r, RESTORE_FETCHING);
		r->restore.is_blank = 1;
	}
	if (r->restore.phase != RESTORE_FETCHING)
		return false;
	for (uint32_t i = 0; i < r->requests.count; i++)
		LIST_AT(&r->requests, struct restore_request, i)->err = NULL;
	r->restore_err = NULL;
	return true;
}

/* Returns true while a recovery pauses after a failure. Once the pause is over, lets the recovery
 * try again. */
static bool rest_or_reopen(struct backup_pass *backups, struct repository *r)
{
	const uint64_t failures = r->restore.failures ? r->restore.failures - 1 : 0;
	const int64_t pause_ns = RETRY_NS << (failures < DOUBLINGS_MAX ? failures : DOUBLINGS_MAX);
	const char *err = r->restore_err;

	if (!repository_is_recovering(backups->plan, r) || !err)
		return false;
	/* Volumes that are being replaced, or undone, cannot wait. */
	if (r->restore.phase == RESTORE_SWITCHING || r->restore.phase == RESTORE_REVERTING)
		return false;
	if (backups->pass->wall_ns < r->restore_at + pause_ns)
		return true;
	(void)restore_steps_reopen(backups->state, r); /* it succeeds in these phases */
	r->restore_err = err; /* the error stays until a step succeeds */
	return false;
}

void restore_steps_next(struct backup_pass *backups, struct repository *r)
{
	/* If the managers were restored since the import began, their record of it is outdated. End
	 * it without undoing anything. */
	if (r->restore.is_staged && r->restore.era != backups->control->era) {
		r->restore_err = "a load was cancelled, because the managers were restored";
		end_restore(r);
		return;
	}
	if (r->job || rest_or_reopen(backups, r))
		return;
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): the decoder checks it */
	switch ((enum restore_phase)r->restore.phase) {
	case RESTORE_FETCHING:
		if (r->restore.awaits_services)
			await_services(backups, r);
		else
			run_fetch(backups, r);
		break;
	case RESTORE_SWITCHING:
		run_switch(backups, r);
		break;
	case RESTORE_REVERTING:
		run_revert(backups, r);
		break;
	case RESTORE_STUCK:
		if (!map_find(&backups->deployed, slice_of(r->name)))
			end_restore(r); /* there are no services to keep stopped */
		break;
	}
}

void restore_steps_take_result(struct backup_pass *backups, struct repository *r,
			       const struct restic_report *in)
{
	const struct restic_part *part = r->job->order.parts.items;
	const int is_load = r->job->order.verb == RESTIC_LOAD;
	struct restore_request *request = repository_find_request(
		r, part->kind,
		part->target && part->kind != RESTIC_OWN_IMAGE ? part->target : part->name);

	if (!request)
		return;
	if (in->err) {
		fail_restore(backups, r, request, in->err);
		return;
	}
	if (in->occupied.count && !repository_is_recovering(backups->plan, r)) {
		fail_restore(backups, r, request, "it is not empty: choose a new or empty folder");
		return;
	}
	const int is_staged = !is_load && part->kind <= RESTIC_DUMP && !part->is_only_checked;

	request->stage = is_staged ? OFFSITE_STAGED : OFFSITE_RESTORED;
	request->node_id = r->job->node_id;
	request->folder =
		is_staged ? arena_printf(backups->arena, ARCHIVE_FOLDER "%s", r->job->id) : NULL;
	r->restore_err = NULL;
	r->restore_at = backups->pass->wall_ns;
	if (in->occupied.count)
		present_data_keep(backups, r, *request, &in->occupied);
	else if (is_staged && request->is_fallback)
		request_empty_volumes(
			backups, r,
			(uint32_t)(request - (struct restore_request *)r->requests.items));
}

void restore_steps_abandon(struct repository *r)
{
	switch ((enum restore_phase)r->restore.phase) {
	case RESTORE_FETCHING:
		/* No data has changed yet, so services that have data keep running. Those without
		 * data stay stopped. */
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
		/* Services that have no data stay stopped until a second cancel, except in a
		 * recovery. */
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
		/* Cancelling a stuck restore lets the services start on whatever data they have
		 * now. */
		r->restore_err = nullptr;
		end_restore(r);
		break;
	}
	if (r->job && (r->job->order.verb == RESTIC_FETCH || r->job->order.verb == RESTIC_LOAD))
		r->job = nullptr;
	return nullptr;
}
