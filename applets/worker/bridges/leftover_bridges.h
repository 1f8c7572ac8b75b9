/* leftover_bridges.h - bridges that the engine still has, although their networks have left. Pure.
 *
 * The engine refuses to remove a bridge while any container is in it, and Docker also after it has
 * miscounted them (moby/moby#42119). Such a stuck bridge keeps its name and its subnet:
 *
 * - The node tells the managers the subnet among its routes, so that no new network gets it.
 * - A network with the same name and another subnet takes a spare name in the engine.
 * - A network with the same name and layout reuses the bridge, as under Compose.
 * - Any other network in that subnet is refused. */
#ifndef SB_APPLETS_WORKER_BRIDGES_LEFTOVER_BRIDGES_H
#define SB_APPLETS_WORKER_BRIDGES_LEFTOVER_BRIDGES_H
#include "applets/worker/bridges/bridges.h"

/* Returns a bridge whose network is no longer assigned to this node, and whose subnet overlaps that
 * of `bridge`; or NULL. */
struct task_bridge *leftover_bridges_find_overlap(struct bridges *bridges,
						  const struct task_bridge *bridge);
/* Returns true if no task of this node may have a container in this network. */
bool leftover_bridges_is_vacant(const struct bridges *bridges, const struct task_bridge *bridge);
/* Notes the engine's reason for not removing a vacant bridge. */
void leftover_bridges_note_stuck(struct bridges *bridges, struct task_bridge *bridge,
				 const char *why);
/* Clears the bridge's stuck state, if set, because the bridge is gone or in use again. */
void leftover_bridges_clear_stuck(struct bridges *bridges, struct task_bridge *bridge);
/* Returns a bridge of a network that is no longer assigned, if the network `bridge` may reuse it;
 * or NULL. */
struct task_bridge *leftover_bridges_find_reusable(struct bridges *bridges,
						   const struct task_bridge *bridge);
/* Renews held_subnets, which include the bridges that only the kernel shows, and sets held_ms. */
void leftover_bridges_review(struct bridges *bridges);
/* Returns the host's routes and held_subnets, valid in this step. */
struct strings leftover_bridges_add_to_routes(const struct bridges *bridges, struct strings routes);
/* Returns true if the node has no bridge left that its engine can remove. */
bool leftover_bridges_are_all_stuck(const struct bridges *bridges);
/* Returns, in a, a message that explains why this old bridge keeps a new network from being
 * created. */
const char *leftover_bridges_blame(struct arena *a, const struct task_bridge *leftover);
/* Returns why one of the task's networks does not exist yet, valid in this step; or NULL. */
const char *leftover_bridges_explain_wait(struct bridges *bridges, const struct task *t);
#endif
