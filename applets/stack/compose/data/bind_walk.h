/* bind_walk.h - the state of binds_prepare, and its view of this host's disk. Pure.
 *
 * Only for binds.c and the modules that it calls.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_BIND_WALK_H
#define SB_APPLETS_STACK_COMPOSE_DATA_BIND_WALK_H
#include "applets/stack/compose/data/release_plan.h"

struct bind_walk {
	struct release_plan *release;
	struct project *project;
	const struct host *host;
	struct strings written; /* sources of the project's binds that hold data */
	struct strings *missing; /* the folders that the caller must create */
	struct errmsg *msg;
	/* Error about the first path that the command cannot see as the host does, because it runs
	 * in a container. If it is set, the command fails. */
	struct errmsg unseen;
	/* The following describe the current service; each may be NULL. */
	/* id of the node to which an earlier `up` has constrained the service */
	const char *constrained_to;
	const char *home; /* id of the node that has the service's other data */
	const char *local_path; /* a newly bound path whose files exist only on this host */
	const char *empty_path; /* a newly bound folder without files, so any host can create it */
};

enum path_content { PATH_MISSING, PATH_EMPTY, PATH_FILLED };

/* Returns whether a path on this computer is missing, empty or filled; a file is PATH_FILLED. If
 * the command runs in a container that cannot see the path, it sets w->unseen. From then on it
 * returns PATH_EMPTY, so that callers print and create nothing. */
enum path_content bind_walk_look(struct bind_walk *w, const char *path);
/* Returns true if the command runs on that node. NULL stands for the manager that answers. */
bool bind_walk_is_here(const struct bind_walk *w, const char *node_id);
/* Returns the path without links, as far as it exists on this host. */
const char *bind_walk_resolve(const struct bind_walk *w, const char *path);
/* Returns true for a volatile or system path, which belongs to each host and holds none of the
 * project's data. */
bool bind_walk_is_hosts_path(const char *path);
/* Returns true if the volume's data is lost, and the managers are waiting for it to return. */
bool bind_walk_is_lost(const struct volume_answer *volume);
#endif
