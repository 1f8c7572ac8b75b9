/* netview.h - a node's networks of the swarm, and the engine's bridges that stand for them. Pure.
 *
 * The worker supplies this view, and the daemon translates with it (applets/daemon/api/netview.h).
 * It also has Compose's names of the node's containers (applets/daemon/api/nameview.h).
 */
#ifndef SB_DOCKER_NETVIEW_H
#define SB_DOCKER_NETVIEW_H
#include "applets/lib/model/node.h"

struct netview_network {
	const char *id; /* in the swarm */
	const char *bridge; /* its name in the engine */
	const struct network *spec; /* NULL: not known */
	int is_gone; /* just removed: only its last events are still to come */
	const char *made_for; /* the id in its bridge's label, if that is not `id`; else NULL */
};

/* The aliases of a user's container in a network, which the engine does not know. */
struct netview_aliases {
	const char *container, *network_id;
	struct strings aliases;
};

/* The container that answers to one of Compose's names. */
struct netview_name {
	const char *name, *container, *task_id;
};

struct netview {
	struct arena *arena;
	const char *node_id;
	struct list networks; /* struct netview_network: those of this node, assigned ones first */
	struct list aliases; /* struct netview_aliases */
	int is_ingress_open; /* tasks reach each other in the ingress network */
	struct labels records; /* id of a service -> its netmap record */
	struct list names; /* struct netview_name */
};

/* Query parameters for the two changes that depend on facts known only to the engine of the
 * client's host. */
/* =1: the engine has a network with the new network's name */
#define NETVIEW_NAME_TAKEN "localName"
#define NETVIEW_UNATTACHED "unattached" /* =NODE: no container of that node is in the network */
#define NETVIEW_REWRITTEN  SLICE("rewritten") /* the type of a body that the daemon has changed */
#endif
