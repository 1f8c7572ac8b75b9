/* The schedule, and the jobs' results. Implements backup_loop.h. */
#include <string.h>
#include "applets/manager/backups/private.h"
#include "base/mem.h"

#define RETRY_NS (35 * MINUTE_NS) /* after a failure, once; a dead host's lock lasts 30 minutes */
#define PENDING_SETTINGS_NS (2 * MINUTE_NS) /* with the pull of restic's image */

struct job_news {
	struct arena arena;
	struct restic_report report;
};

static void free_job_news(struct job_news *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

void backup_loop_done(struct backup_loop *c)
{
	for (struct map_entry *e = map_first(&c->reports); e; e = map_next(e))
		free_job_news(e->value);
	map_done(&c->reports);
}

void backup_loop_note(struct backup_loop *c, const struct change *change)
{
	const struct repository *r = change->object;

	if (change->kind == OBJECT_REPOSITORY && (!r || !r->job))
		free_job_news(map_remove(&c->reports, slice_of(change->id)));
	if (change->kind == OBJECT_REPOSITORY || change->kind == OBJECT_VOLUME)
		c->wake_ns = 0;
}

void backup_loop_report(struct backup_loop *c, const struct state *s, const char *node_id,
			const struct restic_report *in)
{
	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (!r->job || !slice_is(slice_of(in->id), r->job->id) ||
		    strcmp(r->job->node_id, node_id) != 0)
			continue;
		struct job_news *n = mem_new(sizeof(*n));

		arena_init(&n->arena);
		model_copy_to(&n->arena, &restic_report_table, in, &n->report);
		if (in->err)
			n->report.err = arena_printf(
				&n->arena, "%s: %.300s",
				holder_hostname(s, &(struct volume_holder){ .node_id = node_id }),
				in->err);
		free_job_news(map_set(&c->reports, e->key, n));
		c->wake_ns = in->is_over ? 0 : c->wake_ns;
	}
}

const struct restic_report *backup_jobs_last_report(const struct backup_loop *c,
						    const struct repository *r)
{
	const struct job_news *n = c && r->job ? map_get(&c->reports, slice_of(r->meta.id)) : NULL;

	return n && strcmp(n->report.id, r->job->id) == 0 ? &n->report : NULL;
}

/* A takeover saves all parts again, because the other swarm may have pruned them. */
static void end_settings_trial(struct backup_pass *k, struct repository *r,
			       const struct restic_report *in)
{
	struct offsite_plan *plan = r->plan;
	const char *err = in->err ? in->err : ownership_check_pending(k, r, &in->origins);
	const char *verify = plan->settings.verify_schedule;

	if (!err && (plan->pending->takes_over ||
		     !slice_is(slice_of(plan->settings.destination), plan->pending->destination)))
		plan->since = k->turn->wall_ns;
	if (!err) {
		plan->is_wanted |= !plan->is_on || plan->since == k->turn->wall_ns;
		plan->is_on = 1;
		if (strcmp(plan->settings.keep, plan->pending->keep) != 0)
			plan->sweep_asked_at = k->turn->wall_ns;
		plan->settings = *plan->pending;
		plan->key = plan->pending->new_key ? plan->pending->new_key : plan->key;
		plan->settings.takes_over = plan->settings.wants_new_key = 0;
		plan->settings.new_key = NULL;
		if (!plan->verification &&
		    !slice_equal(slice_of(verify), slice_of(plan->settings.verify_schedule)))
			plan->verify_from = k->turn->wall_ns;
		repository_store_credentials(k->state, k->turn->txn, &plan->settings);
	}
	plan->pending_err = err;
	plan->pending = NULL;
}

static void follow_job(struct backup_pass *k, struct repository *r)
{
	const struct restic_report *in = backup_jobs_result(k, r);

	if (!in)
		return;
	switch ((enum restic_verb)r->job->order.verb) {
	case RESTIC_INIT:
		end_settings_trial(k, r, in);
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

/* Returns when the next run begins. A schedule means the clock's hours, as that of a job. */
static int64_t find_next_run(const struct pass *turn, const struct offsite_plan *plan,
			     int *is_retry)
{
	const int64_t ahead = (turn->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	int64_t next = repository_next_run(&plan->settings, plan->ended_at - ahead);

	*is_retry = 0;
	if (!plan->is_on || plan->is_wanted || next == INT64_MAX)
		return plan->is_on && plan->is_wanted ? plan->run_at + 1 : INT64_MAX;
	for (struct map_entry *e = state_first(turn->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);

		*is_retry |= r->err || repository_has_failure(r, plan->run_at);
	}
	*is_retry &= !plan->is_retry && next + ahead > plan->ended_at + RETRY_NS &&
		     next + ahead > turn->wall_ns;
	return *is_retry ? plan->ended_at + RETRY_NS : next + ahead;
}

static void begin_run(struct backup_pass *k, struct repository *r, int is_retry)
{
	struct offsite_plan *plan = r->plan;

	ownership_close_run(r);
	plan->run_at = k->turn->wall_ns;
	plan->serial++;
	plan->ended_at = 0;
	plan->is_retry = is_retry;
	plan->reads_all = plan->wants_all_read;
	plan->is_wanted = plan->wants_all_read = plan->is_recovered = plan->is_probed = 0;
	plan->outage = NULL;
}

/* r: the state's repository, without a job. A recovery holds up the runs only while it advances:
 * one stack that cannot return must not leave all others without backups. */
static void advance_plan(struct backup_pass *k, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	int is_retry = 0;

	if (plan->pending) {
		backup_jobs_begin(
			k, r, k->control->node_id,
			(struct restic_order){
				RESTIC_INIT,
				.deadline_ms = (uint64_t)((plan->pending->deadline_ns <
									   PENDING_SETTINGS_NS ?
								   plan->pending->deadline_ns :
								   PENDING_SETTINGS_NS) /
							  MS_NS) });
		return;
	}
	const int was_placed = !plan->recovery || plan->recovery->is_placed;

	if (plan->recovery && (!was_placed || k->is_restoring))
		recovery_place(k, plan->recovery);
	else
		plan->recovery = NULL;
	if (!plan->ended_at)
		plan->ended_at = k->is_running ? 0 : k->turn->wall_ns;
	else if (was_placed && !k->is_advancing &&
		 find_next_run(k->turn, plan, &is_retry) <= k->turn->wall_ns)
		begin_run(k, r, is_retry);
}

/* Managers that have returned to an older state must not repeat a restore. */
static void enter_era(struct backup_pass *k, struct repository *r)
{
	r->job = NULL;
	if (r->requests.count && !k->plan->recovery) {
		restore_steps_abandon(r);
		r->restore_err = "a restore was ended, because the managers were restored";
		r->restore_at = k->turn->wall_ns;
	}
	if (r->plan) {
		verification_cancel(r->plan, k->turn->wall_ns);
		r->plan->era = k->control->era;
		ownership_drop_name(k->arena, r->plan);
	}
}

static int is_repository_spent(const struct backup_pass *k, const struct repository *r)
{
	return !r->plan && !r->parts.count && !r->snapshots.count && !r->elsewhere.count &&
	       !r->runs.count && !r->expired.count && !r->requests.count && !r->job &&
	       !r->restore.awaits_services &&
	       !(r->forgotten && data_writers_has_project(k->state, repository_stack(r->name))) &&
	       !(r->restore_err && k->turn->wall_ns < r->restore_at + OFFSITE_SHOWN_NS);
}

/* Returns 0 if the transaction is full. */
static int run_repository(struct backup_pass *k, const char *name)
{
	const struct repository *stored = repository_find(k->state, name);
	struct repository *r = repository_edit(k->arena, k->state, name);

	if (!txn_has_room(k->turn->txn, 3))
		return 0;
	if (k->plan->era != k->control->era) {
		enter_era(k, r);
	} else {
		if ((r->requests.count || r->restore.awaits_services) &&
		    (!k->plan->recovery || k->plan->recovery->is_placed))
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
	if (is_repository_spent(k, r)) {
		if (stored)
			txn_remove(k->turn->txn, OBJECT_REPOSITORY, r->meta.id, r->meta.version);
	} else if (!stored || !model_equal(&repository_table, stored, r)) {
		txn_put(k->turn->txn, OBJECT_REPOSITORY, r);
	}
	return 1;
}

/* Returns when the next run or verification begins; 0: there is work now. */
static int64_t find_next_work(const struct backup_pass *k)
{
	const struct offsite_plan *plan = k->plan;
	int is_retry = 0;

	if (!plan->ended_at || plan->pending || plan->recovery || plan->verification ||
	    plan->era != k->control->era)
		return 0;
	for (struct map_entry *e = state_first(k->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		if (r->requests.count || r->restore.awaits_services)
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
		if (repository_stack(name.data)) /* also without data, it can return */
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
	/* The verification's change begins the next pass. The state's name sorts last. */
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
	struct backup_pass k = { c, turn, turn->state, turn->arena,
				 .plan = repository_plan(turn->state) };

	if (!k.plan)
		return;
	if (turn->wall_ns >= c->wake_ns)
		c->wake_ns = run_repositories(&k);
	if (!turn->next_ns || c->wake_ns < turn->next_ns)
		turn->next_ns = c->wake_ns;
}
