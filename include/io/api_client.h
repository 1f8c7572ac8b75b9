/* api_client.h - blocking HTTP requests for command-line programs. I/O.
 *
 * For the CLI's requests to the API, and with TLS for other people's servers. Keeps one connection
 * open between requests as long as the server allows it, and opens a new one otherwise.
 */
#ifndef SB_IO_API_CLIENT_H
#define SB_IO_API_CLIENT_H
#include <stdint.h>
#include "base/buf.h"
#include "base/err.h"
#include "crypt/web.h"
#include "http/fetch.h"
#include "http/proxy.h"

enum {
	CLIENT_CONNECT_MS = 5000,	/* a manager on the same host or network answers faster */
	CLIENT_BODY_MAX = 16 << 20,	/* as JSON_TEXT_MAX: the largest text that we can parse */
};

/* A server that is addressed by its name, with TLS. */
struct api_client_web {
	const char *name;		/* name or address; the certificate must be valid for it */
	uint16_t port;
	const struct web_trust *trust;	/* NULL: plain HTTP */
	struct slice cert, key;		/* PEM: our own certificate and key; empty: none */
	const struct proxy *proxy;	/* NULL: connect directly */
	struct slice tunnel;		/* with a proxy and TLS: the whole CONNECT request */
};

struct api_client {
	const char *host;	/* read */
	const struct api_client_web *web;	/* private, as all fields below */
	struct api_client_tls *tls;
	int fd;
	size_t body_max;
	struct http_fetch fetch;
};

struct api_client_exchange {
	const struct http_request *request;
	uint64_t timeout_ms;	/* for the whole exchange; 0: no limit */
	/* If set, receives the body of a 2xx answer in pieces, and `body` stays empty. A non-zero
	 * result ends the exchange. With request->upgrade, it first gets an empty slice, and then
	 * all that the server sends until it closes. */
	int (*piece)(void *context, struct slice bytes);
	void *context;
	int status;		/* out */
	uint32_t retry_after_s;	/* out: the answer's Retry-After (RFC 9110, 10.2.3) in seconds; 0:
				 * absent, or a date */
	struct buf *headers;	/* out, unless NULL: a line "NAME:VALUE" for each header */
	struct buf *body;	/* out: the body is appended here, up to the buf's own maximum */
	size_t body_max;	/* of each answer on a new connection; 0: CLIENT_BODY_MAX */
	/* With request->is_chunked: appends the body's next piece to out. Returns 1, 0 at the end,
	 * or an error with msg. */
	int (*upload)(void *context, struct buf *out, struct errmsg *msg);
	/* With `piece` and without a time limit: also calls it with an empty slice after each
	 * silence of this length. 0: never. */
	uint64_t idle_ms;
	struct http_followers *followers;	/* see http_fetch_follow; or NULL */
	/* Each follower has a connection of its own, so all are under way at once. Those that
	 * fail go again while others succeed; so does the request, which must be a GET without
	 * `piece`. All count as answered then, and a failed follower has the status 0. */
	bool is_parallel;
};

/* Prepares a client, without connecting. host: "unix:///path" or "tcp://1.2.3.4:port"; borrowed. */
void api_client_init(struct api_client *c, const char *host);
/* Prepares a client for `web`; borrows it and everything that it points to. host is only used in
 * messages. */
void api_client_init_web(struct api_client *c, const char *host, const struct api_client_web *web);
void api_client_done(struct api_client *c);

/* Opens a TCP connection to a name or an IP address. Returns a descriptor (>= 0), which the
 * caller closes. ERR_NOT_FOUND: the name does not exist. ERR_UNAVAILABLE: refused, or no DNS server
 * answers. ERR_TIMEOUT, after timeout_ms for each address of the name. */
int api_client_connect(const char *name, uint16_t port, uint64_t timeout_ms, struct errmsg *msg);

/*
 * Sends the request and waits for the answer. 0 with any status; ERR_INVALID, ERR_UNSUPPORTED (the
 * address), ERR_NOT_FOUND, ERR_DENIED, ERR_UNAVAILABLE (refused), ERR_LIMIT (body), ERR_TIMEOUT,
 * ERR_IO (interrupted), ERR_CORRUPT (not HTTP, not TLS). With TLS also errors of web_error, with
 * a proxy of proxy_explain. msg: one line that names the address; the caller adds what the user
 * can do.
 */
int api_client_exchange(struct api_client *c, struct api_client_exchange *x, struct errmsg *msg);
/* During such an upgraded exchange, sends bytes; no bytes end the sending. A copy of the process
 * may call this, so not with TLS. 0 or ERR_IO. */
int api_client_send(struct api_client *c, struct slice bytes);
/* During an upload, for a process that is about to end: ends the body there, and waits so long
 * for the answer to begin. Not with TLS. A signal handler may call it. */
void api_client_end_upload(struct api_client *c, uint64_t timeout_ms);
#endif
