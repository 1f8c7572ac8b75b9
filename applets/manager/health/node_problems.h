/* node_problems.h - the problems that the nodes have reported to this leader. Pure. */
#ifndef SB_APPLETS_MANAGER_HEALTH_NODE_PROBLEMS_H
#define SB_APPLETS_MANAGER_HEALTH_NODE_PROBLEMS_H
#include "applets/lib/model/session.h"

struct api_context;
struct metrics;
struct state;

/* Zeroed at first. */
struct node_problems {
	struct map lists; /* private: node id -> struct problems */
	struct map refusals; /* private: service id -> since when its tasks refuse all clients */
	struct map returns; /* private: id of a node that has just returned -> since when, or 0 */
};

/* A problem in words. Nodes that report the very same problem share a finding. */
struct node_finding {
	enum severity severity;
	const char *kind, *subject;
	const char *node_id; /* of the first node */
	const char *text; /* the nodes, the cause and the remedy */
	const struct problem *problem; /* NULL: the leader has found it */
	struct strings nodes; /* ids of all that report it */
};

/* Forgets all lists. */
void node_problems_done(struct node_problems *p);
/* Replaces the node's list. Its own problems come before the unmanaged containers, if not all
 * fit. */
void node_problems_take(struct node_problems *p, const char *node_id,
			const struct session_problems *report);
void node_problems_forget(struct node_problems *p, const char *node_id);
/* Notes that a node is back after an outage. The probes that have failed meanwhile, its own and
 * those of it, are left out until they have had the time to be repeated. */
void node_problems_note_return(struct node_problems *p, const char *node_id);
/* Makes the node's `not_listening` a warning, if it has lasted for the service's alert-after, and
 * ends that time after a return. Call it after each of the node's lists, and regularly. */
void node_problems_age(struct node_problems *p, const struct state *state, const char *node_id,
		       int64_t wall_ns);
/* Passes on each finding, with texts in the turn's arena. Leaves out what a node that is down has
 * reported, what others report about such a node, symptoms whose cause is known, and the projects
 * of Docker's Compose that the swarm lacks. */
void node_problems_judge(const struct node_problems *p, const struct api_context *turn,
			 void (*found)(void *context, const struct node_finding *f), void *context);
/* Writes the same problems as a gauge. */
void node_problems_metrics(const struct node_problems *p, const struct state *state,
			   struct metrics *out);
#endif
