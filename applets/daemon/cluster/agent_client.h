/* agent_client.h - keeps a node connected to one of the managers, and requests certificates. I/O.
 *
 * The other side is agent_server.h, which describes the frames. The first manager is chosen
 * at random; after that, always a different one, if the swarm has more. After a failed attempt the
 * client waits 50 to 100 ms, and twice as long after each further one, up to 4 to 8 s. After the
 * end of a working connection it waits for a random part of the window that the manager had
 * announced.
 *
 * Callbacks are called from the loop only. A callback may call every function but agent_client_done
 * and enrol_done.
 *
 * With a long heartbeat, the node reports its load once in each period, and that report is the only
 * keepalive. The node notices the loss of its manager's host up to 15 seconds after its next
 * report.
 */
#ifndef SB_APPLETS_DAEMON_CLUSTER_AGENT_CLIENT_H
#define SB_APPLETS_DAEMON_CLUSTER_AGENT_CLIENT_H
#include "base/buf.h"
#include "base/err.h"
#include "base/rng.h"
#include "base/slice.h"
#include "applets/lib/step/step.h"
#include "applets/daemon/ports/channel.h"
#include "crypt/tls.h"
#include "io/loop.h"
#include "applets/lib/model/table.h"

enum {
	AGENT_MANAGERS_MAX = 32,	/* as PEERS_SET_MAX */
	AGENT_RETRY_MIN_MS = 100,
	AGENT_RETRY_MAX_MS = 8000,
	AGENT_LOOK_MS = 500,		/* between two calls of must_wait */
	AGENT_PERIOD_MIN_MS = 10,	/* a manager's period and window are limited to these
					 * values */
	AGENT_PERIOD_MAX_MS = 60000,
	AGENT_WINDOW_MAX_MS = 60000,
	ENROL_ANSWER_MAX = 64 << 10,	/* some certificates and the managers' addresses */
	ENROL_WAIT_MS = 12000,		/* for an answer: PORT_ENROL_MS and the transfer */
};

struct agent_client_handler {
	void *context;
	/* The connection works: a session may begin. */
	void (*up)(void *context);
	/* The connection ended: the last messages may be lost. */
	void (*down)(void *context);
	/* body is valid during the call. */
	void (*message)(void *context, struct slice body);
	/* The node was removed from the swarm; `down` was called before. The client stops
	 * connecting. */
	void (*removed)(void *context);
};

struct agent_manager {
	struct ip address;
	uint16_t port;
};

struct agent_client {		/* all private */
	struct loop *loop;
	const struct agent_client_handler *handler;
	const struct channel_config *channels;
	const char *manager_unit;
	int (*must_wait)(void *context);	/* of agent_client_wait_while */
	bool is_waiting;		/* read: its result at the last attempt */
	struct loop_timer wait_timer;
	struct rng rng;
	struct agent_manager managers[AGENT_MANAGERS_MAX];
	uint32_t manager_count;
	char known[AGENT_MANAGERS_MAX][TLS_NAME_MAX + 1];	/* the managers' node ids */
	uint32_t known_count;
	struct agent_manager last;	/* the manager of the last attempt */
	struct agent_manager caller;	/* for the next attempt; port 0: none */
	struct errmsg why;		/* read: why there is no connection, or "" */
	struct channel *channel;	/* connecting or connected; NULL: waiting */
	int is_up, removed, logged;
	uint32_t frames;		/* number of frames received: the first two are special */
	uint32_t wait_ms, period_ms, window_ms;
	uint32_t relaxed_ms;		/* of agent_client_relax */
	struct loop_timer timer;	/* for the next attempt or, while connected, the next
					 * heartbeat */
};

/* Borrows everything. channels: should have `small` set. manager_unit: the unit that a manager's
 * certificate must contain; NULL: any. */
void agent_client_init(struct agent_client *a, struct loop *l,
		       const struct agent_client_handler *handler,
		       const struct channel_config *channels, const char *manager_unit);
/* While the function returns 1, connects with WAITING_GREETING and sends no message. Afterwards
 * replaces that connection, without `down`. The function gets the handler's context. */
void agent_client_wait_while(struct agent_client *a, int (*must_wait)(void *context));
/* Sends the queued messages as far as possible without waiting, and closes; no callback. */
void agent_client_done(struct agent_client *a);
/* Replaces the list of managers, each "ADDRESS:PORT". Keeps an existing connection, even if its
 * manager is not in the list. Skips malformed addresses and those over AGENT_MANAGERS_MAX, and logs
 * them. */
void agent_client_managers(struct agent_client *a, const struct strings *addresses);
/* Sets the managers' node ids. From now on the client refuses other managers, even with a valid
 * certificate: they were demoted or removed. Without a node id, or with more managers than
 * AGENT_MANAGERS_MAX, it accepts all. */
void agent_client_know(struct agent_client *a, const struct manager_address *managers,
		       uint32_t count);
/* Gives this connection a longer period, and ends the kernels' probes. 0 undoes it. */
void agent_client_relax(struct agent_client *a, uint32_t period_ms);
/* Gives up the present connection, and tries this manager at once, also if it was not known.
 * Ignores a malformed address, and the manager to which the client is connecting already. */
void agent_client_follow(struct agent_client *a, const char *node_id, struct slice address);
/* Queues a message of at most SESSION_REPORT_MAX bytes; drops it if there is no session. */
void agent_client_send(struct agent_client *a, struct slice body);
/* Sends the queued messages: call it at the end of each iteration of the loop. */
void agent_client_flush(struct agent_client *a);

/* One request for a certificate. Asks the managers one after another, in the order given, until one
 * answers with a status below 500. */
struct enrol {
	/* Set by the caller; everything is borrowed until `done` or enrol_done. */
	void *context;
	struct loop *loop;
	const struct channel_config *channels;	/* with a pin or anchors; should have `small` set */
	const char *manager_unit;		/* as in agent_client_init */
	struct slice request;			/* at most GREETING_MAX - ENROL_HEAD bytes */
	/*
	 * Reports the result. status: an HTTP status, with the manager's answer in body (valid
	 * during the call). < 0: no manager answered; status is the error of the last attempt
	 * (channel.h, `ended`), and body the reason as text. The callback may free the struct.
	 */
	void (*done)(void *context, int status, struct slice body);
	uint64_t number;	/* read, in `done`: the serial number in the certificate of the
				 * manager that answered; 0: none */
	struct agent_manager managers[AGENT_MANAGERS_MAX];	/* private, as all fields below */
	uint32_t manager_count, next;
	struct channel *channel;
	int greeted, status;
	struct buf answer;
	struct loop_timer timer;
};

/* Starts the request. addresses as in agent_client_managers, but all must be valid: else
 * ERR_INVALID, or ERR_LIMIT (too many addresses, or the request is too long), with msg; `done` is
 * then not called. */
int enrol_start(struct enrol *e, const struct strings *addresses, struct errmsg *msg);
/* Cancels the request; `done` is not called. Does nothing after `done`. */
void enrol_done(struct enrol *e);
#endif
