/* one_off.h - `compose run`: a service of its own, with one task. Pure.
 *
 *	compose_run.c		makes that service, as `up` would
 *	one_off_deployed.c	makes it of the deployed service, for a command without a checkout
 *	earlier_jobs.c		first runs the jobs on which a job depends
 *	kept_dependencies.c	says which deployed dependencies differ from their files
 *	one_off_task.c		connects the user with its task
 *
 * The task gets the checkout's present settings, but no deployed service changes. So in the
 * project's folder on the hosts, it sees the files of the last `up`.
 * docs/reference/projects.md has the rules.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_RUN_ONE_OFF_H
#define SB_APPLETS_STACK_COMPOSE_RUN_ONE_OFF_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

struct one_off_options {
	struct up_options up; /* must be first, so that the option table of `up` applies */
	struct strings env, env_files, labels, volumes, ports, cap_add, cap_drop;
	const char *name, *user, *working_dir, *entrypoint;
	int removes, interactive, tty, no_tty, uses_aliases, has_service_ports, quiet;
	bool is_earlier_job; /* another job depends on it, so all its output goes to stderr */
};

/* Runs the command, and returns its exit status. */
[[nodiscard]] int compose_run_one_off(struct cli *cli);
/* Prepares a service from deployed_load for `run`: gives it its own anonymous volumes, and the
 * command's options. `typed` is as in struct stack_source. Returns 0, or an error with msg:
 * ERR_UNSUPPORTED if an option needs the checkout. */
[[nodiscard]] int one_off_deployed_prepare(struct project *p, struct declared_service *d,
					   struct slice typed, struct errmsg *msg);
/* Refuses a job with `manual: false`, and runs the jobs on which d depends. Prints its errors, and
 * returns an exit status. */
[[nodiscard]] int one_off_run_earlier_jobs(struct project *p, const struct declared_service *d);
/* After up_deploy: warns of each dependency that `up` would change, and that `run` has kept. */
void one_off_tell_of_dependencies(const struct project *p);
/* Creates the one-off service by deploying `stack`, and starts its task. Unless the command is
 * detached, it passes input, output and signals on until the task ends. */
[[nodiscard]] int one_off_task_follow(struct project *p, const struct declared_service *d,
				      const struct stack *stack);
#endif
