/* orchestrator.h - the leader's control loops: compare the desired state with the actual one and
 * write the changes. Pure.
 *
 * Each loop is a function of the state and the time. It checks the objects that changed (all
 * objects when a leadership begins) and writes the next changes into one transaction. The loops
 * keep nothing in memory except which objects to check again, and when. Only one transaction is
 * under way at a time: orchestrator_run is called again after it was applied or refused.
 *
 *	replicated.c  replicated services: creates and removes slots
 *	global.c      global services: one task on each node
 *	job.c         jobs: run until enough tasks have completed, also by a schedule
 *	restart.c     replaces tasks that ended
 *	update.c      rolling updates
 *	rebalance.c   moves tasks from full nodes to empty nodes
 *	pods.c        services whose tasks run together; see pods.h
 *	keeper.c      volumes: where their data is, its copies and moves; see volumes.h
 *	transfers.c   which node may fetch which image or copy; pushed.c: the images
 *	reap.c        removes old ended tasks
 *	start_order.c services that start after others
 *	payloads.c    removes secrets and configs that have been replaced
 *	allocate.c    subnets and addresses; ports.c: published ports
 *	autoscale.c   changes the number of replicas by what the tasks use
 *	newcomers.c   removes nodes that joined and never reported
 *	schedule.c    chooses a node for each task; placing.c rates the nodes, with the help of
 *	              constraint.c, plugins.c and spread.c
 *	assignments.c sends each node's session its tasks; netmap.c: what their networks need
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_ORCHESTRATOR_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_ORCHESTRATOR_H
#include "applets/manager/transfers/pushed.h"
#include "applets/manager/state/state.h"
#include "base/rng.h"
#include "step/step.h"
#include "model/settings.h"
#include "base/ip.h"

struct orchestrator {
	struct map services;	/* private: ids of services to check -> when (wall ns; 0 = at
				 * once) */
	char next_service[ID_LEN + 1];	/* private: the service to start with; "" = the first */
	struct map followers;	/* private: "ID ID": when the first service changes, check the
				 * second, whose update waits for it */
	struct map waiting;	/* private: "SERVICE TASK", ids: the task may need an address or a
				 * node */
	struct map pods;	/* private: names of services whose pods have changed */
	int has_guests;		/* private: the state had pods in the last pass */
	uint64_t era;		/* set: see struct node */
	struct map volumes;	/* private, as the next six: ids of volumes to check */
	char next_volume[ID_LEN + 1];	/* the one to start with */
	int volumes_changed;	/* check every volume */
	int64_t volumes_ns;	/* do that then; 0 = never */
	int has_adopted;	/* each volume has been checked once */
	struct map lists;	/* node id -> what it holds (census.c) */
	struct map copied;	/* nodes' reports of their jobs (copies.c) */
	struct pushed pushed;	/* the images that nodes hold */
	int placeable;		/* private: something changed that may allow placing a waiting
				 * task */
	int nodes_changed;	/* private: check every service */
	int networks_due;	/* private: a network may have lost its last task */
	int payloads_due;	/* private: a secret or config may have lost its last task */
	int64_t payloads_ns;	/* private: when staged data expires; 0 = never */
	int newcomers_due;	/* private: a node may have joined */
	int64_t newcomers_ns;	/* private: when newcomers_run is due; 0 = no node has yet to
				 * report */
};

void orchestrator_init(struct orchestrator *c);
void orchestrator_done(struct orchestrator *c);
/* Marks everything as changed, when a leadership begins. */
void orchestrator_all(struct orchestrator *c, const struct state *s);
/* Marks the objects that a change affects. */
void orchestrator_note(struct orchestrator *c, const struct change *change);
/* Checks the service in the next pass. */
void orchestrator_due(struct orchestrator *c, const char *service_id);

struct session_holdings;
/* Notes what a node holds; copies *in. */
void census_report(struct orchestrator *c, const char *node_id, const struct session_holdings *in,
		   int64_t wall_ns);
/* Forgets that list, also if it is incomplete: the node's session has ended. */
void census_forget(struct orchestrator *c, const char *node_id);
struct session_copied;
/* Notes a node's report of a job with volumes; ignores it unless the node takes part. */
void copies_report(struct orchestrator *c, const struct state *s, const char *node_id,
		   const struct session_copied *in, int64_t wall_ns);
/* For the API, when it removes a service at level 1: stores its slots' homes for a new service of
 * that name. a: scratch memory. */
void copies_bequeath(const struct state *s, const struct service *service, struct arena *a,
		     struct txn *txn);
/* For the API: returns 0, or ERR_INVALID with msg. a: scratch memory. */
int copies_check(struct arena *a, const struct service_spec *spec, struct errmsg *msg);

struct pass {
	const struct state *state;
	struct rng *rng;
	struct arena *arena;	/* scratch memory, which the caller resets after the pass */
	int64_t wall_ns;
	int64_t ahead_ns;	/* how far that time, the swarm's, is ahead of the leader's clock */
	struct txn *txn;	/* receives the changes; empty if there is nothing to do */
	struct effects *fx;	/* for log lines */
	int64_t next_ns;	/* out: when to run again even if nothing changes; 0 = no need */
	/* private, at first zero: new tasks of one service, which schedule_run has yet to write */
	const struct task **unwritten;
	uint32_t unwritten_count;
	const struct node *awaited;	/* private, at first zero: see census_awaited */
	int knows_awaited;
};

/* Runs all loops once. Writes at most TXN_CHANGES_MAX changes; the rest follows in the next
 * pass. */
void orchestrator_run(struct orchestrator *c, struct pass *turn);
/* The last transaction was refused: checks everything again. */
void orchestrator_refused(struct orchestrator *c, const struct state *s);

/*
 * For the API: checks that the ports in a service's spec are free, and fills endpoint->ports.
 * Chooses a dynamic port (30000-32767) where the spec names none; keeps the ports that `old` had.
 * old: the stored service, NULL for a new one. Lists are in a. Returns 0; ERR_IN_USE with Docker's
 * text ("port '8080' is already in use by service 'p' (ID) as an ingress port"); ERR_LIMIT if no
 * dynamic port is left.
 */
int allocate_ports(const struct state *s, struct arena *a, const struct service *old,
		   const struct service_spec *spec, struct endpoint *endpoint,
		   struct errmsg *msg);
/* For the API: makes endpoint->virtual_ips fit the spec's networks. A later write would outdate the
 * version that the client has just read. Changes nothing if a network is full. */
void allocate_virtual_ips(const struct state *s, struct arena *a, const struct service_spec *spec,
			  struct endpoint *endpoint);
/*
 * For a new network: chooses a free subnet from the cluster's pool and a gateway, or checks the
 * given subnet (format, size /16 to /29, overlap with other networks); the same for IPv6, if
 * spec->enable_ipv6 is set. Changes spec->ipam; strings are in a. Returns 0, or ERR_INVALID,
 * ERR_IN_USE or ERR_LIMIT (the pool is exhausted) with msg.
 */
int allocate_subnet(const struct state *s, const struct cluster *cluster, struct arena *a,
		    struct network_spec *spec, struct errmsg *msg);
/* Returns 1 if each text is an IPv4 prefix with room for a subnet of that prefix length. */
int allocate_pools_fit(const struct strings *pools, uint64_t bits);
/* Checks that a task may have this IPv4 address in a stored network, whatever other tasks have. 0,
 * or ERR_INVALID or ERR_IN_USE with msg. */
int allocate_check_address(const struct network *n, const char *wanted, struct errmsg *msg);
enum {
	SPREAD_LEVELS_MAX = 8,	/* placement preferences: room, rack and host are three */
};
/* Returns 0, or ERR_INVALID with msg for an invalid constraint. Unlike Docker, also for a key, a
 * role or an address with which no node can match. */
int constraint_check(const char *text, struct errmsg *msg);
/* Returns 1 if no node can ever meet the constraints of both. Either may be NULL. */
int constraint_excludes(const struct placement *a, const struct placement *b);

/* Returns 0 if the service's tasks can be moved, else ERR_INVALID with msg. */
int rebalance_check(const struct service_spec *spec, struct errmsg *msg);

/* Returns the spec's references to secrets or to configs: struct payload_reference. An empty list
 * may be shared: do not add to it. */
struct list *payload_references(const struct task_spec *spec, enum object_kind kind);
/* Returns 1 if the service names this secret or config, now or in the spec to which its update may
 * return. */
int payload_in_service(const struct service *s, enum object_kind kind, const char *id);
/* Returns 1 if the service's update gives it new data of a secret or config. */
int payload_is_rotating(const struct state *s, const struct service *service);

/* Returns a task that uses this network and should keep running; NULL if no such task exists.
 * unattached: "", or the id of a node whose users' containers have all left the network. */
const struct task *network_task(const struct state *s, const char *network_id,
				const char *unattached);

struct address_use {
	uint32_t taken;	/* by tasks, virtual IPs, the gateway and reservations */
	uint32_t free;	/* in the range for containers */
};
/* Counts the addresses of a network. */
struct address_use allocate_use(const struct state *s, struct arena *a, const struct network *n);

/* The netmap's records (codec/netmap.h): each service's ingress ports -> its tasks that run and
 * should run, and its tasks in each network; and the list of nodes. */
struct netmap_record;

struct netmap_feed {
	struct map records;	/* private: service id, "" = the nodes -> struct netmap_record */
	struct netmap_record *newest;	/* private */
	struct map nodes;	/* private: node id -> what the records say of it */
	struct map due;		/* private: ids of services whose record may have changed */
	int nodes_due, all_due;	/* private: the same for the nodes, and for all services */
	int traefik_labels;	/* private: the swarm's setting, as the records have it */
	const struct traefik_shared *shared;	/* private: routing_shared, likewise; or NULL */
	struct arena shared_arena;	/* private: its memory */
	int shared_due;		/* private: it may have changed */
	uint64_t version;	/* read: of the newest record */
	struct map secrets;	/* read: service id -> its routes' secrets, a name in each line */
	uint64_t keyring_version;	/* read: counts the changes of these names */
	uint32_t published;	/* read: number of services with published ports or routes */
	struct map entries;	/* read: ids of the records' netmap_ipv6_entry -> their number */
	int is_ipv6_open;	/* read: the swarm's setting */
	uint32_t removed;	/* read: number of records that only remove an earlier one */
};

/* Returns 1 if the service's record has room for all its tasks: their addresses, ports and names.
 * nodes: in the swarm; a global service has a task on each. */
int netmap_has_room(const struct service_spec *spec, uint64_t nodes);
void netmap_init(struct netmap_feed *f);
void netmap_done(struct netmap_feed *f);
void netmap_note(struct netmap_feed *f, const struct change *change);
/* Returns 1 if netmap_run has something to do. */
int netmap_is_due(const struct netmap_feed *f);
/* Computes the records whose objects have changed. */
void netmap_run(struct netmap_feed *f, const struct state *s);
/* Returns the oldest record that is newer than this version (0: the oldest of all), or NULL. */
const struct netmap_record *netmap_after(const struct netmap_feed *f, uint64_t version);
/* Returns the record that follows r, or NULL. *version: that of r. */
const struct netmap_record *netmap_next(const struct netmap_record *r, uint64_t *version);
/* Returns the record that lists all nodes; NULL before netmap_run. */
const struct netmap_record *netmap_of_nodes(const struct netmap_feed *f);
/* Returns the record's text for this node: borrowed, or in a. */
const char *netmap_text(const struct netmap_record *r, const char *node_id, struct arena *a);
/* Returns the secrets of all routes that the node may have, in a; NULL: none. Managers get all,
 * workers with TLS_LABEL the certificates, and the others only what is public. */
struct session_keyring *netmap_keyring(const struct netmap_feed *f, const struct state *s,
				       const struct node *node, struct arena *a);
/* Deletes the records that only remove an earlier one. Every session must have them. */
void netmap_sweep(struct netmap_feed *f);

/*
 * The messages to the nodes' agents: struct session_order (model/session.h). The manager's table of
 * sessions (manager/sessions.c) holds a recipient for each session.
 */
struct recipient;
struct session_usage;

struct transfer_plan {
	struct map nodes;	/* read: node id -> struct list of struct transfer */
	int is_due;		/* call transfers_run */
	uint64_t era;		/* set: see struct node */
	const struct pushed *pushed;	/* set; NULL: no node holds images */
	int has_images;		/* services may need such images; set when a node reports some */
	struct map tasks;	/* private, as all below: ids of the tasks that need transfers */
	const struct state *state;	/* during transfers_run */
	int has_volumes;	/* the state has some */
	int has_read;		/* `tasks` covers the whole state */
	struct arena arena;
};

struct assignments {
	struct map nodes;	/* private: node id -> struct recipient */
	struct recipient *first_due, *last_due;	/* private: may need a message */
	struct strings manager_ids, managers;	/* private, in managers_arena */
	struct arena managers_arena;
	struct netmap_feed netmap;	/* private */
	struct transfer_plan transfers;
	int doubts;		/* read: call assignments_prove */
};

void transfers_init(struct transfer_plan *p);
void transfers_done(struct transfer_plan *p);
void transfers_note(struct transfer_plan *p, const struct change *change);
/* Computes d->transfers again, and names each node whose list differs. */
void transfers_run(struct assignments *d, const struct state *s,
		   void (*changed)(struct assignments *d, struct slice node_id));

void assignments_init(struct assignments *d);
void assignments_done(struct assignments *d);
/* An agent has connected: the next assignments_run sends it everything. An older session of the
 * same node gets no more messages. Call assignments_down for each, which frees it, before
 * assignments_done. */
struct recipient *assignments_up(struct assignments *d, struct address session,
				 const char *node_id);
void assignments_down(struct assignments *d, struct recipient *s);
/* Returns the session of a node; id 0 = none. */
struct address assignments_session(const struct assignments *d, const char *node_id);
/* The agent has described its node; a node that never named its version gets no assignments
 * before. An early agent (early.h) gets no netmap, and no task that it has yet to accept. */
void assignments_described(struct assignments *d, struct recipient *s, int is_early);
/* The agent missed a message: sends everything again. */
void assignments_resync(struct assignments *d, struct recipient *s);
void assignments_note(struct assignments *d, const struct change *change);
/* Sets the current managers, which every node must know: their nodes' ids, and their addresses in
 * the same order. Copied. */
void assignments_managers(struct assignments *d, const struct strings *ids,
			  const struct strings *addresses);
/* Returns 1 if assignments_run has something to do. */
int assignments_is_due(const struct assignments *d);
/* Sends what changed since the last call, to some hundred sessions at most: EFFECT_SESSION_SEND. If
 * a session's node is neither in the state nor among the managers, it waits for assignments_proved
 * and then ends the session: EFFECT_SESSION_DROP. */
void assignments_run(struct assignments *d, const struct state *s, struct effects *fx);
/* The caller now asks the other managers whether this one still leads, for all waiting sessions. */
void assignments_prove(struct assignments *d);
/* This manager still leads, so its state has every node that was added before assignments_prove. */
void assignments_proved(struct assignments *d);

/* ---- autoscale.c: replicas by usage ---- */

struct autoscaler {
	struct map tasks;	/* private: task id -> what it uses */
	struct map services;	/* private: id of a service that scales -> what it wanted before */
	int services_changed;	/* private */
	int counts_requests;	/* private: some service has a target for requests */
	int is_asking;		/* private: the nodes from next_node on have no order to measure */
	char next_node[ID_LEN + 1];
	int64_t next_ns;	/* private: when to decide again */
};

void autoscaler_init(struct autoscaler *a);
void autoscaler_done(struct autoscaler *a);
void autoscaler_note(struct autoscaler *a, const struct change *change);
/* Notes a task's usage at this time. The caller has checked that the node runs the task. */
void autoscaler_measured(struct autoscaler *a, const struct session_usage *now, int64_t wall_ns);
/* Notes a node's counters of requests at this time: struct session_traffic. */
void autoscaler_counted(struct autoscaler *a, const char *node_id, const struct list *traffic,
			int64_t wall_ns);
/* Changes the number of replicas where their usage says so, and asks the nodes for the next
 * measurements. */
void autoscaler_run(struct autoscaler *a, const struct assignments *sessions, struct pass *turn);
/* For the API: returns 0, or ERR_INVALID with msg for an invalid label. */
int autoscale_check(const struct service_spec *spec, struct errmsg *msg);
/* Before spec replaces stored: a service that scales by itself keeps its number of replicas.
 * Allocates in a. */
void autoscale_keep(struct arena *a, const struct service_spec *stored, struct service_spec *spec);
/* Returns the number of replicas within the label's range; without the label, replicas. */
uint64_t autoscale_limit(const struct service_spec *spec, uint64_t replicas);

/* Sets ADDRESS_LABEL of a new node, if the text is an address. */
void netmap_set_address(struct arena *a, struct node *node, struct slice text);
/* Lists all nodes, since clients may connect to any of them. map->nodes: has room for them. */
struct netmap;
void netmap_list_nodes(const struct state *s, struct netmap *map);
/* Returns the address at which `from` reaches the cluster port of `to`; not set: none. */
struct ip netmap_cluster_address(const struct node *from, const struct node *to);
#endif
