/* netview.h - the swarm's networks on one node, and the engine's bridges behind them. Pure.
 *
 * The worker supplies this view. The daemon uses it to translate between swarm networks and bridges
 * in the API (applets/daemon/api/netview.h). The view also has Compose's names of the node's
 * containers (applets/daemon/api/nameview.h).
 */
#ifndef SB_DOCKER_NETVIEW_H
#define SB_DOCKER_NETVIEW_H
#include "applets/lib/model/node.h"

struct netview_network {
	const char *id; /* the network's id in the swarm */
	const char *bridge; /* the name of its bridge in the engine */
	const struct network *spec; /* NULL: not known */
	int is_gone; /* just removed: only its last events are still to come */
	/* the network id in the bridge's label, if it differs from `id`; else NULL */
	const char *made_for;
};

/* The network aliases of a container that belongs to no service. The engine does not know them. */
struct netview_aliases {
	const char *container, *network_id;
	struct strings aliases;
};

/* A container name as Compose would give it, and the task's container that it refers to. */
struct netview_name {
	const char *name, *container, *task_id;
};

struct netview {
	struct arena *arena;
	const char *node_id;
	struct list networks; /* struct netview_network: those of this node, assigned ones first */
	struct list aliases; /* struct netview_aliases */
	int is_ingress_open; /* tasks reach each other in the ingress network */
	struct labels records; /* a service's id -> its record in the leader's routing table */
	struct list names; /* struct netview_name */
};

/* Query parameters that the daemon adds when a client creates or removes a network. They give the
 * leader facts that only the engine on the client's host knows. */
/* =1: the engine already has a network with the name of the new network */
#define NETVIEW_NAME_TAKEN "localName"
#define NETVIEW_UNATTACHED "unattached" /* =NODE: no container of that node is in the network */
#define NETVIEW_REWRITTEN  SLICE("rewritten") /* the type of a body that the daemon has changed */
#endif
