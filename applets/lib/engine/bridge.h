/* bridge.h - a swarm network as a bridge network of the local engine. Pure. */
#ifndef SB_DOCKER_BRIDGE_H
#define SB_DOCKER_BRIDGE_H
#include "base/ip.h"
#include "docker/docker.h"
#include "applets/lib/model/node.h"

enum { BRIDGE_INTERFACE_MAX = 15 };	/* IFNAMSIZ less the NUL */
enum { PODMAN_METRICS = 5 };		/* Podman 4.3 cannot prefer the ingress network's route */
/* Begins the names of our bridge interfaces. */
#define BRIDGE_INTERFACE_PREFIX "sb-"
#define BRIDGE_INGRESS_PREFIX "0-"	/* of bridge_name */

/* Derives the name of the network's bridge interface. */
void bridge_interface(const char *network_id, char name[BRIDGE_INTERFACE_MAX + 1]);
/* Returns the network's name in the engine, allocated in a. Only the ingress network has a
 * different one: a container's default route uses the network whose name sorts first, and answers
 * to clients of published ports must use the ingress network. */
const char *bridge_name(struct arena *a, const struct network *n);
/* Returns, in a, the name that a network takes while another bridge has `name`, its usual one. It
 * sorts like that. */
const char *bridge_spare_name(struct arena *a, const char *name, const char *network_id);

/* What the engine fixes when it creates a bridge, apart from names, labels and the MTU. */
struct bridge_layout {
	struct ip_subnet subnets[IP_FAMILIES];	/* bits 0: it has none of that family */
	struct ip gateways[IP_FAMILIES];
	bool is_internal;
	char direct[48];	/* driver, parent and mode of a direct network; else "" */
};

struct bridge_layout bridge_layout_of(const struct network_spec *spec);
/* Returns true if the engine cannot have both. */
bool bridge_layouts_overlap(const struct bridge_layout *a, const struct bridge_layout *b);
bool bridge_layouts_equal(const struct bridge_layout *a, const struct bridge_layout *b);

/*
 * Creates a bridge with the network's subnet, gateway and labels, the interface from above, and two
 * labels of ours: network id and node id, by which this node recognises it. name: one from above.
 * mtu: of the containers' interfaces. podman: its major version, or 0. Then uses Podman's own API,
 * because Docker's cannot leave out Podman's DNS server, which would need the same address as ours.
 * A direct network (model/interface.h) keeps its driver and options.
 */
struct docker_request bridge_create_request(struct arena *a, const struct network *n,
					    const char *name, const char *node_id, unsigned mtu,
					    int podman);
struct docker_request bridge_inspect_request(struct arena *a, const char *name);
struct docker_request bridge_remove_request(struct arena *a, const char *name);
/* Lists all networks of the engine. */
struct docker_request bridge_list_request(struct arena *a);

struct bridge {
	const char *name, *driver;
	const char *network_id;	/* from our label; NULL: not labelled */
	const char *node_id;
	struct bridge_layout layout;
	uint32_t mtu;		/* of a bridge's containers; 0: not stated */
	int is_early;		/* its options name no interface, as the commit 44a9554 created it.
				 * Podman does not show that option */
	int has_containers;	/* only from an inspect answer */
};

/* Parses an inspect answer. 0, or ERR_INVALID with msg. */
int bridge_parse(struct arena *a, struct slice body, struct bridge *out, struct errmsg *msg);
/* Parses a list answer into a list of struct bridge. 0, or ERR_INVALID with msg. */
int bridge_list_parse(struct arena *a, struct slice body, struct list *out, struct errmsg *msg);
#endif
