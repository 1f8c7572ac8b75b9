/* Finds how a stack's newest revision has ended, see history.h.
 *
 * Only the services that differ from the last success count: an old fault of another service must
 * not undo a deploy. The updater judges updates; new services and jobs have none, so their tasks
 * decide. A failed revision may yet succeed, as when a node returns.
 *
 * A success is on trial (orchestrate/last_good.h). Its withdrawal undoes nothing: the client has
 * left, and the new version may have written data. */
#include "applets/manager/history/history.h"
#include <stdio.h>
#include <stdlib.h>
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/history/blame.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/engine/project_labels.h"

#define STALL_NS      (600 * SECOND_NS)
#define UNDO_DELAY_NS SECOND_NS /* a waiting client reads the failed task's log meanwhile */

enum { JUDGED_PER_PASS = 100 }; /* services; but a revision is always judged as a whole */

struct hearing {
	struct pass *turn;
	const struct revision *revision;
	struct list waits; /* struct wait: all of the revision, sorted */
	int is_hasty; /* tasks need only run, and not keep running */
	int is_updating; /* the updater still watches a service */
	int is_working; /* a task is starting, or a one-off service runs */
	int64_t stall_ns; /* when the roll-out has failed without further progress */
	const char *failure, *wait; /* NULL: no service has failed, or is unfinished */
	struct labels culprits; /* name of a service that fails its trial -> the message */
	const struct route_records *routes; /* the leader's; may be NULL */
};

/* One entry of a service's start_after. */
struct wait {
	const char *entry;
	const struct service *service;
};

/* The slots of one service. */
struct tally {
	uint64_t done, running, succeeded, unfinished, failures;
	int64_t moved_ns; /* when the revision was made, or a task last began to run */
	const char *failure, *error; /* NULL: no slot has failed, or has a reason */
};

static void judge_again_at(struct pass *turn, int64_t at_ns)
{
	if (!turn->next_ns || at_ns < turn->next_ns)
		turn->next_ns = at_ns;
}

static int compare_waits(const void *left, const void *right)
{
	return strcmp(((const struct wait *)left)->entry, ((const struct wait *)right)->entry);
}

static struct hearing begin_hearing(struct pass *turn, const struct revision *r, int is_hasty)
{
	struct wait *all = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *s = LIST_AT(&r->services, struct service, i);

		for (uint32_t k = 0; k < s->start_after.count; k++) {
			all = arena_grow(turn->arena, all, count, sizeof(*all));
			all[count++] = (struct wait){ s->start_after.items[k], s };
		}
	}
	if (count)
		qsort(all, count, sizeof(*all), compare_waits);
	return (struct hearing){ turn,
				 r,
				 { all, count },
				 .is_hasty = is_hasty,
				 .routes = turn->sessions ? &turn->sessions->netmap.routes : NULL };
}

/* Returns 1 if another service of the revision cannot start unless s completes, or else unless it
 * keeps running. */
static int is_required(const struct hearing *x, const struct service *s, int must_complete)
{
	if (!x->waits.count)
		return 0;
	const struct wait *all = x->waits.items;
	const char *name = s->spec.name;
	const struct wait key = {
		.entry = must_complete ? arena_printf(x->turn->arena, "%s:completed", name) : name
	};
	const struct wait *w = bsearch(&key, all, x->waits.count, sizeof(key), compare_waits);

	while (w && w > all && compare_waits(w - 1, &key) == 0)
		w--;
	for (; w && w < all + x->waits.count && compare_waits(w, &key) == 0; w++)
		if (!project_labels_is_optional(&w->service->spec, name) &&
		    (must_complete || start_order_needs_server(w->service, name)))
			return 1;
	return 0;
}

static int is_prerequisite(const struct hearing *x, const struct service *s)
{
	return task_may_succeed(s) && is_required(x, s, 1);
}

/* Returns 1 if a ready slot has run for the monitor period, or the updater has watched it. After
 * repeated failures, it needs longer. */
static int has_kept_running(const struct hearing *x, const struct service *s,
			    const struct condition *c)
{
	const int has_failed = condition_has_failed(c);
	int64_t end_ns = time_after(condition_serving_since(c->task),
				    has_failed ? SHAKY_NS : UPDATE_MONITOR_DEFAULT);
	int is_watched = s->update_status && c->task->running_at < s->update_status->completed_at &&
			 !(s->spec.update_config &&
			   s->spec.update_config->failure_action == FAILURE_CONTINUE);

	if (x->is_hasty || (is_watched && !has_failed) || x->turn->wall_ns >= end_ns)
		return 1;
	judge_again_at(x->turn, end_ns);
	return 0;
}

/* Returns 1 if an update leaves this task of an earlier spec, as on a paused node. */
static int is_left_behind(const struct hearing *x, const struct service *s, const struct task *t)
{
	const struct node *n = t->slot ? NULL : state_node(x->turn->state, t->node_id);

	return (s->update_status && s->update_status->completed_at) ||
	       (n &&
		(n->status.state != NODE_READY || n->spec.availability != AVAILABILITY_ACTIVE));
}

/* A revision may change only a route, and then an older task's report is about another port. */
static enum refusal_stage judge_port(const struct hearing *x, const struct service *s,
				     const struct condition *c)
{
	const int64_t known_ns =
		time_after(x->revision->meta.created_at, CONDITION_PORT_NEWS_MS * MS_NS);

	if (x->is_hasty || x->turn->wall_ns >= known_ns || c->is != SLOT_READY ||
	    c->task->spec_version == s->spec_version || !labelled_has_routes(&s->spec))
		return condition_of_port(c->task);
	judge_again_at(x->turn, known_ns);
	return REFUSAL_AWAITED;
}

/* Returns 1 if a stop after the deploy only hides that the slot cannot run. */
static int was_stopped_in_trouble(const struct hearing *x, const struct condition *c)
{
	return c->is == SLOT_STOPPED &&
	       c->task->wish->serial > (uint64_t)(x->revision->meta.created_at / MS_NS) &&
	       (c->task->status.state == TASK_PENDING || condition_has_failed(c));
}

static void tally_slot(struct hearing *x, const struct service *s, const struct condition *c,
		       int must_end, struct tally *n)
{
	const enum refusal_stage port = judge_port(x, s, c);
	const int is_ready = c->is == SLOT_READY && !must_end && port < REFUSAL_AWAITED;
	const char *reason = condition_reason(x->turn->arena, c);

	n->running += is_ready != 0;
	n->succeeded += c->is == SLOT_COMPLETED;
	n->failures += c->failures;
	if (was_stopped_in_trouble(x, c)) {
		n->unfinished++;
		n->error = "stopped before it was ready";
		x->is_working = 1; /* a failure might roll back, and so end the stop */
		return;
	}
	if (c->is == SLOT_COMPLETED || c->is == SLOT_RESTING || c->is == SLOT_STOPPED ||
	    c->is == SLOT_HALTED || (is_ready && has_kept_running(x, s, c))) {
		n->done++;
		return;
	}
	n->unfinished += c->is != SLOT_VACANT && c->is != SLOT_FAILED;
	x->is_working |= c->is == SLOT_STARTING || c->is == SLOT_READY || c->is == SLOT_PAUSED ||
			 c->is == SLOT_UNHEALTHY ||
			 causes_await_timely_stop(c->task->status.causes);
	n->error = reason ? reason : n->error;
	if (port == REFUSAL_OVERDUE || (c->is != SLOT_READY && condition_has_failed(c)))
		n->failure = last_good_blame(x->turn->arena, c);
}

static struct tally tally_tasks(struct hearing *x, const struct service *s)
{
	const struct service_pass sc = { .turn = x->turn, .service = s };
	const struct conditions all = last_good_slots(x->turn, s, 0);
	const int must_end = s->job_status || is_prerequisite(x, s);
	const int64_t delay_ns = s->spec.update_config ? s->spec.update_config->delay : 0;
	struct tally n = { .moved_ns = x->revision->meta.created_at };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (autonomy_awaited_node(x->turn, s, t))
			n.done++;
		else if (!task_is_of_run(s, t) || task_is_dirty(&sc, t))
			/* A hasty hearing may see the old task of start-first. */
			n.unfinished += task_is_active(t) && !(x->is_hasty && t->slot) &&
					!is_left_behind(x, s, t);
		else if (time_after(update_began_at(t), delay_ns) > n.moved_ns)
			n.moved_ns = time_after(update_began_at(t), delay_ns);
	}
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++)
		if (!autonomy_awaited_node(x->turn, s, c->task))
			tally_slot(x, s, c, must_end, &n);
	if (n.succeeded && !n.running && is_required(x, s, 0))
		n.failure = "it has exited with 0, but others need it to be healthy";
	return n;
}

static uint64_t tasks_to_succeed(const struct hearing *x, const struct service *s)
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
static int is_start_overdue(const struct hearing *x, const struct service *s, const struct tally *n)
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
static void put_stall_off(struct hearing *x, const struct service *s, const struct tally *n)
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

static void weigh_service(struct hearing *x, const struct service *wanted, const struct service *s)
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
	if (!is_paused && !n.unfinished && !n.failure && n.done >= tasks_to_succeed(x, s) &&
	    (x->is_hasty ? !n.failures : !is_updating))
		return;
	why = arena_printf(a, "%s: %.300s", s->spec.name,
			   n.failure ? n.failure :
			   n.error   ? n.error :
				       why);
	if (is_paused || (!is_updating && n.failure))
		x->failure = why;
	else if (!is_updating && is_start_overdue(x, s, &n))
		x->failure = arena_printf(a, "no progress within its deadline: %s", why);
	else if (!x->wait || n.error)
		x->wait = why;
}

/* Returns the stored service if the verdict depends on it, or NULL. good: an earlier revision that
 * vouches for the services that are still the same, or NULL. */
static const struct service *find_judged_service(const struct hearing *x,
						 const struct revision *good,
						 const struct service *wanted)
{
	const struct service *proven = revisions_namesake(good, wanted);
	const struct service *s = state_service(x->turn->state, wanted->meta.id);

	if (!s || strings_have(&x->revision->spared, s->spec.name) ||
	    (s->job_status && settings_of_service(&s->spec).schedule.is_set))
		return NULL;
	/* A rollback also resumes a service whose own rollback has paused. */
	if (x->revision->restores && s->meta.updated_at >= x->revision->meta.created_at)
		return s;
	if (!proven || labels_get(&x->revision->changes, s->spec.name) ||
	    (s->update_status && s->update_status->state == UPDATE_ROLLBACK_STARTED) ||
	    difference_is_release(&proven->spec, &wanted->spec) || is_prerequisite(x, s))
		return s;
	return NULL;
}

/* A step before the next deploy has removed the service, which proves nothing. A failure would
 * start a rollback beside that deploy. */
static void await_next_deploy(struct hearing *x, const struct service *wanted)
{
	x->wait = arena_printf(x->turn->arena, "%s: removed by the next deploy", wanted->spec.name);
	x->is_working = 1;
}

/* Returns a revision that has not succeeded yet, with its present outcome. */
static struct revision judge_revision(struct hearing *x)
{
	const struct state *state = x->turn->state;
	const struct revision *good = revisions_before(state, x->revision, REVISION_SUCCEEDED);
	struct revision r = *x->revision;

	for (uint32_t i = 0; i < r.services.count && !x->failure; i++) {
		const struct service *wanted = LIST_AT(&r.services, struct service, i);
		const struct service *s = find_judged_service(x, good, wanted);

		if (s)
			weigh_service(x, wanted, s);
		else if (!state_service(state, wanted->meta.id))
			await_next_deploy(x, wanted);
	}
	if (!x->failure && x->wait && !x->is_working) {
		if (x->turn->wall_ns < x->stall_ns)
			judge_again_at(x->turn, x->stall_ns);
		else
			x->failure = arena_printf(x->turn->arena, "no progress for 10 minutes: %s",
						  x->wait);
	}
	/* Last, because ports in host mode follow the tasks. */
	if (!x->failure && !x->wait)
		x->failure = route_faults_find_ended(x->turn->arena, state, x->routes, r.stack,
						     &r.routes);
	if (!x->failure && !x->wait)
		r.routes.count = 0;
	if (x->failure ? r.outcome != REVISION_FAILED : !x->wait) {
		r.outcome = x->failure ? REVISION_FAILED : REVISION_SUCCEEDED;
		r.message = x->failure;
		r.is_baking = !x->failure;
	}
	return r;
}

/* ---- a success on trial ---- */

/* Returns 1 if a slot has yet to try the service's current spec, as on an autonomous node that is
 * absent or has just returned. */
static int has_latecomers(struct pass *turn, const struct service *s)
{
	const struct service_pass sc = { .turn = turn, .service = s };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(turn->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const int is_kept =
			autonomy_applies(turn->state, state_node(turn->state, t->node_id));

		if (task_is_active(t) && t->status.state < TASK_READY && !in_place_is_stopped(t))
			return 1;
		if (is_kept && !task_is_dead(t) && task_is_dirty(&sc, t))
			return 1;
	}
	return 0;
}

static struct bake_status try_service(const struct hearing *x, const struct service *wanted,
				      const struct service *s)
{
	const struct revision *r = x->revision;
	const struct replicated_mode *mode = wanted->spec.mode.replicated;
	const int64_t since_ns =
		r->outcome == REVISION_FAILED ? r->meta.created_at : r->meta.updated_at;
	const int is_undone = s->update_status && !s->previous_spec &&
			      s->update_status->state >= UPDATE_ROLLBACK_STARTED;

	/* A step before the next deploy may have changed the spec, too. */
	if (difference_is_release(&wanted->spec, &s->spec))
		return (struct bake_status){ .failure = is_undone ? "its update was rolled back" :
								    NULL };
	struct bake_status trial = blame_bake_status(x->turn, s, since_ns);

	trial.has_passed |= trial.is_idle && x->turn->wall_ns >= time_after(since_ns, BAKE_TIME_NS);
	trial.has_passed &= !has_latecomers(x->turn, s);
	trial.is_working |= mode && !*mode->replicas;
	return trial;
}

static void note_culprit(struct hearing *x, const char *name, const char *failure)
{
	struct arena *a = x->turn->arena;

	x->culprits = labels_with(a, &x->culprits, name,
				  arena_printf(a, "after its success: %s: %.300s", name, failure));
}

static void store_culprit(const struct pass *turn, struct revision *r, const char *name)
{
	if (!strings_have(&r->culprits, name))
		r->culprits = strings_with(turn->arena, &r->culprits, name);
}

/* Returns a revision on trial, with its present outcome. A stop does not mend a withdrawn one. */
static struct revision try_revision(struct hearing *x)
{
	const struct revision *stable = revisions_stable(x->turn->state, x->revision);
	struct revision r = *x->revision;
	struct bake_status all = { .has_passed = 1, .is_working = 1 };
	const char *stumbler = NULL;

	for (uint32_t i = 0; i < r.services.count; i++) {
		const struct service *wanted = LIST_AT(&r.services, struct service, i);
		const struct service *s = find_judged_service(x, stable, wanted);

		if (!s)
			continue;
		const struct bake_status trial = try_service(x, wanted, s);

		if (trial.failure)
			note_culprit(x, s->spec.name, trial.failure);
		if (trial.failure || (trial.is_shaky && x->is_hasty))
			store_culprit(x->turn, &r, s->spec.name);
		if (trial.has_stumbled && x->is_hasty)
			stumbler = s->spec.name;
		all.is_shaky |= trial.is_shaky;
		all.has_passed &= trial.has_passed;
		all.is_working &= trial.is_working;
	}
	if (x->culprits.count) {
		r.outcome = REVISION_FAILED;
		r.rolls_back = 0;
		r.message = x->culprits.items[0].value;
		return r;
	}
	if (r.outcome == REVISION_FAILED && (!all.is_working || all.is_shaky))
		return r;
	r.is_baking = !all.has_passed;
	r.outcome = x->is_hasty && all.is_shaky && r.is_baking ? REVISION_SUPERSEDED :
								 REVISION_SUCCEEDED;
	r.message = NULL;
	if (r.outcome == REVISION_SUCCEEDED)
		r.culprits.count = 0;
	if (stumbler && r.is_baking && r.outcome == REVISION_SUCCEEDED)
		r.message =
			arena_printf(x->turn->arena, "a task of %s failed soon after", stumbler);
	return r;
}

/* Returns 1 if the revision has the service in this version. s may be NULL. */
static int has_same_version(const struct revision *r, const struct service *s)
{
	const struct service *kept = s ? revisions_service(r, s->spec.name) : NULL;

	return kept && !difference_is_release(&kept->spec, &s->spec);
}

/* The transaction may be full, or be refused, so the leader looks again. */
static void store_outcome(struct pass *turn, const struct revision *r)
{
	judge_again_at(turn, turn->wall_ns);
	if (txn_has_room(turn->txn, 1) && !txn_touches(turn->txn, OBJECT_REVISION, r->meta.id))
		txn_put(turn->txn, OBJECT_REVISION, r);
}

/* An earlier revision with the same version of a culprit only did not last long enough to fail. */
static void withdraw_if_equal(const struct hearing *x, const struct revision *r)
{
	struct revision failed = *r;

	if (!r->has_started && !r->culprits.count &&
	    !(r->is_baking && r->outcome == REVISION_SUCCEEDED))
		return;
	for (uint32_t i = 0; i < x->culprits.count; i++) {
		const struct label *culprit = &x->culprits.items[i];

		if (!has_same_version(r, revisions_service(x->revision, culprit->key)))
			continue;
		failed.outcome = REVISION_FAILED;
		failed.message = culprit->value;
		store_culprit(x->turn, &failed, culprit->key);
	}
	if (failed.outcome != r->outcome || failed.culprits.count != r->culprits.count)
		store_outcome(x->turn, &failed);
}

static void withdraw_equal_revisions(const struct hearing *x)
{
	const struct state *state = x->turn->state;
	const struct revision *newest = revisions_newest(state, x->revision->stack);

	for (const struct revision *r = revisions_next(state, newest->stack, 0); r != newest;
	     r = revisions_next(state, r->stack, r->number))
		withdraw_if_equal(x, r);
}

/* Returns 1 if a deploy since r's withdrawal has changed the service or a dependency. That deploy
 * may be the cure, so the service's recovery says nothing about r. */
static int is_corrected_since(const struct state *state, const struct revision *r,
			      const struct service *s)
{
	for (const struct revision *later = revisions_next(state, r->stack, r->number); later;
	     later = revisions_next(state, r->stack, later->number)) {
		if (later->meta.created_at < r->meta.updated_at)
			continue;
		if (labels_get(&later->changes, s->spec.name))
			return 1;
		for (uint32_t i = 0; i < s->start_after.count; i++)
			if (labels_get(&later->changes, s->start_after.items[i]))
				return 1;
	}
	return 0;
}

/* Gives an earlier revision its outcome back when all its culprits work again. */
static void restore_if_recovered(struct pass *turn, const struct revision *r)
{
	struct revision restored = *r;

	for (uint32_t i = 0; i < r->culprits.count; i++) {
		const struct service *s =
			state_find_name(turn->state, OBJECT_SERVICE, r->culprits.items[i]);

		if (!has_same_version(r, s) || is_corrected_since(turn->state, r, s))
			return;
		const struct bake_status trial = blame_bake_status(turn, s, r->meta.created_at);

		judge_again_at(turn, time_after(turn->wall_ns, SHAKY_NS));
		if (trial.failure || trial.is_shaky || !trial.is_working)
			return;
	}
	restored.outcome = r->has_started ? REVISION_SUPERSEDED : REVISION_SUCCEEDED;
	restored.message = NULL;
	restored.culprits.count = 0;
	store_outcome(turn, &restored);
}

/* A failed revision may have returned a service to the version of the last success, whose trial
 * then goes on. */
static void try_former_success(struct pass *turn, const struct revision *failed)
{
	const struct state *state = turn->state;
	const struct revision *good = revisions_before(state, failed, REVISION_SUCCEEDED);

	if (!good || !good->is_baking ||
	    turn->wall_ns >= time_after(failed->meta.updated_at, BAKE_TIME_NS))
		return;
	struct hearing former = begin_hearing(turn, good, 0);

	for (uint32_t i = 0; i < good->services.count; i++) {
		const struct service *kept = LIST_AT(&good->services, struct service, i);
		const struct service *s =
			find_judged_service(&former, revisions_stable(state, good), kept);

		if (!s || difference_is_release(&kept->spec, &s->spec))
			continue;
		const struct bake_status trial = blame_bake_status(turn, s, good->meta.created_at);

		if (trial.failure && !trial.has_passed)
			note_culprit(&former, s->spec.name, trial.failure);
	}
	withdraw_equal_revisions(&former);
}

/* ---- the callers ---- */

struct revision rollout_status_close(const struct api_context *turn, const struct revision *r)
{
	struct pass pass = { .state = turn->state, .arena = turn->arena, .wall_ns = turn->wall_ns };
	struct hearing x = begin_hearing(&pass, r, 1);

	x.routes = deploy_routes_records(turn);
	struct revision closed = r->outcome == REVISION_DEPLOYING ? judge_revision(&x) : *r;

	if (r->is_baking)
		closed = try_revision(&x);
	closed.has_started = closed.outcome == REVISION_SUCCEEDED && x.is_updating;
	if (closed.outcome == REVISION_DEPLOYING || closed.has_started)
		closed.outcome = REVISION_SUPERSEDED;
	closed.rolls_back = 0;
	closed.routes.count = 0;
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

const char *rollout_status_wait(const struct api_context *turn, const struct revision *r)
{
	struct pass pass = { .state = turn->state, .arena = turn->arena, .wall_ns = turn->wall_ns };
	struct hearing x = begin_hearing(&pass, r, 0);

	x.routes = deploy_routes_records(turn);
	(void)judge_revision(&x); /* only the leader's pass stores an outcome */
	return x.wait;
}

void rollout_status_note(struct rollout_watch *w, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE || change->kind == OBJECT_TASK ||
	    change->kind == OBJECT_REVISION)
		w->is_current = 0;
}

/* Returns 1 if the revision must be undone now. */
static int tend_revision(struct pass *turn, const struct revision *r)
{
	if (r->outcome == REVISION_FAILED && r->rolls_back) {
		const int64_t due_ns = time_after(r->meta.updated_at, UNDO_DELAY_NS);

		judge_again_at(turn, due_ns);
		return turn->wall_ns >= due_ns;
	}
	struct hearing x = begin_hearing(turn, r, 0);
	const struct revision judged = r->is_baking ? try_revision(&x) : judge_revision(&x);

	if (judged.is_baking || judged.routes.count)
		judge_again_at(turn, time_after(turn->wall_ns, SHAKY_NS));
	if (judged.outcome != r->outcome || judged.is_baking != r->is_baking)
		store_outcome(turn, &judged);
	else if (r->outcome == REVISION_FAILED)
		try_former_success(turn, r);
	withdraw_equal_revisions(&x);
	return 0;
}

static void begin_look(struct rollout_watch *w, int64_t wall_ns)
{
	/* Trials are long, and tasks may change all the time. */
	w->try_ns = time_after(w->tried_ns, SECOND_NS);
	if (wall_ns >= w->try_ns) {
		w->tried_ns = wall_ns;
		w->try_ns = 0;
	}
	w->is_current = 1;
	w->at_ns = 0;
}

/* Returns the number of services that it has judged. Sets *failed if r must be undone now. */
static uint32_t look_at_revision(const struct rollout_watch *w, struct pass *turn,
				 const struct revision *r, const struct revision **failed)
{
	if ((r->outcome == REVISION_SUCCEEDED && !r->is_baking) || !r->stack)
		return 0;
	const int is_newest = !revisions_next(turn->state, r->stack, r->number);
	const int may_last = r->is_baking ||
			     (r->outcome == REVISION_FAILED && r->routes.count && !r->rolls_back);

	if (!is_newest && !r->culprits.count)
		return 0;
	if (may_last && w->try_ns) {
		judge_again_at(turn, w->try_ns);
		return 0;
	}
	if (!is_newest) {
		restore_if_recovered(turn, r);
		return r->culprits.count;
	}
	if (tend_revision(turn, r))
		*failed = r;
	return r->services.count;
}

/* Returns a revision that must be undone now, or NULL. */
static const struct revision *continue_look(struct rollout_watch *w, struct pass own)
{
	struct map_entry *e = map_from(&own.state->objects[OBJECT_REVISION], slice_of(w->next));
	const struct revision *failed = NULL;

	own.next_ns = w->at_ns;
	for (uint32_t judged = 0; e && judged < JUDGED_PER_PASS; e = map_next(e))
		judged += look_at_revision(w, &own, state_entry(e), &failed);
	(void)snprintf(w->next, sizeof(w->next), "%s", e ? e->key.data : "");
	w->at_ns = own.next_ns;
	return failed;
}

const struct revision *rollout_status_run(struct rollout_watch *w, struct pass *turn)
{
	const int is_due = !w->is_current || (w->at_ns && turn->wall_ns >= w->at_ns);
	const struct revision *failed = NULL;

	if (is_due && !w->next[0])
		begin_look(w, turn->wall_ns);
	if (is_due || w->next[0])
		failed = continue_look(w, *turn);
	if (w->next[0] || !w->is_current)
		judge_again_at(turn, turn->wall_ns);
	if (w->at_ns)
		judge_again_at(turn, w->at_ns);
	return failed;
}
