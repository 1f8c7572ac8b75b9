/* group_placing.h - narrows the nodes for a task of a group (group_tasks.h). Pure.
 *
 * A new member gets the group's number of replicas, and autoscaling of one member changes all.
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_PLACING_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_GROUP_PLACING_H
#include "applets/manager/placement/placing.h"
#include "applets/manager/orchestrate/group_tasks.h"

/* What the other members need from a node. */
struct group_needs {
	struct group_view *view; /* NULL: the service belongs to no group */
	struct task whole; /* has the reservations and host ports of all members */
	struct unfitness *unfit; /* for each node */
};

/* Rates the nodes for the other members of t's group; placing_group for t must follow. */
struct group_needs group_placing_begin(struct placing *all, const struct task *t);

struct group_choice {
	int may_place; /* only nodes that t may get are left */
	const char *why; /* with may_place: precedes the reason why no node fits. Else: why t
			  * waits, or NULL if the next pass decides */
	uint64_t causes;
	struct candidate *anchor; /* the only node that t may get, or NULL */
};

/* Decides where t may run, and sets its owners. */
struct group_choice group_placing_narrow(struct placing *all, const struct group_needs *needs,
					 struct task *t);
/* The same for a staged task, which gets no owners: it foresees where its place will be. */
struct group_choice group_placing_foresee(struct placing *all, const struct group_needs *needs,
					  const struct task *t);
/* Before placing_assign of a task without an anchor: keeps room for the other members. */
void group_placing_reserve(const struct group_needs *needs, const struct task *t,
			   struct candidate *c);
#endif
