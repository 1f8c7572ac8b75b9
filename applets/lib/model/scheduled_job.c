/* Implements scheduled_job.h. */
#include "applets/lib/model/scheduled_job.h"
#include "applets/lib/model/settings.h"

/* Returns true if p is NULL, or equals Docker's default policy including its delay. A `restart:
 * always` from `docker stack deploy` has no delay, and so counts as the user's choice. */
static bool is_default_restart_policy(const struct restart_policy *p)
{
	if (!p)
		return true;
	return p->condition == RESTART_ANY && !p->max_attempts && (!p->window || !*p->window) &&
	       p->delay && *p->delay == RESTART_DELAY_DEFAULT;
}

bool scheduled_job_has_one_attempt(const struct service_spec *spec)
{
	return (spec->mode.replicated_job || spec->mode.global_job) &&
	       is_default_restart_policy(spec->task_template.restart_policy) &&
	       settings_of_service(spec).schedule.is_set;
}

void scheduled_job_keep_policy(struct service_spec *spec)
{
	if (spec->task_template.restart_policy && scheduled_job_has_one_attempt(spec))
		spec->task_template.restart_policy->condition = RESTART_ON_FAILURE;
}
