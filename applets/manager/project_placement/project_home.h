/* project_home.h - a project's home: the host of its one-replica services. Pure.
 *
 * The home is a field of the project's record (model/project.h), and only the managers write it.
 * They choose it once, by the rules in home_rules.c. After that, only these events change it:
 *
 *	a move has succeeded			../volumes/project_moves.c
 *	the project's data has another host	as after a failover, a restore or `volume forget`
 *	a project without data has left it	in a drain or an outage, or because it is removed
 *	such a project follows another one	if it was placed beside that project
 *
 * A swarm at level 7 cannot store the field. In such a swarm, and for the projects that exist when
 * its level rises, the rules choose the host of the data, or else that of most one-replica
 * services.
 *
 * docs/reference/placement.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PROJECT_PLACEMENT_PROJECT_HOME_H
#define SB_APPLETS_MANAGER_PROJECT_PLACEMENT_PROJECT_HOME_H
#include "applets/manager/pass/pass.h"

struct home_request;

/* The reason of a home that `--home` or a move has chosen. */
#define PROJECT_HOME_CHOSEN "--home or a move has chosen it"

/* Returns the id of the project's home, also after `down`, or NULL if it has none. During a move,
 * returns the target. The node may be down or drained. */
const char *project_home_id(struct pass *pass, const char *project);
/* Returns true if the swarm's level can store a project's home. */
bool project_home_can_be_stored(const struct state *s);
/* Writes the project's first home to pass->txn, or a new one after an event. Returns false if the
 * transaction has no room. */
[[nodiscard]] bool project_home_store(struct pass *pass, const char *project);

/* What `up` is told before it deploys. */
struct home_answer {
	/* the node on which new folders are created, or NULL if no node accepts tasks */
	const char *node_id;
	bool is_settled; /* the project's services already run there */
	struct strings unfit; /* the names of the services that cannot run there */
	const char *refusal; /* why the release must wait for a move; or NULL */
};

/* Returns the node to which `up` must send the project's files before it deploys. A project without
 * a home node gets one now, unless pass->txn is NULL. The request has at least one spec. */
struct home_answer project_home_answer(struct pass *pass, const char *project,
				       const struct home_request *request);
#endif
