/* recreation.h - decides which services `up` recreates, leaves alone, stops and starts. Pure.
 *
 * The problem. Compose recreates and starts containers itself. Here the managers do that, and they
 * act only on a changed spec or on a stored stop or start. So `up` must translate --no-recreate,
 * --force-recreate, --no-start and --timeout into spec changes and requests, and must start what
 * has ended.
 *
 * The design. Before the deploy, each service is either deployed, perhaps with a forced update, or
 * left as it is stored (skips_deploy). After the deploy, all services that are still stopped get a
 * start request.
 *
 * A function that returns an int returns 0, or an error with u->msg. They run in this order.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_RECREATION_H
#define SB_APPLETS_STACK_COMPOSE_UP_RECREATION_H
#include "applets/stack/compose/up/up.h"

/* Reads the project's tasks into u->before. Then decides for each deployed service that the command
 * applies to whether it is deployed again, gets a forced update, or is left alone. */
[[nodiscard]] int recreation_choose(struct up *u, const struct strings *keys);
/* Returns true if `run` and `scale` must neither start nor await a deployed dependency. A migration
 * that a rollback has marked as done would apply the undone release again, and a wait for a paused
 * update would fail although the old version works. `keys` are the named services, and `tasks` are
 * the project's tasks. */
bool recreation_passes_over(const struct project *p, const struct service *s,
			    const struct strings *keys, const struct list *tasks);
/* Labels the services so that their containers restart in place, as under Compose, and chooses the
 * services that are created stopped. */
[[nodiscard]] int recreation_choose_stopped(struct up *u);
/* Runs a one-off service again if a changed service waits for its completion. Call it once the
 * services have their hashes. */
void recreation_rerun_awaited(struct up *u);
/* Returns the services that must stop before the deploy, for dependency_order_finish. */
struct dependency_order recreation_list_stops(struct up *u);
/* After the deploy: reads the swarm again, scales the services that have skipped the deploy, and
 * sets u->starts. */
[[nodiscard]] int recreation_choose_starts(struct up *u);
#endif
