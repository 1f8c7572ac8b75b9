/* Implements settled_one_off.h. */
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/pass/current_task.h"
#include "applets/manager/state/revisions.h"
#include "applets/lib/model/settings.h"

/* Excludes a service that the undone release has turned into a server or a scheduled job, because
 * that must still work. */
bool settled_one_off_applies(const struct state *state, const struct service *s)
{
	if (!task_may_succeed(s) || !revisions_spare(state, s))
		return false;
	return !settings_of_service(&s->spec).schedule.is_set;
}

const struct task *settled_one_off_find_unfinished(const struct state *state,
						   const struct service *s)
{
	struct state_tasks it;

	if (!settled_one_off_applies(state, s))
		return NULL;
	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (task_has_succeeded(t) || !task_is_of_run(s, t))
			continue;
		if (current_task_slot(state, t).newest == t)
			return t;
	}
	return NULL;
}
