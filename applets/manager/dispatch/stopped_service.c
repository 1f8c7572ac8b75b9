/* Implements stopped_service.h. A service's desired state is copied to its tasks in a later pass,
 * so the newer of the service's and the task's desired states applies. */
#include "applets/manager/dispatch/stopped_service.h"

static bool is_lasting_stop(const struct desired_container *desired)
{
	return desired && desired->kind == DESIRED_STOP && !desired->is_temporary;
}

static bool is_replica_stopped(const struct service *s, const struct task *t)
{
	const struct desired_container *desired = in_place_newer_state(t->wish, s->wish);
	const struct task_run *run = t->status.run;

	if (desired && desired->kind == DESIRED_STOP)
		return is_lasting_stop(desired);
	/* `docker stop` has stopped the container, and no start has been ordered since. */
	return run && run->stays_stopped && (!desired || run->fulfilled >= desired->serial);
}

bool stopped_service_is(const struct state *state, const struct service *s)
{
	const struct replicated_mode *mode = s->spec.mode.replicated;
	bool has_replica = false;
	struct state_tasks it;

	if (mode && mode->replicas && !*mode->replicas)
		return true;
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t))
			continue;
		if (!is_replica_stopped(s, t))
			return false;
		has_replica = true;
	}
	return has_replica || is_lasting_stop(s->wish);
}
