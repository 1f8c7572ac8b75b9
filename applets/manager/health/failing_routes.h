/* failing_routes.h - sums the answers of the routes that fail at some node. Pure.
 *
 * A node reports a route by itself only during an error streak: a period in which the route answers
 * nearly only with 5xx (worker/reports/route_answers.h). The leader then orders all nodes to report
 * that service's routes ("watch" it), so the sum includes their successful answers, too. None of
 * this is in the Raft log: a new leader learns the streaks' ages from the nodes.
 *
 * Calls dispatch/ and state/.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_FAILING_ROUTES_H
#define SB_APPLETS_MANAGER_HEALTH_FAILING_ROUTES_H
#include "applets/lib/model/error_streak.h"
#include "applets/lib/model/session.h"

struct pass;

/* A route for which some node has reported a streak of errors. All times are by the swarm's
 * clock. */
struct failing_route {
	const char *service_id, *name;
	struct error_streak streak; /* summed over all nodes; it may have ended */
	int64_t good_ns; /* when the route last worked, or 0 if unknown */
	int64_t reported_ns; /* the time of the first report */
	/* private: the time of the last report after which the route was still failing */
	int64_t failing_ns;
	struct map nodes; /* private: the ids of the nodes that have reported */
};

/* Zeroed at first. */
struct failing_routes {
	struct map routes; /* callers may read it: "SERVICE-ID ROUTE" -> struct failing_route */
	/* private, like all below: the nodes that have received the current list of services to
	 * watch */
	struct map watchers;
	int64_t reviewed_ns;
	bool has_changed; /* the keys of `routes` have changed since that list was sent */
};

/* Forgets everything. */
void failing_routes_done(struct failing_routes *all);
/* Notes that the node must be sent the services to watch again, because its session is new or it is
 * gone. */
void failing_routes_forget_node(struct failing_routes *all, const char *node_id);
/* Adds a node's list of struct session_answers, and sends the services to watch to the nodes that
 * need them. Call it for each load report, too, because a streak also ends with time. Uses the
 * API context's state, sessions, arena, effects and time. */
void failing_routes_take(struct failing_routes *all, const struct pass *pass, const char *node_id,
			 const struct list *answers);
#endif
