/* job_keys.h - loads what a job has beyond a service (compose-spec, jobs.md). Pure.
 *
 * A job with a schedule becomes a replicated job with the labels of model/schedule.h, exactly as if
 * the file had those labels. A job without a schedule is loaded like a service, but no command
 * deploys it: only `compose run` uses its spec.
 *
 * Each function returns 0, or an error with l->msg.
 */
#ifndef SB_STACK_LOAD_JOB_KEYS_H
#define SB_STACK_LOAD_JOB_KEYS_H

struct loader;
struct service_spec;
struct yaml;

/* Checks the merged tree before job_tree_join: the names of jobs and services must differ, and each
 * of them must have only the keys of its kind. */
[[nodiscard]] int job_keys_check(struct loader *l, const struct yaml *root);
/* Gives a job's spec its mode and labels. Does nothing for a service. */
[[nodiscard]] int job_keys_load(struct loader *l, const struct yaml *node,
				struct service_spec *spec);
/* After order_load: moves the dependencies on jobs from the start order, which the managers keep,
 * to PROJECT_JOBS_FIRST_LABEL. Refuses a service that depends on a job. */
[[nodiscard]] int job_keys_link(struct loader *l, const struct yaml *services);
#endif
