/* affected.h - finds the services that a problem of `health` affects. Pure.
 *
 * The leader derives the services from the state, so this works with nodes of every version. The
 * list selects the problems that are shown on a service's page, and to a login that is limited to
 * some stacks.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_AFFECTED_H
#define SB_APPLETS_MANAGER_HEALTH_AFFECTED_H
#include "applets/manager/health/private.h"

/* A search for the services that a problem affects. Zero it at first, except for `call`. It is
 * valid only while that API call is being handled. */
struct affected {
	struct call *call;
	struct map names; /* read: the keys name the affected services that the caller may see */
	struct map users; /* private: a port, host or certificate -> the services that use it */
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
/* Adds the services that are affected by problem p, which the nodes with these ids have
 * reported. */
void affected_add_problem(struct affected *x, const struct problem *p, const struct strings *nodes);
#endif
