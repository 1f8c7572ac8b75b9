/* The schedule, and the jobs' results. Implements offsite.h. */
#include <string.h>
#include "applets/manager/offsite/private.h"
#include "base/mem.h"

#define RETRY_NS (35 * MINUTE_NS) /* after a failure, once; a dead host's lock lasts 30 minutes */
#define TRIAL_NS (2 * MINUTE_NS) /* with the pull of restic's image */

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

void offsite_done(struct offsite *c)
{
	for (struct map_entry *e = map_first(&c->reports); e; e = map_next(e))
		free_job_news(e->value);
	map_done(&c->reports);
}

void offsite_note(struct offsite *c, const struct change *change)
{
	const struct repository *r = change->object;

	if (change->kind == OBJECT_REPOSITORY && (!r || !r->job))
		free_job_news(map_remove(&c->reports, slice_of(change->id)));
	if (change->kind == OBJECT_REPOSITORY || change->kind == OBJECT_VOLUME)
		c->wake_ns = 0;
}

void offsite_report(struct offsite *c, const struct state *s, const char *node_id,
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
				bound_host(s, &(struct volume_holder){ .node_id = node_id }),
				in->err);
		free_job_news(map_set(&c->reports, e->key, n));
		c->wake_ns = in->is_over ? 0 : c->wake_ns;
	}
}

const struct restic_report *offsite_news(const struct offsite *c, const struct repository *r)
{
	const struct job_news *n = c && r->job ? map_get(&c->reports, slice_of(r->meta.id)) : NULL;

	return n && strcmp(n->report.id, r->job->id) == 0 ? &n->report : NULL;
}

/* A takeover saves all parts again, because the other swarm may have pruned them. */
static void end_settings_trial(struct offsite_pass *k, struct repository *r,
			       const struct restic_report *in)
{
	struct offsite_plan *plan = r->plan;
	const char *err = in->err ? in->err : ownership_tried(k, r, &in->origins);

	if (!err && (plan->trial->takes_over ||
		     !slice_is(slice_of(plan->settings.destination), plan->trial->destination)))
		plan->since = k->turn->wall_ns;
	if (!err) {
		plan->is_wanted |= !plan->is_on || plan->since == k->turn->wall_ns;
		plan->is_on = 1;
		plan->settings = *plan->trial;
		plan->settings.takes_over = 0;
		records_store_credentials(k->state, k->turn->txn, &plan->settings);
	}
	plan->trial_err = err;
	plan->trial = NULL;
}

/* The node keeps the deadline itself; the leader's is for a node that says nothing. */
static void follow_job(struct offsite_pass *k, struct repository *r)
{
	const struct restic_report *in = offsite_news(k->control, r);
	struct restic_report silent = { .err = errands_obstacle(k, r->job->node_id) };

	if (k->turn->wall_ns >
	    r->job->began_at + (int64_t)r->job->order.deadline_ms * MS_NS + MINUTE_NS)
		silent.err = "its node has not answered within the deadline";
	in = in && in->is_over ? in : &silent;
	if (!in->is_over && !in->err)
		return;
	if (r->job->order.verb == RESTIC_INIT)
		end_settings_trial(k, r, in);
	else if (r->job->order.verb == RESTIC_FETCH)
		restoring_ended(k, r, in);
	else
		saving_ended(k, r, in);
	r->job = NULL;
}

/* Returns when the next run begins. A schedule means the clock's hours, as that of a job. */
static int64_t find_next_run(const struct pass *turn, const struct offsite_plan *plan,
			     int *is_retry)
{
	const int64_t ahead = (turn->ahead_ns + MINUTE_NS / 2) / MINUTE_NS * MINUTE_NS;
	int64_t next = records_next_run(&plan->settings, plan->ended_at - ahead);

	*is_retry = 0;
	if (!plan->is_on || plan->is_wanted || next == INT64_MAX)
		return plan->is_on && plan->is_wanted ? plan->run_at + 1 : INT64_MAX;
	for (struct map_entry *e = state_first(turn->state, OBJECT_REPOSITORY); e;
	     e = map_next(e)) {
		const struct repository *r = state_entry(e);

		*is_retry |= r->err || records_has_failure(r, plan->run_at);
	}
	*is_retry &= !plan->is_retry && next + ahead > plan->ended_at + RETRY_NS &&
		     next + ahead > turn->wall_ns;
	return *is_retry ? plan->ended_at + RETRY_NS : next + ahead;
}

/* r: the state's repository, without a job. */
static void advance_plan(struct offsite_pass *k, struct repository *r)
{
	struct offsite_plan *plan = r->plan;
	int is_retry = 0;

	if (plan->trial) {
		errands_begin(
			k, r, k->control->node_id,
			(struct restic_order){
				RESTIC_INIT,
				.deadline_ms = (uint64_t)((plan->trial->deadline_ns < TRIAL_NS ?
								   plan->trial->deadline_ns :
								   TRIAL_NS) /
							  MS_NS) });
	} else if (plan->recovery && (!plan->recovery->is_placed || k->is_restoring)) {
		recovery_place(k, plan->recovery);
	} else if (plan->recovery) {
		plan->recovery = NULL;
	} else if (!plan->ended_at) {
		plan->ended_at = k->is_running ? 0 : k->turn->wall_ns;
	} else if (find_next_run(k->turn, plan, &is_retry) <= k->turn->wall_ns) {
		ownership_close_run(r);
		plan->run_at = k->turn->wall_ns;
		plan->ended_at = 0;
		plan->is_retry = is_retry;
		plan->reads_all = plan->wants_all_read;
		plan->is_wanted = plan->wants_all_read = plan->is_recovered = 0;
	}
}

/* Managers that have returned to an older state must not repeat a restore. */
static void enter_era(struct offsite_pass *k, struct repository *r)
{
	r->job = NULL;
	if (r->wishes.count && !k->plan->recovery) {
		r->wishes.count = 0;
		r->restore_err = "a restore was ended, because the managers were restored";
		r->restore_at = k->turn->wall_ns;
	}
	if (r->plan) {
		r->plan->era = k->control->era;
		ownership_drop_name(k->arena, r->plan);
	}
}

/* Returns 0 if the transaction is full. */
static int run_repository(struct offsite_pass *k, const char *name)
{
	const struct repository *stored = records_find(k->state, name);
	struct repository *r = records_edit(k->arena, k->state, name);

	if (!txn_has_room(k->turn->txn, 3))
		return 0;
	if (k->plan->era != k->control->era) {
		enter_era(k, r);
	} else {
		if (r->wishes.count && (!k->plan->recovery || k->plan->recovery->is_placed))
			restoring_run(k, r);
		k->is_restoring |= r->wishes.count > 0;
		if (!k->plan->ended_at)
			saving_run(k, r);
		if (r->job)
			follow_job(k, r);
		else if (r->plan)
			advance_plan(k, r);
	}
	if (!r->plan && !r->parts.count && !r->snapshots.count && !r->expired.count) {
		if (stored)
			txn_remove(k->turn->txn, OBJECT_REPOSITORY, r->meta.id, r->meta.version);
	} else if (!stored || !model_equal(&repository_table, stored, r)) {
		txn_put(k->turn->txn, OBJECT_REPOSITORY, r);
	}
	return 1;
}

/* Returns when to look again. */
static int64_t run_repositories(struct offsite_pass *k)
{
	const struct offsite_plan *plan = k->plan;
	int is_retry = 0, is_busy = !plan->ended_at || plan->trial || plan->recovery ||
				    plan->era != k->control->era;
	const int64_t next = is_busy ? 0 : find_next_run(k->turn, plan, &is_retry);
	struct map names = { 0 };
	struct map_entry *e;

	for (e = state_first(k->state, OBJECT_REPOSITORY); e; e = map_next(e))
		is_busy |= ((const struct repository *)state_entry(e))->wishes.count > 0;
	if (!is_busy && next > k->turn->wall_ns)
		return next < k->turn->wall_ns + MINUTE_NS ? next : k->turn->wall_ns + MINUTE_NS;
	for (e = state_first(k->state, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);

		map_set(&names, slice_of(r->name), NULL);
		if (r->job)
			map_set(&k->busy, slice_of(r->job->node_id), k);
	}
	k->covered = cover_all(k->arena, k->state);
	for (uint32_t i = 0; i < k->covered.count; i++)
		map_set(&names, slice_of(LIST_AT(&k->covered, struct covered, i)->repository),
			NULL);
	/* The state's name sorts last. */
	for (e = map_first(&names); e && run_repository(k, e->key.data);)
		e = map_next(e);
	map_done(&names);
	map_done(&k->busy);
	return k->turn->wall_ns + SECOND_NS;
}

void offsite_run(struct offsite *c, struct pass *turn)
{
	struct offsite_pass k = { c, turn, turn->state, turn->arena,
				  .plan = records_plan(turn->state) };

	if (!k.plan)
		return;
	if (turn->wall_ns >= c->wake_ns)
		c->wake_ns = run_repositories(&k);
	if (!turn->next_ns || c->wake_ns < turn->next_ns)
		turn->next_ns = c->wake_ns;
}
