/* dependency_order.h - stops, starts or restarts services in the order of depends_on. Pure.
 *
 * The problem. The managers accept a stop or a start for a service, and store it as its containers'
 * desired state (model/in_place.h). But Compose also starts each service only after those that it
 * depends on, and stops it before them.
 *
 * The design. Each service has an entry, and each step reads the tasks once. An entry waits for its
 * forerunners, the services that must go first, and for their conditions. Then its request is sent,
 * and its tasks carry it out. Services whose turn comes in the same step share one request. A sent
 * request stays in effect even if this command ends. Errors are as in project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_DEPENDENCY_ORDER_H
#include "applets/lib/cli/waiting.h"
#include "applets/stack/compose/project/project.h"

struct dependency_order {
	struct project *project;
	enum desired_action kind;
	struct option_number timeout; /* seconds until a container is killed */
	uint64_t limit_ms; /* time limit of dependency_order_finish, or 0 for none */
	int is_silent; /* prints no progress */
	int is_final; /* a stop does not wait for tasks that have no container yet */
	/* the services are removed next, so an unreachable node is no error */
	bool precedes_removal;
	int is_temporary; /* a reboot cancels the stop, because the command will not finish then */
	/* If set, dependency_order_finish continues after a service has failed, with the services
	 * that do not depend on it. It prints the skipped services and the earlier errors, and
	 * returns the last error. */
	bool goes_on;
	struct strings renewed; /* ids of the secrets and configs that a start or restart renews */
	struct list entries; /* private, at first zero */
	struct strings failures; /* the errors that goes_on has postponed; callers may read them */
	uint64_t begin_ms; /* private */
};

/* Returns true if the service supports stop and start requests: it restarts in place, or is a
 * job. */
bool dependency_order_applies_to(const struct service *s);
/* Adds a stored service. If dependency_order_applies_to is false, it is stopped by scaling to 0. */
void dependency_order_add(struct dependency_order *order, const struct service *s);
/* Returns true if the service was added, and its request has yet to be carried out. */
bool dependency_order_is_open(const struct dependency_order *order, const struct service *s);
/* Sends the requests whose turn has come. Returns 1 when all are carried out, and 0 if more steps
 * are needed. Returns an error if a start or a dependency has failed, a task has waited for a node
 * for a minute, or a stop cannot reach a node. */
[[nodiscard]] int dependency_order_step(struct dependency_order *order, struct errmsg *msg);
/* Calls dependency_order_step until all is done. Returns ERR_UNAVAILABLE after Ctrl-C. */
[[nodiscard]] int dependency_order_finish(struct dependency_order *order, struct errmsg *msg);
/* Returns true, with msg, if a chosen dependency has failed a condition that service s requires.
 * `entry` is that dependency's item in the start order of s: "NAME" or "NAME:completed". */
bool dependency_order_is_hopeless(const struct project *p, const struct service *s,
				  const char *entry, const struct list *tasks, struct errmsg *msg);
#endif
