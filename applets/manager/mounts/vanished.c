/* Implements vanished.h. */
#include "applets/manager/mounts/vanished.h"

bool vanished_is_holder(const struct volume_holder *h)
{
	return volume_is_missing(h) && (slice_is(slice_of(h->err), VANISHED_GONE) ||
					slice_is(slice_of(h->err), VANISHED_BARE));
}

bool vanished_is_task(const struct volume *v, const struct task *t)
{
	const struct volume_holder *home = volume_home(v);
	const struct task_run *run = t->status.run;

	return vanished_is_holder(home) && slice_is(slice_of(t->node_id), home->node_id) &&
	       task_is_active(t) && t->status.state == TASK_RUNNING &&
	       (!run || run->activity == ACTIVITY_UP || run->activity == ACTIVITY_PAUSED);
}

const struct task *vanished_find_task(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(s, v->meta.id, &it);

	while (t && !vanished_is_task(v, t))
		t = state_tasks_next(&it);
	return t;
}
