/* verbs.h - commands about a project's services. Pure. Each returns its exit status.
 *
 *	states.c	stop, start, restart, wait, rm; create and scale, which are kinds of `up`
 *	run.c		makes a one-off service; follow.c: connects the user with its task
 *	run_deployed.c	prepares that service without a checkout
 *	registry.c	build, pull, push
 *	overview.c	ls, volumes, version
 *	preview.c	a dry rollback
 *	stale.c		delivers the checkout's changed files with a start or restart
 *
 * The task of `run` gets the checkout's present files. docs/reference/projects.md has the rules
 * that users see.
 */
#ifndef SB_COMPOSE_VERBS_VERBS_H
#define SB_COMPOSE_VERBS_VERBS_H
#include "applets/stack/compose/private.h"

struct states_options {
	int no_deps, wait, downs, force, stops, volumes;
	struct option_number timeout, wait_timeout;
};

/* Runs `up`, and then names the changed files that --no-recreate has held back. */
int states_up(struct cli *cli);
int states_stop(struct cli *cli);
int states_start(struct cli *cli);
int states_restart(struct cli *cli);
int states_wait(struct cli *cli);
int states_remove(struct cli *cli);
/* These two have struct up_options. */
int states_create(struct cli *cli);
int states_scale(struct cli *cli);

struct one_off_options {
	struct up_options up; /* first, so that the rows of `up` fit */
	struct strings env, env_files, labels, volumes, ports, cap_add, cap_drop;
	const char *name, *user, *working_dir, *entrypoint;
	int removes, interactive, tty, no_tty, uses_aliases, has_service_ports, quiet;
};

int run_one_off(struct cli *cli);
/* Makes a member from deployed_load fit for `run`: gives it anonymous volumes of its own, and the
 * command's options. typed: as in struct stack_source. 0, or an error with msg; ERR_UNSUPPORTED: an
 * option needs the checkout. */
int run_deployed_prepare(struct project *p, struct member *m, struct slice typed,
			 struct errmsg *msg);
/* Creates the one-off member's service by `stack`, starts its task, and unless that is detached,
 * passes input, output and signals on until its end. */
int follow_one_off(struct project *p, const struct member *m, const struct stack *stack);

struct registry_options {
	int quiet, with_dependencies, forgives, skips_buildable, unused;
	struct option_number policy; /* enum stack_pull */
};

int registry_pull(struct cli *cli);
int registry_push(struct cli *cli);
int registry_build(struct cli *cli); /* with struct build_options */

struct overview_options {
	struct rows_options rows;
	int all, is_short;
};

int overview_projects(struct cli *cli);
int overview_volumes(struct cli *cli);
int overview_version(struct cli *cli);
/* Prints a list. as_array: JSON is one array, not an object in each line. */
int overview_print(struct cli *cli, const struct rows *rows, enum rows_form form, int as_array);

struct stale;
/* Compares the files of these services (const struct service *) with the checkout's. The result is
 * in the command's arena, and borrows both arguments. */
struct stale *stale_find(const struct project *p, const struct list *services, enum wish_kind kind);
/* Only warns of each service that keeps a changed file. */
void stale_warn(const struct project *p, const struct list *services);
/* Sends the changed files that Compose would show after a restart, if this checkout has deployed
 * them. Gives the ids that the wishes must renew, if any. 0, or an error with msg. */
int stale_send(struct stale *x, struct strings *renewed, struct errmsg *msg);
/* After the wishes, names each service that keeps another version of a file; without the checkout's
 * files, each service with secrets. Returns the exit status: a failure if Compose would have shown
 * the new version. */
int stale_report(struct stale *x);
#endif
