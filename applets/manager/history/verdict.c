/* Finds how a stack's newest revision has ended, see history.h.
 *
 * Only the services that differ from the last success count: an old fault of another service must
 * not undo a deploy. The updater judges updates; new services and jobs have none, so their tasks
 * decide. A failed revision may yet succeed, as when a node returns. A success is final. */
#include "applets/manager/history/history.h"
#include "applets/manager/orchestrate/keeping.h"
#include "applets/manager/orchestrate/loops.h"
#include "docker/project_labels.h"

enum { FAILURES_MAX = 3 }; /* a new service may need some starts until its peers run */

#define STALL_NS      (600 * SECOND_NS)
#define UNDO_DELAY_NS SECOND_NS /* a waiting client reads the failed task's log meanwhile */
#define PERIODIC_NS   (10 * SECOND_NS) /* with a longer restart delay, an exit with 0 is meant */

struct trial {
	struct pass *turn;
	const struct revision *revision;
	int is_hasty; /* tasks need only run, and not keep running */
	int is_updating; /* the updater still watches a service */
	int is_working; /* a task is starting, or a one-off service runs */
	int64_t stall_ns; /* when the roll-out has failed without further progress */
	const char *failure, *wait; /* NULL: no service has failed, or is unfinished */
};

struct tally {
	uint64_t done, running, succeeded, unfinished, failures;
	int64_t moved_ns; /* when the revision was made, or a task last began to run */
	int is_unhealthy, has_successor;
	const char *error;
};

static void judge_again_at(struct pass *turn, int64_t at_ns)
{
	if (!turn->next_ns || at_ns < turn->next_ns)
		turn->next_ns = at_ns;
}

static int is_prerequisite(const struct trial *x, const struct service *s)
{
	const struct service *all = x->revision->services.items;

	if (!task_may_succeed(s))
		return 0;
	const char *entry = arena_printf(x->turn->arena, "%s:completed", s->spec.name);

	for (uint32_t i = 0; i < x->revision->services.count; i++)
		if (strings_have(&all[i].start_after, entry) &&
		    !project_labels_is_optional(&all[i].spec, s->spec.name))
			return 1;
	return 0;
}

/* Returns 1 if the task has run for the monitor period, or the updater has watched it. */
static int has_kept_running(const struct trial *x, const struct service *s, const struct task *t)
{
	const struct task_run *run = t->status.run;
	int64_t end_ns = time_after(run && run->restarts ? t->meta.updated_at : t->running_at,
				    UPDATE_MONITOR_DEFAULT);
	int is_watched = s->update_status && t->running_at < s->update_status->completed_at &&
			 !(s->spec.update_config &&
			   s->spec.update_config->failure_action == FAILURE_CONTINUE);

	if (x->is_hasty || is_watched || x->turn->wall_ns >= end_ns)
		return 1;
	judge_again_at(x->turn, end_ns);
	return 0;
}

static int is_between_runs(const struct task *t)
{
	const struct restart_policy *policy = t->spec.restart_policy;
	const struct task_run *run = t->status.run;

	return policy && policy->delay && *policy->delay > PERIODIC_NS &&
	       (t->status.state == TASK_COMPLETE ||
		(run && run->activity == ACTIVITY_RESTARTING && !run->exit_code));
}

int verdict_is_stopped(const struct task *t)
{
	const struct task_run *run = t->status.run;

	return task_is_active(t) &&
	       (in_place_is_stopped(t) ||
		(run && run->activity == ACTIVITY_STOPPED && !in_place_is_pending(t)));
}

static void tally_failures(struct arena *a, const struct task *t, struct tally *n)
{
	const struct task_run *run = t->status.run;

	n->failures += (run ? run->restarts : 0) + (task_ended_badly(t) != 0);
	n->has_successor |= task_is_active(t) && !in_place_has_ended(t);
	if (run && run->health == CHECKUP_UNHEALTHY && task_is_active(t)) {
		n->is_unhealthy = 1;
		n->error = "a container is unhealthy";
	} else if (slice_of(t->status.err).len) {
		n->error = t->status.err;
	} else if (run && run->exit_code) {
		n->error = arena_printf(a, "task: non-zero exit (%jd)", run->exit_code);
	}
}

/* Returns 1 if an update leaves this task of an earlier spec, as on a paused node. */
static int is_left_behind(const struct trial *x, const struct service *s, const struct task *t)
{
	const struct node *n = t->slot ? NULL : state_node(x->turn->state, t->node_id);

	return (s->update_status && s->update_status->completed_at) ||
	       (n &&
		(n->status.state != NODE_READY || n->spec.availability != AVAILABILITY_ACTIVE));
}

static struct tally tally_tasks(struct trial *x, const struct service *s)
{
	const struct service_pass sc = { .turn = x->turn, .service = s };
	const int must_end = s->job_status || is_prerequisite(x, s);
	const int64_t delay_ns = s->spec.update_config ? s->spec.update_config->delay : 0;
	struct tally n = { .moved_ns = x->revision->meta.created_at };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const int is_active = task_is_active(t);

		if (keeping_awaited_node(x->turn, s, t)) {
			n.done++;
			continue;
		}
		if (!task_is_of_run(s, t) || task_is_dirty(&sc, t)) {
			/* A hasty trial may see the old task of start-first. */
			n.unfinished +=
				is_active && !(x->is_hasty && t->slot) && !is_left_behind(x, s, t);
			continue;
		}
		if (time_after(t->running_at, delay_ns) > n.moved_ns)
			n.moved_ns = time_after(t->running_at, delay_ns);
		n.running += is_active && !must_end && in_place_is_well(t);
		n.succeeded += task_has_succeeded(t) != 0;
		if (task_has_succeeded(t) || is_between_runs(t) || verdict_is_stopped(t) ||
		    (is_active && !must_end && in_place_is_well(t) && has_kept_running(x, s, t))) {
			n.done++;
			continue;
		}
		n.unfinished += is_active && t->desired_state != TASK_READY;
		x->is_working |= is_active && t->status.state >= TASK_PREPARING &&
				 !task_is_dead(t) && t->status.state != TASK_READY;
		x->is_working |= is_active && causes_await_timely_stop(t->status.causes);
		if (is_active || t->spec_version == s->spec_version)
			tally_failures(x->turn->arena, t, &n);
	}
	return n;
}

static uint64_t tasks_to_succeed(const struct trial *x, const struct service *s)
{
	const struct service_mode *mode = &s->spec.mode;
	const int64_t placed_ns = time_after(s->meta.updated_at, SECOND_NS);

	if (mode->replicated)
		return *mode->replicated->replicas;
	if (mode->replicated_job)
		return *mode->replicated_job->total_completions;
	/* No node may suit a global service. */
	if (x->turn->wall_ns < placed_ns)
		judge_again_at(x->turn, placed_ns);
	return x->turn->wall_ns < placed_ns ||
	       state_tasks_of(x->turn->state, OBJECT_SERVICE, s->meta.id)->tasks.count;
}

/* Applies DEADLINE_LABEL to a new service or a job, which the updater does not watch. */
static int is_start_overdue(const struct trial *x, const struct service *s, const struct tally *n)
{
	const int64_t deadline_ns = settings_of_service(&s->spec).deadline_ns;
	const int64_t end_ns = time_after(n->moved_ns, deadline_ns);

	if (!deadline_ns || n->running >= tasks_to_succeed(x, s))
		return 0;
	if (x->turn->wall_ns < end_ns)
		judge_again_at(x->turn, end_ns);
	return x->turn->wall_ns >= end_ns;
}

/* The waits that a spec asks for are no stall. The updater ends with one more delay. */
static void put_stall_off(struct trial *x, const struct service *s, const struct tally *n)
{
	const int64_t *grace_ns = s->spec.task_template.container_spec->stop_grace_period;
	const int64_t deadline_ns = settings_of_service(&s->spec).deadline_ns;
	const struct update_config *config = s->spec.update_config;
	int64_t end_ns = time_after(n->moved_ns, deadline_ns > STALL_NS ? deadline_ns : STALL_NS);
	int64_t planned_ns = grace_ns && *grace_ns > 0 ? *grace_ns : 0;

	if (config && config->monitor > planned_ns)
		planned_ns = config->monitor;
	if (config && config->delay > planned_ns)
		planned_ns = config->delay;
	if (s->update_status && !s->update_status->completed_at)
		end_ns = time_after(end_ns, planned_ns);
	x->stall_ns = end_ns > x->stall_ns ? end_ns : x->stall_ns;
}

static void weigh_service(struct trial *x, const struct service *wanted, const struct service *s)
{
	const int state = s->update_status ? s->update_status->state : UPDATE_NONE;
	const int is_updating = state == UPDATE_UPDATING || state == UPDATE_ROLLBACK_STARTED;
	const int is_paused = state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED;
	struct arena *a = x->turn->arena;

	if (difference_is_release(&wanted->spec, &s->spec)) {
		x->failure = arena_printf(a, "%s: its update was rolled back", s->spec.name);
		return;
	}
	const struct tally n = tally_tasks(x, s);
	const char *why = is_paused || is_updating ? s->update_status->message : "starting";

	put_stall_off(x, s, &n);
	x->is_updating |= is_updating;
	if (!is_paused && !n.unfinished && n.done >= tasks_to_succeed(x, s) &&
	    (x->is_hasty ? !n.failures : !is_updating))
		return;
	why = arena_printf(a, "%s: %.300s", s->spec.name, n.error ? n.error : why);
	if (is_paused ||
	    (!is_updating && (n.is_unhealthy || (n.failures && !n.has_successor) ||
			      n.failures >= FAILURES_MAX * (n.unfinished + !n.unfinished))))
		x->failure = why;
	else if (!is_updating && is_start_overdue(x, s, &n))
		x->failure = arena_printf(a, "no progress within its deadline: %s", why);
	else if (!x->wait || n.error)
		x->wait = why;
}

/* Returns the revision with its present outcome. */
static struct revision judge_revision(struct trial *x)
{
	const struct state *state = x->turn->state;
	const struct revision *good = revisions_before(state, x->revision, REVISION_SUCCEEDED);
	struct revision r = *x->revision;

	for (uint32_t i = 0; i < r.services.count && !x->failure; i++) {
		const struct service *wanted = LIST_AT(&r.services, struct service, i);
		const struct service *proven = revisions_service(good, wanted->spec.name);
		const struct service *s = state_service(state, wanted->meta.id);

		if (!s || strings_have(&r.spared, s->spec.name) ||
		    (s->job_status && settings_of_service(&s->spec).schedule.is_set))
			continue;
		if (!proven || labels_get(&r.changes, s->spec.name) ||
		    (s->update_status && s->update_status->state == UPDATE_ROLLBACK_STARTED) ||
		    difference_is_release(&proven->spec, &wanted->spec) || is_prerequisite(x, s))
			weigh_service(x, wanted, s);
	}
	if (!x->failure && x->wait && !x->is_working) {
		if (x->turn->wall_ns < x->stall_ns)
			judge_again_at(x->turn, x->stall_ns);
		else
			x->failure = arena_printf(x->turn->arena, "no progress for 10 minutes: %s",
						  x->wait);
	}
	if (x->failure ? r.outcome != REVISION_FAILED : !x->wait) {
		r.outcome = x->failure ? REVISION_FAILED : REVISION_SUCCEEDED;
		r.message = x->failure;
	}
	return r;
}

struct revision verdict_close(const struct api_context *turn, const struct revision *r)
{
	struct pass pass = { .state = turn->state, .arena = turn->arena, .wall_ns = turn->wall_ns };
	struct trial x = { .turn = &pass, .revision = r, .is_hasty = 1 };
	struct revision closed = r->outcome == REVISION_DEPLOYING ? judge_revision(&x) : *r;

	closed.has_started = closed.outcome == REVISION_SUCCEEDED && x.is_updating;
	if (closed.outcome == REVISION_DEPLOYING || closed.has_started)
		closed.outcome = REVISION_SUPERSEDED;
	closed.rolls_back = 0;
	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *kept = LIST_AT(&r->services, struct service, i);
		const struct service *s = state_service(turn->state, kept->meta.id);

		/* Under Compose, a server without `restart` has a one-off's restart condition. */
		if (!task_may_succeed(s ? s : kept) ||
		    settings_of_service(&kept->spec).schedule.is_set)
			continue;
		if (strings_have(&r->spared, kept->spec.name) || is_prerequisite(&x, kept) ||
		    (s && (s->job_status || tally_tasks(&x, s).succeeded)))
			closed.one_offs =
				strings_with(turn->arena, &closed.one_offs, kept->spec.name);
	}
	return closed;
}

const char *verdict_wait(const struct api_context *turn, const struct revision *r)
{
	struct pass pass = { .state = turn->state, .arena = turn->arena, .wall_ns = turn->wall_ns };
	struct trial x = { .turn = &pass, .revision = r };

	(void)judge_revision(&x); /* only the leader's pass stores an outcome */
	return x.wait;
}

void verdict_note(struct verdict_watch *w, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE || change->kind == OBJECT_TASK ||
	    change->kind == OBJECT_REVISION)
		w->is_current = 0;
}

/* Returns 1 if no stack has lacked a revision. */
static int adopt_old_stacks(struct pass *turn)
{
	int has_all = 1;

	for (struct map_entry *e = state_first(turn->state, OBJECT_SERVICE); e; e = map_next(e)) {
		struct revision r = { .stack = revisions_stack_of(state_entry(e)),
				      .number = 1,
				      .captures = 1 };

		if (!r.stack || revisions_next(turn->state, r.stack, 0))
			continue;
		has_all = 0;
		r.meta.id = revisions_id(turn->arena, r.stack, r.number);
		if (txn_has_room(turn->txn, 1) &&
		    !txn_touches(turn->txn, OBJECT_REVISION, r.meta.id))
			txn_put(turn->txn, OBJECT_REVISION, &r);
	}
	return has_all;
}

/* Returns 1 if the revision must be undone now. */
static int tend_revision(struct pass *turn, const struct revision *r)
{
	if (r->outcome == REVISION_FAILED && r->rolls_back) {
		const int64_t due_ns = time_after(r->meta.updated_at, UNDO_DELAY_NS);

		judge_again_at(turn, due_ns);
		return turn->wall_ns >= due_ns;
	}
	const struct revision judged =
		judge_revision(&(struct trial){ .turn = turn, .revision = r });

	if (judged.outcome == r->outcome)
		return 0;
	judge_again_at(turn, turn->wall_ns); /* the transaction may be full, or be refused */
	if (txn_has_room(turn->txn, 1))
		txn_put(turn->txn, OBJECT_REVISION, &judged);
	return 0;
}

const struct revision *verdict_run(struct verdict_watch *w, struct pass *turn)
{
	const struct revision *failed = NULL;
	struct pass own = *turn;

	if (state_level(turn->state) < REVISIONS_LEVEL)
		return NULL;
	if (!w->has_all_stacks)
		w->has_all_stacks = adopt_old_stacks(turn);
	if (!w->is_current || (w->at_ns && turn->wall_ns >= w->at_ns)) {
		own.next_ns = 0;
		for (struct map_entry *e = state_first(turn->state, OBJECT_REVISION); e;
		     e = map_next(e)) {
			const struct revision *r = state_entry(e);

			if (r->outcome != REVISION_SUCCEEDED && r->stack &&
			    !revisions_next(turn->state, r->stack, r->number) &&
			    tend_revision(&own, r))
				failed = r;
		}
		w->is_current = 1;
		w->at_ns = own.next_ns;
	}
	if (w->at_ns)
		judge_again_at(turn, w->at_ns);
	return failed;
}
