/* Decides whether a task stays down until a user starts it. Implements the part of in_place.h that
 * depends on task.c; task.c itself depends on in_place.c. */
#include "applets/lib/model/task.h"

bool in_place_is_cut_short(const struct task *t)
{
	if (task_is_active(t) || task_ended_by_itself(t))
		return false;
	return t->status.state >= TASK_ASSIGNED && !t->replaces && in_place_never_repeats(&t->spec);
}

bool in_place_is_at_rest(const struct task *t)
{
	/* Jobs are excluded, because their next run starts without a user. */
	if (!t->job_iteration && in_place_is_cut_short(t))
		return true;
	return in_place_is_stopped(t) || in_place_has_ended(t) ||
	       (t->status.run && t->status.run->stays_stopped && !in_place_is_pending(t));
}
