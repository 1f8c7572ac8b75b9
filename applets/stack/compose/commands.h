/* commands.h - commands about a project's services. Pure. Each returns its exit status.
 *
 *	compose_start_stop.c	stop, start, restart, wait, rm; create and scale, which are kinds of `up`
 *	compose_run.c		makes a one-off service; one_off_task.c: connects the user with its task
 *	one_off_deployed.c	prepares that service without a checkout
 *	compose_build_pull_push.c	build, pull, push
 *	compose_ls.c	ls, volumes, version
 *	rollback_preview.c	a dry rollback
 *	stale_files.c		delivers the checkout's changed files with a start or restart
 *
 * The task of `run` gets the checkout's present files. docs/reference/projects.md has the rules
 * that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_COMMANDS_H
#define SB_APPLETS_STACK_COMPOSE_COMMANDS_H
#include "applets/stack/compose/private.h"

struct states_options {
	int no_deps, wait, downs, force, stops, volumes;
	struct option_number timeout, wait_timeout;
};

/* Runs `up`, and then names the changed files that --no-recreate has held back. */
int compose_up_run(struct cli *cli);
int compose_stop_run(struct cli *cli);
int compose_start_run(struct cli *cli);
int compose_restart_run(struct cli *cli);
int compose_wait_run(struct cli *cli);
int compose_rm_run(struct cli *cli);
/* These two have struct up_options. */
int compose_create_run(struct cli *cli);
int compose_scale_run(struct cli *cli);

struct one_off_options {
	struct up_options up; /* first, so that the rows of `up` fit */
	struct strings env, env_files, labels, volumes, ports, cap_add, cap_drop;
	const char *name, *user, *working_dir, *entrypoint;
	int removes, interactive, tty, no_tty, uses_aliases, has_service_ports, quiet;
};

int compose_run_one_off(struct cli *cli);
/* Makes a member from deployed_load fit for `run`: gives it anonymous volumes of its own, and the
 * command's options. typed: as in struct stack_source. 0, or an error with msg; ERR_UNSUPPORTED: an
 * option needs the checkout. */
int one_off_deployed_prepare(struct project *p, struct declared_service *m, struct slice typed,
			     struct errmsg *msg);
/* Creates the one-off member's service by `stack`, starts its task, and unless that is detached,
 * passes input, output and signals on until its end. */
int one_off_task_follow(struct project *p, const struct declared_service *m,
			const struct stack *stack);

struct registry_options {
	int quiet, with_dependencies, forgives, skips_buildable, unused;
	struct option_number policy; /* enum stack_pull */
};

int compose_pull_run(struct cli *cli);
int compose_push_run(struct cli *cli);
int compose_build_run(struct cli *cli); /* with struct build_options */

struct overview_options {
	struct rows_options rows;
	int all, is_short;
};

int compose_ls_run(struct cli *cli);
int compose_volumes_run(struct cli *cli);
int compose_version_run(struct cli *cli);
/* Prints a list. as_array: JSON is one array, not an object in each line. */
int compose_ls_print(struct cli *cli, const struct rows *rows, enum rows_form form, int as_array);

struct stale_files;
/* Compares the files of these services (const struct service *) with the checkout's. The result is
 * in the command's arena, and borrows both arguments. */
struct stale_files *stale_files_find(const struct project *p, const struct list *services,
				     enum desired_action kind);
/* Only warns of each service that keeps a changed file. */
void stale_files_warn(const struct project *p, const struct list *services);
/* Sends the changed files that Compose would show after a restart, if this checkout has deployed
 * them. Gives the ids that the wishes must renew, if any. 0, or an error with msg. */
int stale_files_send(struct stale_files *x, struct strings *renewed, struct errmsg *msg);
/* After the wishes, names each service that keeps another version of a file; without the checkout's
 * files, each service with secrets. Returns the exit status: a failure if Compose would have shown
 * the new version. */
int stale_files_report(struct stale_files *x);
#endif
