/* Implements backup_loop.h. */
#include "applets/manager/backups/backup_loop.h"
#include <assert.h>
#include <string.h>
#include "applets/manager/backups/backup_jobs.h"
#include "applets/manager/backups/backup_run.h"
#include "applets/manager/backups/maintenance.h"
#include "applets/manager/backups/ownership.h"
#include "applets/manager/backups/private.h"
#include "applets/manager/backups/recovery.h"
#include "applets/manager/backups/restore_steps.h"
#include "applets/manager/backups/verification.h"
#include "applets/manager/backups/drill_seal.h"

/* the delay before a failed backup is retried; restic's lock from a dead host lasts 30 minutes */
#define RETRY_NS (35 * MINUTE_NS)
/* the time to test new settings, including the pull of restic's image */
#define PENDING_SETTINGS_NS (2 * MINUTE_NS)

void backup_loop_done(struct backup_loop *c)
{
	backup_jobs_drop_reports(c);
}

void backup_loop_note(struct backup_loop *c, const struct change *change)
{
	const struct repository *r = change->object;

	if (change->kind == OBJECT_REPOSITORY && (!r || !r->job))
		backup_jobs_drop_report(c, change->id);
	if (change->kind == OBJECT_REPOSITORY || change->kind == OBJECT_VOLUME)
		c->wake_ns = 0;
}

void backup_loop_report(struct backup_loop *c, const struct state *s, const char *node_id,
			const struct restic_report *in)
{
	if (backup_jobs_keep_report(c, s, node_id, in) && in->is_over)
		c->wake_ns = 0;
}

/* ---- new settings ---- */

/* New settings take effect only after restic has opened their destination. */
static void begin_settings_test(struct backup_pass *backups, struct repository *r)
{
	const int64_t given_ns = r->plan->pending->deadline_ns;
	const int64_t deadline_ns = given_ns < PENDING_SETTINGS_NS ? given_ns : PENDING_SETTINGS_NS;

	backup_jobs_begin(backups, r, backups->control->node_id,
			  (struct restic_order){ RESTIC_INIT,
						 .deadline_ms = (uint64_t)(deadline_ns / MS_NS) });
}

static void adopt_pending_settings(struct backup_pass *backups, struct offsite_plan *plan)
{
	const struct offsite_settings old = plan->settings, next = *plan->pending;
	const int64_t now = backups->pass->wall_ns;

	/* Earlier snapshots are not available at a new destination. After a takeover they are
	 * ignored, too, because the other swarm may have pruned them. */
	if (next.takes_over || !slice_is(slice_of(old.destination), next.destination))
		plan->since = now;
	/* A swarm without a usable backup starts one now, without waiting for the schedule. */
	if (!plan->is_on || plan->since == now)
		plan->is_wanted = 1;
	/* If --keep has changed, delete expired snapshots without waiting for the weekly prune. */
	if (strcmp(old.keep, next.keep) != 0)
		plan->sweep_asked_at = now;
	/* A new schedule of verifications starts now. */
	if (!plan->verification &&
	    !slice_equal(slice_of(old.verify_schedule), slice_of(next.verify_schedule)))
		plan->verify_from = now;
	if (next.new_key)
		plan->key = next.new_key;
	plan->is_on = 1;
	plan->settings = next;
	plan->settings.takes_over = plan->settings.wants_new_key = 0;
	plan->settings.new_key = nullptr;
	repository_store_credentials(backups->state, backups->pass->txn, &plan->settings);
}

static void end_settings_test(struct backup_pass *backups, struct repository *r,
			      const struct restic_report *in)
{
	const char *err = in->err ? in->err : ownership_check_pending(backups, r, &in->origins);

	if (!err)
		adopt_pending_settings(backups, r->plan);
	r->plan->pending_err = err;
	r->plan->pending = nullptr;
}

/* ---- the schedule ---- */

static bool has_any_failure(const struct state *s, int64_t run_at)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (r->err || repository_has_failure(r, run_at))
			return true;
	}
	return false;
}

/* Returns true if the last run is repeated before the next scheduled one. */
static bool needs_retry(const struct pass *pass, const struct offsite_plan *plan,
			int64_t scheduled_ns)
{
	const struct offsite_span last = offsite_last_swarm_run(plan);

	/* A run is repeated only once. */
	if (plan->is_retry)
		return false;
	/* No retry is needed if the scheduled run is due by then. */
	if (scheduled_ns <= last.ended_at + RETRY_NS || scheduled_ns <= pass->wall_ns)
		return false;
	return has_any_failure(pass->state, last.run_at);
}

/* Returns when the next run of the whole swarm begins. As for a job, the schedule refers to the
 * host's clock, not to the swarm's time. */
static int64_t find_next_run(const struct pass *pass, const struct offsite_plan *plan,
			     int *is_retry)
{
	const int64_t ahead = (pass->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	const int64_t ended_at = offsite_last_swarm_run(plan).ended_at;
	const int64_t next = repository_next_run(&plan->settings, ended_at - ahead);

	*is_retry = 0;
	if (!plan->is_on)
		return INT64_MAX;
	if (plan->is_wanted)
		return plan->run_at + 1;
	if (next == INT64_MAX)
		return INT64_MAX;
	*is_retry = needs_retry(pass, plan, next + ahead);
	return *is_retry ? ended_at + RETRY_NS : next + ahead;
}

static void begin_run(struct backup_pass *backups, struct repository *r)
{
	struct offsite_plan *plan = r->plan;

	ownership_close_run(r);
	plan->run_at = backups->pass->wall_ns;
	plan->serial++;
	plan->ended_at = 0;
	plan->is_recovered = plan->is_probed = 0;
	plan->outage = NULL;
}

static void begin_swarm_run(struct backup_pass *backups, struct repository *r, int is_retry)
{
	struct offsite_plan *plan = r->plan;

	begin_run(backups, r);
	plan->is_retry = is_retry;
	plan->reads_all = plan->wants_all_read;
	plan->is_wanted = plan->wants_all_read = 0;
	plan->wanted_only.count = 0;
	plan->only = NULL;
	plan->swarm_run_at = plan->swarm_ended_at = 0;
}

static void begin_stack_run(struct backup_pass *backups, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	const struct offsite_span last = offsite_last_swarm_run(plan);

	begin_run(backups, r);
	plan->swarm_run_at = last.run_at;
	plan->swarm_ended_at = last.ended_at;
	plan->only = plan->wanted_only.items[0];
	plan->wanted_only =
		(struct strings){ plan->wanted_only.items + 1, plan->wanted_only.count - 1 };
}

/* Takes the next step for the backups as a whole: tests new settings, continues a recovery, or ends
 * or starts a backup run. r: the repository of the swarm's state, which must have no job. */
static void advance_plan(struct backup_pass *backups, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	const bool awaits_hosts = plan->recovery && !plan->recovery->is_placed;
	int is_retry = 0;

	assert(!r->job);
	if (plan->pending) {
		begin_settings_test(backups, r);
		return;
	}
	if (awaits_hosts)
		drill_seal_note_present(backups->arena, backups->state, r);
	/* A recovery ends when its hosts are chosen, and all data is restored. */
	if (plan->recovery && (awaits_hosts || backups->is_restoring))
		recovery_place(backups, plan->recovery);
	else
		plan->recovery = nullptr;
	/* A run ends when no repository has work left. */
	if (!plan->ended_at) {
		plan->ended_at = backups->is_running ? 0 : backups->pass->wall_ns;
		return;
	}
	/* A recovery delays backup runs only while it makes progress: one stack that cannot be
	 * restored must not leave all others without backups. */
	if (awaits_hosts || backups->is_advancing)
		return;
	if (find_next_run(backups->pass, plan, &is_retry) <= backups->pass->wall_ns)
		begin_swarm_run(backups, r, is_retry);
	else if (plan->wanted_only.count)
		begin_stack_run(backups, r);
}

/* ---- a pass ---- */

static void follow_job(struct backup_pass *backups, struct repository *r)
{
	const struct restic_report *in = backup_jobs_result(backups, r);

	if (!in)
		return;
	switch ((enum restic_verb)r->job->order.verb) {
	case RESTIC_INIT:
		end_settings_test(backups, r, in);
		break;
	case RESTIC_FETCH:
	case RESTIC_LOAD:
		restore_steps_take_result(backups, r, in);
		break;
	case RESTIC_CHECK:
	case RESTIC_PRUNE:
		maintenance_take_result(backups, r, in);
		break;
	case RESTIC_SAVE:
	case RESTIC_CAPTURE:
	case RESTIC_PROBE:
		backup_run_take_result(backups, r, in);
		break;
	case RESTIC_COPY:
	case RESTIC_TAIL:
		return; /* restore_test.c takes these results */
	case RESTIC_LIST: /* only `offsite recover` lists, without a leader */
		break;
	}
	r->job = NULL;
}

/* Called after the managers were restored to an older state. Drops the repository's job, and
 * cancels a restore or verification that this older state still lists, so that it is not
 * repeated. */
static void enter_era(struct backup_pass *backups, struct repository *r)
{
	r->job = NULL;
	if (r->requests.count && !backups->plan->recovery && !r->restore.is_staged) {
		restore_steps_abandon(r);
		r->restore_err = "a restore was cancelled, because the managers were restored";
		r->restore_at = backups->pass->wall_ns;
	}
	if (r->plan) {
		verification_cancel(r->plan, backups->pass->wall_ns);
		r->plan->era = backups->control->era;
		ownership_drop_name(backups->arena, r->plan);
	}
}

/* Returns true if the repository's object holds no useful information, and can be removed. */
static bool is_repository_spent(const struct backup_pass *backups, const struct repository *r)
{
	if (r->plan || r->job || repository_has_restore(r))
		return false;
	if (r->parts.count || r->runs.count)
		return false;
	if (r->snapshots.count || r->elsewhere.count || r->expired.count)
		return false;
	/* Without the record of `offsite forget`, the project's volumes would be saved again. */
	if (r->forgotten && data_writers_has_project(backups->state, repository_stack(r->name)))
		return false;
	/* The user has some time to see why a restore has failed. */
	return !r->restore_err || backups->pass->wall_ns >= r->restore_at + OFFSITE_SHOWN_NS;
}

static void step_repository(struct backup_pass *backups, struct repository *r)
{
	const bool awaits_hosts = backups->plan->recovery && !backups->plan->recovery->is_placed;

	if (repository_has_restore(r) && !awaits_hosts)
		restore_steps_next(backups, r);
	backups->is_restoring |= repository_is_recovering(backups->plan, r);
	backups->is_advancing |= repository_is_advancing(backups->plan, r);
	if (!backups->plan->ended_at)
		backup_run_step(backups, r);
	if (r->job)
		follow_job(backups, r);
	else if (r->plan)
		advance_plan(backups, r);
}

/* Takes the next step for the repository with that name, and stores the result. Returns false if
 * the transaction is full. */
static bool run_repository(struct backup_pass *backups, const char *name)
{
	const struct repository *stored = repository_find(backups->state, name);
	struct repository *r = repository_edit(backups->arena, backups->state, name);

	if (!txn_has_room(backups->pass->txn, 3))
		return false;
	if (backups->plan->era != backups->control->era)
		enter_era(backups, r);
	else
		step_repository(backups, r);
	if (is_repository_spent(backups, r)) {
		if (stored)
			txn_remove(backups->pass->txn, OBJECT_REPOSITORY, r->meta.id,
				   r->meta.version);
	} else if (!stored || !model_equal(&repository_table, stored, r)) {
		txn_put(backups->pass->txn, OBJECT_REPOSITORY, r);
	}
	return true;
}

/* Returns when the next run or verification begins, or 0 if there is work now. */
static int64_t find_next_work(const struct backup_pass *backups)
{
	const struct offsite_plan *plan = backups->plan;
	int is_retry = 0;

	if (!plan->ended_at || plan->recovery || plan->verification)
		return 0;
	if (plan->pending || plan->wanted_only.count || plan->era != backups->control->era)
		return 0;
	for (struct map_entry *e = state_first(backups->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (repository_has_restore(r))
			return 0;
	}
	const int64_t run = find_next_run(backups->pass, plan, &is_retry),
		      verify = verification_next(backups);

	return run < verify ? run : verify;
}

/* Fills in the pass's summary of all backup repositories, and adds their names to `names`. */
static void list_repositories(struct backup_pass *backups, struct map *names)
{
	for (struct map_entry *e = state_first(backups->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);

		map_set(names, slice_of(r->name), NULL);
		if (r->job)
			backup_jobs_count(backups, r->job);
	}
	for (struct map_entry *e = state_first(backups->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!s->spec.task_template.container_spec || data_writers_settings(s).is_one_off)
			continue;
		const struct slice name = slice_of(coverage_repository(backups->arena, s));

		map_set(&backups->deployed, name, NULL);
		/* include a stack without data: its services can be restored */
		if (repository_stack(name.data))
			map_set(names, name, NULL);
	}
	backups->covered = coverage_all(backups->arena, backups->state);
	for (uint32_t i = 0; i < backups->covered.count; i++)
		map_set(names, slice_of(LIST_AT(&backups->covered, struct covered, i)->repository),
			NULL);
}

/* Takes the next step for each repository that has work. Returns when to call it again, in Unix
 * ns. */
static int64_t run_repositories(struct backup_pass *backups)
{
	const int64_t next = find_next_work(backups), now = backups->pass->wall_ns;
	struct map names = { 0 };

	if (next > now)
		return next < now + MINUTE_NS ? next : now + MINUTE_NS;
	list_repositories(backups, &names);
	/* If the verification has changed something, the repositories wait for the next pass, which
	 * that change triggers. The state's repository sorts last. */
	struct map_entry *e =
		backups->plan->era == backups->control->era && verification_step(backups) ?
			NULL :
			map_first(&names);

	while (e && run_repository(backups, e->key.data))
		e = map_next(e);
	map_done(&names);
	map_done(&backups->busy);
	map_done(&backups->crowded);
	map_done(&backups->deployed);
	return now + SECOND_NS;
}

void backup_loop_run(struct backup_loop *c, struct pass *pass)
{
	/* Archives that a client has uploaded are imported by the steps of a restore. So the loop
	 * needs a plan even if backups have never been on. */
	const struct offsite_plan off = { .era = c->era, .ended_at = 1 };
	const struct offsite_plan *plan = repository_plan(pass->state);
	struct backup_pass backups = { c, pass, pass->state, pass->arena,
				       .plan = plan ? plan : &off };

	if (!state_first(pass->state, OBJECT_REPOSITORY))
		return;
	if (pass->wall_ns >= c->wake_ns)
		c->wake_ns = run_repositories(&backups);
	if (!pass->next_ns || c->wake_ns < pass->next_ns)
		pass->next_ns = c->wake_ns;
}
