/* scheduled_job.h - how many attempts a run of a scheduled job gets. Pure.
 *
 * Docker's default restart policy repeats a failed task without end, although the schedule starts
 * the job again anyway. A spec does not show whether the user has chosen its policy, because
 * clients read the default with `insertDefaults`, and send it back.
 *
 * So a scheduled job whose policy is absent, or equal to that default, gets one attempt for each
 * run. The stored spec stays as it was sent, so the rule stops applying when the schedule is
 * removed.
 */
#ifndef SB_MODEL_SCHEDULED_JOB_H
#define SB_MODEL_SCHEDULED_JOB_H
#include "applets/lib/model/service.h"

/* Returns true if the spec has a schedule, and no restart policy but Docker's default. */
bool scheduled_job_has_one_attempt(const struct service_spec *spec);
/* Protects a restart policy that the user has written explicitly; for clients. If the managers
 * would mistake the policy for the default, sets the condition "on-failure", which means the same
 * for a job. */
void scheduled_job_keep_policy(struct service_spec *spec);
#endif
