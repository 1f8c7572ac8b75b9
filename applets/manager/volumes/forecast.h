/* forecast.h - what a drain or the loss of a node would do to its services. Pure.
 *
 * The forecast uses the rules that would decide (project_placement/live_migration.h,
 * failover_forecast.h), and adds none. It assumes that all other nodes stay as they are. Results
 * are in the pass's arena.
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_FORECAST_H
#define SB_APPLETS_MANAGER_VOLUMES_FORECAST_H
#include "applets/manager/volumes/failover_forecast.h"

enum fate_kind {
	FATE_ELSEWHERE, /* another node gets a new task */
	FATE_MOVES, /* to the copy's node, with the current data; in an outage, with the copy */
	/* only in a drain: the service cannot move, so it keeps running on the node */
	FATE_RUNS_ON,
	FATE_STOPS,
};

struct fate {
	enum fate_kind kind;
	const char *to; /* FATE_MOVES: id of the node */
	/* the reason; always set for FATE_RUNS_ON and FATE_STOPS, otherwise may be NULL */
	const char *why;
	/* data or a host-dependent setting pins the service; an operator's move would take both
	 * along */
	int is_held;
};

struct forecast {
	const struct service *service;
	struct fate drain, outage;
	int is_with_project; /* in a drain, the service waits until its whole project can leave */
};

/* Returns a struct forecast for each service that runs on the node, sorted by name. */
struct list forecast_node(const struct failover_site *site, const struct node *n);
#endif
