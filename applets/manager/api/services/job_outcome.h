/* job_outcome.h - how a job or a one-off service has last ended, and when it runs next. Pure.
 *
 * The lists of services, `compose ps`, `health` and the page all use this module. The report is
 * computed from the service and its tasks, and is not stored.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_JOB_OUTCOME_H
#define SB_APPLETS_MANAGER_API_SERVICES_JOB_OUTCOME_H
#include "applets/manager/api/api.h"

enum job_state {
	JOB_STATE_NONE, /* the service is no job, and has not finished: there is no report */
	JOB_STATE_IDLE,
	JOB_STATE_PENDING, /* a run has begun, but none of its containers runs */
	JOB_STATE_RUNNING,
	JOB_STATE_SUSPENDED, /* a user has stopped the job, and so its schedule */
};

enum job_result {
	JOB_RESULT_NONE,
	JOB_RESULT_COMPLETED,
	JOB_RESULT_STOPPED, /* stopped early by a user, an outage, or the next run */
	JOB_RESULT_FAILED, /* a task has failed, and no retry has completed */
};

struct job_outcome {
	enum job_state state;
	/* The last result. During a run, it is that run's failure if there is one, and otherwise
	 * the result of the previous scheduled run. */
	enum job_result result;
	const struct task *task; /* the last task that ended with that result, or NULL; borrowed */
	uint64_t slots,
		completed; /* replicas of the current run: all so far, and the completed ones */
	int64_t next_ns; /* the next scheduled time by the host's clock, in Unix ns, or 0 */
};

struct job_outcome job_outcome_of(const struct api_context *context, const struct service *s);
/* Returns the member "SwarmboxJob" of the API as JSON text, in the API context's arena; or the
 * empty slice for a service without a report. */
struct slice job_outcome_json(const struct api_context *context, const struct service *s);
/* Writes the member "job" of the page's view, unless the service has no report. */
void job_outcome_put_row(const struct api_context *context, const struct service *s,
			 struct json_writer *w);
#endif
