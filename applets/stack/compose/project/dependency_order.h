/* dependency_order.h - stops, starts or restarts services in the order of depends_on. Pure.
 *
 * The managers store each wish (model/in_place.h), so it holds without this command. Services that
 * do not depend on each other go in one request. Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#include "applets/lib/cli/waiting.h"
#include "applets/stack/compose/project/project.h"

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
/* Returns 1, with msg, if a chosen member has failed a condition that the service requires. entry:
 * of its start order. */
int dependency_order_is_hopeless(const struct project *p, const struct service *s,
				 const char *entry, const struct list *tasks, struct errmsg *msg);
#endif
