/* Implements current_task.h. */
#include "applets/manager/pass/current_task.h"

struct condition current_task_slot(const struct state *state, const struct task *t)
{
	struct condition c = { 0 };
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(state, t->service_id, &it); o;
	     o = state_tasks_next(&it))
		if (condition_shares_slot(o, t))
			condition_add_to_slot(&c, o, 0);
	return c;
}

const struct task *current_task_newest(const struct state *state, const char *service_id,
				       bool (*fits)(const struct state *, const struct task *))
{
	const struct task *found = NULL;
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, service_id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!condition_is_newer(t, found) || (fits && !fits(state, t)))
			continue;
		const struct task *current = current_task_slot(state, t).current;
		const int needs_stand_in = !current || (fits && !fits(state, current));

		if (t == current || (needs_stand_in && !task_is_active(t)))
			found = t;
	}
	return found;
}
