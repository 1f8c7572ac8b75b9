/* scheduled_job.h - how many attempts a run of a scheduled job gets. Pure.
 *
 * The problem: Docker's default restart policy repeats a failed task without end, although the
 * schedule starts the job again anyway. And a spec does not show who has chosen its policy: clients
 * read the default with `insertDefaults`, and send it back.
 *
 * So a scheduled job whose policy is absent, or equal to that default, gets one attempt for each
 * run. The stored spec stays as it was sent, so the rule comes and goes with the schedule.
 */
#ifndef SB_MODEL_SCHEDULED_JOB_H
#define SB_MODEL_SCHEDULED_JOB_H
#include "applets/lib/model/service.h"

/* Returns true if the spec has a schedule, and no restart policy but Docker's default. */
bool scheduled_job_has_one_attempt(const struct service_spec *spec);
/* For a client whose user has written the spec's restart policy: if the managers would take that
 * policy for the default, sets the condition "on-failure", which means the same for a job. */
void scheduled_job_keep_policy(struct service_spec *spec);
#endif
