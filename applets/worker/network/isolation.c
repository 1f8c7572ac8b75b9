/*
 * Decides which new connections may enter a network, whatever the host's firewall allows. Also
 * replaces the engine's rules that a flush removes: those for internal networks, and the
 * masquerading of outgoing connections.
 *
 * In the ingress network, the node of the calling task decides. Only that node can tell a
 * connection to a published port from a direct one, by its NAT. So the called task's node accepts
 * whatever comes from tasks on other nodes.
 *
 * For a task with NETMAP_INTERNAL, two more ways out are blocked: the ingress network, which is its
 * default route if its service has an lb route, and the routes of lb, which listens at every
 * gateway. As under Docker, the host's own servers stay reachable at the gateway of the task's own
 * network.
 */
#include "applets/worker/network/rules.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "applets/lib/net/nft.h"

#define ENTERING "entering"
#define INGRESS	 "within_ingress"
#define OUTSIDE	 "outside"
#define TO_NODE	 "internal_to_node"

enum {
	NAME_BYTES = LINK_NAME_MAX + 1,
	DESTINATION_PORT = 2, /* an offset in the headers of TCP and UDP */
	AFTER_ENGINE = 101, /* the first NAT rule wins, and the engine's has priority 100 */
	STATE_KNOWN = NF_CT_STATE_BIT(IP_CT_ESTABLISHED) | NF_CT_STATE_BIT(IP_CT_RELATED),
	STATE_NEW = NF_CT_STATE_BIT(IP_CT_NEW),
};

/* Pairs (bridge, same bridge): a packet that stays in its network. */
static const struct nft_set inside = { "inside", 0, NFT_TYPE_INTERFACE_PAIR, 0, 2 * NAME_BYTES, 0 };
/* The addresses of this node's tasks with NETMAP_INTERNAL. The set has all addresses of such a
 * task, because its program may send from any of them. */
static const struct nft_set internal = { "internal", 0, NFT_TYPE_ADDRESS, 0, 4, 0 };
static const struct nft_set route_ports = { "route_ports", 0, NFT_TYPE_PROTOCOL_PORT, 0, 8, 0 };

static void match_ct_bits(struct nft_rule *rule, uint32_t key, uint32_t bits)
{
	nft_ct(rule, key, NFT_BOTH_WAYS, NFT_REG_1);
	nft_mask(rule, NFT_REG_1, bits);
	nft_differs(rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
}

/* Matches packets whose interface is, or with `is` 0 is not, the network's bridge. key:
 * NFT_META_IIFNAME or NFT_META_OIFNAME. */
static void match_link(struct nft_rule *rule, uint32_t key, const struct plane_network *n, int is)
{
	nft_meta(rule, key, NFT_REG_1);
	(is ? nft_equal : nft_differs)(rule, NFT_REG_1, n->bridge_name, NAME_BYTES);
}

/* Ends the rule with the verdict, and begins the chain's next rule. */
static void decide_and_go_on(struct nft_rule *rule, int verdict, const char *chain)
{
	nft_verdict(rule, verdict);
	nft_rule_next(rule, chain);
}

/* ---- tasks with NETMAP_INTERNAL ---- */

static void match_internal_source(struct nft_rule *rule)
{
	nft_address(rule, NFT_SOURCE, NFT_REG_1);
	nft_lookup(rule, &internal, NFT_REG_1, 0);
}

void isolation_add_input(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	nft_add_set(out, table, &internal);
	nft_add_set(out, table, &route_ports);
	nft_add_chain(out, table, TO_NODE, NULL);
	nft_rule_begin(&rule, out, table, chain);
	match_ct_bits(&rule, NFT_CT_STATE, STATE_NEW);
	match_internal_source(&rule);
	nft_goto(&rule, TO_NODE);
	nft_rule_end(&rule);
}

static void refuse_internal_tasks(struct buf *out, struct nft_table table, const char *chain,
				  const struct plane_network *ingress)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, out, table, chain);
	match_link(&rule, NFT_META_IIFNAME, ingress, 1);
	match_internal_source(&rule);
	nft_reject(&rule, 0);
	nft_rule_end(&rule);
}

static void add_rules_to_node(const struct data_plane *d, struct nft_table table, struct buf *out)
{
	struct nft_rule rule;

	nft_flush_chain(out, table, TO_NODE);
	if (table.family == IP_V4)
		dns_rules_accept(out, TO_NODE, IPPROTO_UDP);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->is_ingress)
			refuse_internal_tasks(out, table, TO_NODE, n);
	}
	nft_rule_begin(&rule, out, table, TO_NODE);
	nft_meta(&rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, DESTINATION_PORT, 2, NFT_REG32_01);
	nft_lookup(&rule, &route_ports, NFT_REG_1, 0);
	nft_reject(&rule, 0);
	nft_rule_end(&rule);
}

static void want_route_ports(struct data_plane *d, const struct plane_record *r, struct buf *out)
{
	for (uint32_t i = 0; i < r->listen_count; i++) {
		const struct plane_listen *l = &r->listens[i];
		struct nft_value port = { .size = 0 };

		if (l->is_published)
			continue;
		nft_value_add(&port, &(uint8_t){ l->is_udp ? IPPROTO_UDP : IPPROTO_TCP }, 1);
		nft_value_add(&port, &(uint16_t){ htobe16(l->port) }, 2);
		for (int family = 0; family < d->tables; family++)
			want_element(d, family, &route_ports, &port, out);
	}
}

static void want_way_to_node(struct data_plane *d, struct buf *out)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e))
		want_route_ports(d, e->value, out);
	for (int family = 0; family < d->tables; family++)
		add_rules_to_node(d, plane_table(family), &d->rules.make);
	wanted_add(&d->rules, TO_NODE, out);
}

static void want_internal_tasks(struct data_plane *d, const struct netmap_network *network,
				const struct netmap_service *service, struct buf *out)
{
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (!(t->flags & NETMAP_INTERNAL) || is_elsewhere(d, t->node))
			continue;
		want_address(d, &internal, ip_of_v4(t->address), out);
		if (network->ipv6.bits)
			want_address(d, &internal, ip_in_network(&network->ipv6, t->address), out);
	}
}

/* ---- networks ---- */

static void add_ingress_chain(struct buf *out, struct nft_table table)
{
	struct nft_rule rule;

	nft_add_chain(out, table, INGRESS, NULL);
	nft_rule_begin(&rule, out, table, INGRESS);
	match_ct_bits(&rule, NFT_CT_STATUS, IPS_DST_NAT);
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	/* The packet comes from another node's gateway. */
	nft_ct(&rule, NFT_CT_ZONE, NFT_ORIGINAL, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, &(uint16_t){ 0 }, sizeof(uint16_t));
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	nft_address(&rule, NFT_SOURCE, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_AFAR], NFT_REG_1, 0);
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	match_ct_bits(&rule, NFT_CT_STATE, STATE_NEW);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

void isolation_add(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	nft_add_set(out, table, &inside);
	nft_add_chain(out, table, ENTERING, NULL);
	nft_add_chain(out, table, OUTSIDE,
		      &(struct nft_hook){ "nat", NF_INET_POST_ROUTING, AFTER_ENGINE });
	add_ingress_chain(out, table);
	nft_rule_begin(&rule, out, table, chain);
	match_ct_bits(&rule, NFT_CT_STATE, STATE_KNOWN);
	decide_and_go_on(&rule, NF_ACCEPT, chain);
	nft_goto(&rule, ENTERING);
	nft_rule_end(&rule);
}

/* Masquerades connections to other nodes' tasks whose replies would not return through this node. A
 * client within the ingress network is exempt and keeps its address: the reply reaches it in that
 * network, and its frames lack this node's MAC address. */
static void add_astray_rules(const struct ip_subnet *ingress, struct nft_table table,
			     struct buf *out)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, out, table, OUTSIDE);
	nft_in_subnet(&rule, NFT_SOURCE, ingress);
	nft_in_subnet(&rule, NFT_DESTINATION, ingress);
	decide_and_go_on(&rule, NF_ACCEPT, OUTSIDE);
	nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_ASTRAY], NFT_REG_1, 0);
	match_ct_bits(&rule, NFT_CT_STATUS, IPS_DST_NAT);
	nft_masquerade(&rule);
	nft_rule_end(&rule);
}

/* Adds the rules of a network that has its bridge on this node. */
static void add_network_rules(const struct data_plane *d, const struct plane_network *n,
			      struct nft_table table, struct buf *out)
{
	const struct ip_subnet ipv4 = { ip_of_v4(n->subnet), n->subnet_bits };
	const struct ip_subnet *subnet = table.family == IP_V4 ? &ipv4 : &n->ipv6;
	struct nft_rule rule;

	if (n->is_internal) {
		nft_rule_begin(&rule, out, table, ENTERING);
		match_link(&rule, NFT_META_IIFNAME, n, 1);
		match_link(&rule, NFT_META_OIFNAME, n, 0);
		nft_verdict(&rule, NF_DROP);
		nft_rule_end(&rule);
		/* Masquerade outgoing connections, except with routable networks: there the user
		 * may want to exempt the subnet. */
	} else if (subnet->bits && !d->nodes.is_routable) {
		nft_rule_begin(&rule, out, table, OUTSIDE);
		nft_in_subnet(&rule, NFT_SOURCE, subnet);
		match_link(&rule, NFT_META_OIFNAME, n, 0);
		nft_masquerade(&rule);
		nft_rule_end(&rule);
	}
	if (n->is_ingress)
		refuse_internal_tasks(out, table, ENTERING, n);
	if (n->is_ingress && subnet->bits)
		add_astray_rules(subnet, table, out);
	if (!n->is_ingress || d->nodes.is_ingress_open)
		return;
	nft_rule_begin(&rule, out, table, ENTERING);
	match_link(&rule, NFT_META_IIFNAME, n, 1);
	match_link(&rule, NFT_META_OIFNAME, n, 1);
	nft_goto(&rule, INGRESS);
	nft_rule_end(&rule);
}

static void add_entering_rules(const struct data_plane *d, struct nft_table table, struct buf *out)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, out, table, ENTERING);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX, strlen(BRIDGE_INTERFACE_PREFIX));
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_2);
	nft_lookup(&rule, &inside, NFT_REG_1, 0);
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	/* Drop connections that were addressed to 127.0.0.0/8. Older engines would let another host
	 * on the LAN use such an address to reach a port that is published in host mode. */
	if (table.family == IP_V4) {
		nft_ct(&rule, NFT_CT_DST_IP, NFT_ORIGINAL, NFT_REG_1);
		nft_mask(&rule, NFT_REG_1, htobe32(0xff000000));
		nft_equal(&rule, NFT_REG_1, &(uint32_t){ htobe32(0x7f000000) }, 4);
		decide_and_go_on(&rule, NF_DROP, ENTERING);
	}
	match_ct_bits(&rule, NFT_CT_STATUS, IPS_DST_NAT);
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	if (d->nodes.is_routable) { /* accept routed clients, but not from one network to another */
		nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX,
			  strlen(BRIDGE_INTERFACE_PREFIX));
	}
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

static void add_chains_rules(const struct data_plane *d, struct nft_table table, struct buf *out)
{
	nft_flush_chain(out, table, ENTERING);
	nft_flush_chain(out, table, OUTSIDE);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge || n->is_ingress)
			add_network_rules(d, n, table, out);
	}
	add_entering_rules(d, table, out);
}

void isolation_networks(struct data_plane *d, struct buf *out)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		struct nft_value pair = { .size = 0 };

		nft_value_add(&pair, n->bridge_name, NAME_BYTES);
		nft_value_add(&pair, n->bridge_name, NAME_BYTES);
		for (int family = 0; family < d->tables; family++)
			want_element(d, family, &inside, &pair, out);
	}
	for (int family = 0; family < d->tables; family++)
		add_chains_rules(d, plane_table(family), &d->rules.make);
	wanted_add(&d->rules, ENTERING, out);
	want_way_to_node(d, out);
}

static void want_tasks_afar(struct data_plane *d, const struct netmap_network *network,
			    const struct netmap_service *service, struct buf *out)
{
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (!is_elsewhere(d, t->node))
			continue;
		want_address(d, &plane_sets[SET_AFAR], ip_of_v4(t->address), out);
		if (network->ipv6.bits)
			want_address(d, &plane_sets[SET_AFAR],
				     ip_in_network(&network->ipv6, t->address), out);
	}
}

void isolation_record(struct data_plane *d, const struct netmap *map, struct buf *out)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		for (uint32_t k = 0; k < n->service_count; k++) {
			want_internal_tasks(d, n, &n->services[k], out);
			if (n->ingress)
				want_tasks_afar(d, n, &n->services[k], out);
		}
	}
}
