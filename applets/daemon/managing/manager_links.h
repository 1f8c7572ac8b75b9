/* manager_links.h - keeps one connection to each other manager. I/O.
 *
 * Connections from other managers come through cluster_port.h; this module opens its own.
 *
 * Every manager dials every manager of the set that it is not connected to, and repeats that: first
 * after 25 to 50 ms, later every 0.5 to 1 s. A connection is a channel (channel.h) on which
 * both ends have said hello (codec/frames.h): first the dialed end, then the dialing end, unless it
 * has another connection by then, then the dialed end again. If both dial at the same time, the
 * connection stays that the manager with the higher raft id dialed, and neither owner notices the
 * other one.
 *
 * A dead connection never keeps out a live one. Hellos carry a random number that identifies the
 * process, and count its decisions, so an end that still holds an older connection recognises that
 * the new one replaces it.
 *
 * Callbacks are called from the loop, or from inside manager_links_take, never from inside another
 * function of this module. A callback may call every function but manager_links_done.
 */
#ifndef SB_APPLETS_DAEMON_MANAGING_MANAGER_LINKS_H
#define SB_APPLETS_DAEMON_MANAGING_MANAGER_LINKS_H
#include "base/rng.h"
#include "base/slice.h"
#include "applets/lib/step/step.h"
#include "applets/daemon/ports/channel.h"
#include "io/loop.h"

enum {
	PEERS_MESSAGE_MAX = 8 << 20,	/* twice RAFT_MESSAGE_MAX, so that a wrapped Raft message
					 * fits too */
	PEERS_SET_MAX = 32,		/* twice RAFT_MEMBERS_MAX */
	PEERS_MAX = 64,			/* known raft ids: the set, and managers that are joining */
	PEERS_DIALS_MAX = 16,		/* simultaneous attempts of manager_links_dial; further ones
					 * are ignored */
	PEERS_LINGER_MS = 100,		/* from manager_links_drop until the connection is closed */
	PEERS_LOG_EVERY_MS = 30000,	/* between two log lines about failed connections */
	PEERS_RETRY_MIN_MS = 50,	/* a restarting manager is reachable again after about this
					 * time */
	PEERS_RETRY_MAX_MS = 1000,	/* one packet a second to an unreachable host */
};

struct manager_links_handler {
	void *context;
	/* Returns 1 if we may be connected to the manager with that raft id. name and number:
	 * common name and serial number (0: none) in its certificate. NULL: always. It must not
	 * call functions of this module. */
	int (*welcome)(void *context, uint64_t id, const char *name, uint64_t number);
	/* Connected to id, which may be outside the set; name and number as above, valid during the
	 * call. */
	void (*up)(void *context, uint64_t id, const char *name, uint64_t number);
	/* The connection ended, and the last messages may be lost. Or a manager of the set cannot
	 * be reached: called once until it is up again. is_silent: see struct channel. */
	void (*down)(void *context, uint64_t id, int is_silent);
	/* body is valid during the call. */
	void (*message)(void *context, uint64_t id, struct slice body);
};

struct peer;
struct peer_link;

struct manager_links {		/* all private */
	struct loop *loop;
	const struct manager_links_handler *handler;
	const struct channel_config *channels;
	const char *unit;
	uint64_t id;
	uint64_t boot;
	uint64_t turn;
	struct rng rng;
	struct peer *peers;
	struct peer_link *links, *last_link;	/* oldest first */
	uint32_t peer_count, dial_count;
	uint64_t log_again_ms;
};

/* Borrows everything. id: our own raft id, not 0. unit: the unit that the certificate of a dialed
 * manager must contain; NULL: any. */
void manager_links_init(struct manager_links *p, struct loop *l,
			const struct manager_links_handler *handler,
			const struct channel_config *channels, const char *unit, uint64_t id);
/* Sends the queued messages as far as possible without waiting, and closes all connections; no
 * callback. */
void manager_links_done(struct manager_links *p);
/* Fills in the hello for a new connection whose other end has not sent its own yet
 * (port_handler.hello). */
void manager_links_hello(struct manager_links *p, struct hello *h);
/*
 * Takes over a connection whose other end says that it is the manager h->id (port_handler.manager).
 * 0: p owns c now. On an error, with c->why, the caller still owns c: ERR_EXISTS (we have a better
 * connection), ERR_LIMIT (PEERS_MAX), ERR_INVALID (our own id), ERR_DENIED (`welcome` refused it).
 */
int manager_links_take(struct manager_links *p, struct channel *c, const struct hello *h);
/*
 * Replaces the set of managers to stay connected to; skips our own id. An existing connection to
 * another id stays until either end closes it, but is not opened again. A changed address counts
 * from the next attempt on. Skips malformed addresses and members over PEERS_SET_MAX, and logs
 * them.
 */
void manager_links_set(struct manager_links *p, const struct manager_address *managers,
		       uint32_t count);
/* Connects once to the manager at this address, whose raft id is not known: `up` reports it. Only
 * logs a failure; call it again then. Does nothing while the same address is being dialed. */
void manager_links_dial(struct manager_links *p, struct slice address);
/* Queues a message of at most PEERS_MESSAGE_MAX bytes; drops it without a connection. If more than
 * CHANNEL_OUT_MAX wait, closes the connection: `down` follows. */
void manager_links_send(struct manager_links *p, uint64_t id, struct slice body);
/* Closes the connection to id, if there is one, after PEERS_LINGER_MS, so that the last messages
 * arrive: `down` follows. */
void manager_links_drop(struct manager_links *p, uint64_t id);
/* Sends the queued messages: call it at the end of each iteration of the loop. */
void manager_links_flush(struct manager_links *p);
/* Returns 1 if id is connected. */
int manager_links_is_up(const struct manager_links *p, uint64_t id);
#endif
