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

/* the delay of the one retry; a dead host's lock lasts 30 minutes */
#define RETRY_NS	    (35 * MINUTE_NS)
#define PENDING_SETTINGS_NS (2 * MINUTE_NS) /* includes the pull of restic's image */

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
static void begin_settings_test(struct backup_pass *k, struct repository *r)
{
	const int64_t given_ns = r->plan->pending->deadline_ns;
	const int64_t deadline_ns = given_ns < PENDING_SETTINGS_NS ? given_ns : PENDING_SETTINGS_NS;

	backup_jobs_begin(k, r, k->control->node_id,
			  (struct restic_order){ RESTIC_INIT,
						 .deadline_ms = (uint64_t)(deadline_ns / MS_NS) });
}

static void adopt_pending_settings(struct backup_pass *k, struct offsite_plan *plan)
{
	const struct offsite_settings old = plan->settings, next = *plan->pending;
	const int64_t now = k->turn->wall_ns;

	/* Earlier snapshots are not available at a new destination. After a takeover they are
	 * ignored, too, because the other swarm may have pruned them. */
	if (next.takes_over || !slice_is(slice_of(old.destination), next.destination))
		plan->since = now;
	/* A swarm without a usable backup starts one now, without waiting for the schedule. */
	if (!plan->is_on || plan->since == now)
		plan->is_wanted = 1;
	/* New rules of retention do not wait for the weekly sweep. */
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
	repository_store_credentials(k->state, k->turn->txn, &plan->settings);
}

static void end_settings_test(struct backup_pass *k, struct repository *r,
			      const struct restic_report *in)
{
	const char *err = in->err ? in->err : ownership_check_pending(k, r, &in->origins);

	if (!err)
		adopt_pending_settings(k, r->plan);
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
static bool needs_retry(const struct pass *turn, const struct offsite_plan *plan,
			int64_t scheduled_ns)
{
	const struct offsite_span last = offsite_last_swarm_run(plan);

	/* A run is repeated only once. */
	if (plan->is_retry)
		return false;
	/* No retry is needed if the scheduled run is due by then. */
	if (scheduled_ns <= last.ended_at + RETRY_NS || scheduled_ns <= turn->wall_ns)
		return false;
	return has_any_failure(turn->state, last.run_at);
}

/* Returns when the next run of the whole swarm begins. As for a job, the schedule refers to the
 * host's clock, not to the swarm's time. */
static int64_t find_next_run(const struct pass *turn, const struct offsite_plan *plan,
			     int *is_retry)
{
	const int64_t ahead = (turn->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	const int64_t ended_at = offsite_last_swarm_run(plan).ended_at;
	const int64_t next = repository_next_run(&plan->settings, ended_at - ahead);

	*is_retry = 0;
	if (!plan->is_on)
		return INT64_MAX;
	if (plan->is_wanted)
		return plan->run_at + 1;
	if (next == INT64_MAX)
		return INT64_MAX;
	*is_retry = needs_retry(turn, plan, next + ahead);
	return *is_retry ? ended_at + RETRY_NS : next + ahead;
}

static void begin_run(struct backup_pass *k, struct repository *r)
{
	struct offsite_plan *plan = r->plan;

	ownership_close_run(r);
	plan->run_at = k->turn->wall_ns;
	plan->serial++;
	plan->ended_at = 0;
	plan->is_recovered = plan->is_probed = 0;
	plan->outage = NULL;
}

static void begin_swarm_run(struct backup_pass *k, struct repository *r, int is_retry)
{
	struct offsite_plan *plan = r->plan;

	begin_run(k, r);
	plan->is_retry = is_retry;
	plan->reads_all = plan->wants_all_read;
	plan->is_wanted = plan->wants_all_read = 0;
	plan->wanted_only.count = 0;
	plan->only = NULL;
	plan->swarm_run_at = plan->swarm_ended_at = 0;
}

static void begin_stack_run(struct backup_pass *k, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	const struct offsite_span last = offsite_last_swarm_run(plan);

	begin_run(k, r);
	plan->swarm_run_at = last.run_at;
	plan->swarm_ended_at = last.ended_at;
	plan->only = plan->wanted_only.items[0];
	plan->wanted_only =
		(struct strings){ plan->wanted_only.items + 1, plan->wanted_only.count - 1 };
}

/* r: the state's repository, without a job. */
static void advance_plan(struct backup_pass *k, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	const bool awaits_hosts = plan->recovery && !plan->recovery->is_placed;
	int is_retry = 0;

	assert(!r->job);
	if (plan->pending) {
		begin_settings_test(k, r);
		return;
	}
	if (awaits_hosts)
		drill_seal_note_present(k->arena, k->state, r);
	/* A recovery ends when its hosts are chosen, and all data is restored. */
	if (plan->recovery && (awaits_hosts || k->is_restoring))
		recovery_place(k, plan->recovery);
	else
		plan->recovery = nullptr;
	/* A run ends when no repository has work left. */
	if (!plan->ended_at) {
		plan->ended_at = k->is_running ? 0 : k->turn->wall_ns;
		return;
	}
	/* A recovery holds up the runs only while it advances: one stack that cannot return must
	 * not leave all others without backups. */
	if (awaits_hosts || k->is_advancing)
		return;
	if (find_next_run(k->turn, plan, &is_retry) <= k->turn->wall_ns)
		begin_swarm_run(k, r, is_retry);
	else if (plan->wanted_only.count)
		begin_stack_run(k, r);
}

/* ---- a pass ---- */

static void follow_job(struct backup_pass *k, struct repository *r)
{
	const struct restic_report *in = backup_jobs_result(k, r);

	if (!in)
		return;
	switch ((enum restic_verb)r->job->order.verb) {
	case RESTIC_INIT:
		end_settings_test(k, r, in);
		break;
	case RESTIC_FETCH:
	case RESTIC_LOAD:
		restore_steps_take_result(k, r, in);
		break;
	case RESTIC_CHECK:
	case RESTIC_PRUNE:
		maintenance_take_result(k, r, in);
		break;
	case RESTIC_SAVE:
	case RESTIC_CAPTURE:
	case RESTIC_PROBE:
		backup_run_take_result(k, r, in);
		break;
	case RESTIC_COPY:
	case RESTIC_TAIL:
		return; /* restore_test.c takes these results */
	case RESTIC_LIST: /* only `offsite recover` lists, without a leader */
		break;
	}
	r->job = NULL;
}

/* Managers that have returned to an older state must not repeat a restore. */
static void enter_era(struct backup_pass *k, struct repository *r)
{
	r->job = NULL;
	if (r->requests.count && !k->plan->recovery && !r->restore.is_staged) {
		restore_steps_abandon(r);
		r->restore_err = "a restore was cancelled, because the managers were restored";
		r->restore_at = k->turn->wall_ns;
	}
	if (r->plan) {
		verification_cancel(r->plan, k->turn->wall_ns);
		r->plan->era = k->control->era;
		ownership_drop_name(k->arena, r->plan);
	}
}

/* Returns true if the repository's object holds no useful information, and can be removed. */
static bool is_repository_spent(const struct backup_pass *k, const struct repository *r)
{
	if (r->plan || r->job || repository_has_restore(r))
		return false;
	if (r->parts.count || r->runs.count)
		return false;
	if (r->snapshots.count || r->elsewhere.count || r->expired.count)
		return false;
	/* Without the record of `offsite forget`, the project's volumes would be saved again. */
	if (r->forgotten && data_writers_has_project(k->state, repository_stack(r->name)))
		return false;
	/* The user has some time to see why a restore has failed. */
	return !r->restore_err || k->turn->wall_ns >= r->restore_at + OFFSITE_SHOWN_NS;
}

static void step_repository(struct backup_pass *k, struct repository *r)
{
	const bool awaits_hosts = k->plan->recovery && !k->plan->recovery->is_placed;

	if (repository_has_restore(r) && !awaits_hosts)
		restore_steps_next(k, r);
	k->is_restoring |= repository_is_recovering(k->plan, r);
	k->is_advancing |= repository_is_advancing(k->plan, r);
	if (!k->plan->ended_at)
		backup_run_step(k, r);
	if (r->job)
		follow_job(k, r);
	else if (r->plan)
		advance_plan(k, r);
}

/* Returns 0 if the transaction is full. */
static int run_repository(struct backup_pass *k, const char *name)
{
	const struct repository *stored = repository_find(k->state, name);
	struct repository *r = repository_edit(k->arena, k->state, name);

	if (!txn_has_room(k->turn->txn, 3))
		return 0;
	if (k->plan->era != k->control->era)
		enter_era(k, r);
	else
		step_repository(k, r);
	if (is_repository_spent(k, r)) {
		if (stored)
			txn_remove(k->turn->txn, OBJECT_REPOSITORY, r->meta.id, r->meta.version);
	} else if (!stored || !model_equal(&repository_table, stored, r)) {
		txn_put(k->turn->txn, OBJECT_REPOSITORY, r);
	}
	return 1;
}

/* Returns when the next run or verification begins, or 0 if there is work now. */
static int64_t find_next_work(const struct backup_pass *k)
{
	const struct offsite_plan *plan = k->plan;
	int is_retry = 0;

	if (!plan->ended_at || plan->recovery || plan->verification)
		return 0;
	if (plan->pending || plan->wanted_only.count || plan->era != k->control->era)
		return 0;
	for (struct map_entry *e = state_first(k->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (repository_has_restore(r))
			return 0;
	}
	const int64_t run = find_next_run(k->turn, plan, &is_retry), verify = verification_next(k);

	return run < verify ? run : verify;
}

/* Fills in what the pass knows of all repositories, and adds their names. */
static void list_repositories(struct backup_pass *k, struct map *names)
{
	for (struct map_entry *e = state_first(k->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		map_set(names, slice_of(r->name), NULL);
		if (r->job)
			backup_jobs_count(k, r->job);
	}
	for (struct map_entry *e = state_first(k->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!s->spec.task_template.container_spec || data_writers_settings(s).is_one_off)
			continue;
		const struct slice name = slice_of(coverage_repository(k->arena, s));

		map_set(&k->deployed, name, NULL);
		if (repository_stack(name.data)) /* even a stack without data can be restored */
			map_set(names, name, NULL);
	}
	k->covered = coverage_all(k->arena, k->state);
	for (uint32_t i = 0; i < k->covered.count; i++)
		map_set(names, slice_of(LIST_AT(&k->covered, struct covered, i)->repository), NULL);
}

/* Returns when to look again. */
static int64_t run_repositories(struct backup_pass *k)
{
	const int64_t next = find_next_work(k), now = k->turn->wall_ns;
	struct map names = { 0 };

	if (next > now)
		return next < now + MINUTE_NS ? next : now + MINUTE_NS;
	list_repositories(k, &names);
	/* If the verification has changed something, the repositories wait for the next pass, which
	 * that change triggers. The state's repository sorts last. */
	struct map_entry *e =
		k->plan->era == k->control->era && verification_step(k) ? NULL : map_first(&names);

	while (e && run_repository(k, e->key.data))
		e = map_next(e);
	map_done(&names);
	map_done(&k->busy);
	map_done(&k->crowded);
	map_done(&k->deployed);
	return now + SECOND_NS;
}

void backup_loop_run(struct backup_loop *c, struct pass *turn)
{
	/* Staged parts need the steps of a restore even if backups have never been on. */
	const struct offsite_plan off = { .era = c->era, .ended_at = 1 };
	const struct offsite_plan *plan = repository_plan(turn->state);
	struct backup_pass k = { c, turn, turn->state, turn->arena, .plan = plan ? plan : &off };

	if (!state_first(turn->state, OBJECT_REPOSITORY))
		return;
	if (turn->wall_ns >= c->wake_ns)
		c->wake_ns = run_repositories(&k);
	if (!turn->next_ns || c->wake_ns < turn->next_ns)
		turn->next_ns = c->wake_ns;
}
