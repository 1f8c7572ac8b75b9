/* evacuation.h - what leaves a node, and what evens the nodes again. Pure. Only for the API.
 *
 * Each request only answers; docs/reference/api.md has the members. A command then makes the moves,
 * one after the other.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_EVACUATION_H
#define SB_APPLETS_MANAGER_API_VOLUMES_EVACUATION_H
#include "applets/manager/api/private.h"

/* GET /nodes/NODE/forecast: what a drain and an outage would do (manager/volumes/forecast.h). */
[[nodiscard]] enum api_outcome evacuation_forecast(struct call *c);
/* GET /nodes/NODE/moves: the projects and volumes that must leave the node, in their order, each
 * with its target or its obstacle. ?avoid=ID,ID rules out targets. The later targets depend on the
 * earlier moves, so a command asks again after each. */
[[nodiscard]] enum api_outcome evacuation_moves(struct call *c);
/* GET /swarm/rebalance: the moves of project_placement/spreading.h. */
[[nodiscard]] enum api_outcome evacuation_rebalance(struct call *c);
#endif
