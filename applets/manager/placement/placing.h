/* placing.h - which nodes can take a task, and which node is the best, in one pass. Pure.
 *
 * Follows the filters and the order of swarmkit's scheduler.
 * A group is the tasks of one service with the same spec: the nodes are rated once for each group,
 * and every placement updates the ratings. (This is not the group of state/group.h.)
 *
 * This folder writes nothing, and calls only pass/ and state/. orchestrate/schedule.c assigns the
 * tasks; volumes/pinning.c chooses the node for a task that is bound to a volume.
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_PLACING_H
#define SB_APPLETS_MANAGER_PLACEMENT_PLACING_H
#include "applets/manager/pass/pass.h"
#include "applets/manager/placement/constraint.h"

/* A node where this many tasks of the group failed within the window is chosen last, but before
 * one with an unfit disk. */
enum { FAILURES_MAX = 5 };
enum { FAILED_NODES_MAX = 16 };	/* a task remembers the last ones */
#define FAILURES_WINDOW_NS (300 * SECOND_NS)

/* Why a node cannot take a task, in the order of the checks. */
enum filter {
	FILTER_CLOSED, FILTER_CPU, FILTER_MEMORY, FILTER_GENERIC, FILTER_PLUGIN, FILTER_CONSTRAINT,
	FILTER_PLATFORM, FILTER_LEVEL, FILTER_NEEDS, FILTER_HOST_PORT, FILTER_MAX_REPLICAS,
	FILTER_NONE,
};

/* The nodes with equal values for the labels of the first placement preferences. */
struct branch {
	uint32_t tasks;			/* active tasks of the group's service */
	const struct candidate *best;	/* for the caller's use; at first NULL */
};

struct candidate {
	const struct node *node;
	struct node_load load;		/* with the placements of this pass */
	int has_claims;			/* private: placing.claims covers this node */
	/* For the current group: */
	uint32_t of_service;		/* active tasks of its service that stay */
	uint32_t leaving;		/* those that run only until a new task has started */
	uint32_t failures;
	int has_unfit_disk;		/* as in its description */
	enum filter unfit;		/* a reason that no placement changes */
	const char *missing;		/* for FILTER_NEEDS: the device or runtime */
	enum filter filter;		/* the first reason of any kind */
	struct branch **branches;	/* one for each placement preference */
};

/* Why a node cannot take another service's task: as in struct candidate. */
struct unfitness {
	enum filter filter;
	const char *missing;
};

struct placing {
	struct pass *turn;
	struct candidate *nodes;	/* sorted by id */
	uint32_t node_count;
	const struct task *group;	/* a task of the current group */
	struct spread spread;		/* its placement preferences */
	const struct candidate *source;	/* has the sources of its sent binds; may be NULL */
	uint64_t looks;			/* work so far: how often a node was rated or compared */
	struct map claims;		/* private: "node id/port or resource" -> amount in use */
	/* private: a tournament. [node_count + i] is node i if that node fits; [i] is the better of
	 * [2 * i] and [2 * i + 1] */
	struct candidate **winners;
};

/* Lists the nodes, in the pass's arena. */
void placing_init(struct placing *p, struct pass *turn);
void placing_done(struct placing *p);
/* Rates the nodes for the group of t, which is borrowed. */
void placing_group(struct placing *p, const struct task *t);
/* Rates the nodes again for the next task of the group. They must also fit `whole`, and have
 * FILTER_NONE in `unfit`, which has a value for each node; these two may be NULL. only: the one
 * node that may get the task, or NULL. */
void placing_narrow(struct placing *p, const struct task *whole, const struct unfitness *unfit,
		    const struct candidate *only);
/* Returns the node with this id, or NULL. id may be NULL. */
struct candidate *placing_find(const struct placing *p, const char *id);
/* Returns the best node that fits, or NULL. */
struct candidate *placing_best(const struct placing *p);
/* Returns 1 if the node fits, and the scheduler has no reason to avoid it. c may be NULL. */
int placing_is_usable(const struct candidate *c);
/* Returns 1 if a is a better node than b. */
int placing_is_better(const struct placing *p, const struct candidate *a,
		      const struct candidate *b);
/* Lets the ports, reservations and replica of a task of the group's service count as free; a call
 * with is_free 0 must follow. */
void placing_count_as_free(struct placing *p, const struct task *old, int is_free);
/* Counts a task of the group on this node, and sets its node_id and generic_resources. */
void placing_assign(struct placing *p, struct candidate *c, struct task *t);
/* Returns the `failures` of t, a new task that follows `last`; in the pass's arena. */
struct list placing_pass_failures(struct pass *turn, const struct task *last, const struct task *t);
/* Returns "no suitable node (...; ...)" with the reasons of count nodes, the most frequent reason
 * first; in the pass's arena. */
const char *placing_explain(const struct placing *p, const struct candidate *nodes, uint32_t count);
/* Returns those of the reasons that have a code (enum cause). */
uint64_t placing_causes(const struct candidate *nodes, uint32_t count);
#endif
