/* constraint.h - a spec's rules for a node: constraints, platforms, preferences, drivers. Pure. */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_CONSTRAINT_H
#define SB_APPLETS_MANAGER_PLACEMENT_CONSTRAINT_H
#include "applets/manager/state/state.h"

/* ---- constraint.c ---- */

/* Returns 0, or ERR_INVALID with msg for an invalid constraint. Unlike Docker, also for a key, a
 * role or an address with which no node can match. */
int constraint_check(const char *text, struct errmsg *msg);
/* Returns 1 if no node can ever meet the constraints of both. Either may be NULL. */
int constraint_excludes(const struct placement *a, const struct placement *b);
/* Returns 1 if the node, which must be in s, meets all constraints. */
int constraints_match(const struct state *s, const struct placement *placement,
		      const struct node *node);
/* Returns 1 if a constraint admits only this node, by its id or its hostname. */
int constraint_names_node(const struct state *s, const struct placement *placement,
			  const struct node *node);
/* Returns 1 if the constraints on node labels admit this node, and no other of the swarm. */
int constraint_labels_single_out(const struct state *s, const struct placement *placement,
				 const struct node *node);
/* Returns 1 if the node has one of the placement's platforms. */
int platforms_match(const struct placement *placement, const struct node *node);

/* ---- spread.c ---- */

enum {
	SPREAD_LEVELS_MAX = 8,	/* placement preferences: room, rack and host are three */
	SPREAD_KEY_MAX = SPREAD_LEVELS_MAX * 65536,	/* labels arrive in messages of some KiB */
};
struct spread {
	uint32_t levels;
	const char *labels[SPREAD_LEVELS_MAX];
	int of_engine[SPREAD_LEVELS_MAX];	/* 1: an engine label; 0: a node label */
};
/* Reads the placement preferences. NULL: no levels. The strings are the placement's. */
void spread_read(const struct placement *placement, struct spread *out);
/* Returns a key for the node's branch: nodes in the same branch have equal values for the label of
 * this level and of all levels above (a missing label is ""). In a. */
struct slice spread_branch(const struct spread *s, uint32_t level, const struct node *n,
			   struct arena *a);

/* ---- plugins.c ---- */

/* Finds the drivers that the task needs from its engine: for volumes, and for its log (NULL: a
 * driver that every engine has). In a. */
void drivers_read(struct arena *a, const struct task_spec *spec, struct strings *volumes,
		  const char **log);
/* Returns 1 if the node's engine has these drivers. */
int drivers_match(const struct strings *volumes, const char *log, const struct node *node);
#endif
