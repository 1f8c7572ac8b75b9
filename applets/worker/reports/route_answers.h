/* route_answers.h - tells the leader of routes that answer with errors, from lb's counters. Pure.
 *
 * The node reports a route while it has an error streak here (model/error_streak.h), or while the
 * leader watches its service because of another node's streak. So it sends nothing while all routes
 * work, or have no traffic. The streaks outlast lb and the session: a new leader learns their age.
 *
 * Calls step_context.h and session/.
 */
#ifndef SB_APPLETS_WORKER_REPORTS_ROUTE_ANSWERS_H
#define SB_APPLETS_WORKER_REPORTS_ROUTE_ANSWERS_H
#include "applets/worker/session/session.h"

/* Zeroed at first, except for the two pointers. */
struct route_answers {
	const struct step_context *step;
	const struct worker_session *session;
	struct map routes; /* "SERVICE-ID ROUTE" -> lb's response counts; private from here on */
	struct map watched; /* ids of services */
	uint64_t readings, read_ms; /* how often lb's counters have been read, and when last */
	bool has_news; /* a report to the leader may be due */
};

void route_answers_done(struct route_answers *all);
/* Takes lb's counters, as in EVENT_TRAFFIC. The first reading only sets the baseline. */
void route_answers_count(struct route_answers *all, struct slice lines);
/* Replaces the list of the services that the leader watches. */
void route_answers_watch(struct route_answers *all, const struct strings *service_ids);
/* Forgets the watched services, and what has been reported to the leader. */
void route_answers_new_session(struct route_answers *all);
/* Sends the figures of all routes (route_figures.h), which the leader has asked for. */
void route_answers_send_figures(const struct route_answers *all);
/* Sends the reports that are due. */
void route_answers_report(struct route_answers *all);
#endif
