/* cluster.h - this node as a member of the swarm: joining, sessions and renewals. I/O.
 *
 * The worker has at most one session at a time. This folder calls network/, managing/, working/
 * and the folders below them.
 */
#ifndef SB_APPLETS_DAEMON_CLUSTER_CLUSTER_H
#define SB_APPLETS_DAEMON_CLUSTER_CLUSTER_H
#include "applets/daemon/cluster/agent_client.h"
#include "applets/daemon/cluster/agent_server.h"
#include "applets/daemon/events/events.h"
#include "applets/daemon/node/own_node.h"
#include "applets/daemon/ports/cluster_port.h"

/* ---- join.c ---- */

/* Requests a certificate from the manager at config->node.contacts, and sets n->trust and the
 * node's id. Waits for at most 20 s. Returns 0, or an error with msg. */
[[nodiscard]] int join_swarm(struct own_node *n, struct errmsg *msg);

struct joining;
struct join_wish {
	const char *token;
	/* borrowed; the join tries the managers in its `contacts`, and adds further ones */
	struct manager_config *node;
	/* called from the loop, after at most 20 s plus one attempt */
	void (*answered)(void *context);
	void *context;
};

/* The two asynchronous halves of join_swarm. A node that already has a certificate asks the
 * managers to repair its membership. join_finish frees j and fills in t; it returns ERR_DENIED if
 * the managers refuse. */
[[nodiscard]] int join_begin(struct own_node *n, const struct join_wish *wish, struct joining **j,
			     struct errmsg *msg);
[[nodiscard]] int join_finish(struct joining *j, struct identity *t, struct errmsg *msg);

/* ---- starter.c ---- */

/* The API request that started this node (init, join or unlock), which is answered once the node is
 * ready. */
struct starter {
	struct loop *loop;
	struct daemon_config *config;
	struct arena *arena;
	struct api_server *server;
	struct daemon_process *process;
	uint64_t id; /* the request's id until it is answered, or else 0 */
	struct loop_timer timer;
};

/* Answers the request that started this node, unless it is already answered: the node is ready (why
 * = NULL), or why it cannot start, with an HTTP status. */
void waiting_answer(struct starter *s, int status, const char *why);
/* Carries out API_START_ALONE. */
void waiting_alone(struct starter *s, const struct effect_reply *x);
/* Records that the node has started, and sets a time limit for waiting_answer. The limit is needed
 * because there is no leader while other managers are locked. */
void waiting_ended(struct starter *s);

/* ---- contacts.c ---- */

struct manager_contacts {
	struct daemon_config *config;
	struct own_node *node;
	struct working *working;
	/* owns config->node.contacts, the managers' addresses, after links_remember */
	struct arena saved_arena;
	struct arena managers_arena;
	/* the last list of managers, if it has both IPv4 and IPv6 addresses */
	struct manager_address *managers;
	uint32_t manager_count;
};

/* Keeps the list of managers, so that it can be tried again when a new netmap (the leader's routing
 * table) shows more ways to reach them. */
void contacts_keep_managers(struct manager_contacts *m, const struct manager_address *managers,
			    uint32_t count);
void contacts_done(struct manager_contacts *m);
/* Saves the other managers' addresses for the next start. Returns true if they were not known
 * yet. */
bool links_remember(struct manager_contacts *m, const struct manager_address *managers,
		    uint32_t count);

/* ---- links.c ---- */

/* The connections that other nodes open to this node's cluster port. */
struct links {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	struct own_node *node;
	struct ports *ports;
	struct jobs *jobs;
	struct peers *peers;
	struct agent_server agents;
	struct agent_server_handler agents_handler;
	struct cluster_port_handler port_handler;
	uint64_t last_session;
	/* the number of open connections by which this manager tells workers its address
	 * (calls.c) */
	uint32_t calls;
	int sends; /* true if this worker opens its cluster port to send data; set by links_offer */
	/* the agent that waits for the leader to send its address, or NULL; set by
	 * links_await_call */
	struct agent_client *seeker;
};

/* Asks this node's own manager, and so the leader, for a certificate: renewal_answer follows
 * later. */
void links_ask(struct links *l, uint64_t id, struct slice request);
/* Replies to a node that requested a certificate. Returns 0 if x answers another request. */
int links_answer(struct links *l, const struct effect_reply *x);
/* Carries out EFFECT_SESSION_DROP for an agent on another node. */
void links_agent_drop(struct links *l, const struct effect_session_drop *x);
/* Opens a manager's cluster port. 0, or an error with msg. */
[[nodiscard]] int links_start(struct links *l, struct errmsg *msg);
/* Carries out EFFECT_TRANSFERS: opens or closes a worker's cluster port. */
void links_offer(struct links *l, int sends);
/* Opens a worker's cluster port, so that the leader can connect and send its address, which is
 * passed to `seeker`. NULL stops this. */
void links_await_call(struct links *l, struct agent_client *seeker);
/* Closes the port, and all connections with agents and managers. */
void links_done(struct links *l);

/* ---- calls.c ---- */

/* the most open calls to workers; a call to a silent host lasts as long as three of the leader's
 * steps */
enum { CALLS_OPEN_MAX = 4 * LEADER_CALLS_MAX };

/* Carries out EFFECT_CALL_WORKER: connects to the worker at `address` and tells it this manager's
 * address. The connection closes by itself, or with the process. */
void calls_start(struct links *l, struct slice address);
/* Detects a cloned host. Call it before a manager starts on a host that lacks the manager's
 * address. If the same node answers at that address, saves that this host is a clone. Blocks until
 * the attempt has ended. Returns the errors of loop_run and own_node_save. */
[[nodiscard]] int calls_seek_original(struct own_node *n, struct errmsg *msg);
/* Checks that the original swarm is gone before a restored node starts a swarm. Returns ERR_IN_USE
 * with msg if most managers in the backup still answer: the restored swarm would attract their
 * workers in the next outage, and revert their services. Waits up to 3 seconds. The check passes if
 * the data folder is locked, because the node cannot connect then. Also returns the errors of
 * loop_init. */
[[nodiscard]] int calls_check_restored(const struct daemon_config *c, struct errmsg *msg);

/* ---- rejoin.c ---- */

struct repair {
	struct daemon_process *process;
	struct links *links;
	struct joining *joining; /* the repair in progress, or NULL if no request is waiting */
	uint64_t request;
	struct manager_config wanted; /* the addresses that the request gives */
};

/* Carries out API_REPAIR, and answers the client. The daemon may then restart. */
void rejoin_request(struct repair *r, const struct effect_reply *x);

/* ---- renewal.c ---- */

/* The state of the renewal of this node's certificate. */
struct node_renewal {
	struct loop *loop;
	struct daemon_config *config;
	struct api_server *server;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct starter *starter;
	struct links *links;
	struct daemon_network *network;
	struct loop_timer timer;
	struct enrol enrol;
	uint64_t id; /* the id of the request to this node's own manager, or 0 */
	int asking;
	int own; /* 1: this node's own manager was asked */
	int now; /* 1: the present certificate has the wrong role or
					 * issuer */
	int asked_now; /* value of `now` when the request was sent */
	struct buf key, request; /* the new private key in PEM, and the request for it */
	/* a connection that asks a manager whether this node was removed; its `channels` is NULL
	 * while no such question is open */
	struct enrol question;
};

/* Renews the certificate at once, because its role or issuer is wrong. */
void renewal_now(struct node_renewal *r);
/* Starts watching the lifetime of the node's certificate. */
void renewal_start(struct node_renewal *r);
/* Handles the answer to the request: an HTTP status, or an error with its reason
 * (applets/daemon/cluster/agent_client.h). */
void renewal_answer(struct node_renewal *r, int status, struct slice body);
/* Carries out EFFECT_ASK_REMOVED. */
void renewal_ask_removed(struct node_renewal *r, struct slice address);
void renewal_done(struct node_renewal *r);

/* ---- agent_session.c ---- */

/* The sessions of this node's own agent. */
struct own_session {
	struct loop *loop;
	struct daemon_config *config;
	struct event_queue *queue;
	struct daemon_process *process;
	struct own_node *node;
	struct peers *peers;
	struct daemon_network *network;
	struct manager_contacts *contacts;
	struct links *links;
	struct node_renewal *renewal;
	uint32_t heartbeat_ms; /* the period that the leader set in this session, or 0 until then */
	bool has_fences;
	struct agent_client agent; /* only on a worker */
	struct agent_client_handler agent_handler;
	/* the id under which this node's manager knows the session of this node's agent */
	uint64_t own;
	uint64_t session; /* the worker's id of its session; 0: none */
	struct loop_timer lost_timer;
};

/* Opens the sessions, after EVENT_START of manager and worker. */
void agent_session_begin(struct own_session *s);
void agent_session_end(struct own_session *s);
/* Tries the last list of managers again, because a new netmap (the leader's routing table) may show
 * more ways to reach them. */
void agent_session_follow_netmap(struct own_session *s);
/* Sets whether any task on this node must stop when the managers become unreachable (fencing). The
 * node must then detect the loss at once, regardless of its heartbeat period. */
void agent_session_fences(struct own_session *s, bool has_fences);
/* Carries out EFFECT_NODE. */
void agent_session_node(struct own_session *s, const struct effect_node *x);
/* Carry out EFFECT_SESSION_SEND and EFFECT_SESSION_DROP, also for agents on other nodes. */
void agent_session_send(struct own_session *s, enum who from, const struct effect_session_send *x);
void agent_session_drop(struct own_session *s, const struct effect_session_drop *x);
/* Sends what is queued for other nodes. */
void links_flush(struct own_session *s);
#endif
