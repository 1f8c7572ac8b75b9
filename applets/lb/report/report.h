/* report.h - what lb tells about its work: counters, metrics and the access log. Pure.
 *
 * This folder only reads what routing/ has, and may call that and http/.
 */
#ifndef SB_APPLETS_LB_REPORT_REPORT_H
#define SB_APPLETS_LB_REPORT_REPORT_H
#include "applets/lb/routing/origin.h"
#include "applets/lb/routing/router.h"

/* Why a request or a connection failed: name, status of the answer, text. */
#define LB_REASONS(X) \
	X(LB_FINE, 0, "") \
	X(LB_BAD_REQUEST, 400, "bad_request") \
	X(LB_LARGE_HEAD, 431, "head_too_large") \
	X(LB_UNSUPPORTED, 501, "not_supported") \
	X(LB_SLOW_CLIENT, 408, "client_timeout") \
	X(LB_CLIENT_GONE, 499, "client_gone") \
	X(LB_NO_ROUTE, 404, "no_route") \
	X(LB_MISDIRECTED, 421, "misdirected") \
	X(LB_AMBIGUOUS, 400, "ambiguous_path") \
	X(LB_LARGE_TARGET, 414, "regex_limit") \
	X(LB_LARGE_BODY, 413, "body_limit") \
	X(LB_FORBIDDEN, 403, "not_allowed") \
	X(LB_UNAUTHORIZED, 401, "no_login") \
	X(LB_NO_VERDICT, 503, "auth_unavailable") \
	X(LB_UNPROTECTED, 503, "no_protection") \
	X(LB_FLOOD, 0, "client_flood") \
	X(LB_CLIENT_RATE, 429, "client_rate") \
	X(LB_CLIENT_LIMIT, 0, "client_limit") \
	X(LB_BAD_PROXY, 0, "bad_proxy_header") \
	X(LB_BAD_TLS, 0, "bad_tls") \
	X(LB_NO_ROOM, 503, "lb_full") \
	X(LB_NO_BACKEND, 503, "no_backend") \
	X(LB_HOLD_FULL, 503, "hold_limit") \
	X(LB_BUSY, 503, "backend_limit") \
	X(LB_UNREACHABLE, 502, "connect_failed") \
	X(LB_BACKEND_TLS, 502, "backend_tls") \
	X(LB_BACKEND_GONE, 502, "backend_closed") \
	X(LB_BAD_RESPONSE, 502, "bad_response") \
	X(LB_SLOW_BACKEND, 504, "backend_timeout") \
	X(LB_LOG_LOST, 0, "log_line_lost")

enum lb_reason {
#define X(name, status, text) name,
	LB_REASONS(X)
#undef X
	LB_REASON_COUNT
};

extern const struct report_reason {
	uint16_t status;
	char text[18];
} report_reasons[];

/* The counters of the whole process. */
struct lb_totals {
	uint32_t connections;	/* now */
	uint64_t accepted, retries, errors[LB_REASON_COUNT];
};

/*
 * Appends one JSON object a line: the totals, then each route. The daemon reads these lines.
 * {"connections":3,"accepted":9,"retries":0,"errors":{"no_route":1}}
 * {"service":"ID","route":"shop_web","requests":8,"responses":[0,7,0,1,0],"unserved":1,
 *  "duration_ms":20,"latency":"18 7 1 0 ...","backends":[{"task":"ID","address":"10.0.0.3:80",
 *  "state":"up","active":1,"requests":9,"failures":0}]}
 */
void report_stats(const struct lb_router *r, const struct lb_totals *t, struct buf *out);
/* Appends the same in Prometheus' text format. */
void report_metrics(const struct lb_router *r, const struct lb_totals *t, struct buf *out);

enum { REPORT_ADDRESS_MAX = IP_TEXT_MAX };
/* Writes "10.0.0.3:80", and returns out. */
const char *report_address(struct ip address, uint16_t port, char out[REPORT_ADDRESS_MAX]);

struct lb_access {
	const struct origin *from;
	const struct http_message *request;	/* NULL: a TCP connection */
	struct message_place host, target;	/* in the request, before any rewrite */
	const char *id, *route;
	const struct lb_backend *backend;	/* or NULL */
	int status, tries;
	bool is_served;		/* the status is the backend's, not lb's own */
	enum lb_reason reason;
	uint64_t bytes, duration_ms;
	uint64_t response_ms;	/* see routes/latency.h; of TCP, until a backend has accepted */
	uint64_t held_ms;	/* the part of that time before the last try */
	int64_t wall_ns;
};

/* Appends a line of the access log. With LB_LOG_OFF it is JSON, without the target's query. */
void report_access(enum lb_log format, const struct lb_access *a, struct buf *out);
#endif
