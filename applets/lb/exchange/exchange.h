/* exchange.h - a request and its response, apart from their connections. Pure.
 *
 * Client and backend may each speak HTTP/1.1 or HTTP/2, and each may fail or stall at any point.
 * So that routing, middlewares, the queue, retries and time limits exist only once, both ends are
 * streams (applets/lb/http/stream.h) of messages (applets/lb/http/message.h).
 *
 *   client                                                                        backend
 *   stream --> route --> request hooks --> queue --> try, try again ----------->  stream
 *      ^                   |       |  ^                                              |
 *      |   exchange_answer |       v  | exchange_ask: an exchange of its own         |
 *      |                   v     another pool                                        |
 *      +---- body hooks <--+-- response hooks <--------------------------------------+
 *
 * The hooks are described in exchange_hooks.h. The edge gives an exchange its first piece, and
 * calls exchange_run after each `wake` and at the time that the last call has returned.
 *
 * This folder may call routing/, report/ and http/.
 *
 * In exchange.c, classify_failed_try decides what a failure says about the backend, and
 * take_further_send whether a request is repeated. classify_wait chooses the time limit.
 *
 * A request that is repeated gets a new time limit. docs/reference/load-balancer.md says which
 * requests are repeated, and when a backend counts as failed.
 */
#ifndef SB_APPLETS_LB_EXCHANGE_EXCHANGE_H
#define SB_APPLETS_LB_EXCHANGE_EXCHANGE_H
#include "applets/lb/report/report.h"
#include "applets/lb/exchange/rewrite.h"
#include "applets/lb/routing/queue.h"
#include "base/rng.h"
#include "applets/lb/http/stream.h"

enum {
	EXCHANGE_LOOK_MS = 250, /* how often a waiting request checks whether its backend is down */
	/* an event stream that is silent this long does not delay a restart */
	EXCHANGE_QUIET_MS = 1000,
	/* body bytes kept for a retry, in case HTTP/2 refuses the request */
	EXCHANGE_REPLAY_MAX = 64 << 10,
	EXCHANGE_ANSWER_MAX =
		64 << 10, /* body bytes that exchange_ask collects; the rest is dropped */
	LB_UNUSED_MS = 4000, /* Node.js and Apache close an unused connection after 5 s */
	/* the connect timeout while another backend is available: a dead node never answers, and a
	 * distant one answers within 300 ms */
	LB_PASS_MS = 400,
};

struct lb_exchange;
struct lb_middleware;
struct lb_passwords;
struct lb_rates;

/* What all exchanges share, and their callbacks into the edge (lb's I/O code). The edge sets the
 * first twelve members. */
struct exchange_host {
	const struct lb_router *router;
	const struct lb_middleware *middlewares;
	struct rng *rng;
	struct lb_rates *rates;
	struct lb_passwords *passwords;
	const struct map *header_values; /* file of request-header-secret -> its text */
	size_t *held; /* counts the heap bytes of exchanges */
	/* Asks for a call of exchange_run, later. */
	void (*wake)(void *context);
	/* Opens a stream to x->backend, on a connection that was used less than age_ms ago, or on a
	 * new one. ERR_LIMIT: lb has no room. Any other error: the backend is unreachable. */
	int (*connect)(struct lb_exchange *x, uint64_t age_ms, struct http_stream **stream);
	/* Returns the id of the backend in x->pool with which the client's connection has
	 * authenticated, so that it has a reserved backend connection (STREAM_PRIVATE); or 0. */
	uint64_t (*find_login)(const struct lb_exchange *x);
	/* Calls exchange_answer if the request is for lb itself; x->pool may be NULL. */
	void (*serve_own)(struct lb_exchange *x);
	/* Counts and logs a finished exchange. */
	void (*account)(struct lb_exchange *x, struct lb_access *access);
	/* the limits for requests that wait for a backend to return; the edge may lower them */
	struct lb_holding holding;
	struct map error_pages; /* value of error-page -> its text; the edge fills it */
	struct buf error_body; /* private */
	struct http_message answer; /* private: see exchange_new_answer */
	struct buf scratch; /* temporary space for one call of a hook */
	struct buf packed; /* the last compressed piece */
	uint32_t compressions; /* responses that are being compressed */
};

/* Where a request comes from. */
struct exchange_caller {
	struct exchange_host *host;
	void *context; /* passed to the edge's callbacks in struct exchange_host */
	struct http_stream *stream;
	const struct origin *from;
	struct lb_listen at;
};

/* The response to exchange_ask. */
struct exchange_answer {
	struct http_message head; /* its status is lb's own, such as 502, if no backend answered */
	struct buf body;
	struct http_stream stream; /* this and the next field are private */
	struct lb_exchange *exchange;
};

enum exchange_phase { EXCHANGE_OVER, EXCHANGE_HOOKS, EXCHANGE_FORWARD };

/* One request and its response. Middleware hooks may read all members before `phase`. They may
 * change `request`, `notes`, `body_max`, `guest_rank`, `has_route_headers` and
 * `has_late_headers`. */
struct lb_exchange {
	struct http_message request;
	struct buf body; /* private: the request body so far, kept for retries */
	struct exchange_caller caller;
	struct lb_pool *pool; /* the matched route's backends, or NULL without a route */
	struct lb_backend *backend; /* the backend of the current attempt, or NULL */
	/* the result of exchange_ask, during the hook's next call; otherwise NULL */
	struct exchange_answer *answer;
	void *notes; /* the middlewares' state for this exchange; their `end` hook frees it */
	uint64_t now_ms;
	uint64_t body_max; /* the size limit of the request's body, or 0 for no limit */
	uint64_t cookie; /* id of the backend that the client's cookie names, or 0 */
	/* identifies the route whose headers were applied to the request, in a pool that several
	 * stacks share */
	uint64_t guest_rank;
	uint32_t source; /* origin_source of the client */
	uint32_t prefix_len; /* the length of the path prefix that the route matched */
	int status; /* the status sent to the client, or 0 before the response head */
	uint8_t is_trusted; /* the client is a proxy that the route trusts */
	uint8_t is_secure; /* the client, or the client of a trusted proxy, uses TLS */
	uint8_t has_route_headers; /* the setting request-header has been applied to `request` */
	/* the headers depend on the backend, so the `attempt` hook sets them */
	uint8_t has_late_headers;
	uint8_t host_len;
	enum exchange_phase phase; /* private from here on, except the last two fields */
	const struct lb_middleware *hook;
	struct http_stream *upstream;
	/* trailers that arrived together with the request's head, or NULL */
	struct http_message *trailers;
	struct lb_waiter waiter;
	struct lb_request choice;
	uint64_t begin_ms, since_ms; /* since_ms: the time limit counts from here */
	/* when a piece was last written to the backend, or last made progress */
	uint64_t written_ms;
	/* The start of the client's wait for a response: begin_ms, plus the time that its upload
	 * took. */
	uint64_t waiting_ms;
	/* upload time up to here is included in waiting_ms; 0 before the upload */
	uint64_t upload_ms;
	uint64_t held_ms, response_ms; /* durations, as in struct lb_access */
	/* the host and target in `request`, before any rewrite */
	struct message_place sent_host, sent_target;
	uint64_t bytes, body_bytes; /* body bytes sent to the client, and received from it */
	size_t held;
	enum lb_reason failure; /* why the last attempt failed */
	int tries, sends;
	unsigned seen; /* the flags that rewrite_fields returned for both heads */
	uint8_t is_inner; /* this exchange was started by exchange_ask */
	uint8_t has_hooks, is_waiting, is_buffering;
	uint8_t is_up_done, is_down_done, is_tunnel;
	/* `request` and `body` still hold everything that was sent to a backend */
	uint8_t has_all_sent;
	uint8_t was_down; /* the backend was already down when it was chosen */
	char id[REWRITE_ID_MAX + 1];
	char host[ROUTE_HOST_MAX]; /* in lower case, without a port */
};

/* ---- for the edge ---- */

void exchange_host_init(struct exchange_host *h);
void exchange_host_done(struct exchange_host *h);
/* Between exchange_init and exchange_done, the struct can be reused for many requests. */
void exchange_init(struct lb_exchange *x);
void exchange_done(struct lb_exchange *x);
/* Takes a request's first piece, and owns the caller's stream until the exchange is over. fault:
 * LB_FINE, or the reason to refuse the request; then first->head may be NULL. */
void exchange_begin(struct lb_exchange *x, const struct exchange_caller *caller,
		    const struct http_piece *first, enum lb_reason fault, uint64_t now_ms);
/* Advances the exchange by a few steps. Returns the time for the next call, which may be now_ms, or
 * 0 if the exchange is over. */
uint64_t exchange_run(struct lb_exchange *x, uint64_t now_ms);
/* For `connect`: returns true if this attempt must not share an open HTTP/2 connection. A server
 * that limits its streams still accepts the first stream of a new connection. */
bool exchange_needs_new_connection(const struct lb_exchange *x);
/* Returns about how many heap bytes the exchange and its streams to backends hold. */
size_t exchange_weigh(const struct lb_exchange *x, size_t (*weigh_upstream)(struct http_stream *s));
/* Returns the error to report for a request or connection that the queue has rejected. failure: the
 * error of its last attempt, or LB_NO_BACKEND. */
enum lb_reason exchange_reason_of_queue(const struct lb_waiter *w, enum lb_reason failure);
/* Ends the exchange at once, unless it is over, and aborts both streams. */
void exchange_abort(struct lb_exchange *x, enum lb_reason reason, uint64_t now_ms);

/* ---- for request hooks: call at most one of the last five, and then return ---- */

/* Returns an empty response, to which the caller may add fields. */
struct http_message *exchange_new_answer(struct lb_exchange *x, int status);
/* Sends lb's own response, which passes the response hooks, and ends the exchange. */
void exchange_answer(struct lb_exchange *x, struct http_message *head, struct slice body);
/* Answers with the reason's status and an error page (error_page.h), and counts the reason. */
void exchange_refuse(struct lb_exchange *x, enum lb_reason reason);
/* Works like exchange_refuse, and adds one header field. */
void exchange_refuse_with(struct lb_exchange *x, enum lb_reason reason, const char *name,
			  struct slice value);
/* Suspends the request in the current hook. That hook is called again after each `wake`, until the
 * route's response-timeout. */
void exchange_wait(struct lb_exchange *x);
/* Sends another request, such as that of forward-auth, without a body to a backend of `pool`, with
 * the pool's retries and time limits but no hooks. Takes over the content of `request`. Meanwhile
 * the client's body is not read. Afterwards the calling hook is called again, with x->answer
 * set. */
void exchange_ask(struct lb_exchange *x, struct lb_pool *pool, struct http_message *request);
/* Appends the host as the route has matched it, and the port. The client's spelling is not used,
 * because a rule might treat "Admin.test." and "admin.test" as different hosts. */
void exchange_add_authority(const struct lb_exchange *x, struct buf *out);
#endif
