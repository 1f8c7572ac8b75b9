/* api_server.h - serves the HTTP API on its sockets, and forwards other requests to the engine.
 * I/O.
 *
 * A request that the owner serves is received completely and handed over with an id; the owner
 * replies later with that id. All other requests are forwarded to the local engine unchanged, so
 * that hijacked connections (attach, exec) and uploads of any size work. Only their path is
 * rewritten: into the normal form (http_path_normal), and to a version that the engine accepts.
 */
#ifndef SB_DAEMON_API_SERVER_H
#define SB_DAEMON_API_SERVER_H
#include <sys/types.h>
#include "base/err.h"
#include "base/map.h"
#include "base/ip.h"
#include "http/serve.h"
#include "io/loop.h"
#include "io/splice.h"
#include "applets/lib/model/quota.h"

enum {
	/* Limit for connections, high enough for 1,000 idle ones and others. An idle one
	 * costs less than 1 KiB here. Beyond the limit, the connection that has been idle for
	 * longest is closed; if none is idle, new ones wait in the listener's backlog. The limit is
	 * lower if the process may not open enough descriptors: see api_server_init. */
	SERVER_CONNECTIONS_MAX = 4096,
	/* Descriptors reserved for other uses: the log, calls to the engine, splice pipes. */
	SERVER_SPARE_FDS = 128 + 2 * RELAY_PIPES,
	SERVER_ACCEPT_AGAIN_MS = 100,	/* after a failure because no place or no descriptor was
					 * free */
	/* How long a TCP client that has closed its sending side can still receive its answer. The
	 * client may have disconnected, which looks the same. Clients that only close their sending
	 * side are scripts (nc -N) with short requests. */
	SERVER_HALF_MS = 5000,
	SERVER_BODY_MAX = 2 * 1024 * 1024,	/* fits a spec, or a secret in base64 */
	SERVER_OUT_MAX = 64 * 1024 * 1024,	/* how much of a log stream may wait for a slow
						 * client; a longer reply is not sent at all */
	/* For all connections together: the longest reply and 16 of the longest requests. Beyond
	 * it, the connection that needs most memory is closed, with a 503 if its request was still
	 * incomplete. */
	SERVER_MEMORY_MAX = SERVER_OUT_MAX + 16 * SERVER_BODY_MAX,
	/* The same limits for a server that strangers reach: connections, a request's body, and
	 * the memory of all connections. */
	SERVER_PUBLIC_MAX = 192, SERVER_PUBLIC_BODY_MAX = 16 << 10, SERVER_PUBLIC_BYTES = 16 << 20,
};

#define SERVER_PUBLIC_IDS (UINT64_C(1) << 62)

struct api_server_handler {
	void *context;
	/* Returns 1: receive the request and call `request`; 0: forward it to the engine;
	 * ERR_NOT_FOUND: refuse it. target: as sent. */
	int (*serves)(struct slice method, struct slice target);
	/* Handles a request. Slices are valid during the call. */
	void (*request)(void *context, uint64_t id, const struct http_head *head,
			struct slice body);
	/* The kernel has accepted the whole reply so far, and more pieces follow: send the next one
	 * now. May be called from inside api_server_reply and api_server_piece.
	 */
	void (*sent)(void *context, uint64_t id);
	/* The client disconnected, or stopped reading, before its reply was complete; do not use id
	 * again. May be called from inside api_server_reply and api_server_piece. */
	void (*gone)(void *context, uint64_t id);
	/* May be NULL. Returns 1 to take the request before `serves`, and before its body is read.
	 * The owner replies later, or calls api_server_pass_to. During the call, only
	 * api_server_head and api_server_client know the id. */
	int (*holds)(void *context, uint64_t id, const struct http_head *head);
	/* May be NULL. Returns who has opened a connection. */
	struct asker (*identify)(void *context, int fd);
};

/* The listeners. SERVER_READING is a unix socket that refuses what read_only_api.h does not
 * list. */
enum { SERVER_UNIX, SERVER_READING, SERVER_TCP, SERVER_LISTENERS };

struct api_server {		/* all private */
	struct loop *loop;
	const struct api_server_handler *handler;
	const char *engine_path;
	int engine_lowest, engine_highest;	/* 0: not known */
	struct http_serve_config config;
	struct splice_pool relays;
	struct loop_watch listeners[SERVER_LISTENERS];
	struct server_connection *connections;
	struct map requests;
	const struct server_connection *offered;	/* while `holds` decides about it */
	uint64_t offered_id;
	struct loop_timer accept_timer;
	uint64_t last_id, answered_ms;
	size_t bytes, bytes_max;	/* used by requests and replies, on all connections */
	uint32_t connections_max;
	uint32_t half_ms;
	uint32_t count;
	int paused;
};

/* Prepares a server. headers: header lines for every reply. engine_path: the engine's socket. Both
 * are borrowed. The limit for connections depends on the current RLIMIT_NOFILE: each needs two
 * descriptors. */
void api_server_init(struct api_server *s, struct loop *l, const struct api_server_handler *handler,
		     struct slice headers, const char *engine_path);
/* Prepares a server for strangers, which gets its clients from api_server_take, and serves them in
 * LANE_STRANGERS. It has no engine, and its ids are above SERVER_PUBLIC_IDS. One connection too
 * many closes the oldest connection that waits for no answer. */
void api_server_init_public(struct api_server *s, struct loop *l,
			    const struct api_server_handler *handler, struct slice headers);
/* Sets the API versions that the engine accepts, numbered as by http_path_version. */
void api_server_engine_versions(struct api_server *s, int lowest, int highest);
/* Returns the present time while a recent request awaits its answer, also the engine's. Otherwise
 * returns when the last answer ended, or 0. */
uint64_t api_server_busy_ms(const struct api_server *s);
/* Closes all connections and listeners. */
void api_server_done(struct api_server *s);
/* Listens on a unix socket. 0, or an error of sock_listen_unix. */
int api_server_listen(struct api_server *s, const char *path, mode_t mode, struct errmsg *msg);
/* Also listens on "ADDRESS:PORT". There is no TLS and no authentication, so the address must be a
 * loopback address. Refuses requests that a browser sends for a web page (http/page.h). 0, or an
 * error of sock_listen_tcp. */
int api_server_listen_tcp(struct api_server *s, struct ip address, uint16_t port,
			  struct errmsg *msg);
/* Takes over the connection of a remote client (tls_port.h). The caller limits their number. */
void api_server_take(struct api_server *s, int fd);
/*
 * These pass a listener to the next program (exec), so that no client is refused in between.
 * api_server_hold: new connections wait, and existing ones close after their next reply.
 * api_server_release: returns the listener's descriptor, which stays open over exec, or -1 if there
 * is none. api_server_adopt, in the next program: listens with that descriptor. 0, or ERR_INVALID
 * (not a listener), ERR_IO.
 */
void api_server_hold(struct api_server *s);
int api_server_release(struct api_server *s, int which);
int api_server_adopt(struct api_server *s, int which, int fd, struct errmsg *msg);
/* Returns the descriptor of the client that waits for answer id, or -1. A forked copy of the
 * process answers on it; this process then calls api_server_break to close only its own copy of the
 * descriptor. */
int api_server_client(const struct api_server *s, uint64_t id);
/* Appends a request's target, with a version that the engine accepts. */
void api_server_fit_target(const struct api_server *s, struct slice target, struct buf *out);
/* Sets the head of an unanswered request; it is valid until the next call. 0, or ERR_NOT_FOUND. */
int api_server_head(const struct api_server *s, uint64_t id, struct http_head *head);
/* Returns a number that no request has or will get. */
uint64_t api_server_draw(struct api_server *s);
/* Answer request id; more = 1 if pieces follow. Ignore an id whose client has disconnected. */
void api_server_reply(struct api_server *s, uint64_t id, const struct http_reply *reply);
void api_server_piece(struct api_server *s, uint64_t id, struct slice piece, int more);
/* Lets the engine answer request id instead: it gets the request as the client sent it. */
void api_server_pass(struct api_server *s, uint64_t id);
/* The same with another target; not from inside a handler. engine: a socket that is taken over, and
 * stands for the engine; or -1. */
void api_server_pass_to(struct api_server *s, uint64_t id, struct slice target, int engine);
/* Closes the connection in the middle of a reply that cannot be completed, so that the client
 * notices. */
void api_server_break(struct api_server *s, uint64_t id);
/* Prepares for the end of the process: accepts no new connections, and closes each existing one
 * after its next reply, which announces that. A request may be on its way on an idle connection, so
 * let the process run for some tens of ms more. */
void api_server_stop(struct api_server *s);
/* Waits up to timeout_ms until the replies are sent, before the process ends. */
void api_server_flush(struct api_server *s, int timeout_ms);
#endif
