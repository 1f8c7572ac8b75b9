/* netmap.h - what a node's data plane needs: published ports, networks, names, virtual IPs. Pure.
 *
 * The netmap is a set of records, so that a change costs only what it changes. One record lists the
 * nodes; it has no id. Each service with a published port or a network has one record, under the
 * service's id. A record replaces the earlier one with its id; without other members, it removes
 * it. A record contains all that its readers need, and does not refer to other records.
 *
 * The manager computes the records, and sends each node the changed ones. The worker appends them
 * to a file, one JSON object a line, which lb and dns follow (io/helper.h).
 *
 * All nodes get the same records, but the record of the nodes also names the receiving node. lb
 * connects to tasks on its own node directly, and to the others through the lb of their node.
 * In a large swarm, a node without networks keeps an old record of the nodes (assignments.c).
 */
#ifndef SB_CODEC_NETMAP_H
#define SB_CODEC_NETMAP_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "base/ip.h"

enum {
	NETMAP_PORTS_MAX = 4096,	/* published ports of one service */
	NETMAP_BACKENDS_MAX = 4096,	/* tasks behind one port */
	NETMAP_NODES_MAX = 65536,	/* nodes that run such tasks: more than any swarm has */
	NETMAP_AWAITED_MAX = 128,	/* bytes of awaited_ports, with the NUL: over 20 ports */
};	/* JSON_NODES_MAX limits all other lists */

/* Where dns listens at each gateway; the node's rules lead port 53 there. IANA has reserved this
 * port, only root can bind it, and bindresvport(3) does not choose it. */
enum { NETMAP_DNS_PORT = 253 };

enum netmap_protocol { NETMAP_TCP, NETMAP_UDP };

struct netmap_node {
	const char *id;
	/* The node's IPv4 address, which also tells nodes apart in the networks; 0: not known yet.
	 * A node whose main address is IPv6, or that shares its address, has its address in the
	 * tunnel here. */
	uint32_t address;
	const char *key;	/* its public key for encrypted networks, in base64; NULL: none.
				 * Behind NAT "@" follows, and its address there. Only in the record
				 * of all nodes */
	const char *zone;	/* lb prefers near tasks; NULL: none */
	uint8_t has_tls_keys;	/* its lb gets the certificates. Only in the record of all nodes */
	/* Only if some node's main address is IPv6: */
	struct ip ipv6;		/* not set: none */
	uint32_t second_ipv4;	/* of a node whose main address is IPv6; 0: none */
	uint16_t heartbeat_s;	/* 0: the swarm's. Only in the record of all nodes */
};

struct netmap_backend {
	const char *task;	/* task id */
	uint32_t address;	/* IPv4, host byte order */
	uint16_t port;
	uint8_t closed;		/* other nodes must not connect to it: its node is down, or another
				 * program uses the published port there */
	const struct netmap_node *node;	/* an element of the netmap's nodes; NULL: the receiving
					 * node */
};

struct netmap_port {
	enum netmap_protocol protocol;
	uint16_t published;
	const char *service;	/* service name */
	struct netmap_backend *backends;
	uint32_t backend_count;
	struct ip address;	/* the only one at which the port is open; not set: all. No node can
				 * reach such a port through another node */
	uint16_t target;	/* the backends' port; encoded only without them. 0: not known */
	enum ip_only only;	/* of a port without an address */
};

/* What dns and the rules must know about a task. They are bits of one number, as a record has a
 * size limit. */
enum netmap_task_flag {
	NETMAP_STARTING = 1,	/* it is closed only because it is not healthy */
	NETMAP_OWN_SERVERS = 2,	/* its container has further DNS servers, for outside names */
	NETMAP_OWN_SHORT_NAMES = 4,	/* those also know names without a dot: other containers */
	NETMAP_SOLE = 8,	/* for the task itself, its service's names give its own address */
	NETMAP_INTERNAL = 16,	/* it has no way out, even if it is in the ingress network */
	NETMAP_SINGLE = 32,	/* of a project's single service: it connects from the virtual IP */
	NETMAP_NO_WAY_BACK = 64,	/* its node cannot return an answer to a virtual IP */
	/* Set in two networks of a task: in the ingress network, where its container has no
	 * interface, and in the network into which its node forwards the clients from there. */
	NETMAP_FORWARDED = 128,
};

/* A task or a standalone container in one network. It is listed as soon as it has an address, so
 * that dns can identify the sender of a question. A task in several networks has the same id in
 * each. */
struct netmap_task {
	const char *id;
	uint32_t address;	/* in this network */
	const struct netmap_node *node;	/* the node that runs it: an element of the netmap's
					 * nodes */
	uint8_t closed;		/* no new connections, because it is not healthy yet or will be
				 * stopped soon: names and the virtual IP leave it out */
	uint8_t flags;		/* enum netmap_task_flag */
	uint64_t mac;		/* 48 bits; 0: derived from the address (engine/container.h) */
	const char **names;	/* names of this task alone: its container's name, its hostname */
	uint32_t name_count;
	const char *refused_ports;	/* those of awaited_ports that it refuses; NULL: none */
	/* "PORT ROUTE" for each route that has another port in the task's version of the service */
	const char **former_ports;
	uint32_t former_port_count;
};

/* A port on which the service's tasks listen; for SRV records. */
struct netmap_service_port {
	const char *name;	/* from the service's spec; NULL: no name */
	enum netmap_protocol protocol;
	uint16_t port;
};

/* A service in one network. A standalone container is a service with one task and no virtual IP,
 * under the container's name. */
struct netmap_service {
	const char *name;
	const char **aliases;	/* its further names in this network */
	uint32_t alias_count;
	uint32_t vip;		/* the address that its names resolve to; 0: they resolve to the
				 * tasks' addresses (endpoint mode dnsrr) */
	struct netmap_service_port *ports;
	uint32_t port_count;
	struct netmap_task *tasks;
	uint32_t task_count;
};

struct netmap_network {
	const char *id;
	const char *name;	/* NAME.NETWORK is also a name of a service */
	uint32_t subnet;	/* its first address */
	uint8_t subnet_bits;	/* the length of its prefix, 1-32 */
	struct ip_subnet ipv6;	/* bits 0: none */
	uint8_t internal;	/* its tasks cannot reach the outside; if a task has only such
				 * networks, dns answers no outside names for it */
	uint32_t gateway;	/* its containers' default route and DNS server: the node's own
				 * address in the network, the same on every node */
	struct netmap_service *services;
	uint32_t service_count;
	uint8_t ingress;	/* carries the connections of published ports: its tasks do not know
				 * each other's names */
	uint8_t encrypted;	/* other nodes are reached through the tunnel (applets/tunnel) */
	uint8_t is_made_for_tunnel;	/* decides the MTU and the gateways' MAC addresses; differs
					 * from `encrypted` after a switch (model/encryption.h) */
	uint16_t mtu;		/* as the user has set it; 0: each node chooses */
};

/* A record. */
struct netmap {
	const char *id;			/* the service's id; "": none */
	struct netmap_port *ports;	/* ordered by netmap_compare_ports; no duplicates */
	uint32_t port_count;
	const char *node;		/* id of the receiving node; NULL: not stated */
	struct netmap_node *nodes;	/* without an id, all nodes; else those of the tasks */
	uint32_t node_count;
	struct netmap_network *networks;
	uint32_t network_count;
	/* Only in the record of the nodes: */
	uint16_t vxlan_port;		/* UDP; 0: the standard port */
	uint16_t heartbeat_s;		/* the swarm's; 0: the usual one */
	uint8_t encrypts;		/* all networks use the tunnel, and none plain VXLAN */
	uint8_t checks_both_paths;	/* before a switch: the tunnel runs, and `network doctor`
					 * checks the tunnel and plain VXLAN */
	uint8_t no_vips;		/* the receiving node's kernel translates no virtual IPs */
	uint8_t is_routable;		/* other hosts may route into the networks */
	uint8_t is_ingress_open;	/* tasks reach each other in the ingress network */
	uint8_t is_sealed;		/* containers reach nothing outside the swarm */
	uint8_t is_ipv6_open;		/* ports answer at all IPv6 addresses, not only ::1 */
	uint8_t has_dns_rules;		/* its kernel leads port 53 to NETMAP_DNS_PORT */
	uint8_t has_ipv6_rules;		/* it translates virtual IPs in IPv6, too */
	uint8_t forwards_short_names;	/* dns forwards unknown names without a dot */
	/* Only in the record of a service: */
	const char *stack;		/* NULL: none */
	const char **routes;		/* the service's routes as texts (lib/routes/route.h) */
	uint32_t route_count;
	/* The id of the routes' request log (routes/request_log.h); NULL: none. A stack's history
	 * has a record with only this member, so that the nodes keep its logs while it is down. */
	const char *request_log;
	const char *route_defaults;	/* the swarm's, as a route's text; NULL: none */
	const char **held_ports;	/* of routes, which its tasks need: "NODE tcp IP:PORT" */
	uint32_t held_port_count;
	bool is_stopped;		/* by an operator, so lb holds no request for its routes */
	int is_unprobed;		/* the nodes do not try its ports, routes and tasks */
	int is_traefik;			/* only in an old file: lb serves no router of Traefik */
	/* The TCP ports to which lb leads routes, as "80,8080": each node reports which of them its
	 * tasks refuse (struct task_refusal). NULL: none. */
	const char *awaited_ports;
	const char *excused_ports;	/* as in struct service */
	uint64_t deadline_s;		/* of the service's updates; 0: none */
	/* Where the engine stays out of the firewall, lb alone serves the ports. */
	int obeys_firewalls;
	/* The swarm has such a node, so lb reaches the ports' tasks through no other lb. */
	int shuns_other_lbs;
	/* The kernel forwards IPv6 clients only on a node whose engine would forward them, too. */
	int obeys_ipv6_firewall;
	/* lb relays IPv6 clients on all nodes, although the ingress network has IPv6. */
	int relays_ipv6;
};

/*{"node":"ID1","nodes":[{"id":"ID1","address":"192.0.2.1","key":"bmV2ZXI="}]}
 *{"id":"SERVICE","nodes":[{"id":"ID1","address":"192.0.2.1","zone":"eu"}],
 * "routes":["name=s_web\nport=80\n"],"traefik":true,
 * "ports":[{"protocol":"tcp","published":4000,"service":"s_web","backends":
 *  [{"task":"ID","address":"10.0.1.3","port":80,"node":0}]}],
 * "networks":[{"id":"NET1","name":"shop","subnet":"10.0.1.0/24","internal":true,"ingress":true,
 *  "encrypted":true,"ipv6":"fd00:1::/64","gateway":"10.0.1.1",
 *  "services":[{"name":"s_web","aliases":["web"],"vip":"10.0.1.2",
 *   "ports":[{"name":"http","protocol":"tcp","port":80}],
 *   "tasks":[{"id":"ID","address":"10.0.1.3","node":0,"closed":true,"names":["s_web.1.ID"]}]}]}]
 * "node" is an index into "nodes" everywhere. Members that are NULL, 0 or empty are left out.
 * Ports with an "address" are in a list "bound_ports", and those with a "family" in
 * "family_ports". */
void netmap_build(const struct netmap *map, struct buf *out);
/* Compares two struct netmap_port by family, address, protocol and number, as qsort wants it. */
int netmap_compare_ports(const void *left, const void *right);
/* Returns 1 if the record only removes the earlier record of its service. */
int netmap_is_removal(const struct netmap *map);
/* Appends `text`, a record without "node", with "node" added as its first member. */
void netmap_for_node(struct slice text, const char *node, struct buf *out);
/* Appends `text`, a record with "node", with what that node knows about its own kernel.
 * tables: for how many families it has our rules; IPv4 comes first. */
void netmap_with_kernel(struct slice text, int no_vips, int tables, struct buf *out);
/* Parses into the arena. 0, ERR_INVALID or ERR_LIMIT with msg. Checks order and uniqueness. */
int netmap_parse(struct arena *a, struct slice text, struct netmap *map, struct errmsg *msg);

/* Returns a network's VXLAN id, which follows from the first address of its subnet. Private subnets
 * (RFC 1918) get different ids; the managers refuse other subnets whose id is in use. */
static inline uint32_t netmap_vxlan_id(uint32_t subnet)
{
	return subnet >> 3 & 0xffffff;
}

enum { NETMAP_TUNNEL_BITS = 6 };	/* length of the prefix of all such addresses */
/* Returns a node's address in the tunnel, which follows from its id. It is in 244.0.0.0/6, a range
 * that no network uses (RFC 1112, section 4). The managers choose ids whose addresses differ. */
uint32_t netmap_tunnel_address(const char *node_id);

static inline bool netmap_is_in_tunnel(uint32_t address)
{
	return address >> (32 - NETMAP_TUNNEL_BITS) == 244 >> (8 - NETMAP_TUNNEL_BITS);
}

/* Returns the node's main address: its agent connects from there, or an operator has set it. */
struct ip netmap_main_address(const struct netmap_node *node);
/* Returns the address at which one node reaches another: by IPv4 if both main addresses are IPv4,
 * else by IPv6 if both have it, else by IPv4. Not set: they have no family in common. The way back
 * has the same family. from: NULL counts as a node with only IPv4. */
struct ip netmap_path(const struct netmap_node *from, const struct netmap_node *to);
/* Returns the network into which the kernel translates the IPv6 clients of a service's ports: the
 * tasks' default route must lead back through it. NULL: lb relays those clients. */
const struct netmap_network *netmap_ipv6_entry(const struct netmap *map);
/* Returns the address to which the node of a task with NETMAP_FORWARDED leads its clients; 0 for
 * another task. */
uint32_t netmap_forwarded_address(const struct netmap *map, const char *task_id);
/* Returns the record's network that has the address, or NULL. */
const struct netmap_network *netmap_network_with(const struct netmap *map, uint32_t address);
/* Returns the node of that id among the record's nodes, or NULL. id: may be NULL. */
const struct netmap_node *netmap_find_node(const struct netmap *map, const char *id);
#endif
