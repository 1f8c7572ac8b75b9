/* project_jobs.h - handles the entries of `jobs` among a project's services. Pure.
 *
 * `up` deploys a job that has a schedule. A manual job has no schedule, and exists only while `run`
 * runs it. Errors are as in project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_JOBS_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_JOBS_H
#include "applets/stack/compose/project/project.h"

/* Returns true for a job with a schedule, whether `jobs` or labels have given it. */
bool project_jobs_is_scheduled(const struct declared_service *d);
/* Returns true for a manual job of the files. */
bool project_jobs_is_manual(const struct declared_service *d);
/* Returns true if no service and no scheduled job of the files has this stored service's name. */
bool project_jobs_is_undeclared(const struct project *p, const struct service *s);
/* Refuses a key of a manual job, unless the swarm still has a service with that key. */
[[nodiscard]] int project_jobs_refuse_manual(const struct project *p, const struct strings *keys,
					     struct errmsg *msg);
/* Prepares a deploy, after project_choose: leaves out all manual jobs except `one_off`, which may
 * be NULL, and checks the time zones of the other jobs. */
[[nodiscard]] int project_jobs_choose(struct project *p, const struct strings *keys,
				      const struct declared_service *one_off, struct errmsg *msg);

/* A job that `run` runs before another. */
struct earlier_job {
	const char *key;
	bool needs_success; /* the condition is service_completed_successfully */
	bool is_optional; /* `required: false` */
};

/* Returns the jobs (struct earlier_job) on which this one depends directly. */
struct list project_jobs_list_earlier(const struct project *p, const struct declared_service *d);
#endif
