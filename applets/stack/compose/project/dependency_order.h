/* dependency_order.h - stops, starts or restarts services in the order of depends_on. Pure.
 *
 * The managers store each wish (model/in_place.h), so it holds without this command. Services that
 * do not depend on each other go in one request. Errors are as in private.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#include "applets/lib/cli/waiting.h"
#include "applets/stack/compose/private.h"

struct dependency_order {
	struct project *project;
	enum desired_action kind;
	struct option_number timeout; /* seconds until the kill */
	uint64_t limit_ms; /* for dependency_order_finish; 0: none */
	int is_silent; /* prints no progress */
	int is_final; /* does not wait for tasks that have no container yet */
	int is_temporary; /* a stop that a reboot ends, because the command will not finish then */
	/* After a service has failed, dependency_order_finish goes on with those that do not need it. It
	 * prints the others' names and the earlier errors, and returns the last error. */
	bool goes_on;
	struct strings renewed; /* ids of the secrets and configs that a start or restart renews */
	struct list entries; /* private, at first zero */
	struct strings failures; /* private: the errors that goes_on has put off */
	uint64_t begin_ms; /* private */
	uint32_t at_once; /* private: how many services the managers take in one request */
};

/* Returns 1 if the managers take wishes for the service: it restarts in place, or is a job. */
int dependency_order_applies_to(const struct service *s);
/* Adds a stored service. If wishes do not apply to it, it stops by scaling to 0. */
void dependency_order_add(struct dependency_order *w, const struct service *s);
/* Returns 1 if the service was added, and its wish has yet to be carried out. */
int dependency_order_is_open(const struct dependency_order *w, const struct service *s);
/* Sends the wishes whose turn has come. Returns 1 when all are carried out, else 0 or an error:
 * a start has failed, a dependency has, or a task has waited for a node for a minute. */
int dependency_order_step(struct dependency_order *w, struct errmsg *msg);
/* Steps until the end. Ctrl-C gives ERR_UNAVAILABLE. */
int dependency_order_finish(struct dependency_order *w, struct errmsg *msg);
/* Returns 1 if the first service starts after the second. */
int project_depends_on(const struct service *s, const struct service *other);
/* Returns true if the first service asks for a restart whenever the second gets one. */
bool project_restarts_with(const struct service *s, const struct service *other);
/* Returns 1 if a wish has stopped the service. s may be NULL. */
int project_is_stopped(const struct service *s);
/* For a service that a command would start as it is stored. Returns true, with a warning, if a
 * rollback has settled it and it is not among the keys that the user has named. */
bool project_pass_over_settled(const struct project *p, const struct service *s,
			       const struct strings *keys);
/* Returns 1 if the task neither runs nor will by itself. */
int project_is_resting(const struct task *t);
/* Returns 1 if that is true of all the service's tasks among these (struct task). */
int project_all_rest(const struct service *s, const struct list *tasks);
/* Returns 1 if only a wish starts the replica of t, and t has no successor among these tasks. Also
 * if its start was refused: a wish tries again at once, and tells the result. */
int project_awaits_start(const struct task *t, const struct list *tasks);
/* Returns the exit status of the task's last end; 1 if it has failed without one. */
int project_exit_code(const struct task *t);
/* Sets a replicated service's replicas, and changes nothing else. */
int project_scale(struct cli *cli, const struct service *s, uint64_t replicas, struct errmsg *msg);
/* 0, or ERR_IO with msg if a hook has failed at the task's last start or stop. */
int project_check_hooks(const struct project *p, const struct service *s, const struct task *t,
			struct errmsg *msg);
/* Returns 1, with msg, if a chosen member has failed a condition that the service requires. entry:
 * of its start order. */
int dependency_order_is_hopeless(const struct project *p, const struct service *s,
				 const char *entry, const struct list *tasks, struct errmsg *msg);
#endif
