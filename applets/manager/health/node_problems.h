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
	/* private: id of a node that has just returned -> the time of its return, or 0 */
	struct map returns;
};

/* A problem as `health` shows it. Nodes that report the very same problem share one finding. */
struct node_finding {
	enum severity severity;
	const char *kind, *subject;
	const char *node_id; /* the first node that reports the problem */
	const char *text; /* the nodes, the cause and the remedy */
	const struct problem *problem; /* NULL if the leader itself has found the problem */
	struct strings nodes; /* ids of all that report it */
};

/* Forgets all lists. */
void node_problems_done(struct node_problems *p);
/* Replaces the node's list of problems. If not all fit, the node's own problems take precedence
 * over those of unmanaged containers. */
void node_problems_take(struct node_problems *p, const char *node_id,
			const struct session_problems *report);
void node_problems_forget(struct node_problems *p, const char *node_id);
/* Notes that a node is back after an outage. Probes from or to that node that failed meanwhile are
 * hidden until there has been time to repeat them. */
void node_problems_note_return(struct node_problems *p, const char *node_id);
/* Raises the node's problem `not_listening` to a warning once it has lasted for the service's
 * alert-after. Also ends the period in which failed probes of a returned node are hidden
 * (node_problems_note_return). Call it after each of the node's reports, and regularly. */
void node_problems_age(struct node_problems *p, const struct state *state, const char *node_id,
		       int64_t wall_ns);
/* Calls `found` for each finding, with texts in the API context's arena. Leaves out reports from or
 * about a node that is down, symptoms whose cause is known, and projects of Docker's Compose that
 * the swarm does not run. */
void node_problems_judge(const struct node_problems *p, const struct api_context *api_context,
			 void (*found)(void *context, const struct node_finding *f), void *context);
/* Writes the problems that node_problems_judge reports as a gauge. */
void node_problems_metrics(const struct node_problems *p, const struct state *state,
			   struct metrics *out);
#endif
