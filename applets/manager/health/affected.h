/* affected.h - the services that a problem of `health` affects. Pure.
 *
 * The leader derives them from the state, so nodes of every version need to report nothing more.
 * A login for some stacks and a service's page both choose their problems by this list.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_AFFECTED_H
#define SB_APPLETS_MANAGER_HEALTH_AFFECTED_H
#include "applets/manager/health/private.h"

/* Zeroed at first, except for `call`. Lasts at most for the call's turn. */
struct affected {
	struct call *call;
	struct map names; /* read: its keys are the services found that the call's author may see */
	struct map users; /* private: a port, host or certificate -> the services that have it */
	bool has_users; /* private */
};

void affected_done(struct affected *x);
/* Empties x->names for the next problem. */
void affected_reset(struct affected *x);
/* Adds the service with that id, or the services of a volume or a repository. Ignores other ids,
 * and NULL. */
void affected_add_object(struct affected *x, const char *id);
/* Adds the services that have a task on the node. */
void affected_add_node(struct affected *x, const char *node_id);
/* Adds the services that suffer from what the nodes with these ids have reported. */
void affected_add_problem(struct affected *x, const struct problem *p, const struct strings *nodes);
#endif
