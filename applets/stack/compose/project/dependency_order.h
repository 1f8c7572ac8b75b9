/* dependency_order.h - stops, starts or restarts services in the order of depends_on. Pure.
 *
 * The problem. The managers take a stop or a start for a service, and store it as its containers'
 * desired state (model/in_place.h). But Compose also starts each service only after those that it
 * depends on, and stops it before them.
 *
 * The design. Each service has an entry, and each step reads the tasks once. An entry waits for its
 * forerunners and their conditions; then its request is sent, and then its tasks carry that out.
 * Services whose turn comes in the same step go in one request. What was sent holds without this
 * command. Errors are as in project.h.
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
	bool precedes_removal; /* a stop that misses an absent node is no error */
	int is_temporary; /* a stop that a reboot ends, because the command will not finish then */
	/* After a service has failed, dependency_order_finish goes on with those that do not need
	 * it. It prints the others' names and the earlier errors, and returns the last error. */
	bool goes_on;
	struct strings renewed; /* ids of the secrets and configs that a start or restart renews */
	struct list entries; /* private, at first zero */
	struct strings failures; /* read: the errors that goes_on has put off */
	uint64_t begin_ms; /* private */
};

/* Returns 1 if the managers take stops and starts for the service: it restarts in place, or is a
 * job. */
int dependency_order_applies_to(const struct service *s);
/* Adds a stored service. Unless dependency_order_applies_to it, it stops by scaling to 0. */
void dependency_order_add(struct dependency_order *w, const struct service *s);
/* Returns 1 if the service was added, and its request has yet to be carried out. */
int dependency_order_is_open(const struct dependency_order *w, const struct service *s);
/* Sends the requests whose turn has come. Returns 1 when all are carried out, else 0 or an error:
 * a start has failed, a dependency has, a task has waited for a node for a minute, or a stop
 * cannot reach a node. */
[[nodiscard]] int dependency_order_step(struct dependency_order *w, struct errmsg *msg);
/* Steps until the end. Ctrl-C gives ERR_UNAVAILABLE. */
[[nodiscard]] int dependency_order_finish(struct dependency_order *w, struct errmsg *msg);
/* Returns 1, with msg, if a chosen service has failed a condition that the service requires. entry:
 * of its start order. */
int dependency_order_is_hopeless(const struct project *p, const struct service *s,
				 const char *entry, const struct list *tasks, struct errmsg *msg);
#endif
