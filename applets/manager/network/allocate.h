/* allocate.h - subnets, addresses and published ports. Pure.
 *
 * Each has at most one user. What is in use is read from the state, so nothing can leak.
 *
 *	allocate.c       subnets, tasks' addresses and virtual IPs
 *	ports.c          published ports; ingress.c: their network
 *	fixed_address.c  services whose task has a fixed address
 *	netmap_nodes.c   the nodes' own addresses
 *
 * This folder calls only pass/ and state/.
 *
 * Networks get their subnets from 10.208.0.0/12, and then from the rest of 10.0.0.0/8. They avoid
 * the routes that the nodes have at that time. If the first host already has a route into
 * 10.208.0.0/12, the swarm takes another free range, and 198.18.0.0/15 as the last resort.
 * `init --default-addr-pool` names your own pool. `health` names a network that overlaps a node's
 * route, unless that route is for all of 10.0.0.0/8.
 *
 * A node counts a bridge that its engine cannot remove among its routes. That news comes after the
 * network has gone, so new networks also avoid the state's released subnets, while there is room.
 * Only a network that returns with its name and settings may have its own, since users write its
 * gateway into their files; a node then reuses such a bridge.
 */
#ifndef SB_APPLETS_MANAGER_NETWORK_ALLOCATE_H
#define SB_APPLETS_MANAGER_NETWORK_ALLOCATE_H
#include "applets/manager/state/state.h"
#include "base/ip.h"

struct pass;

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

struct address_use {
	uint32_t taken;	/* by tasks, virtual IPs, the gateway and reservations */
	uint32_t free;	/* in the range for containers */
};

/* Counts the addresses of a network. */
struct address_use allocate_use(const struct state *s, struct arena *a, const struct network *n);

struct pools;
/* The addresses in use, read from the state when a network is first needed. In a. */
struct pools *pools_new(const struct state *s, struct arena *a);
/* Afterwards p is as new. */
void pools_free(struct pools *p);
/* As allocate_virtual_ips, for one of many new services. p stays valid if the state gets only this
 * service; after any other change, call pools_free. */
void allocate_first_virtual_ips(struct pools *p, const struct service_spec *spec,
				struct endpoint *endpoint);
/*
 * Fills t->networks_attachments of a task without any. Returns 0; ERR_NOT_FOUND (a network is
 * missing) or ERR_LIMIT (no free address) with msg: then it reserves nothing.
 */
int pools_attach(struct pools *p, const struct service *service, struct task *t,
		 struct errmsg *msg);
/* Gives the service a virtual IP in each of its networks, except in mode dnsrr. Returns 1 if
 * endpoint.virtual_ips changed, 0 if not, or ERR_LIMIT (no free address) with msg. */
int pools_virtual_ips(struct pools *p, struct service *service, struct errmsg *msg);

int service_has_ingress(const struct service *service);
/* Returns the ingress network, or NULL. */
const struct network *ingress_network(const struct state *s);
/* Returns 1 if the endpoint publishes a port in that network. */
int ingress_is_needed(const struct endpoint *endpoint);

/* Sets ADDRESS_LABEL of a new node, if the text is an address. */
void netmap_set_address(struct arena *a, struct node *node, struct slice text);
/* Lists all nodes, since clients may connect to any of them. map->nodes: has room for them. */
struct netmap;
void netmap_list_nodes(const struct state *s, struct netmap *map);
/* Returns the address at which `from` reaches the cluster port of `to`; not set: none. */
struct ip netmap_cluster_address(const struct node *from, const struct node *to);

/* ---- fixed_address.c: gives a fixed address to one task at a time (model/interface.h) ---- */

/* Returns why a task with a fixed address cannot get a node yet, or NULL. */
const char *fixed_address_must_wait(const struct pass *pass, const struct task *t);
/* Returns true if a task's successor has got its fixed address, as after the loss of its node. */
bool fixed_address_is_succeeded(const struct state *s, const struct task *t);
#endif
