/* failing_routes.h - sums the answers of the routes that fail at some node. Pure.
 *
 * A node reports a route by itself only during an error streak (worker/reports/route_answers.h).
 * The leader then orders all nodes to watch that service, so the sum has their good answers, too.
 * Nothing of this is in the log: a new leader learns the streaks' ages from the nodes.
 *
 * Calls dispatch/ and state/.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_FAILING_ROUTES_H
#define SB_APPLETS_MANAGER_HEALTH_FAILING_ROUTES_H
#include "applets/lib/model/error_streak.h"
#include "applets/lib/model/session.h"

struct pass;

/* Times are the swarm's. */
struct failing_route {
	const char *service_id, *name;
	struct error_streak streak; /* of all nodes; it may have ended */
	int64_t good_ns; /* when the route last worked; 0: not known */
	int64_t reported_ns; /* the first report */
	int64_t failing_ns; /* private, as is the next: the last report that left a streak */
	struct map nodes; /* ids of the nodes that have reported */
};

/* Zeroed at first. */
struct failing_routes {
	struct map routes; /* read: "SERVICE-ID ROUTE" -> struct failing_route */
	struct map watchers; /* private, as all below: ids of the nodes with the present order */
	int64_t reviewed_ns;
	bool has_changed; /* routes has other keys than at the last order */
};

/* Forgets everything. */
void failing_routes_done(struct failing_routes *all);
/* Notes that a node's new session has no order yet, or that the node is gone. */
void failing_routes_forget_node(struct failing_routes *all, const char *node_id);
/* Adds a node's struct session_answers, and sends the orders that are due. Call it with each load,
 * too: a streak also ends with time. Uses the turn's state, sessions, arena, effects and time. */
void failing_routes_take(struct failing_routes *all, const struct pass *turn, const char *node_id,
			 const struct list *answers);
#endif
