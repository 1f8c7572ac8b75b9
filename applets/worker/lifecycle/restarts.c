/* Decides when the same container stops and starts again. See lifecycle.h.
 *
 * Easy to get wrong: a session seems alive for some seconds after its link has failed. So a task of
 * Docker's rule that the node may restart alone ends only when the managers have answered the
 * report of its container's end. */
#include "applets/worker/lifecycle/lifecycle.h"
#include <string.h>
#include "base/timefmt.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/settings.h"

/* Docker's back-off: it doubles, and begins again after a run of STEADY_MS. */
enum { BACKOFF_FIRST_MS = 100, BACKOFF_MAX_MS = 60000, STEADY_MS = 10000 };

static struct settings settings_of_kept(const struct worker_task *t)
{
	return settings_of_container(t->spec->spec.container_spec);
}

static int has_manager(const struct lifecycle *life)
{
	return life->session->synced && life->session->settled;
}

/* A manager's own worker has a session even without a leader. */
static int is_on_its_own(const struct lifecycle *life)
{
	return session_is_alone(life->session) || life->session->is_recalled;
}

/* Returns 1 if no successor can be on its way to another node. */
static int may_start_again(const struct lifecycle *life, const struct worker_task *t)
{
	if (step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN)
		return 0;
	if (is_on_its_own(life))
		return t->spec->may_restart_alone;
	return t->restart.is_in_place && has_manager(life) && !t->spec->is_lost &&
	       !life->engine->gave_up;
}

static void note_wish_done(struct lifecycle *life, struct worker_task *t)
{
	t->restart.run.fulfilled = t->spec->wish->serial;
	life->tasks->is_awaited = 1;
	if (t->restart.hook_error_serial != t->restart.run.fulfilled)
		t->restart.hook_error.text[0] = '\0';
	t->timestamp = life->step->wall_ns;
	task_changed(life->tasks, t);
}

static int is_start_wished(const struct worker_task *t)
{
	return restartable_find_desired_state(t) && !in_place_is_stopped(t->spec);
}

static void forget_start_error(struct worker_task *t)
{
	t->err.text[0] = '\0';
	t->err_causes &= ~(uint64_t)CAUSE_START_REFUSED;
}

/* ---- news from the engine ---- */

void restarts_saw_start(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct restart_state *k = &t->restart;

	if (c->started_at == k->run.started_at || c->state == CONTAINER_CREATED)
		return;
	memcpy(t->twins.own, t->container, sizeof(t->twins.own));
	if (k->run.started_at)
		group_members_owner_restarted(life->tasks, t);
	k->hook = (struct hook_progress){ 0 };
	k->run.is_in_hook =
		k->is_in_place && (is_start_wished(t) || !k->run.started_at) &&
		hooks_of_spec(life->step->arena, &t->spec->spec).at[HOOK_POST_START].count;
	/* As in Docker, a start by a user or with the engine begins the count again. */
	if (is_start_wished(t) || restartable_is_at_rest(t) ||
	    (k->is_in_place && k->end == END_INTERRUPTED))
		k->run.restarts = k->forgiven = k->backoff_ms = k->paid_ms = 0;
	/* A start that was under way when the wish came lacks the files that the wish brings. */
	if (is_start_wished(t) && !t->has_outdated_files)
		note_wish_done(life, t);
	if (k->is_in_place && !task_has_failed(t))
		forget_start_error(t);
	k->run.started_at = c->started_at;
	k->run.activity = ACTIVITY_UP;
	k->run.stays_stopped = 0;
	k->run.health = c->health == HEALTH_NONE ? HEALTH_STATUS_NONE : HEALTH_STATUS_STARTING;
	k->end = END_NONE;
	if (c->state == CONTAINER_RUNNING)
		restartable_report(life->tasks, t);
}

void restarts_saw_running(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	static const int checkups[] = {
		[HEALTH_NONE] = HEALTH_STATUS_NONE,
		[HEALTH_STARTING] = HEALTH_STATUS_STARTING,
		[HEALTH_HEALTHY] = HEALTH_STATUS_HEALTHY,
		[HEALTH_UNHEALTHY] = HEALTH_STATUS_UNHEALTHY,
	};
	struct restart_state *k = &t->restart;
	int activity = c->is_paused ? ACTIVITY_PAUSED : ACTIVITY_UP;
	/* Docker calls a container unhealthy from a pause until its next check. */
	int health = c->health == HEALTH_UNHEALTHY && (c->is_paused || !c->failed_checks) ?
			     k->run.health :
			     checkups[c->health];

	k->is_watched = 1;
	k->is_paused = c->is_paused;
	k->end = END_NONE;
	if (activity == k->run.activity && health == k->run.health)
		return;
	if (!k->is_in_place && activity != k->run.activity)
		task_changed(life->tasks, t); /* after a pause it may have no run to tell */
	k->run.activity = activity;
	k->run.health = health;
	errmsg_set(&k->health_output, 0, "%s", restartable_one_line(life->tasks, c->check_output));
	restartable_report(life->tasks, t);
}

/* past_ms: how much of the pause is over already. */
static void back_off(struct lifecycle *life, struct worker_task *t, int64_t past_ms)
{
	const struct restart_policy *p = t->spec->spec.restart_policy;
	int64_t delay = p && p->delay ? *p->delay : RESTART_DELAY_DEFAULT;
	struct restart_state *k = &t->restart;

	k->backoff_ms = k->backoff_ms ? 2 * k->backoff_ms : BACKOFF_FIRST_MS;
	if (k->backoff_ms > BACKOFF_MAX_MS)
		k->backoff_ms = BACKOFF_MAX_MS;
	int64_t pause_ms = (int64_t)k->backoff_ms;

	/* Clients fill in the default. */
	if (delay / MS_NS > pause_ms && !(k->is_in_place && delay == RESTART_DELAY_DEFAULT))
		pause_ms = delay / MS_NS;
	if (past_ms > 0) /* else the clock was set back */
		pause_ms -= past_ms;
	k->due_ms = life->step->now_ms + (uint64_t)(pause_ms > 0 ? pause_ms : 0);
}

/* Returns 1 if the restart policy has another attempt for the program's own end. */
static int take_attempt(struct lifecycle *life, struct worker_task *t)
{
	const struct restart_policy *p = t->spec->spec.restart_policy;
	struct restart_state *k = &t->restart;

	if (!p || (k->is_in_place && k->end == END_UNHEALTHY))
		return 1;
	if (p->condition == RESTART_NONE ||
	    (p->condition == RESTART_ON_FAILURE && !t->exit_code && k->end == END_OWN))
		return 0;
	if (p->window && *p->window > 0 && life->step->now_ms >= k->window_ms) {
		k->window_ms = life->step->now_ms + (uint64_t)(*p->window / MS_NS);
		k->forgiven = k->run.restarts;
	}
	return !p->max_attempts ||
	       t->spec->attempts_used + k->run.restarts - k->forgiven < p->max_attempts;
}

/* Returns 1 if the program was cut short, and only a user may start it again. */
static int must_stay_down(const struct worker_task *t)
{
	const enum end_kind end = t->restart.end;

	return (end == END_INTERRUPTED || end == END_ORDERED) && settings_of_kept(t).restarts_never;
}

static enum activity plan_after_end(struct lifecycle *life, struct worker_task *t)
{
	t->restart.due_ms = 0;
	if (settings_of_kept(t).is_one_off)
		return ACTIVITY_ENDED;
	/* The last daemon may have stopped it for this wish. */
	if (restartable_find_desired_state(t) && (t->restart.halt || !t->restart.is_watched))
		return in_place_is_stopped(t->spec) ? ACTIVITY_STOPPED : ACTIVITY_RESTARTING;
	/* Not ACTIVITY_ENDED: an exit with 0 at the engine's signal would pass for a completion. */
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
		/* The engine tells of an end only after it has removed the interfaces. */
		back_off(life, t, (life->step->wall_ns - t->restart.run.ended_at) / MS_NS);
		break;
	case END_NONE:
	case END_ORDERED:
		break;
	}
	return ACTIVITY_RESTARTING;
}

int restarts_handle_end(struct lifecycle *life, struct worker_task *t, const struct container *c)
{
	struct restart_state *k = &t->restart;

	t->unhealthy = 0; /* `end` has it now */
	if (c->out_of_memory && k->died_ms && life->engine->versions.is_podman)
		task_problems_killed(life->tasks, t); /* Podman has no event for that */
	if (!restartable_applies(t) || task_must_stop(t))
		return 0;
	if (!restartable_is_waiting(t) && !restartable_is_at_rest(t)) {
		k->run.exit_code = c->exit_code;
		/* Podman has the status 0 for a command that a power cut has ended. */
		if (k->end == END_INTERRUPTED && !c->exit_code && c->finished_at <= c->started_at)
			k->run.exit_code = UINT8_MAX;
		k->run.ended_at =
			c->finished_at > c->started_at ? c->finished_at : life->step->wall_ns;
		k->run.health = HEALTH_STATUS_NONE;
		if ((k->run.ended_at - c->started_at) / MS_NS >= STEADY_MS)
			k->backoff_ms = 0;
		k->run.activity = (int)plan_after_end(life, t);
		if (k->is_in_place && k->end == END_OWN && c->exit_code &&
		    k->run.activity != ACTIVITY_STOPPED)
			errmsg_set(&t->err, 0, "%s", container_end_describe(life, c));
		life->tasks->is_awaited |= settings_of_kept(t).is_one_off;
		restartable_report(life->tasks, t);
	} else if (k->run.activity == ACTIVITY_ENDED && k->run.exit_code && !t->err.text[0] &&
		   !k->hook_error.text[0]) { /* the last daemon has seen its end */
		errmsg_set(&t->err, 0, "%s", container_end_describe(life, c));
		restartable_report(life->tasks, t);
	}
	k->halt = END_NONE;
	k->run.is_in_hook = 0;
	t->signalled_ms = t->check_ms = t->stop_ms = t->drain_end_ms = 0;
	task_observe(life->tasks, t, TASK_STARTING);
	return k->is_in_place || restartable_is_waiting(t);
}

void restarts_refused(struct lifecycle *life, struct worker_task *t, const char *why)
{
	if (t->restart.is_in_place) {
		errmsg_set(&t->err, 0, "%s", why);
		t->err_causes |= CAUSE_START_REFUSED;
	}
	if (is_start_wished(t))
		note_wish_done(life, t);
	back_off(life, t, 0);
	restartable_report(life->tasks, t);
	task_to(life->tasks, t, PHASE_INSPECT);
}

/* ---- what to do next ---- */

void restarts_review_running(struct lifecycle *life, struct worker_task *t)
{
	const struct desired_container *wish = restartable_find_desired_state(t);

	if (!t->restart.is_in_place || t->restart.halt)
		return;
	if (wish && wish->kind == DESIRED_START)
		note_wish_done(life, t);
	else if (wish)
		restartable_halt(life->tasks, t, END_ORDERED);
	if (t->restart.run.health == HEALTH_STATUS_UNHEALTHY &&
	    t->restart.run.activity == ACTIVITY_UP && may_start_again(life, t) &&
	    settings_of_kept(t).restarts_unhealthy)
		restartable_halt(life->tasks, t, END_UNHEALTHY);
}

/* how: the condition in an entry of task.dependencies. */
static bool has_come_so_far(const struct worker_task *t, struct slice how)
{
	const struct task_run *run = &t->restart.run;

	if (!t->running || t->restart.end || slice_is(how, "completed"))
		return false;
	return how.len || (!run->is_in_hook && (run->health == HEALTH_STATUS_NONE ||
						run->health == HEALTH_STATUS_HEALTHY));
}

/* Returns true if this node is bringing up a task of that service, and none has come so far. */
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

/* Keeps the order of starts after an outage: by the managers' word, or else among this node's own
 * tasks. The node waits no longer than the managers do. */
static bool awaits_dependency(const struct lifecycle *life, const struct worker_task *t)
{
	const bool is_held = t->restart.run.activity == ACTIVITY_HELD;

	if (!is_on_its_own(life))
		return is_held && t->spec->is_held;
	if ((!is_held && t->restart.end != END_INTERRUPTED) ||
	    life->step->now_ms - life->engine->up_ms >= HOME_WAIT_NS / MS_NS)
		return false;
	for (uint32_t i = 0; i < t->spec->dependencies.count; i++) {
		if (is_on_its_way(life, t, slice_of(t->spec->dependencies.items[i])))
			return true;
	}
	return false;
}

int restarts_hold_start(const struct lifecycle *life, const struct worker_task *t)
{
	if (!t->spec)
		return 0;
	if (restartable_is_at_rest(t) ||
	    (restartable_find_desired_state(t) && in_place_is_stopped(t->spec)))
		return 1;
	if (t->restart.is_fenced && !life->session->synced)
		return 1;
	if (!t->ran)
		return t->spec->is_lost;
	return !may_start_again(life, t) || life->step->now_ms < t->restart.due_ms ||
	       awaits_dependency(life, t);
}

/* Applies the users' wishes to a container that does not run. */
static void review_resting(struct lifecycle *life, struct worker_task *t)
{
	struct task_run *run = &t->restart.run;
	const bool is_temporary = t->spec && t->spec->wish && t->spec->wish->is_temporary;

	if (!restartable_find_desired_state(t)) {
		if (run->activity != ACTIVITY_STOPPED || run->stays_stopped)
			return;
		if (t->ran && settings_of_kept(t).restarts_never)
			return;
		/* If only the engine has restarted, the command may still be copying the data. */
		const bool has_booted = run->ended_at < life->step->config.engine_since_ns;
		const bool returns = t->ran && run->ended_at < life->engine->since_ns &&
				     container_state_returns_with_engine(&t->spec->spec, run);

		if (!returns && !(is_temporary && has_booted))
			return;
		run->activity = t->ran ? ACTIVITY_HELD : ACTIVITY_UP;
		task_changed(life->tasks, t);
	} else if (in_place_is_stopped(t->spec) || (t->ran && settings_of_kept(t).is_one_off)) {
		if (run->activity != ACTIVITY_ENDED) {
			run->activity = ACTIVITY_STOPPED;
			forget_start_error(t);
			/* Only a later start of the engine ends this stop. */
			if ((t->ran || is_temporary) && run->ended_at < life->engine->since_ns)
				run->ended_at = life->engine->since_ns;
		}
		task_observe(life->tasks, t, TASK_READY);
		note_wish_done(life, t);
	} else {
		if (restartable_is_at_rest(t)) {
			run->activity = t->ran ? ACTIVITY_RESTARTING : ACTIVITY_UP;
			run->stays_stopped = 0;
			t->restart.hook_error.text[0] = '\0';
		}
		t->restart.due_ms = 0;
	}
}

static int is_left_to_managers(const struct lifecycle *life, const struct worker_task *t)
{
	const struct task_run *stored = t->spec->status.run;

	if (step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN &&
	    restartable_outlasts_boot(life->tasks, t))
		return 0;
	return !t->restart.is_in_place &&
	       (!t->spec->may_restart_alone ||
		(has_manager(life) && stored && stored->activity == ACTIVITY_RESTARTING));
}

void restarts_go(struct lifecycle *life, struct worker_task *t)
{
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
