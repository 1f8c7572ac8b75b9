/* Tells whether only a user starts a task again. Implements the part of in_place.h that needs
 * task.c, which calls the other part. */
#include "applets/lib/model/task.h"

bool in_place_is_cut_short(const struct task *t)
{
	if (task_is_active(t) || task_ended_by_itself(t))
		return false;
	return t->status.state >= TASK_ASSIGNED && !t->replaces && in_place_never_repeats(&t->spec);
}

bool in_place_is_at_rest(const struct task *t)
{
	/* A job's next run needs no user. */
	if (!t->job_iteration && in_place_is_cut_short(t))
		return true;
	return in_place_is_stopped(t) || in_place_has_ended(t) ||
	       (t->status.run && t->status.run->stays_stopped && !in_place_is_pending(t));
}
