/* kept_requests.h - chooses the requests for a swarm's request log (routes/request_log.h). Pure.
 *
 * Failed, slow and ordinary requests each have their own limit for each route, so a flood of one
 * kind hides no other kind, and no other route's requests. The log says how many were dropped.
 */
#ifndef SB_APPLETS_LB_REPORT_KEPT_REQUESTS_H
#define SB_APPLETS_LB_REPORT_KEPT_REQUESTS_H
#include "applets/lb/report/report.h"

enum {
	/* The limit for failed requests, and for slow ones. At this rate, a project's log space
	 * lasts a day. */
	KEPT_NOTABLE_BURST = 500,
	KEPT_NOTABLE_EVERY_MS = 5000,
	KEPT_ORDINARY_BURST = 20000, /* with access-log; this fills most of a project's log space */
	KEPT_ORDINARY_EVERY_MS = 1,
	KEPT_TELL_MS = 5000, /* between two entries about a route's dropped requests */
	KEPT_WAITING_MAX = 1 << 20, /* bytes of lines that wait for the spool */
};

/* Returns true for a 5xx, or if a backend or lb has broken off the response or the connection. */
static inline bool kept_requests_has_failed(const struct lb_access *a)
{
	return a->status >= 500 || (a->reason && report_reasons[a->reason].status >= 500);
}

/* Returns true if the request has failed or was slow, so that the log keeps it even without
 * access-log. */
static inline bool kept_requests_is_notable(const struct lb_route *route, const struct lb_access *a)
{
	return kept_requests_has_failed(a) ||
	       a->response_ms > (uint64_t)route->set.slow_request.value;
}

/* Appends a log line for a request that has failed or was slow, or whose route has access-log.
 * Returns false if it drops the request instead. */
[[nodiscard]] bool kept_requests_add(struct lb_member *m, const struct lb_access *a,
				     uint64_t now_ms, struct buf *out);
/* Appends the lines about dropped requests that are due. Returns true if others must wait. */
bool kept_requests_tell_dropped(const struct lb_router *r, uint64_t now_ms, int64_t wall_ns,
				struct buf *out);
#endif
