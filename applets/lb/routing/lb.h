/* lb.h - the ports that lb serves: published ports, and the ports of routes. Pure.
 *
 * A published port has a pool of its own (pool.h). Routes (router.h) share their ports, and leave a
 * port to a service that publishes it.
 *
 * A published port reaches a task on another node through the task's network if that is encrypted,
 * and else through the lb there, at the same port. That lb recognises that the connection was
 * forwarded, and prefers tasks on its own node. If these have just ended, it forwards the
 * connection once more; the third lb does not. So a connection never
 * circulates between nodes whose netmaps differ for a moment, and clients do not notice the
 * difference. All tasks behind one lb count as failed together.
 *
 * A route leaves a service only the port and protocol that the service publishes, and in host mode
 * only on the nodes of the service's tasks.
 */
#ifndef SB_APPLETS_LB_ROUTING_LB_H
#define SB_APPLETS_LB_ROUTING_LB_H
#include <stdint.h>
#include "applets/lb/routing/router.h"
#include "base/buf.h"
#include "base/map.h"
#include "applets/lib/net/netmap.h"

enum {
	LB_ERROR_MAX = 64,	/* a reason such as "address already in use" */
	LB_BUSY_MS = 1000,	/* a client without traffic for so long counts as idle */
};

struct lb_port {
	struct lb_port *next;		/* private, as the next five */
	struct lb_port *next_due;
	struct lb_record *record;
	int is_due;
	uint64_t known_until;		/* the last round in which its conflict is no news */
	int told;			/* the status file has it, with this error */
	struct lb_listen at;		/* read, as all fields */
	int has_passthrough;		/* one of its routes has that setting */
	int wanted;			/* in the configuration */
	struct lb_pool *pool;		/* for HTTP, the pool whose route has the port's settings */
	uint32_t users;			/* for the caller: number of its connections (for UDP,
					 * clients) that use this struct: see lb_sweep */
	void *listener;			/* for the caller; NULL: no listener */
	void *twin;			/* likewise: its listener for IPv6 (ip_dual_stack) */
	int lacks_twin;			/* set by the caller: it should try again */
	int has_open_twin;		/* set by lb_twin_opened */
	char error[LB_ERROR_MAX];	/* set by lb_explain: why the port is not served, or "" */
};

struct lb {
	struct map records;	/* private: id in the netmap -> struct lb_record */
	struct map held;	/* private: id in the netmap -> ports that its tasks need here */
	struct lb_port *due;	/* private: ports whose listeners may need a change */
	uint64_t round;		/* private: counts the times that routes got their ports */
	struct netmap_node self;	/* private: this node's addresses */
	int is_ipv6_open;	/* private: the swarm's setting */
	struct lb_router router;
	struct lb_listen metrics;	/* set by the caller; port 0: none */
};

void lb_init(struct lb *lb);
/* Frees the ports. Backends with open connections are freed by pool_close. */
void lb_done(struct lb *lb);
/* Begins a complete netmap: ports that no record names before lb_sweep are removed. */
void lb_begin(struct lb *lb);
/*
 * Applies a record of the netmap. Ports and backends that remain (same task, address, port) keep
 * their state. Removed ports have wanted = 0.
 */
void lb_update(struct lb *lb, const struct netmap *map);
/* Completes a series of changes: makes the ports that the routes need. Returns 1 if routes have
 * changed. Appends to msg each route that has lost its port since the last call. */
int lb_settle(struct lb *lb, struct errmsg *msg);
/* Iterates over all ports. p: NULL for the first one. Returns NULL at the end. */
struct lb_port *lb_next(const struct lb *lb, const struct lb_port *p);
/* The same for the ports whose listener may have to be opened or closed. */
struct lb_port *lb_next_due(const struct lb *lb, const struct lb_port *p);
/* Sets the port's error. Returns 1 if it has changed. */
int lb_explain(struct lb_port *p, const char *error);
/* Returns how far the port should be open in IPv6, if it has no address of its own. */
enum ipv6_reach lb_reach(const struct lb *lb, const struct lb_port *p);
/* Sets whether the port answers at all IPv6 addresses. */
void lb_twin_opened(struct lb_port *p, int is_open);
/* Frees the removed ports that have no listener and no users. The others, and ports without a
 * listener, stay due. */
void lb_sweep(struct lb *lb);

/* lb_mark returns the DSCP that marks a connection as forwarded so many times, from the values that
 * RFC 2474 reserves for local use, with the lowest precedence. lb_passes is the reverse, 0 for any
 * other DSCP. */
uint8_t lb_mark(uint32_t passes);
uint32_t lb_passes(uint8_t dscp);

/* A connection (or UDP client) of a port that must make room. */
struct lb_user {
	void *of;		/* for the caller's use */
	uint32_t source;	/* the client's origin_source */
	uint32_t idle_ms;	/* time since the last traffic */
	uint32_t weight;	/* it counts as so many further connections */
	uint32_t place;		/* private */
};

/* Returns the port that must make room: the one with the most connections, so that no port can take
 * the places of others. NULL: no port has connections. */
struct lb_port *lb_fullest(const struct lb *lb, int is_udp);
/*
 * Chooses the connections of that port to close: each time the connection that is idle for longest
 * from the address with the most connections. Moves them to the front of the list and returns their
 * number, at most `most`. Of one address, a greater weight goes first.
 * Does not choose busy connections from the newcomer's own address
 * (newcomer 0: the new connection is for another port): that client can wait for them itself.
 */
uint32_t lb_choose_leavers(struct lb_user *users, uint32_t count, uint32_t most,
	uint32_t newcomer);

/*
 * Writes a line for each published port whose state has changed since the last call (whole: all):
 * {"protocol":"tcp","published":4000,"service":"ID","error":"address already in use"}
 * "service" is the id of its record, "error" exists only after a failure, and "closed":true says
 * that the port was removed. A port with an address has "address"; "ipv6":true says that it answers
 * at all IPv6 addresses, too. Call it before lb_sweep.
 */
void lb_status(struct lb *lb, int whole, struct buf *out);
#endif
