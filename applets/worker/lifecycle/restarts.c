/* Implements restarts.h.
 *
 * Easy to get wrong: a session seems alive for some seconds after its link has failed. So consider
 * a task that does not restart in place, but has may_restart_alone. It ends only when the managers
 * have acknowledged the report that its container has ended. */
#include "applets/worker/lifecycle/restarts.h"
#include <assert.h>
#include <string.h>
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/settings.h"

/* Docker's back-off: it doubles, and begins again after a run of STEADY_MS. */
enum { BACKOFF_FIRST_MS = 100, BACKOFF_MAX_MS = 60000, STEADY_MS = 10000 };

static struct settings settings_of_task(const struct worker_task *t)
{
	return settings_of_container(t->spec->spec.container_spec);
}

static bool has_manager(const struct lifecycle *life)
{
	return life->session->synced && life->session->settled;
}

/* Returns 1 if no leader gives this node orders. Having a session is not enough, because a
 * manager's own worker has a session even without a leader. */
static bool is_on_its_own(const struct lifecycle *life)
{
	return session_is_alone(life->session) || life->session->is_recalled;
}

/* Returns true if the container may start again, because the managers cannot be starting a
 * replacement task on another node. */
static bool may_start_again(const struct lifecycle *life, const struct worker_task *t)
{
	/* The managers replace the tasks of a host that shuts down. */
	if (step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN)
		return false;
	/* Without a manager, only may_restart_alone guarantees that no other node takes the
	 * task. */
	if (is_on_its_own(life))
		return t->spec->may_restart_alone;
	/* While a manager is reachable, it replaces a task that does not restart in place. */
	if (!t->restart.is_in_place)
		return false;
	/* The task's spec may be outdated until the leader has sent all of the node's tasks. */
	if (!has_manager(life))
		return false;
	/* Do not start a task that the managers have declared lost, or that this node has asked
	 * them to replace. */
	return !t->spec->is_lost && !life->engine->gave_up;
}

static void note_desired_state_reached(struct lifecycle *life, struct worker_task *t)
{
	t->restart.run.fulfilled = t->spec->wish->serial;
	life->tasks->is_awaited = 1;
	if (t->restart.hook_error_serial != t->restart.run.fulfilled)
		t->restart.hook_error.text[0] = '\0';
	t->timestamp = life->step->wall_ns;
	task_changed(life->tasks, t);
}

static bool is_start_desired(const struct worker_task *t)
{
	return restartable_find_desired_state(t) && !in_place_is_stopped(t->spec);
}

static void forget_start_error(struct worker_task *t)
{
	t->err.text[0] = '\0';
	t->err_causes &= ~(uint64_t)CAUSE_START_REFUSED;
}

/* ---- news from the engine ---- */

/* Returns true if a user or the engine's own start has started the container. */
static bool is_fresh_start(const struct worker_task *t)
{
	if (is_start_desired(t))
		return true;
	/* A container that was stopped or had ended for good can only have been started by `docker
	 * start`. */
	if (restartable_is_at_rest(t))
		return true;
	return t->restart.is_in_place && t->restart.end == END_INTERRUPTED;
}

/* As in Compose, post_start follows the first start and those that a user orders. */
static bool is_post_start_due(const struct lifecycle *life, const struct worker_task *t)
{
	if (!t->restart.is_in_place)
		return false;
	if (t->restart.run.started_at && !is_start_desired(t))
		return false;
	return hooks_of_spec(life->step->arena, &t->spec->spec).at[HOOK_POST_START].count > 0;
}

void restarts_saw_start(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct restart_state *restart = &t->restart;

	if (c->started_at == restart->run.started_at || c->state == CONTAINER_CREATED)
		return;
	memcpy(t->twins.own, t->container, sizeof(t->twins.own));
	if (restart->run.started_at)
		group_members_owner_restarted(life->tasks, t);
	restart->hook = (struct hook_progress){ 0 };
	restart->early = (struct early_check){};
	restart->run.is_in_hook = is_post_start_due(life, t);
	/* As in Docker, a start by a user or with the engine resets the restart count. */
	if (is_fresh_start(t))
		restart->run.restarts = restart->forgiven = restart->backoff_ms = restart->paid_ms =
			0;
	/* A start that began before the user asked for it has outdated secrets and configs, so it
	 * does not fulfil the user's request. */
	if (is_start_desired(t) && !t->has_outdated_files)
		note_desired_state_reached(life, t);
	if (restart->is_in_place && !task_has_failed(t))
		forget_start_error(t);
	restart->run.started_at = c->started_at;
	restart->run.activity = ACTIVITY_UP;
	restart->run.stays_stopped = 0;
	restart->run.health =
		c->health == HEALTH_NONE ? HEALTH_STATUS_NONE : HEALTH_STATUS_STARTING;
	restart->end = END_NONE;
	if (c->state == CONTAINER_RUNNING)
		restartable_report(life->tasks, t);
}

void restarts_saw_running(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	static const int statuses[] = {
		[HEALTH_NONE] = HEALTH_STATUS_NONE,
		[HEALTH_STARTING] = HEALTH_STATUS_STARTING,
		[HEALTH_HEALTHY] = HEALTH_STATUS_HEALTHY,
		[HEALTH_UNHEALTHY] = HEALTH_STATUS_UNHEALTHY,
	};
	struct restart_state *restart = &t->restart;
	int activity = c->is_paused ? ACTIVITY_PAUSED : ACTIVITY_UP;
	/* Docker reports a container as unhealthy from a pause until its next health check, so keep
	 * the previous health during that time. */
	int health = c->health == HEALTH_UNHEALTHY && (c->is_paused || !c->failed_checks) ?
			     restart->run.health :
			     statuses[c->health];

	/* The engine has not checked the container yet, but the node's own early health check has
	 * passed, perhaps under the previous daemon. */
	if (c->health == HEALTH_STARTING && early_check_precedes_engine(c) &&
	    (restart->early.has_passed || restart->run.health == HEALTH_STATUS_HEALTHY))
		health = HEALTH_STATUS_HEALTHY;
	restart->is_watched = 1;
	restart->is_paused = c->is_paused;
	restart->end = END_NONE;
	if (activity == restart->run.activity && health == restart->run.health)
		return;
	if (!restart->is_in_place && activity != restart->run.activity)
		/* after a pause, the task may have no `run` whose report would show the change */
		task_changed(life->tasks, t);
	restart->run.activity = activity;
	restart->run.health = health;
	errmsg_set(&restart->health_output, 0, "%s",
		   restartable_one_line(life->tasks, c->check_output));
	restartable_report(life->tasks, t);
}

/* Plans the next start after a growing pause. past_ms: how much of the pause is over already. */
static void back_off(struct lifecycle *life, struct worker_task *t, int64_t past_ms)
{
	const struct restart_policy *p = t->spec->spec.restart_policy;
	int64_t delay = p && p->delay ? *p->delay : RESTART_DELAY_DEFAULT;
	struct restart_state *restart = &t->restart;

	restart->backoff_ms = restart->backoff_ms ? 2 * restart->backoff_ms : BACKOFF_FIRST_MS;
	if (restart->backoff_ms > BACKOFF_MAX_MS)
		restart->backoff_ms = BACKOFF_MAX_MS;
	int64_t pause_ms = (int64_t)restart->backoff_ms;

	/* Wait for the restart policy's delay if that is longer. A task that restarts in place
	 * ignores a delay that equals the default, because clients fill that value in unasked. */
	if (delay / MS_NS > pause_ms && !(restart->is_in_place && delay == RESTART_DELAY_DEFAULT))
		pause_ms = delay / MS_NS;
	if (past_ms > 0) /* past_ms is negative if the clock was set back */
		pause_ms -= past_ms;
	restart->due_ms = life->step->now_ms + (uint64_t)(pause_ms > 0 ? pause_ms : 0);
}

/* Returns true if the restart policy allows another restart after the program has exited. */
static bool take_attempt(struct lifecycle *life, struct worker_task *t)
{
	const struct restart_policy *p = t->spec->spec.restart_policy;
	struct restart_state *restart = &t->restart;

	if (!p)
		return true;
	/* The node stopped the container only because the service asks for a restart when
	 * unhealthy. */
	if (restart->is_in_place && restart->end == END_UNHEALTHY)
		return true;
	if (p->condition == RESTART_NONE)
		return false;
	const bool has_succeeded = restart->end == END_OWN && !t->exit_code;

	if (p->condition == RESTART_ON_FAILURE && has_succeeded)
		return false;
	/* Only the restarts within the policy's window count. */
	if (p->window && *p->window > 0 && life->step->now_ms >= restart->window_ms) {
		restart->window_ms = life->step->now_ms + (uint64_t)(*p->window / MS_NS);
		restart->forgiven = restart->run.restarts;
	}
	if (!p->max_attempts)
		return true;
	return t->spec->attempts_used + restart->run.restarts - restart->forgiven < p->max_attempts;
}

/* Returns true if the container was stopped from outside, and its service never restarts by itself,
 * so that only a user may start it again. */
static bool must_stay_down(const struct worker_task *t)
{
	const enum end_kind end = t->restart.end;

	return (end == END_INTERRUPTED || end == END_ORDERED) && settings_of_task(t).restarts_never;
}

/* Decides what follows the end of a container: a restart now or later, or none. */
static enum activity plan_after_end(struct lifecycle *life, struct worker_task *t)
{
	t->restart.due_ms = 0;
	/* A `compose run` never runs twice. */
	if (settings_of_task(t).is_one_off)
		return ACTIVITY_ENDED;
	/* This daemon stopped the container because a user asked for a stop or a restart, or the
	 * previous daemon may have. */
	if (restartable_find_desired_state(t) && (t->restart.halt || !t->restart.is_watched))
		return in_place_is_stopped(t->spec) ? ACTIVITY_STOPPED : ACTIVITY_RESTARTING;
	/* Not ACTIVITY_ENDED: exit status 0 after the engine's signal would look like a
	 * completion. */
	if (must_stay_down(t)) {
		t->restart.run.stays_stopped = 1;
		return ACTIVITY_STOPPED;
	}
	switch (t->restart.end) {
	case END_BY_HAND:
		t->restart.run.stays_stopped =
			!container_state_returns_with_engine(&t->spec->spec, &t->restart.run);
		return ACTIVITY_STOPPED;
	case END_INTERRUPTED:
		return t->spec->is_held && t->restart.is_in_place ? ACTIVITY_HELD :
								    ACTIVITY_RESTARTING;
	case END_OWN:
	case END_UNHEALTHY:
		if (!take_attempt(life, t))
			return ACTIVITY_ENDED;
		t->restart.run.restarts++;
		/* Count from the real end: the engine reports it only after removing the
		 * interfaces. */
		back_off(life, t, (life->step->wall_ns - t->restart.run.ended_at) / MS_NS);
		break;
	case END_NONE:
	case END_ORDERED:
		break;
	}
	return ACTIVITY_RESTARTING;
}

/* What the inspection of a container that does not run tells the node. */
enum end_news {
	END_IS_NEW,
	/* the previous daemon saw a final failure, but its error text is not stored */
	END_LACKS_TEXT,
	END_IS_KNOWN,
};

static enum end_news classify_end_news(const struct worker_task *t)
{
	const struct restart_state *restart = &t->restart;

	/* Once an end has been recorded, the container is waiting or at rest. */
	if (!restartable_is_waiting(t) && !restartable_is_at_rest(t))
		return END_IS_NEW;
	/* Only a container that has failed for good needs an error text. */
	if (restart->run.activity != ACTIVITY_ENDED || !restart->run.exit_code)
		return END_IS_KNOWN;
	return t->err.text[0] || restart->hook_error.text[0] ? END_IS_KNOWN : END_LACKS_TEXT;
}

static void note_new_end(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct restart_state *restart = &t->restart;
	const bool has_end_time = c->finished_at > c->started_at;
	const bool has_crashed = restart->end == END_OWN && c->exit_code;

	restart->run.exit_code = c->exit_code;
	/* Podman has the status 0 for a command that a power cut has ended. */
	if (restart->end == END_INTERRUPTED && !c->exit_code && !has_end_time)
		restart->run.exit_code = UINT8_MAX;
	restart->run.ended_at = has_end_time ? c->finished_at : life->step->wall_ns;
	restart->run.health = HEALTH_STATUS_NONE;
	if ((restart->run.ended_at - c->started_at) / MS_NS >= STEADY_MS)
		restart->backoff_ms = 0;
	restart->run.activity = (int)plan_after_end(life, t);
	assert(restartable_is_waiting(t) || restartable_is_at_rest(t));
	/* A container that was stopped for a user's restart has not crashed, so drop its exit code
	 * and reset the count of restarts. */
	if (restart->end == END_ORDERED && is_start_desired(t) && restartable_is_waiting(t)) {
		restart->run.exit_code = 0;
		restart->run.restarts = restart->forgiven = 0;
	}
	/* A task that restarts in place does not fail, so only its error text reports a crash. */
	if (restart->is_in_place && has_crashed && restart->run.activity != ACTIVITY_STOPPED)
		errmsg_set(&t->err, 0, "%s", container_end_describe(life, c));
	life->tasks->is_awaited |= settings_of_task(t).is_one_off;
	restartable_report(life->tasks, t);
}

bool restarts_handle_end(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct restart_state *restart = &t->restart;

	t->unhealthy = 0; /* restart.end records the cause now */
	if (c->out_of_memory && restart->died_ms && life->engine->versions.is_podman)
		/* Podman sends no event for an out-of-memory kill */
		task_problems_killed(life->tasks, t);
	if (!restartable_applies(t) || task_must_stop(t))
		return false;
	switch (classify_end_news(t)) {
	case END_IS_NEW:
		note_new_end(life, t, c);
		break;
	case END_LACKS_TEXT:
		errmsg_set(&t->err, 0, "%s", container_end_describe(life, c));
		restartable_report(life->tasks, t);
		break;
	case END_IS_KNOWN:
		break;
	}
	restart->halt = END_NONE;
	restart->run.is_in_hook = 0;
	t->signalled_ms = t->check_ms = 0;
	t->drain = (struct drain_state){};
	task_observe(life->tasks, t, TASK_STARTING);
	/* A task that does not restart in place ends if its container will not start again. */
	return restart->is_in_place || restartable_is_waiting(t);
}

void restarts_refused(struct lifecycle *life, struct worker_task *t, const char *why)
{
	if (t->restart.is_in_place) {
		errmsg_set(&t->err, 0, "%s", why);
		t->err_causes |= CAUSE_START_REFUSED;
	}
	if (is_start_desired(t))
		note_desired_state_reached(life, t);
	back_off(life, t, 0);
	restartable_report(life->tasks, t);
	task_to(life->tasks, t, PHASE_INSPECT);
}

/* ---- what to do next ---- */

static bool needs_restart_for_health(const struct lifecycle *life, const struct worker_task *t)
{
	if (t->restart.run.health != HEALTH_STATUS_UNHEALTHY)
		return false;
	/* Do not restart a container that a user has paused. */
	if (t->restart.run.activity != ACTIVITY_UP)
		return false;
	/* An unhealthy container is better than none: stop it only if it may start again. */
	if (!may_start_again(life, t))
		return false;
	return settings_of_task(t).restarts_unhealthy;
}

void restarts_review_running(struct lifecycle *life, struct worker_task *t)
{
	const struct desired_container *desired = restartable_find_desired_state(t);

	if (!t->restart.is_in_place || t->restart.halt)
		return;
	if (desired && desired->kind == DESIRED_START)
		note_desired_state_reached(life, t); /* the container already runs */
	else if (desired)
		restartable_halt(life->tasks, t, END_ORDERED);
	if (needs_restart_for_health(life, t))
		restartable_halt(life->tasks, t, END_UNHEALTHY);
}

/* Returns true if the task meets `how`, the condition in an entry of task.dependencies. */
static bool has_come_so_far(const struct worker_task *t, struct slice how)
{
	const struct task_run *run = &t->restart.run;

	if (!t->running || t->restart.end || slice_is(how, "completed"))
		return false;
	return how.len || (!run->is_in_hook && (run->health == HEALTH_STATUS_NONE ||
						run->health == HEALTH_STATUS_HEALTHY));
}

/* `entry` is one of t's dependencies, "SERVICE:CONDITION". Returns true if this node is starting a
 * task of that service, and none of its tasks meets the condition yet. */
static bool is_on_its_way(const struct lifecycle *life, const struct worker_task *t,
			  struct slice entry)
{
	const struct slice name = slice_cut(&entry, ':');
	bool is_coming = false;

	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *o = e->value;

		if (o == t || !o->spec || !slice_is_nocase(name, o->spec->service_name))
			continue;
		if (has_come_so_far(o, entry))
			return false;
		is_coming |= o->spec->may_restart_alone && !task_must_stop(o) &&
			     !restartable_is_at_rest(o);
	}
	return is_coming;
}

/* Keeps the start order after an outage. The managers decide it; without them, the node orders its
 * own tasks. The node waits no longer than the managers would. */
static bool awaits_dependency(const struct lifecycle *life, const struct worker_task *t)
{
	const bool is_held = t->restart.run.activity == ACTIVITY_HELD;

	if (!is_on_its_own(life))
		return is_held && t->spec->is_held;
	/* A restart after a crash waits for no dependency. */
	if (!is_held && t->restart.end != END_INTERRUPTED)
		return false;
	if (life->step->now_ms - life->engine->up_ms >= HOME_WAIT_NS / MS_NS)
		return false;
	for (uint32_t i = 0; i < t->spec->dependencies.count; i++) {
		if (is_on_its_way(life, t, slice_of(t->spec->dependencies.items[i])))
			return true;
	}
	return false;
}

bool restarts_hold_start(const struct lifecycle *life, const struct worker_task *t)
{
	if (!t->spec)
		return false;
	/* Only a user starts a container that was stopped, or has ended for good. */
	if (restartable_is_at_rest(t))
		return true;
	/* A user's stop is pending. */
	if (restartable_find_desired_state(t) && in_place_is_stopped(t->spec))
		return true;
	/* A copy of its volumes may have taken over on another node: only the managers know. */
	if (t->restart.is_fenced && !life->session->synced)
		return true;
	/* The managers themselves ordered a first start, so hold it only if they have since given
	 * the task up. */
	if (!t->ran)
		return t->spec->is_lost;
	if (!may_start_again(life, t))
		return true;
	/* The back-off delay after a crash is not over. */
	if (life->step->now_ms < t->restart.due_ms)
		return true;
	return awaits_dependency(life, t);
}

static bool is_stop_temporary(const struct worker_task *t)
{
	return t->spec && t->spec->wish && t->spec->wish->is_temporary;
}

/* Returns true if a stopped container starts again without a user's order. */
static bool is_stop_over(const struct lifecycle *life, const struct worker_task *t)
{
	const struct task_run *run = &t->restart.run;

	if (run->activity != ACTIVITY_STOPPED || run->stays_stopped)
		return false;
	/* With restarts_never, only a user may run the program again. */
	if (t->ran && settings_of_task(t).restarts_never)
		return false;
	/* As with Docker's `restart: always`, a stop lasts until the engine's next start. */
	const bool has_engine_restarted = t->ran && run->ended_at < life->engine->since_ns;

	if (has_engine_restarted && container_state_returns_with_engine(&t->spec->spec, run))
		return true;
	/* A temporary stop lasts until the host boots. If only the engine has restarted, the
	 * command that has ordered the stop may still be copying the data. */
	return is_stop_temporary(t) && run->ended_at < life->step->config.engine_since_ns;
}

/* What to do with a container that is not running. */
enum resting_change {
	RESTING_UNCHANGED,
	RESTING_STOP_IS_OVER,
	/* the user's pending request is fulfilled if the container stays down */
	RESTING_STAYS_DOWN,
	RESTING_STARTS, /* the user's pending request can only be fulfilled by a start */
};

static enum resting_change classify_resting(const struct lifecycle *life,
					    const struct worker_task *t)
{
	if (!restartable_find_desired_state(t))
		return is_stop_over(life, t) ? RESTING_STOP_IS_OVER : RESTING_UNCHANGED;
	if (in_place_is_stopped(t->spec))
		return RESTING_STAYS_DOWN;
	/* A `compose run` never runs twice. */
	if (t->ran && settings_of_task(t).is_one_off)
		return RESTING_STAYS_DOWN;
	return RESTING_STARTS;
}

static void mark_stopped(const struct lifecycle *life, struct worker_task *t)
{
	struct task_run *run = &t->restart.run;

	/* Keep a final end and its exit code. */
	if (run->activity == ACTIVITY_ENDED)
		return;
	run->activity = ACTIVITY_STOPPED;
	forget_start_error(t);
	/* The stop lasts until the engine's next start. Advance its time, so that a start of the
	 * engine that has already happened does not end it. */
	if ((t->ran || is_stop_temporary(t)) && run->ended_at < life->engine->since_ns)
		run->ended_at = life->engine->since_ns;
}

static void review_resting(struct lifecycle *life, struct worker_task *t)
{
	struct task_run *run = &t->restart.run;

	switch (classify_resting(life, t)) {
	case RESTING_UNCHANGED:
		break;
	case RESTING_STOP_IS_OVER:
		assert(run->activity == ACTIVITY_STOPPED);
		run->activity = t->ran ? ACTIVITY_HELD : ACTIVITY_UP;
		task_changed(life->tasks, t);
		break;
	case RESTING_STAYS_DOWN:
		mark_stopped(life, t);
		task_observe(life->tasks, t, TASK_READY);
		note_desired_state_reached(life, t);
		assert(restartable_is_at_rest(t) && !restartable_find_desired_state(t));
		break;
	case RESTING_STARTS:
		if (restartable_is_at_rest(t)) {
			run->activity = t->ran ? ACTIVITY_RESTARTING : ACTIVITY_UP;
			run->stays_stopped = 0;
			t->restart.hook_error.text[0] = '\0';
		}
		t->restart.due_ms = 0; /* a start that a user has asked for has no back-off delay */
		assert(!restartable_is_at_rest(t));
		break;
	}
}

/* Returns true if the task ends, so that the managers create the next one. */
static bool is_left_to_managers(const struct lifecycle *life, const struct worker_task *t)
{
	const struct task_run *stored = t->spec->status.run;
	const bool is_shutting_down = step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN;

	/* An autonomous node starts the task again after the boot, perhaps without a manager. */
	if (is_shutting_down && restartable_outlasts_boot(life->tasks, t))
		return false;
	if (t->restart.is_in_place)
		return false;
	/* The managers no longer allow the node to restart the task by itself. */
	if (!t->spec->may_restart_alone)
		return true;
	/* The managers have stored the report of the container's end, so the link to them works. */
	return has_manager(life) && stored && stored->activity == ACTIVITY_RESTARTING;
}

void restarts_go(struct lifecycle *life, struct worker_task *t)
{
	assert(t->phase == PHASE_RESTARTABLE);
	/* The inspection then ends the task, with its container's exit code. */
	if (t->ran && (task_must_stop(t) || is_left_to_managers(life, t))) {
		t->restart.is_given_up = 1;
		task_to(life->tasks, t, PHASE_INSPECT);
		return;
	}
	if (task_must_stop(t)) {
		container_end_as_asked(life, t);
		return;
	}
	review_resting(life, t);
	if (life->step->now_ms < t->restart.due_ms)
		worker_retry_at(life->step, t->restart.due_ms);
	if (!restarts_hold_start(life, t) && !group_members_hold_task(life->tasks, t))
		prepare_begin(life, t, NEED_NETWORKS);
}
