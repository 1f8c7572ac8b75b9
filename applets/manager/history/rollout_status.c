/* Decides whether a stack's revision has succeeded or failed. Implements a part of history.h.
 *
 * The problem: the client of a deploy may leave at any time, so the leader must find the outcome
 * from the state alone. And a release that starts well may crash some minutes later.
 *
 * So a revision is evaluated in two phases:
 *
 * 1. judge_rollout: the revision succeeds when all its services run. It fails when one of them
 *    fails, or nothing happens for STALL_NS. Only the services that it has changed matter
 *    (release_scope.h). The updater decides about updates; new services and jobs have no update, so
 *    their tasks decide. A failed revision may yet succeed, for example when a node returns.
 * 2. judge_baking: a successful revision is monitored for a while, or "bakes"
 *    (orchestrate/last_good.h). A service that fails meanwhile is a culprit, and the success is
 *    withdrawn. So is the success of earlier revisions with the same version of that service.
 *    Nothing is rolled back, because the client has left, and the new version may have written
 *    data. The withdrawal only keeps rollbacks from choosing these revisions. When the culprits
 *    recover, so do the revisions.
 *
 * A slot is one replica of a service, across the tasks that replace each other in it.
 */
#include "applets/manager/history/history.h"
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/history/blame.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/engine/project_labels.h"

#define STALL_NS      (600 * SECOND_NS)
#define UNDO_DELAY_NS SECOND_NS /* lets a waiting client read the failed task's log */

enum { JUDGED_PER_PASS = 100 }; /* services per pass; a revision is never split */

/* What one evaluation of a revision has found so far. */
struct evaluation {
	struct pass *pass;
	const struct revision *revision;
	struct list dependencies; /* struct dependency: all in the revision, sorted */
	int is_closing; /* the next revision is being made: tasks need only run, not keep running */
	int is_updating; /* the updater still watches a service */
	int is_working; /* a task is starting, or a one-off service runs */
	int64_t stall_ns; /* when the rollout fails unless it makes progress */
	/* why a service has failed, and why one is unfinished; or NULL */
	const char *failure, *wait;
	/* name of a service that has failed after the rollout -> the message */
	struct labels culprits;
	const struct route_records *routes; /* the leader's records of the routes; may be NULL */
};

/* One dependency of a service: an element of its start_after, as "NAME" or "NAME:completed". */
struct dependency {
	const char *entry;
	const struct service *service;
};

/* The counts of one service's replicas, by their progress. */
struct tally {
	uint64_t done, running, succeeded, unfinished, failures;
	int64_t moved_ns; /* when the revision was made, or a task last began to run */
	const char *failure, *error; /* why a slot has failed, and why one waits; or NULL */
};

static void judge_again_at(struct pass *pass, int64_t at_ns)
{
	if (!pass->next_ns || at_ns < pass->next_ns)
		pass->next_ns = at_ns;
}

static int compare_dependencies(const void *left, const void *right)
{
	return strcmp(((const struct dependency *)left)->entry,
		      ((const struct dependency *)right)->entry);
}

static struct evaluation begin_evaluation(struct pass *pass, const struct revision *r,
					  int is_closing)
{
	struct dependency *all = NULL;
	uint32_t count = 0;

	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *s = LIST_AT(&r->services, struct service, i);

		for (uint32_t k = 0; k < s->start_after.count; k++) {
			all = arena_grow(pass->arena, all, count, sizeof(*all));
			all[count++] = (struct dependency){ s->start_after.items[k], s };
		}
	}
	if (count)
		qsort(all, count, sizeof(*all), compare_dependencies);
	return (struct evaluation){ pass,
				    r,
				    { all, count },
				    .is_closing = is_closing,
				    .routes = pass->sessions ? &pass->sessions->netmap.routes :
							       NULL };
}

/* Returns true if another service of the revision needs s in order to start. With must_complete, it
 * looks for services that need s to complete, and otherwise for those that need s to keep
 * running. */
static bool is_required(const struct evaluation *x, const struct service *s, int must_complete)
{
	if (!x->dependencies.count)
		return false;
	const struct dependency *all = x->dependencies.items;
	const char *name = s->spec.name;
	const struct dependency key = {
		.entry = must_complete ? arena_printf(x->pass->arena, "%s:completed", name) : name
	};
	const struct dependency *w =
		bsearch(&key, all, x->dependencies.count, sizeof(key), compare_dependencies);

	while (w && w > all && compare_dependencies(w - 1, &key) == 0)
		w--;
	for (; w && w < all + x->dependencies.count && compare_dependencies(w, &key) == 0; w++)
		if (!project_labels_is_optional(&w->service->spec, name) &&
		    (must_complete || start_order_needs_server(w->service, name)))
			return true;
	return false;
}

static bool is_prerequisite(const struct evaluation *x, const struct service *s)
{
	return task_may_succeed(s) && is_required(x, s, 1);
}

/* Returns true if a ready slot has run for the monitoring period, or the updater has watched it.
 * After repeated failures, the slot must run longer. */
static bool has_kept_running(const struct evaluation *x, const struct service *s,
			     const struct condition *c)
{
	const int has_failed = condition_has_failed(c);
	int64_t end_ns = time_after(condition_serving_since(c->task),
				    has_failed ? SHAKY_NS : UPDATE_MONITOR_DEFAULT);
	int is_watched = s->update_status && c->task->running_at < s->update_status->completed_at &&
			 !(s->spec.update_config &&
			   s->spec.update_config->failure_action == FAILURE_CONTINUE);

	if (x->is_closing || (is_watched && !has_failed) || x->pass->wall_ns >= end_ns)
		return true;
	judge_again_at(x->pass, end_ns);
	return false;
}

/* Returns true if no update will replace t, a task of an earlier spec: the update has ended, or t
 * belongs to a global service and its node is not ready and active. */
static bool is_left_behind(const struct evaluation *x, const struct service *s,
			   const struct task *t)
{
	const struct node *n = t->slot ? NULL : state_node(x->pass->state, t->node_id);

	return (s->update_status && s->update_status->completed_at) ||
	       (n &&
		(n->status.state != NODE_READY || n->spec.availability != AVAILABILITY_ACTIVE));
}

/* Returns whether the replica's task accepts connections at its routes' ports. A revision may
 * change only a route, and then an older task's report is about another port, so this waits for a
 * new report. */
static enum refusal_stage judge_port(const struct evaluation *x, const struct service *s,
				     const struct condition *c)
{
	const int64_t known_ns =
		time_after(x->revision->meta.created_at, CONDITION_PORT_NEWS_MS * MS_NS);

	if (x->is_closing || x->pass->wall_ns >= known_ns || c->is != SLOT_READY ||
	    c->task->spec_version == s->spec_version || !labelled_has_routes(&s->spec))
		return condition_of_port(c->task);
	judge_again_at(x->pass, known_ns);
	return REFUSAL_AWAITED;
}

/* Returns true if a user has stopped the replica after the deploy, while it was pending or failing,
 * or its revision had failed. Such a stop only hides the problem, and must not turn the revision
 * into a success. */
static bool was_stopped_in_trouble(const struct evaluation *x, const struct condition *c)
{
	return c->is == SLOT_STOPPED &&
	       c->task->wish->serial > (uint64_t)(x->revision->meta.created_at / MS_NS) &&
	       (c->task->status.state == TASK_PENDING || condition_has_failed(c) ||
		x->revision->outcome == REVISION_FAILED);
}

/* Returns true if the slot has no work left: its program is done, or a user has stopped it. */
static bool needs_no_container(const struct condition *c)
{
	return c->is == SLOT_COMPLETED || c->is == SLOT_RESTING || c->is == SLOT_STOPPED ||
	       c->is == SLOT_HALTED;
}

/* Returns true if a node is busy with the slot, so that waiting for it is not a stall. */
static bool is_slot_in_progress(const struct condition *c)
{
	return c->is == SLOT_STARTING || c->is == SLOT_READY || c->is == SLOT_PAUSED ||
	       c->is == SLOT_UNHEALTHY || causes_await_timely_stop(c->task->status.causes);
}

/* Counts one replica in *n as done, unfinished or failed. must_end: the replica is done only when
 * its program has completed. */
static void tally_slot(struct evaluation *x, const struct service *s, const struct condition *c,
		       int must_end, struct tally *n)
{
	const enum refusal_stage port = judge_port(x, s, c);
	const bool is_ready = c->is == SLOT_READY && !must_end && port < REFUSAL_AWAITED;
	const char *reason = condition_reason(x->pass->arena, c);

	n->running += is_ready;
	n->succeeded += c->is == SLOT_COMPLETED;
	n->failures += c->failures;
	if (was_stopped_in_trouble(x, c)) {
		n->unfinished++;
		n->error = "stopped before it was ready";
		/* keep waiting: a failed revision might be rolled back, which would undo the user's
		 * stop */
		x->is_working = 1;
		return;
	}
	if (needs_no_container(c) || (is_ready && has_kept_running(x, s, c))) {
		n->done++;
		return;
	}
	n->unfinished += c->is != SLOT_VACANT && c->is != SLOT_FAILED;
	x->is_working |= is_slot_in_progress(c);
	n->error = reason ? reason : n->error;
	if (port == REFUSAL_OVERDUE || (c->is != SLOT_READY && condition_has_failed(c)))
		n->failure = last_good_blame(x->pass->arena, c);
}

static struct tally tally_tasks(struct evaluation *x, const struct service *s)
{
	const struct service_pass sc = { .turn = x->pass, .service = s };
	const struct conditions all = last_good_slots(x->pass, s, 0);
	const int must_end = s->job_status || is_prerequisite(x, s);
	const int64_t delay_ns = s->spec.update_config ? s->spec.update_config->delay : 0;
	struct tally n = { .moved_ns = x->revision->meta.created_at };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(x->pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (autonomy_awaited_node(x->pass, s, t))
			n.done++;
		else if (!task_is_of_run(s, t) || task_is_dirty(&sc, t))
			/* A task of an earlier spec is unfinished work. But when the next revision
			 * is being made, the old task of a start-first update may still run, and is
			 * ignored. */
			n.unfinished += task_is_active(t) && !(x->is_closing && t->slot) &&
					!is_left_behind(x, s, t);
		else if (time_after(update_began_at(t), delay_ns) > n.moved_ns)
			n.moved_ns = time_after(update_began_at(t), delay_ns);
	}
	for (const struct condition *c = all.slots; c < all.slots + all.count; c++)
		if (!autonomy_awaited_node(x->pass, s, c->task))
			tally_slot(x, s, c, must_end, &n);
	if (n.succeeded && !n.running && is_required(x, s, 0))
		n.failure = "it has exited with 0, but others need it to be healthy";
	return n;
}

static uint64_t tasks_to_succeed(const struct evaluation *x, const struct service *s)
{
	const struct service_mode *mode = &s->spec.mode;
	const int64_t placed_ns = time_after(s->meta.updated_at, SECOND_NS);

	if (mode->replicated)
		return *mode->replicated->replicas;
	if (mode->replicated_job)
		return *mode->replicated_job->total_completions;
	/* A global service may have no suitable node, and so no task. */
	if (x->pass->wall_ns < placed_ns)
		judge_again_at(x->pass, placed_ns);
	return x->pass->wall_ns < placed_ns ||
	       state_tasks_of(x->pass->state, OBJECT_SERVICE, s->meta.id)->tasks.count;
}

/* Applies DEADLINE_LABEL to a new service or a job, which the updater does not watch. */
static bool is_start_overdue(const struct evaluation *x, const struct service *s,
			     const struct tally *n)
{
	const int64_t deadline_ns = settings_of_service(&s->spec).deadline_ns;
	const int64_t end_ns = time_after(n->moved_ns, deadline_ns);

	if (!deadline_ns || n->running >= tasks_to_succeed(x, s))
		return false;
	if (x->pass->wall_ns < end_ns)
		judge_again_at(x->pass, end_ns);
	return x->pass->wall_ns >= end_ns;
}

/* Extends the stall deadline by the waits that a spec asks for. The updater also waits one more
 * delay at its end. */
static void put_stall_off(struct evaluation *x, const struct service *s, const struct tally *n)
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

enum service_progress {
	PROGRESS_DONE,
	PROGRESS_UNFINISHED,
	PROGRESS_FAILED,
	PROGRESS_OVERDUE, /* it has missed its own deadline */
};

static bool is_service_done(const struct evaluation *x, const struct service *s,
			    const struct tally *n)
{
	if (n->unfinished || n->failure)
		return false;
	if (n->done < tasks_to_succeed(x, s))
		return false;
	/* The next revision is being made, so there is no time to watch the tasks: a single failure
	 * means that the service is not done. */
	if (x->is_closing)
		return !n->failures;
	return !update_state_is_running(s);
}

static enum service_progress classify_progress(const struct evaluation *x, const struct service *s,
					       const struct tally *n)
{
	if (update_state_is_paused(s))
		return PROGRESS_FAILED;
	if (is_service_done(x, s, n))
		return PROGRESS_DONE;
	/* While the updater runs, it decides how many failures are too many. */
	if (update_state_is_running(s))
		return PROGRESS_UNFINISHED;
	if (n->failure)
		return PROGRESS_FAILED;
	return is_start_overdue(x, s, n) ? PROGRESS_OVERDUE : PROGRESS_UNFINISHED;
}

/* Returns "NAME: REASON" for a service that is not done, in a. */
static const char *explain_progress(struct arena *a, const struct service *s, const struct tally *n)
{
	const char *why = "starting";

	if (n->failure)
		why = n->failure;
	else if (n->error)
		why = n->error;
	else if (update_state_is_paused(s) || update_state_is_running(s))
		why = s->update_status->message;
	return arena_printf(a, "%s: %.300s", s->spec.name, why);
}

/* Adds one service's progress or failure to the evaluation. wanted: the revision's version of the
 * stored service s. */
static void weigh_service(struct evaluation *x, const struct service *wanted,
			  const struct service *s)
{
	struct arena *a = x->pass->arena;

	if (difference_is_release(&wanted->spec, &s->spec)) {
		x->failure = arena_printf(a, "%s: its update was rolled back", s->spec.name);
		return;
	}
	const struct tally n = tally_tasks(x, s);

	put_stall_off(x, s, &n);
	x->is_updating |= update_state_is_running(s);
	switch (classify_progress(x, s, &n)) {
	case PROGRESS_DONE:
		break;
	case PROGRESS_UNFINISHED: /* prefer to report a service with an error */
		if (!x->wait || n.error)
			x->wait = explain_progress(a, s, &n);
		break;
	case PROGRESS_FAILED:
		x->failure = explain_progress(a, s, &n);
		break;
	case PROGRESS_OVERDUE:
		x->failure = arena_printf(a, "no progress within its deadline: %s",
					  explain_progress(a, s, &n));
		break;
	}
}

/* Returns the stored service if the revision's outcome depends on it, or NULL. good: an earlier
 * successful revision, whose unchanged services need no new check; or NULL. */
static const struct service *find_judged_service(const struct evaluation *x,
						 const struct revision *good,
						 const struct service *wanted)
{
	const struct revision *r = x->revision;
	const struct service *proven = revisions_namesake(good, wanted);
	const struct service *s = state_service(x->pass->state, wanted->meta.id);

	if (!s)
		return nullptr;
	/* A rollback has left this one-off service as it was. */
	if (strings_have(&r->spared, s->spec.name))
		return nullptr;
	/* A scheduled job does not run with its deploy. */
	if (s->job_status && settings_of_service(&s->spec).schedule.is_set)
		return nullptr;
	/* If r is a rollback, check each service that it has touched. That includes a service whose
	 * own paused rollback r has resumed. */
	if (r->restores && s->meta.updated_at >= r->meta.created_at)
		return s;
	if (strings_have(&r->excused, s->spec.name))
		return nullptr;
	/* The first revision that an upgrade of swarmbox has made lists no changes, so all of its
	 * services count. */
	if (labels_get(&r->changes, s->spec.name) || r->number == 1)
		return s;
	/* A revision that is monitored after its success, and a rollback, are also responsible for
	 * all that has changed since the revision `good`. */
	if ((r->is_baking || r->restores) &&
	    (!proven || update_state_of(s) == UPDATE_ROLLBACK_STARTED ||
	     difference_is_release(&proven->spec, &wanted->spec)))
		return s;
	/* An unchanged service matters only if others wait for its completion. */
	return is_prerequisite(x, s) ? s : nullptr;
}

/* Makes the evaluation wait, because a step before the next deploy, such as `compose down`, has
 * removed the service. That is no failure of this revision, and a failure would start a rollback
 * beside that deploy. */
static void await_next_deploy(struct evaluation *x, const struct service *wanted)
{
	x->wait = arena_printf(x->pass->arena, "%s: it has been removed", wanted->spec.name);
	x->is_working = 1;
}

/* Fails a rollout that has waited for too long while no node works on it. */
static void check_for_stall(struct evaluation *x)
{
	if (x->is_working)
		return;
	if (x->pass->wall_ns < x->stall_ns)
		judge_again_at(x->pass, x->stall_ns);
	else
		x->failure =
			arena_printf(x->pass->arena, "no progress for 10 minutes: %s", x->wait);
}

/* Returns a copy of a revision that has not succeeded yet, with its current outcome. */
static struct revision judge_rollout(struct evaluation *x)
{
	const struct state *state = x->pass->state;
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
	if (!x->failure && x->wait)
		check_for_stall(x);
	/* The routes come last, because ports in host mode follow the tasks. */
	if (!x->failure && !x->wait)
		x->failure = route_faults_find_ended(x->pass->arena, state, x->routes, r.stack,
						     &r.routes);
	if (x->failure) {
		/* A revision that has failed keeps its first reason. */
		if (r.outcome == REVISION_FAILED)
			return r;
		r.outcome = REVISION_FAILED;
		r.message = x->failure;
		r.is_baking = 0;
	} else if (!x->wait) {
		r.outcome = REVISION_SUCCEEDED;
		r.message = nullptr;
		r.is_baking = 1;
		r.routes.count = 0;
	}
	return r;
}

/* ---- a success that bakes ---- */

/* Returns true if a slot has yet to try the service's current spec, as on an autonomous node that
 * is absent or has just returned. */
static bool has_latecomers(struct pass *pass, const struct service *s)
{
	const struct service_pass sc = { .turn = pass, .service = s };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(pass->state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const int is_autonomous =
			autonomy_applies(pass->state, state_node(pass->state, t->node_id));

		if (task_is_active(t) && t->status.state < TASK_READY && !in_place_is_stopped(t))
			return true;
		if (is_autonomous && !task_is_dead(t) && task_is_dirty(&sc, t))
			return true;
	}
	return false;
}

static struct bake_status find_bake_status(const struct evaluation *x, const struct service *wanted,
					   const struct service *s)
{
	const struct revision *r = x->revision;
	const struct replicated_mode *mode = wanted->spec.mode.replicated;
	const int64_t since_ns =
		r->outcome == REVISION_FAILED ? r->meta.created_at : r->meta.updated_at;
	const int is_undone = s->update_status && !s->previous_spec &&
			      s->update_status->state >= UPDATE_ROLLBACK_STARTED;

	/* The spec differs from the revision's. That is a failure only if the service was rolled
	 * back: a command may also have changed the spec in preparation for the next deploy. */
	if (difference_is_release(&wanted->spec, &s->spec))
		return (struct bake_status){ .failure = is_undone ? "its update was rolled back" :
								    NULL };
	struct bake_status bake = blame_bake_status(x->pass, s, since_ns);

	bake.has_passed |= bake.is_idle && x->pass->wall_ns >= time_after(since_ns, BAKE_TIME_NS);
	bake.has_passed &= !has_latecomers(x->pass, s);
	bake.is_working |= mode && !*mode->replicas;
	return bake;
}

static void note_culprit(struct evaluation *x, const char *name, const char *failure)
{
	struct arena *a = x->pass->arena;

	x->culprits = labels_with(a, &x->culprits, name,
				  arena_printf(a, "after its success: %s: %.300s", name, failure));
}

static void store_culprit(const struct pass *pass, struct revision *r, const char *name)
{
	if (!strings_have(&r->culprits, name))
		r->culprits = strings_with(pass->arena, &r->culprits, name);
}

enum bake_outcome {
	BAKE_GOES_ON,
	BAKE_PASSED,
	BAKE_WITHDRAWN,
	BAKE_STAYS_WITHDRAWN,
	BAKE_UNDECIDED, /* the next revision was made just after a failure */
};

/* Decides whether a successful revision stays successful while it is monitored. all: the combined
 * status of the services on which its outcome depends. */
static enum bake_outcome classify_bake(const struct evaluation *x, const struct bake_status *all)
{
	if (x->culprits.count)
		return BAKE_WITHDRAWN;
	/* A withdrawn success is restored only if the services run stably. Stopping them is not
	 * enough. */
	if (x->revision->outcome == REVISION_FAILED && (!all->is_working || all->is_shaky))
		return BAKE_STAYS_WITHDRAWN;
	if (all->has_passed)
		return BAKE_PASSED;
	return x->is_closing && all->is_shaky ? BAKE_UNDECIDED : BAKE_GOES_ON;
}

/* Returns the services in r->excused that still do not work. The revision's outcome does not depend
 * on these; the others are monitored again. */
static struct strings list_still_excused(const struct evaluation *x)
{
	const struct revision *r = x->revision;
	struct strings names = {};

	for (uint32_t i = 0; i < r->excused.count; i++) {
		const char *name = r->excused.items[i];
		const struct service *s = state_find_name(x->pass->state, OBJECT_SERVICE, name);
		const struct bake_status bake =
			s ? blame_bake_status(x->pass, s, 0) : (struct bake_status){};

		if (bake.failure || bake.is_shaky || !bake.is_working)
			names = strings_with(x->pass->arena, &names, name);
	}
	return names;
}

/* Evaluates a revision that has succeeded and is still monitored. Returns a copy with its current
 * outcome. */
static struct revision judge_baking(struct evaluation *x)
{
	const struct revision *stable = revisions_stable(x->pass->state, x->revision);
	struct revision r = *x->revision;
	struct bake_status all = { .has_passed = 1, .is_working = 1 };
	const char *stumbler = NULL;

	assert(r.is_baking);
	r.excused = list_still_excused(x);
	for (uint32_t i = 0; i < r.services.count; i++) {
		const struct service *wanted = LIST_AT(&r.services, struct service, i);
		const struct service *s = find_judged_service(x, stable, wanted);

		/* The monitoring period pauses while the project is down. */
		if (!state_service(x->pass->state, wanted->meta.id))
			return *x->revision;
		if (!s)
			continue;
		const struct bake_status bake = find_bake_status(x, wanted, s);

		if (bake.failure)
			note_culprit(x, s->spec.name, bake.failure);
		if (bake.failure || (bake.is_shaky && x->is_closing))
			store_culprit(x->pass, &r, s->spec.name);
		if (bake.has_stumbled && x->is_closing)
			stumbler = s->spec.name;
		all.is_shaky |= bake.is_shaky;
		all.has_passed &= bake.has_passed;
		all.is_working &= bake.is_working;
	}
	switch (classify_bake(x, &all)) {
	case BAKE_GOES_ON:
		r.outcome = REVISION_SUCCEEDED;
		r.culprits.count = 0;
		r.message = nullptr;
		if (stumbler)
			r.message = arena_printf(x->pass->arena, "a task of %s failed soon after",
						 stumbler);
		break;
	case BAKE_PASSED:
		r.outcome = REVISION_SUCCEEDED;
		r.culprits.count = 0;
		r.message = nullptr;
		r.is_baking = 0;
		break;
	case BAKE_WITHDRAWN:
		assert(x->culprits.count);
		r.outcome = REVISION_FAILED;
		r.message = x->culprits.items[0].value;
		r.rolls_back = 0;
		break;
	case BAKE_STAYS_WITHDRAWN:
		break;
	case BAKE_UNDECIDED:
		r.outcome = REVISION_SUPERSEDED;
		r.message = nullptr;
		break;
	}
	return r;
}

/* Returns true if the revision has the service in this version. s may be NULL. */
static bool has_same_version(const struct revision *r, const struct service *s)
{
	const struct service *recorded = s ? revisions_service(r, s->spec.name) : NULL;

	return recorded && !difference_is_release(&recorded->spec, &s->spec);
}

/* Adds r to the transaction, and schedules another evaluation at once, because the transaction may
 * be full or be refused. */
static void store_outcome(struct pass *pass, const struct revision *r)
{
	judge_again_at(pass, pass->wall_ns);
	if (txn_has_room(pass->txn, 1) && !txn_touches(pass->txn, OBJECT_REVISION, r->meta.id))
		txn_put(pass->txn, OBJECT_REVISION, r);
}

/* Marks the earlier revision r as failed if it has the same version of a service that has now
 * failed: r just did not run long enough to show the failure. */
static void withdraw_if_equal(const struct evaluation *x, const struct revision *r)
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
		store_culprit(x->pass, &failed, culprit->key);
	}
	if (failed.outcome != r->outcome || failed.culprits.count != r->culprits.count)
		store_outcome(x->pass, &failed);
}

static void withdraw_equal_revisions(const struct evaluation *x)
{
	const struct state *state = x->pass->state;
	const struct revision *newest = revisions_newest(state, x->revision->stack);

	for (const struct revision *r = revisions_next(state, newest->stack, 0); r != newest;
	     r = revisions_next(state, r->stack, r->number))
		withdraw_if_equal(x, r);
}

/* Returns true if a deploy has changed the service or a dependency since revision r was marked as
 * failed. That deploy may be the cure, so the service's recovery says nothing about r. */
static bool is_corrected_since(const struct state *state, const struct revision *r,
			       const struct service *s)
{
	for (const struct revision *later = revisions_next(state, r->stack, r->number); later;
	     later = revisions_next(state, r->stack, later->number)) {
		if (later->meta.created_at < r->meta.updated_at)
			continue;
		if (labels_get(&later->changes, s->spec.name))
			return true;
		for (uint32_t i = 0; i < s->start_after.count; i++)
			if (labels_get(&later->changes, s->start_after.items[i]))
				return true;
	}
	return false;
}

/* Gives an earlier revision its outcome back when all services for which it was marked as failed
 * (its culprits) work again. */
static void restore_if_recovered(struct pass *pass, const struct revision *r)
{
	struct revision restored = *r;

	for (uint32_t i = 0; i < r->culprits.count; i++) {
		const struct service *s =
			state_find_name(pass->state, OBJECT_SERVICE, r->culprits.items[i]);

		if (!has_same_version(r, s) || is_corrected_since(pass->state, r, s))
			return;
		const struct bake_status bake = blame_bake_status(pass, s, r->meta.created_at);

		judge_again_at(pass, time_after(pass->wall_ns, SHAKY_NS));
		if (bake.failure || bake.is_shaky || !bake.is_working)
			return;
	}
	restored.outcome = r->has_started ? REVISION_SUPERSEDED : REVISION_SUCCEEDED;
	restored.message = NULL;
	restored.culprits.count = 0;
	store_outcome(pass, &restored);
}

/* Goes on monitoring the last successful revision before `failed`, whose version of a service may
 * run again because the failed update was undone. */
static void judge_former_success(struct pass *pass, const struct revision *failed)
{
	const struct state *state = pass->state;
	const struct revision *good = revisions_before(state, failed, REVISION_SUCCEEDED);

	if (!good || !good->is_baking ||
	    pass->wall_ns >= time_after(failed->meta.updated_at, BAKE_TIME_NS))
		return;
	struct evaluation former = begin_evaluation(pass, good, 0);

	for (uint32_t i = 0; i < good->services.count; i++) {
		const struct service *recorded = LIST_AT(&good->services, struct service, i);
		const struct service *s =
			find_judged_service(&former, revisions_stable(state, good), recorded);

		if (!s || difference_is_release(&recorded->spec, &s->spec))
			continue;
		const struct bake_status bake = blame_bake_status(pass, s, good->meta.created_at);

		if (bake.failure && !bake.has_passed)
			note_culprit(&former, s->spec.name, bake.failure);
	}
	withdraw_equal_revisions(&former);
}

/* ---- the callers ---- */

struct revision rollout_status_close(const struct api_context *context, const struct revision *r)
{
	struct pass pass = { .state = context->state,
			     .arena = context->arena,
			     .wall_ns = context->wall_ns };
	struct evaluation x = begin_evaluation(&pass, r, 1);

	x.routes = deploy_routes_records(context);
	struct revision closed = r->outcome == REVISION_DEPLOYING ? judge_rollout(&x) : *r;

	if (r->is_baking)
		closed = judge_baking(&x);
	closed.has_started = closed.outcome == REVISION_SUCCEEDED && x.is_updating;
	if (closed.outcome == REVISION_DEPLOYING || closed.has_started)
		closed.outcome = REVISION_SUPERSEDED;
	closed.rolls_back = 0;
	closed.routes.count = 0;
	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *recorded = LIST_AT(&r->services, struct service, i);
		const struct service *s = state_service(context->state, recorded->meta.id);

		/* Skip services that cannot be one-offs. The restart condition alone does not
		 * identify a one-off: under Compose, a server without `restart` has the same
		 * condition. */
		if (!task_may_succeed(s ? s : recorded) ||
		    settings_of_service(&recorded->spec).schedule.is_set ||
		    strings_have(&r->one_offs, recorded->spec.name))
			continue;
		if (strings_have(&r->spared, recorded->spec.name) ||
		    is_prerequisite(&x, recorded) ||
		    (s && (s->job_status || tally_tasks(&x, s).succeeded)))
			closed.one_offs =
				strings_with(context->arena, &closed.one_offs, recorded->spec.name);
	}
	return closed;
}

struct strings rollout_status_list_unready(const struct api_context *context,
					   const struct revision *r)
{
	struct pass pass = { .state = context->state,
			     .arena = context->arena,
			     .wall_ns = context->wall_ns };
	struct evaluation x = begin_evaluation(&pass, r, 1);
	struct strings names = {};

	for (uint32_t i = 0; i < r->services.count; i++) {
		const struct service *s = state_service(
			context->state, LIST_AT(&r->services, struct service, i)->meta.id);

		if (!s || (s->job_status && settings_of_service(&s->spec).schedule.is_set))
			continue;
		const struct tally n = tally_tasks(&x, s);

		if (classify_progress(&x, s, &n) != PROGRESS_DONE ||
		    strings_have(&r->culprits, s->spec.name))
			names = strings_with(context->arena, &names, s->spec.name);
	}
	return names;
}

const char *rollout_status_wait(const struct api_context *context, const struct revision *r)
{
	struct pass pass = { .state = context->state,
			     .arena = context->arena,
			     .wall_ns = context->wall_ns };
	struct evaluation x = begin_evaluation(&pass, r, 0);

	x.routes = deploy_routes_records(context);
	(void)judge_rollout(&x); /* only the leader's pass stores an outcome */
	return x.wait;
}

void rollout_status_note(struct rollout_watch *w, const struct change *change)
{
	if (change->kind == OBJECT_SERVICE || change->kind == OBJECT_TASK ||
	    change->kind == OBJECT_REVISION)
		w->is_current = 0;
}

/* Returns true if the revision must be undone now. */
static bool judge_newest_revision(struct pass *pass, const struct revision *r)
{
	if (r->outcome == REVISION_FAILED && r->rolls_back) {
		const int64_t due_ns = time_after(r->meta.updated_at, UNDO_DELAY_NS);

		judge_again_at(pass, due_ns);
		return pass->wall_ns >= due_ns;
	}
	struct evaluation x = begin_evaluation(pass, r, 0);
	const struct revision judged = r->is_baking ? judge_baking(&x) : judge_rollout(&x);

	if (judged.is_baking || judged.routes.count)
		judge_again_at(pass, time_after(pass->wall_ns, SHAKY_NS));
	if (judged.outcome != r->outcome || judged.is_baking != r->is_baking ||
	    judged.excused.count != r->excused.count)
		store_outcome(pass, &judged);
	else if (r->outcome == REVISION_FAILED)
		judge_former_success(pass, r);
	withdraw_equal_revisions(&x);
	return false;
}

static void begin_look(struct rollout_watch *w, int64_t wall_ns)
{
	/* Evaluate the monitored revisions at most once a second: their monitoring lasts long, and
	 * tasks may change all the time. */
	w->baking_due_ns = time_after(w->baking_seen_ns, SECOND_NS);
	if (wall_ns >= w->baking_due_ns) {
		w->baking_seen_ns = wall_ns;
		w->baking_due_ns = 0;
	}
	w->is_current = 1;
	w->at_ns = 0;
}

enum revision_work {
	WORK_NONE,
	WORK_POSTPONED,
	WORK_CHECK_RECOVERY,
	WORK_JUDGE,
};

/* Returns true if the revision may need evaluations for a long time: it is still monitored after
 * its success, or it has failed because of a route, which may work again. */
static bool may_stay_open(const struct revision *r)
{
	return r->is_baking || (r->outcome == REVISION_FAILED && r->routes.count && !r->rolls_back);
}

static enum revision_work choose_revision_work(const struct rollout_watch *w, const struct state *s,
					       const struct revision *r)
{
	if (!r->stack)
		return WORK_NONE;
	/* A success whose monitoring period is over is final. */
	if (r->outcome == REVISION_SUCCEEDED && !r->is_baking)
		return WORK_NONE;
	if (!revisions_has_services(s, r->stack))
		return WORK_NONE;
	const bool is_newest = !revisions_next(s, r->stack, r->number);

	/* An earlier revision changes here only if services that have made it fail recover. */
	if (!is_newest && !r->culprits.count)
		return WORK_NONE;
	/* A revision that may need evaluations for a long time gets at most one a second
	 * (begin_look). */
	if (may_stay_open(r) && w->baking_due_ns)
		return WORK_POSTPONED;
	return is_newest ? WORK_JUDGE : WORK_CHECK_RECOVERY;
}

/* Evaluates revision r if that is due. Returns the number of services that were checked. Sets
 * *failed if r must be rolled back now. */
static uint32_t look_at_revision(const struct rollout_watch *w, struct pass *pass,
				 const struct revision *r, const struct revision **failed)
{
	switch (choose_revision_work(w, pass->state, r)) {
	case WORK_NONE:
		break;
	case WORK_POSTPONED:
		judge_again_at(pass, w->baking_due_ns);
		break;
	case WORK_CHECK_RECOVERY:
		restore_if_recovered(pass, r);
		return r->culprits.count;
	case WORK_JUDGE:
		if (judge_newest_revision(pass, r))
			*failed = r;
		return r->services.count;
	}
	return 0;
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

const struct revision *rollout_status_run(struct rollout_watch *w, struct pass *pass)
{
	const int is_due = !w->is_current || (w->at_ns && pass->wall_ns >= w->at_ns);
	const struct revision *failed = NULL;

	if (is_due && !w->next[0])
		begin_look(w, pass->wall_ns);
	if (is_due || w->next[0])
		failed = continue_look(w, *pass);
	if (w->next[0] || !w->is_current)
		judge_again_at(pass, pass->wall_ns);
	if (w->at_ns)
		judge_again_at(pass, w->at_ns);
	return failed;
}
