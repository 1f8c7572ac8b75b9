/* Implements container_state.h. */
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/settings.h"

bool container_state_is_up(const struct task *t)
{
	const struct task_run *run = t->status.run;

	return run && run->started_at && !task_is_dead(t) &&
	       (run->activity == ACTIVITY_UP || run->activity == ACTIVITY_PAUSED);
}

const char *container_state_word(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (!run || task_is_dead(t))
		return task_state_names[t->status.state];
	switch ((enum activity)run->activity) {
	case ACTIVITY_UP:
		if (run->health == HEALTH_STATUS_STARTING || run->health == HEALTH_STATUS_UNHEALTHY)
			return health_status_names[run->health];
		return task_state_names[t->status.state];
	case ACTIVITY_HELD:
		return "waiting";
	case ACTIVITY_ENDED:
		return run->started_at ? "exited" : "created";
	case ACTIVITY_STOPPED:
		return run->started_at ? "stopped" : "created";
	case ACTIVITY_RESTARTING:
		return in_place_awaits_start(t) ? "starting" : "restarting";
	case ACTIVITY_PAUSED:
		break;
	}
	return activity_names[run->activity];
}

int64_t container_state_since(const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (container_state_is_up(t))
		return run->started_at;
	return run && run->ended_at && !task_is_dead(t) ? run->ended_at : t->status.timestamp;
}

int64_t container_state_last_exit(const struct task *t)
{
	const struct container_status *c = t->status.container_status;
	const struct task_run *run = t->status.run;

	if (run && run->ended_at && (!task_is_dead(t) || run->ended_at >= run->started_at))
		return run->exit_code;
	return c && task_is_dead(t) ? c->exit_code : -1;
}

/* Checks the state, because `awaited` can be outdated: the managers end the task of a lost node
 * without a report from it. */
const char *container_state_awaited(const struct task *t)
{
	return t->status.state == TASK_PREPARING ? t->status.awaited : NULL;
}

const char *container_state_complaint(const struct task *t)
{
	if (t->status.err && *t->status.err)
		return t->status.err;
	if (container_state_awaited(t))
		return container_state_awaited(t);
	return container_state_is_up(t) ? t->status.run->health_output : NULL;
}

/* When Docker starts, it restarts manually stopped containers, except those with
 * `unless-stopped`. */
int container_state_returns_with_engine(const struct task_spec *spec, const struct task_run *run)
{
	const struct restart_policy *p = spec->restart_policy;
	const struct settings settings = settings_of_container(spec->container_spec);

	if (settings.is_one_off)
		return 0;
	if (p && p->condition == RESTART_ON_FAILURE)
		return run->exit_code && (!p->max_attempts || run->restarts < p->max_attempts);
	return settings.restarts_always;
}
