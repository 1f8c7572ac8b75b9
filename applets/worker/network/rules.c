/* Virtual IPs and published ports: a chain for each service, in the table of each family. Also the
 * nodes' entries in the sets of rules_table.c. */
#include "applets/worker/network/rules.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <stdio.h>
#include <string.h>
#include "applets/worker/network/forwarding.h"
#include "applets/worker/network/named_ports.h"
#include "applets/worker/network/vip_source.h"
#include "applets/worker/network/oversize.h"
#include "applets/worker/network/seal_rules.h"

enum {
	ZONES = 65536,
	/* Ids of sets without a name: for a virtual IP its address; the ids of ports are lower. */
	TCP_SETS = 1, UDP_SETS = TCP_SETS + 65536,
};

/* ---- nodes ---- */

/*
 * Chooses a node's conntrack zone. On this node it must stay the same from one netmap to the next,
 * so it is a hash of the node's address: a host that joins again as a new node keeps its zone. If
 * two addresses have the same hash, the later node gets the next free number.
 */
static uint16_t choose_zone(uint8_t taken[ZONES / 8], uint32_t address)
{
	uint32_t zone = 2166136261;	/* FNV-1a */

	for (int shift = 0; shift < 32; shift += 8)
		zone = (zone ^ (address >> shift & 255)) * 16777619;
	zone = (zone ^ zone >> 16) % ZONES;
	while (zone == 0 || taken[zone / 8] >> zone % 8 & 1)
		zone = (zone + 1) % ZONES;
	taken[zone / 8] = (uint8_t)(taken[zone / 8] | 1U << zone % 8);
	return (uint16_t)zone;
}

/* Adds the nodes' MAC addresses in the networks of one kind: see gateway_mac. */
static void want_gateways(struct data_plane *d, uint8_t taken[ZONES / 8], int is_for_tunnel,
			  struct buf *out)
{
	struct wanted *w = &d->rules;
	char key[64];

	for (uint32_t i = 0; i < d->nodes.node_count && i < (ZONES - 1) / 2; i++) {
		const struct netmap_node *node = &d->nodes.nodes[i];
		uint16_t zone = choose_zone(taken, is_for_tunnel ? ~node->address : node->address);
		struct mac mac = gateway_mac(node->address, is_for_tunnel);

		if (!is_elsewhere(d, node))
			continue;
		for (int family = 0; family < d->tables; family++) {
			const struct nft_table t = plane_table(family);

			nft_add_element(&w->make, t, &plane_sets[SET_ZONE_OF], mac.bytes, &zone);
			nft_add_element(&w->make, t, &plane_sets[SET_GATEWAY_OF], &zone, mac.bytes);
			nft_remove_element(&w->remove, t, &plane_sets[SET_ZONE_OF], mac.bytes);
			nft_remove_element(&w->remove, t, &plane_sets[SET_GATEWAY_OF], &zone);
		}
		snprintf(key, sizeof(key), "node %08x %04x", node->address, zone);
		wanted_add(w, key, out);
		forwarding_want_node(d, node, zone, out);
	}
}

/* Fills the sets of add_stranger_guard. */
static void want_senders(struct data_plane *d, struct buf *out)
{
	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const struct ip address = netmap_path(&d->self, &d->nodes.nodes[i]);

		if (is_elsewhere(d, &d->nodes.nodes[i]) && ip_is_set(address))
			want_address(d, &plane_sets[SET_NODES], address, out);
	}
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		struct nft_value pair = { .size = 0 };

		nft_value_add(&pair, &(uint32_t){ htobe32(netmap_vxlan_id(n->subnet) << 8) }, 4);
		nft_value_add(&pair, &(uint16_t){ htobe16(data_plane_port(d)) }, 2);
		for (int family = 0; family < d->tables && !n->is_encrypted; family++)
			want_element(d, family, &plane_sets[SET_OVERLAYS], &pair, out);
	}
}

static int has_network_for_tunnel(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		if (((const struct plane_network *)e->value)->is_made_for_tunnel)
			return 1;
	}
	return 0;
}

static void want_nodes(struct data_plane *d, struct buf *out)
{
	uint8_t taken[ZONES / 8] = { 0 };

	wanted_begin(&d->rules, &d->rules_of_nodes);
	want_senders(d, out);
	isolation_networks(d, out);
	vip_source_want_networks(d, out);
	oversize_clamp_mss(d, out);
	forwarding_want_ingress(d, out);
	want_gateways(d, taken, 0, out);
	if (has_network_for_tunnel(d))
		want_gateways(d, taken, 1, out);
	wanted_end(&d->rules, out);
}

/* ---- services ---- */

/* A chain that distributes connections over addresses, or over addresses and ports. */
struct balancer {
	struct wanted *wanted;
	struct nft_table table;
	char name[CHAIN_NAME_MAX];
	struct nft_set targets;
	uint32_t count;
	uint8_t protocol;	/* of a port; else 0 */
};

/* The caller has set the name. */
static void begin_balancer(struct balancer *b, struct data_plane *d, enum ip_family family,
			   uint32_t id, uint8_t protocol)
{
	int with_port = protocol != 0;

	b->wanted = &d->rules;
	b->table = plane_table(family);
	b->protocol = protocol;
	b->count = 0;
	b->targets = (struct nft_set){
		NULL, id, NFT_TYPE_COUNT, with_port ? NFT_TYPE_ADDRESS_PORT : NFT_TYPE_ADDRESS, 4,
		with_port ? 8 : 4,
	};
	nft_add_chain(&b->wanted->make, b->table, b->name, NULL);
	nft_flush_chain(&b->wanted->make, b->table, b->name);
	nft_add_set(&b->wanted->make, b->table, &b->targets);
}

static void add_balanced(struct balancer *b, struct ip address, uint16_t port)
{
	struct nft_value target = { .size = 0 };

	nft_value_add_address(&target, address);
	nft_value_add(&target, &(uint16_t){ htobe16(port) }, 2);
	nft_add_element(&b->wanted->make, b->table, &b->targets, &b->count, target.bytes);
	b->count++;
}

/* map: leads from key to the chain. */
static void end_balancer(struct balancer *b, enum plane_set map, const struct nft_value *key,
			 struct buf *out)
{
	struct buf *make = &b->wanted->make, *remove = &b->wanted->remove;
	char setting[CHAIN_NAME_MAX + 8];
	struct nft_rule rule;

	nft_rule_begin(&rule, make, b->table, b->name);
	if (b->protocol)	/* the nft program loads the rule only with this match */
		match_protocol(&rule, b->protocol);
	nft_count(&rule, b->count, NFT_REG_1);
	nft_lookup(&rule, &b->targets, NFT_REG_1, NFT_REG_1);
	nft_dnat(&rule, b->protocol != 0);
	nft_rule_end(&rule);
	nft_add_goto(make, b->table, &plane_sets[map], key->bytes, b->name);
	nft_remove_element(remove, b->table, &plane_sets[map], key->bytes);
	nft_flush_chain(remove, b->table, b->name);
	nft_remove_chain(remove, b->table, b->name);
	snprintf(setting, sizeof(setting), "%s%s", b->name, b->table.family == IP_V4 ? "" : " 6");
	wanted_add(b->wanted, setting, out);
}

/* The chain is named after the IPv4 address in both tables. */
static void want_vip(struct data_plane *d, const struct netmap_network *network,
		     const struct netmap_service *service, enum ip_family family, struct buf *out)
{
	const struct ip vip = address_in(&network->ipv6, family, service->vip);
	struct nft_value key = { .size = 0 };
	const int kind = network->encrypted;
	uint32_t open = 0, answering = 0;
	struct balancer b;

	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		open += t->closed ? 0 : 1;
		answering += t->closed || is_node_silent(d, t->node, kind) ? 0 : 1;
	}
	if (!open) {
		want_address(d, &plane_sets[SET_IDLE], vip, out);
		return;
	}
	snprintf(b.name, sizeof(b.name), "vip-");
	ipv4_format(service->vip, b.name + strlen(b.name));
	begin_balancer(&b, d, family, service->vip, 0);
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (!t->closed && (!answering || !is_node_silent(d, t->node, kind)))
			add_balanced(&b, address_in(&network->ipv6, family, t->address), 0);
	}
	nft_value_add_address(&key, vip);
	end_balancer(&b, SET_VIPS, &key, out);
}

static int is_here(const struct data_plane *d, const struct netmap_node *node)
{
	return node && d->own && node->address == d->own;
}

static void want_self(struct data_plane *d, struct ip task, struct buf *out)
{
	struct nft_value pair = { .size = 0 };

	nft_value_add_address(&pair, task);
	nft_value_add_address(&pair, task);
	want_element(d, ip_family(task), &plane_sets[SET_SELF], &pair, out);
}

static void want_network(struct data_plane *d, const struct netmap_network *network,
			 enum ip_family family, struct buf *out)
{
	vip_source_want_tasks(d, network, family, out);
	for (uint32_t i = 0; i < network->service_count; i++) {
		const struct netmap_service *service = &network->services[i];

		if (service->vip)
			want_vip(d, network, service, family, out);
		for (uint32_t k = 0; k < service->task_count; k++) {
			const struct netmap_task *t = &service->tasks[k];

			if (is_here(d, t->node))
				want_self(d, address_in(&network->ipv6, family, t->address), out);
		}
	}
}

/* ---- published ports ---- */

/* Returns the task's address in the network, or 0. The tasks come in the order of the backends, so
 * the search goes on at *next. */
static uint32_t find_task_address(const struct netmap_network *n, const char *id, uint32_t *next)
{
	const struct netmap_service *s = n->services;

	for (uint32_t i = 0; n->service_count && i < s->task_count; i++) {
		const struct netmap_task *t = &s->tasks[(*next)++ % s->task_count];

		if (strcmp(t->id, id) == 0)
			return t->address;
	}
	return 0;
}

/* Returns the address to which the kernel can lead the backend's clients; it may be not set.
 * ipv6_entry: the record's netmap_ipv6_entry. */
static struct ip usable_address(const struct data_plane *d, const struct netmap *map,
				const struct netmap_backend *backend, enum ip_family family,
				const struct netmap_network *ipv6_entry, uint32_t *next)
{
	const uint32_t direct =
		is_here(d, backend->node) ? netmap_forwarded_address(map, backend->task) : 0;
	uint32_t address = direct ? direct : backend->address;
	const struct netmap_network *n =
		family == IP_V4 ? netmap_network_with(map, address) : ipv6_entry;

	if (!n || !find_overlay(d, n) || (backend->closed && !is_here(d, backend->node)) ||
	    is_node_silent(d, backend->node, n->encrypted))
		return IP_ANY_V4;
	if (family == IP_V6)
		address = find_task_address(n, backend->task, next);
	return address ? address_in(&n->ipv6, family, address) : IP_ANY_V4;
}

/* Writes "tcp-8080", or "tcp-8080-127.0.0.1" for a port with an address. */
static void port_chain_name(const struct netmap_port *port, char name[CHAIN_NAME_MAX])
{
	char address[IP_TEXT_MAX] = "";

	if (ip_is_set(port->address))
		ip_format(port->address, address);
	for (char *c = address; *c; c++)	/* the nft program reads no colon in a name */
		*c = *c == ':' ? '.' : *c;
	snprintf(name, CHAIN_NAME_MAX, "%s-%u%s%s", port->protocol == NETMAP_TCP ? "tcp" : "udp",
		 port->published, *address ? "-" : "", address);
}

/* A port of one family has its chain only in that table, so its name needs no family. */
void port_served_key(const struct netmap_port *port, char key[CHAIN_NAME_MAX])
{
	port_chain_name(port, key);
	if (port->only)
		snprintf(key + strlen(key), CHAIN_NAME_MAX - strlen(key), " %d", (int)port->only);
}

/* Returns the id of the port's set. Ports with different addresses may have the same number: they
 * get a hash among the reserved addresses, which no virtual IP has. */
static uint32_t port_set_id(const struct netmap_port *port)
{
	uint32_t id = (uint32_t)(port->protocol == NETMAP_TCP ? TCP_SETS : UDP_SETS) +
		      port->published, hash = 0;

	for (size_t i = 0; i < sizeof(port->address.bytes); i++)
		hash = (hash + port->address.bytes[i]) * 2654435761U;
	return ip_is_set(port->address) ? (hash + id) | 0xf0000000 : id;
}

/* Translates a port only after lb has opened it, so that no other program on this host loses its
 * port. If the kernel cannot reach any task, lb serves the port. */
static void want_port(struct data_plane *d, const struct netmap *map,
		      const struct netmap_port *port, enum ip_family family, struct buf *out)
{
	const uint8_t protocol = port->protocol == NETMAP_TCP ? IPPROTO_TCP : IPPROTO_UDP;
	const uint16_t number = htobe16(port->published);
	const int is_bound = ip_is_set(port->address);
	struct nft_value key = { .size = 0 };
	struct balancer b = { .count = 0 };
	char served[CHAIN_NAME_MAX];
	uint32_t next = 0;

	port_served_key(port, served);
	if (!((uintptr_t)map_get(&d->served, slice_of(served)) >> family & 1))
		return;
	/* A translated packet would never meet the host's chain INPUT. */
	if (data_plane_leaves_to_lb(d, map, family))
		return;
	port_chain_name(port, b.name);
	if (protocol == IPPROTO_TCP && !port->backend_count && !is_bound) {
		nft_value_add(&key, &number, sizeof(number));
		want_element(d, family, &plane_sets[SET_IDLE_PORTS], &key, out);
		return;
	}
	const struct netmap_network *ipv6_entry = family == IP_V6 ? netmap_ipv6_entry(map) : NULL;

	for (uint32_t i = 0; i < port->backend_count; i++) {
		const struct ip to =
			usable_address(d, map, &port->backends[i], family, ipv6_entry, &next);

		if (ip_is_set(to) && !b.count)
			begin_balancer(&b, d, family, port_set_id(port), protocol);
		if (ip_is_set(to))
			add_balanced(&b, to, port->backends[i].port);
	}
	nft_value_add(&key, &protocol, sizeof(protocol));
	nft_value_add(&key, &number, sizeof(number));
	nft_value_add_address(&key, port->address);
	if (b.count)
		end_balancer(&b, is_bound ? SET_BOUND : SET_PORTS, &key, out);
}

/*
 * A task answers a client by its default route. Docker puts that into a network with IPv6, or else
 * into the first by name (engine/bridge.h). If that is not the ingress network, the answer arrives
 * only if this node has that network, with the same MAC address. The node of a task with
 * NETMAP_FORWARDED returns the answer itself.
 */
static int may_answer_astray(const struct data_plane *d, const struct netmap *map,
			     const struct netmap_network *ingress)
{
	char first[80];

	snprintf(first, sizeof(first), BRIDGE_INGRESS_PREFIX "%s", ingress->name);
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		if (n != ingress && !n->internal && (n->ipv6.bits || strcmp(n->name, first) < 0) &&
		    (!find_overlay(d, n) || n->is_made_for_tunnel != ingress->is_made_for_tunnel))
			return 1;
	}
	return 0;
}

static void want_astray(struct data_plane *d, const struct netmap *map, struct buf *out)
{
	for (uint32_t i = 0; map->port_count && i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		if (!n->ingress || !n->service_count || !may_answer_astray(d, map, n))
			continue;
		for (uint32_t k = 0; k < n->services->task_count; k++) {
			const struct netmap_task *t = &n->services->tasks[k];

			if (is_here(d, t->node) || (t->flags & NETMAP_FORWARDED))
				continue;
			want_address(d, &plane_sets[SET_ASTRAY], ip_of_v4(t->address), out);
			if (n->ipv6.bits)
				want_address(d, &plane_sets[SET_ASTRAY],
					     ip_in_network(&n->ipv6, t->address), out);
		}
	}
}

/* ---- the table ---- */

size_t rules_begin(struct data_plane *d, struct buf *out)
{
	const bool is_sealed = seal_rules_are_wanted(d);
	const int wanted = data_plane_is_needed(d) || is_sealed ? tables_wanted(d) : 0;
	/* An earlier daemon may have left what this one would create. */
	const int left = d->table == TABLE_UNKNOWN ? tables_wanted(d) : d->tables;
	size_t empty;

	nft_begin(out);
	empty = out->len;
	d->is_table_new = d->table == TABLE_UNKNOWN || wanted != d->tables ||
			  is_sealed != d->has_seal;
	if (d->is_table_new) {
		for (int family = 0; family < wanted; family++)
			rules_table_add(out, plane_table(family));
		for (int family = 0; family < wanted && is_sealed; family++)
			seal_rules_add(out, plane_table(family));
		d->has_seal = is_sealed;
		for (int family = wanted; family < left; family++)
			rules_table_remove(out, plane_table(family));
		wanted_forget(&d->rules, "");
		d->table = wanted ? TABLE_MADE : TABLE_NONE;
		d->tables = wanted;
		d->nodes_due |= wanted != 0;
		if (wanted)
			records_due(d);
	}
	if (!wanted)
		return empty;
	if (d->nodes_due)
		want_nodes(d, out);
	d->nodes_due = 0;
	return empty;
}

void rules_record(struct data_plane *d, struct plane_record *r, const struct netmap *map,
		  struct buf *out)
{
	if (d->table != TABLE_MADE)
		return;
	wanted_begin(&d->rules, &r->rules);
	isolation_record(d, map, out);
	for (enum ip_family f = IP_V4; (int)f < d->tables && !d->is_blocked; f++) {
		for (uint32_t i = 0; i < map->network_count; i++) {
			const struct netmap_network *n = &map->networks[i];

			if (find_overlay(d, n) && (f == IP_V4 || n->ipv6.bits))
				want_network(d, n, f, out);
		}
		for (uint32_t i = 0; i < map->port_count; i++)
			want_port(d, map, &map->ports[i], f, out);
	}
	forwarding_want_tasks(d, map, out);
	want_astray(d, map, out);
	named_ports_want(d, map, out);
	wanted_end(&d->rules, out);
}

void rules_end(struct buf *out, size_t empty)
{
	if (out->len == empty)
		buf_reset(out);
	else
		nft_end(out);
}
