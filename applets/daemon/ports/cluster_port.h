/* cluster_port.h - accepts connections from managers, agents and new nodes on the cluster port.
 * I/O.
 *
 * A new connection is called a stranger: after the handshake it receives this manager's hello
 * (codec/frames.h), and its first frame identifies it. The channel of a manager or an agent is
 * handed over to the module that serves it. A node that requests a certificate stays here until it
 * is answered. All other connections are closed and logged, also a manager without a manager's
 * certificate, and an agent without any certificate.
 *
 * The number of strangers and their time are limited, and so are those of nodes that wait for a
 * certificate; neither group can take the other's places. When all places are taken, the oldest
 * stranger from the address with the most strangers is closed; further connections from that same
 * address are refused until that stranger's time is over. All strangers together have a limited
 * share of the loop's time (LANE_STRANGERS), so that their handshakes do not delay other
 * connections.
 */
#ifndef SB_APPLETS_DAEMON_PORTS_CLUSTER_PORT_H
#define SB_APPLETS_DAEMON_PORTS_CLUSTER_PORT_H
#include "base/err.h"
#include "base/slice.h"
#include "applets/daemon/ports/channel.h"
#include "io/loop.h"

enum {
	PORT_STRANGERS_MAX = 64,	/* CHANNEL_MEMORY each. Further connections wait until a
					 * stranger has sent its first frame, or is closed after
					 * PORT_STRANGER_MS */
	PORT_STRANGER_MS = 200,		/* enough for 64 handshakes, so that a thousand nodes can
					 * connect at once, and one node can connect among a
					 * thousand silent connections */
	PORT_ENROLS_MAX = 32,		/* requests for a certificate that are unanswered, or whose
					 * connection is still open. When there are more, the oldest
					 * answered one is closed; if none is answered, the new one
					 * is refused */
	PORT_ENROL_MS = 11000,		/* for an election, and for writing the request to the
					 * log. A manager without a leader says so after 10 s */
	PORT_LINGER_MS = 1000,		/* after the answer: the node closes the connection when it
					 * has received that */
	PORT_ACCEPT_TURN = 8,		/* connections accepted in one event, before the strangers
					 * are served */
	PORT_ENROL_US = 2000,		/* a request for a certificate costs the leader two
					 * signatures */
	PORT_ACCEPT_AGAIN_MS = 100,	/* after a failure because all descriptors were in use */
};

/* Callbacks are called from the loop only, never from inside a function of this module. A callback
 * may call every function but cluster_port_done. */
struct cluster_port_handler {
	void *context;
	/* Fills in the hello for a new connection. */
	void (*hello)(void *context, struct hello *h);
	/*
	 * These take over the connection of a manager or an agent. 0: the callee owns c; it has set
	 * the four owner's fields again, and frees c with mem_free at the end. An error, with
	 * c->why: the connection is closed and logged, but ERR_EXISTS is not logged.
	 */
	int (*manager)(void *context, struct channel *c, const struct hello *h);
	int (*agent)(void *context, struct channel *c, struct ip address);
	/* Returns a number for a new request, which no other has or had. */
	uint64_t (*draw)(void *context);
	/* A node requests a certificate; answer with cluster_port_enrolled. name: the common name
	 * in the certificate that it has, "" without one. Everything is valid during the call. */
	void (*enrol)(void *context, uint64_t id, const char *name, struct slice request);
	/* A node with a certificate requests an image or a volume. The connection is closed after
	 * the call, unless the callee uses channel_detach. */
	void (*transfer)(void *context, struct channel *c, struct slice request);
	/* A node with a manager's certificate tells its address; valid during the call. */
	void (*call)(void *context, const char *node_id, struct slice address);
};

struct port_guest;

struct cluster_port {		/* private, except the first */
	int awaits_address;	/* set before cluster_port_listen: the host may get it later */
	struct loop *loop;
	const struct cluster_port_handler *handler;
	const struct channel_config *channels;
	const char *manager_unit;
	struct loop_watch listener, twin;
	struct loop_timer accept_timer;
	struct port_guest *guests, *last_guest;	/* oldest first */
	uint32_t stranger_count, enrol_count;
};

/*
 * Borrows everything. What a channel_config points to must outlive the channels that were handed
 * over. manager_unit: the unit that a manager's certificate must contain; NULL: any. Each
 * callback but `hello` may be NULL: such connections are refused.
 */
void cluster_port_init(struct cluster_port *p, struct loop *l,
		       const struct cluster_port_handler *handler,
		       const struct channel_config *channels, const char *manager_unit);
/* Closes the listener and all connections that were not handed over; no callback. */
void cluster_port_done(struct cluster_port *p);
/* Listens at an address such as "0.0.0.0:2377". 0, ERR_INVALID (malformed), or an error of
 * sock_listen_tcp. */
int cluster_port_listen(struct cluster_port *p, struct slice address, struct errmsg *msg);
/* Sets whether a port at 0.0.0.0 answers by IPv6, too. At first it does not. Errors of
 * dual_stack_follow. */
int cluster_port_reach(struct cluster_port *p, enum ipv6_reach reach, struct errmsg *msg);
/* Answers request id with an HTTP status and a text. Returns 0 and does nothing if no request has
 * that id: it came from elsewhere, or the node has disconnected. */
int cluster_port_enrolled(struct cluster_port *p, uint64_t id, int status, struct slice answer);
#endif
