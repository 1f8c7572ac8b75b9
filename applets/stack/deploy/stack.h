/* stack.h - the commands of `swarmbox stack`. Pure.
 *
 *	stack.c		deploy rm ls ps services: tables and requests
 *	stack_reading.c	reads the objects that concern a stack
 *	plan.c		computes the requests to the API; renames.c: refuses a second writer
 *	send.c		sends them as one change; remains.c: waits for removed tasks
 *	race.c		explains a deploy that another has overtaken
 *	changes.c	what `diff` prints; config.c: what `config` prints
 *	history.c	history, rollback, --rollback-on-failure
 *	checkout.c	asks git for the commit and the tracked files
 *	merge.c		makes one tree of several files; extend.c: include, extends
 *	load.c		compose files: tables, messages; each section has its own file
 *	dotenv.c	env files as Compose reads them; api_names.c: Compose's names
 *	import.c	`swarmbox import-swarm`; unload.c: converts its services to compose files
 */
#ifndef SB_STACK_STACK_H
#define SB_STACK_STACK_H
#include "applets/lib/cli/cli.h"
#include "applets/stack/deploy/checkout.h"
#include "applets/stack/deploy/commands.h"
#include "applets/stack/deploy/plan.h"

enum {
	STACK_GONE_MS = 60000,	/* for `rm`: how long to wait for tasks to end; grace periods are 10
				 * s */
	STACK_SILENT_MS = 2000,	/* for `rm`: then it says what it waits for */
};

/* The steps of a deploy and a removal, for `swarmbox compose`. */

struct stack_deploy {
	int prunes;
	int rolls_back;	/* --rollback-on-failure */
	const char *routes;	/* "keep" or "end" the working routes; NULL: only warn */
	const char *files;	/* versions of writable folders (tracked.h), as lines; or NULL */
	int is_interim;	/* a step before the real deploy: it makes no revision */
	struct checkout checkout;	/* whose commit the revision names; may be empty */
	const char *message;	/* --message, or NULL */
	/* Completes the stack for the swarm's state; may be NULL. It runs again if another client
	 * changes that state meanwhile. 0, or an error with msg. */
	int (*prepare)(struct cli *cli, const struct stack *stack, const struct plan_state *state,
		       struct errmsg *msg);
	/* Returns the query with the login for an image as registry_auth_query; may be NULL. */
	int (*login)(struct cli *cli, const char *image, const char **query, struct errmsg *msg);
};
/* The next three print their messages, and return an exit status. */
int stack_deploy(struct cli *cli, const struct stack *stack, const struct stack_deploy *how,
		 struct plan *plan);
/* Removes the networks, secrets and configs that only earlier files of the stack had. What is still
 * in use remains. */
int stack_prune(struct cli *cli, const struct stack *stack);

/* What a command has removed. */
struct stack_removal {
	const char *stack;
	struct strings services;	/* ids */
	/* struct task, read before the removal: those of the services, and of dropped replicas. The
	 * managers forget a task before its node has removed the container. */
	struct list tasks;
};
/* Returns the stack's tasks (struct task), or none after an error, which must stop no removal. */
struct list stack_removal_read_tasks(struct cli *cli, const char *stack);
/* Returns the removal of these services, with those of these tasks that are theirs. */
struct stack_removal stack_removal_of(struct arena *a, const char *stack, struct strings services,
				      const struct list *tasks);
/* Adds a copy of the task, which borrows its members. */
void stack_removal_add(struct arena *a, struct stack_removal *r, const struct task *t);
/* Waits until the tasks and their containers are gone. It names the hosts that are down or silent,
 * and does not wait for them. Ctrl-C ends only the waiting. Returns an exit status. */
int stack_wait_until_gone(struct cli *cli, const struct stack_removal *r);
#endif
