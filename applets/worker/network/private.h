/* private.h - shared by the files of applets/worker/network. Pure. */
#ifndef SB_APPLETS_WORKER_NETWORK_PRIVATE_H
#define SB_APPLETS_WORKER_NETWORK_PRIVATE_H
#include <stdio.h>
#include "applets/worker/network/data_plane.h"
#include "base/id.h"
#include "applets/lib/engine/bridge.h"
#include "applets/lib/net/nft.h"

/* Prefixes of our VXLAN devices' names; the rest is the same as in the bridge's name. */
#define VXLAN_PREFIX "sv-"
#define VXLAN_IPV6_PREFIX "s6-"
_Static_assert(sizeof(VXLAN_PREFIX) == sizeof(BRIDGE_INTERFACE_PREFIX), "one replaces the other");

enum {
	PEERS_BYTES_MAX = 2 * NETMAP_NODES_MAX * sizeof(struct probe_peer),
	REPAIRS_MAX = 1 << 20,	/* bytes, for thousands of interfaces */
};

/* A port of a route, or a published port that has an address or is relayed. */
struct plane_listen {
	struct ip address;	/* not set: all */
	uint16_t port;
	uint8_t is_udp, is_published;
	uint8_t is_relayed;	/* published, and lb serves its IPv6 clients */
	uint8_t needs_keys;	/* only nodes with the certificates serve it */
	uint8_t is_traefiks;	/* lb leaves it to a Traefik, if the swarm has one */
	char user[64];		/* the name of the service or route */
};

/* A network of the netmap. */
struct plane_network {
	char bridge_name[BRIDGE_INTERFACE_MAX + 1];
	uint32_t subnet, gateway;
	uint8_t subnet_bits;
	int is_encrypted;	/* its VXLAN device uses the tunnel */
	int is_made_for_tunnel;	/* as in struct netmap_network */
	int is_switching;	/* its VXLAN device is being replaced by one for the other path */
	int is_internal, is_ingress;
	int has_lost_entries;	/* another program has removed neighbours */
	uint32_t path_mtu;	/* for data_plane_mtu */
	struct ip_subnet ipv6;
	/* Indexes of its interfaces; 0: it cannot reach other nodes, or needs no such device. */
	int bridge, vxlan[IP_FAMILIES];
	int device[IP_FAMILIES];	/* the same devices, ready or not; 0: none */
	int is_due;		/* its interfaces or the nodes may have changed */
	struct wanted_group entries;
	struct map peers;	/* address of a node, 4 bytes -> number of its tasks here */
	uint32_t uses;		/* by records: struct member */
	uint32_t forwarded;	/* those of them with NETMAP_FORWARDED, on any node */
};

/* A record of the netmap. */
struct plane_record {
	const char *id;			/* borrowed from the map of records */
	struct plane_record *next_due;
	int is_due;
	uint64_t round;			/* the last complete netmap that contained it */
	uint64_t change;		/* data_plane.changes after its last change */
	char *text;			/* "": removed */
	size_t bytes;
	char *names;			/* see known_names.h */
	int has_ports, has_routes, has_open_task, is_traefik, is_unprobed;
	bool has_had_routes;		/* also in an earlier record */
	char awaited_ports[NETMAP_AWAITED_MAX], excused_ports[NETMAP_AWAITED_MAX];
	uint64_t deadline_s;		/* these three as in struct netmap */
	char request_log[ID_LEN + 1];	/* likewise; "": none */
	char only_open[ID_LEN + 1];	/* that task's id; "": there are several */
	struct wanted_group entries, rules;
	struct member *members;
	uint32_t member_count;
	struct reached *reached;	/* its tasks, as of the last run */
	uint32_t reached_count;
	struct plane_listen *listens;
	uint32_t listen_count;
};

/* One use of a network by a record: by itself (node 0), and by each of its tasks. */
struct member {
	struct plane_network *network;
	uint32_t node;		/* address of the task's node */
	uint32_t open_address;	/* the task's; 0: it takes no connections */
	uint32_t forwarded_address;	/* the task's; 0: it lacks NETMAP_FORWARDED there */
};

/* ---- data_plane.c ---- */

/* Sets the families, as bits, in which the operator keeps the engine out of the firewall. In these,
 * lb serves the ports of records with obeys_firewalls, so the host's chain INPUT decides. Unless
 * the engine forwards IPv6 clients, lb also serves those of records with obeys_ipv6_firewall. */
void data_plane_spared(struct data_plane *d, unsigned families, bool engine_forwards_ipv6);
/* Returns true if, for one of these reasons, the kernel must not translate the record's ports. */
bool data_plane_leaves_to_lb(const struct data_plane *d, const struct netmap *map,
			     enum ip_family family);

/* ---- plane_state.c ---- */

/* Mark a record, those of a network, or all records, for the next run. */
void record_due(struct data_plane *d, struct plane_record *r);
void network_records_due(struct data_plane *d, const struct plane_network *n);
void records_due(struct data_plane *d);
void networks_due(struct data_plane *d);
/* Returns 1 if the swarm has an encrypted network. */
int data_plane_has_encrypted(const struct data_plane *d);
/* Sets whether the kernel has accepted the rules of net/tunnel_rules.h. An encrypted network gets
 * its VXLAN device only then: the device would take plain packets from anyone. */
void data_plane_guarded(struct data_plane *d, int is_guarded);
struct mac task_mac(uint32_t address);
/* Returns the interface with that name, or NULL. */
const struct link *find_link(const struct data_plane *d, const char *name);
/* Returns the interface with that index, or NULL. */
const struct link *link_at(const struct data_plane *d, uintptr_t index);
/* Returns the network if it reaches tasks on other nodes; else NULL. */
const struct plane_network *find_overlay(const struct data_plane *d,
					 const struct netmap_network *network);
/* Returns the MAC address of a node's own interface in all networks that were made for plain VXLAN,
 * or for the tunnel. They differ, because only the tunnel reaches a node behind NAT. */
struct mac gateway_mac(uint32_t node, int is_made_for_tunnel);
/* Returns 1 if the node is on another host. A node with our address is this node, or what this host
 * was before it was set up again: an entry for its MAC address would replace the bridge's own
 * one. */
static inline int is_elsewhere(const struct data_plane *d, const struct netmap_node *node)
{
	return node && node->address && node->address != d->own;
}

/* Returns true if the node is another one and does not answer on that path, or has no family in
 * common with this node. */
bool is_node_silent(const struct data_plane *d, const struct netmap_node *node, int is_encrypted);

enum { MAC_KIND_MAX = 8 };

/* Returns the word in a forwarding entry's key for a MAC address with these first two bytes. */
static inline const char *mac_entry_kind(uint16_t prefix, char out[MAC_KIND_MAX])
{
	snprintf(out, MAC_KIND_MAX, "mac%04x", (unsigned)prefix);
	return out;
}

/* Returns the address that belongs to an IPv4 address of the network, in that family. */
static inline struct ip address_in(const struct ip_subnet *ipv6, enum ip_family family,
				   uint32_t address)
{
	return family == IP_V4 ? ip_of_v4(address) : ip_in_network(ipv6, address);
}

/* ---- paths.c ---- */

/* Returns true if the host has lost an address that counts. */
bool paths_note_address(struct data_plane *d, const struct link_address *a);
/* Reads d->nodes. Returns true if this node's addresses have changed. */
bool paths_note_nodes(struct data_plane *d);
/* Returns the interface with the address, or NULL. */
const struct link *link_with(const struct data_plane *d, struct ip address);
/* Returns this node's address in that family; it may be not set. */
struct ip own_address_in(const struct data_plane *d, enum ip_family family);
/* Returns how many tables this node should have. */
int tables_wanted(const struct data_plane *d);

/* ---- overlay.c ---- */

/* Sets up the networks whose interfaces may have changed, and marks their records. */
void overlay_run(struct data_plane *d, struct buf *out);
void free_plane_network(struct plane_network *n);
void overlay_record(struct data_plane *d, struct plane_record *r, const struct netmap *map,
		    struct buf *out);

/* Sets for which network the engine has made the bridge of this one. That is the network itself,
 * unless it reuses the bridge of a removed one (bridges/leftover_bridges.h). */
void data_plane_use_bridge(struct data_plane *d, const char *network_id, const char *made_for);

/* Writes the name of the network's bridge interface. */
static inline void name_bridge_link(const struct data_plane *d, const char *network_id,
				    char name[LINK_NAME_MAX + 1])
{
	const char *reused = map_get(&d->reused, slice_of(network_id));

	if (reused)
		memcpy(name, reused, LINK_NAME_MAX + 1);
	else
		bridge_interface(network_id, name);
}
#endif
