/* relay.h - runs exchanges (a request and its response, exchange.h) in the event loop. I/O. */
#ifndef SB_APPLETS_LB_EDGE_RELAY_H
#define SB_APPLETS_LB_EDGE_RELAY_H
#include "applets/lb/edge/main_wire.h"

/* The client's stream of a request by HTTP/1: see main_http.c. */
struct visitor_stream {
	struct http_stream stream;
	struct http1_reader reader;
	struct visitor *visitor;
	uint8_t version;
	uint8_t is_last; /* the client has announced that this is its last request */
	uint8_t closes; /* the response announces that the connection will close */
	uint8_t is_chunked, is_tunnel, is_answered;
	uint8_t has_head; /* the final (not 1xx) response head has been written */
	uint8_t is_probed; /* the client has closed its side, and was sent bytes afterwards */
	/* bytes of the next response head that were already sent to probe the client */
	uint8_t sent_ahead;
};

/* An exchange (a request and its response) with the deferred job and the timer that drive it. The
 * relay frees itself when the exchange is over. */
struct lb_relay {
	struct lb_exchange exchange;
	struct lb_client *client; /* must call relay_cut before it ends */
	struct lb_job job;
	struct loop_timer timer;
	struct lb_relay *next; /* the next relay in the list of spare relays */
	int fd; /* the client's socket */
	struct origin *from;
	struct visitor_stream plain; /* unused with HTTP/2 */
};

void relay_init_host(struct lb_app *app);
/* Returns a relay for a client's next request; call relay_begin next. Borrows c and from. */
struct lb_relay *relay_new(struct lb_client *c, struct origin *from, int fd);
/* Works like exchange_begin. The relay becomes the stream's owner, and may have ended on return. */
void relay_begin(struct lb_relay *r, struct http_stream *stream, const struct http_piece *first,
		 enum lb_reason fault);
/* Ends the exchange and the relay at once. */
void relay_cut(struct lb_relay *r, enum lb_reason reason);

/* Implemented in trust.c: begins TLS on a new connection to a backend, with the route's settings.
 * After wire_close, call trust_release for *trust, which may stay NULL. Errors are those of
 * wire_connect_tls. */
struct lb_trust;
[[nodiscard]] int trust_connect(struct lb_app *app, struct wire *w, const struct lb_route *route,
				const struct lb_backend *b, int is_http2, struct lb_trust **trust);
void trust_release(struct lb_trust *t);

/* Implemented in main_backends.c: the callbacks `connect` and `find_login` of struct
 * exchange_host. */
[[nodiscard]] int upstream_connect(struct lb_exchange *x, uint64_t age_ms,
				   struct http_stream **stream);
uint64_t upstream_find_login(const struct lb_exchange *x);
/* Returns the heap bytes of a stream from upstream_connect. */
size_t upstream_weigh(struct http_stream *stream);
/* Closes the backend connections that are reserved for this client because it has authenticated on
 * them. */
void upstream_forget(struct lb_client *c);
#endif
