/* group_placing.h - narrows the choice of nodes for a task in a sidecar group. Pure.
 *
 * A group is a service and its sidecars, which must share a node; each of these services is a
 * member. group_tasks.h explains the other terms. A new member gets the group's number of replicas,
 * and autoscaling of one member changes all.
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_PLACING_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_PLACING_H
#include "applets/manager/placement/placing.h"
#include "applets/manager/orchestrate/group_tasks.h"

/* What the other services of a task's sidecar group need from a node. */
struct group_needs {
	struct group_view *view; /* NULL: the service belongs to no group */
	struct task whole; /* a dummy task with the reservations and host ports of all members */
	struct unfitness *unfit; /* for each node, why it does not fit the other members */
};

/* Rates the nodes for the other services of t's sidecar group. The caller must then call
 * placing_group for t. */
struct group_needs group_placing_begin(struct placing *all, const struct task *t);

struct group_choice {
	int may_place; /* the candidates have been narrowed to the nodes that t may use */
	/* With may_place, a prefix for the reason why no node fits. Otherwise the reason why t
	 * waits, or NULL if the next pass decides. */
	const char *why;
	uint64_t causes;
	struct candidate *anchor; /* the only node that t may get, or NULL */
};

/* Decides where t, a task of a sidecar group, may run. Sets t->owners to the tasks whose namespaces
 * or volumes t shares. */
struct group_choice group_placing_narrow(struct placing *all, const struct group_needs *needs,
					 struct task *t);
/* Works like group_placing_narrow for a replacement task that is prepared while the old task still
 * runs. It predicts the group's node, and does not set t->owners. */
struct group_choice group_placing_foresee(struct placing *all, const struct group_needs *needs,
					  const struct task *t);
/* Reserves room on the node for the other services of t's sidecar group. Call it before
 * placing_assign if the group has no node yet (group_choice has no anchor). */
void group_placing_reserve(const struct group_needs *needs, const struct task *t,
			   struct candidate *c);
#endif
