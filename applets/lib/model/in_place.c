/* Implements in_place.h. */
#include "applets/lib/model/in_place.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/task.h"
#include "model_private.h"

const char *const desired_action_names[] = { "start", "stop", "restart", NULL };
const char *const activity_names[] = {
	"up", "restarting", "held", "ended", "stopped", "paused", NULL,
};
const char *const health_status_names[] = { "none", "starting", "healthy", "unhealthy", NULL };

static const struct field desired_container_fields[] = {
	ROW(desired_container, serial, "Serial", FIELD_U64, OMIT),
	ROW_ENUM(desired_container, kind, "Kind", desired_action_names, OMIT),
	ROW(desired_container, timeout, "Timeout", FIELD_I64_OPT, OMIT),
	ROW(desired_container, is_ordered, "Ordered", FIELD_BOOL, OMIT),
	ROW(desired_container, is_temporary, "Temporary", FIELD_BOOL, OMIT),
	{ 0 },
};
const struct table desired_container_table = { "Wish", sizeof(struct desired_container),
					       TABLE_NO_EXTRA, desired_container_fields };

static const struct field task_run_fields[] = {
	ROW_ENUM(task_run, activity, "Activity", activity_names, OMIT),
	ROW_ENUM(task_run, health, "Health", health_status_names, OMIT),
	ROW(task_run, health_output, "HealthOutput", FIELD_STRING, OMIT),
	ROW(task_run, restarts, "Restarts", FIELD_U64, OMIT),
	ROW(task_run, exit_code, "ExitCode", FIELD_I64, OMIT),
	ROW(task_run, started_at, "StartedAt", FIELD_TIME, OMIT),
	ROW(task_run, ended_at, "EndedAt", FIELD_TIME, OMIT),
	ROW(task_run, stays_stopped, "StaysStopped", FIELD_BOOL, OMIT),
	ROW(task_run, is_in_hook, "InHook", FIELD_BOOL, OMIT),
	ROW(task_run, hook_error, "HookError", FIELD_STRING, OMIT),
	ROW(task_run, fulfilled, "Fulfilled", FIELD_U64, OMIT),
	{ 0 },
};
const struct table task_run_table = { "TaskRun", sizeof(struct task_run), TABLE_NO_EXTRA,
				      task_run_fields };

bool in_place_is_set(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	return c && labels_get(&c->labels, RESTART_LABEL) &&
	       settings_of_container(c).restart_way == RESTART_IN_PLACE;
}

bool in_place_never_repeats(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;

	return c && labels_get(&c->labels, RESTART_NEVER_LABEL) &&
	       settings_of_container(c).restarts_never;
}

const struct desired_container *in_place_newer_state(const struct desired_container *a,
						     const struct desired_container *b)
{
	return !a || (b && b->serial > a->serial) ? b : a;
}

bool in_place_is_pending(const struct task *t)
{
	return t->wish && (!t->status.run || t->status.run->fulfilled < t->wish->serial);
}

bool in_place_must_halt(const struct task *t)
{
	return in_place_is_pending(t) && t->wish->kind != DESIRED_START;
}

bool in_place_awaits_start(const struct task *t)
{
	return t->status.run && t->status.run->activity == ACTIVITY_RESTARTING &&
	       in_place_is_pending(t) && !in_place_is_stopped(t);
}

bool in_place_is_stopped(const struct task *t)
{
	return t->wish && t->wish->kind == DESIRED_STOP;
}

bool in_place_has_ended(const struct task *t)
{
	return t->status.run && t->status.run->activity == ACTIVITY_ENDED &&
	       (!in_place_is_pending(t) || in_place_is_stopped(t));
}

bool in_place_is_well(const struct task *t)
{
	const struct task_run *run = t->status.run;

	return t->status.state == TASK_RUNNING &&
	       (!run ||
		(run->activity == ACTIVITY_UP && !run->is_in_hook &&
		 (run->health == HEALTH_STATUS_NONE || run->health == HEALTH_STATUS_HEALTHY)));
}
