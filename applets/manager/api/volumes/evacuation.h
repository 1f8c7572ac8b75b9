/* evacuation.h - plans the moves that empty a node, or rebalance the nodes. Pure. Only for the API.
 *
 * These requests change nothing; docs/reference/api.md has the members of their answers. The
 * client's command then makes the moves, one after the other.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_EVACUATION_H
#define SB_APPLETS_MANAGER_API_VOLUMES_EVACUATION_H
#include "applets/manager/api/private.h"

/* GET /nodes/NODE/forecast: what a drain and an outage would do (manager/volumes/forecast.h). */
[[nodiscard]] enum api_outcome evacuation_forecast(struct call *c);
/* GET /nodes/NODE/moves: the projects and volumes that must leave the node, in order, each with its
 * target or its obstacle. ?avoid=ID,ID rules out targets. The later targets depend on the earlier
 * moves, so a command asks again after each move. */
[[nodiscard]] enum api_outcome evacuation_moves(struct call *c);
/* GET /swarm/rebalance: the moves that spread projects over the nodes
 * (project_placement/spreading.h). */
[[nodiscard]] enum api_outcome evacuation_rebalance(struct call *c);
#endif
