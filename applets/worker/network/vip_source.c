/* Implements vip_source.h. A NAT chain sees only a connection's first packet, so a second chain
 * (LATER_FRAMES) gives the later frames their MAC address. The second chain must not depend on the
 * tasks' flags, which change while connections are open. It also must not assume that this module
 * has translated every connection with a translated source: the kernel itself changes a source port
 * if two connections would otherwise look the same. */
#include "applets/worker/network/vip_source.h"
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "applets/worker/network/rules.h"

#define LATER_FRAMES "single_frames"

enum {
	NAME_BYTES = LINK_NAME_MAX + 1,
	/* a network's bridge is for plain VXLAN, or for the tunnel: see gateway_mac */
	NETWORK_KINDS = 2,
	SOURCE_MAC_AT = 6, /* in an Ethernet header */
	SETTING_MAX = CHAIN_NAME_MAX + NAME_BYTES,
};

/* Maps the address of a local task with NETMAP_SINGLE to the chain that translates its source. */
static const struct nft_set singles = { "singles", 0, NFT_TYPE_ADDRESS, NFT_TYPE_VERDICT, 4, 4 };
static const struct nft_set no_way_back = { "no_way_back", 0, NFT_TYPE_ADDRESS, 0, 4, 0 };
/* The virtual IPs of the services that have a task here. */
static const struct nft_set own_vips = { "own_vips", 0, NFT_TYPE_ADDRESS, 0, 4, 0 };
/* Pairs (bridge, same bridge), for each kind of network. */
static const struct nft_set bridges[NETWORK_KINDS] = {
	{ "plain_bridges", 0, NFT_TYPE_INTERFACE_PAIR, 0, 2 * NAME_BYTES, 0 },
	{ "tunnel_bridges", 0, NFT_TYPE_INTERFACE_PAIR, 0, 2 * NAME_BYTES, 0 },
};

void vip_source_add(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	nft_add_set(out, table, &singles);
	nft_add_set(out, table, &no_way_back);
	nft_add_set(out, table, &own_vips);
	for (int kind = 0; kind < NETWORK_KINDS; kind++)
		nft_add_set(out, table, &bridges[kind]);
	nft_rule_begin(&rule, out, table, chain);
	nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(&rule, &no_way_back, NFT_REG_1, 0);
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_next(&rule, chain);
	nft_address(&rule, NFT_SOURCE, NFT_REG_1);
	nft_lookup(&rule, &singles, NFT_REG_1, NFT_REG_VERDICT);
	nft_rule_end(&rule);
}

static void set_source_mac(struct nft_rule *rule, const struct mac *mac)
{
	nft_constant(rule, mac->bytes, sizeof(mac->bytes));
	nft_payload_write(rule, NFT_PAYLOAD_LL_HEADER, SOURCE_MAC_AT, sizeof(mac->bytes),
			  NFT_REG_1);
}

/* ---- networks ---- */

static void add_later_frames_chain(struct data_plane *d, struct nft_table table)
{
	static const struct nft_hook hook = { "filter", NF_INET_FORWARD, 1 };
	const uint32_t destination = table.family == IP_V4 ? NFT_CT_DST_IP : NFT_CT_DST_IP6;
	struct buf *make = &d->rules.make;
	struct nft_rule rule;

	nft_add_chain(make, table, LATER_FRAMES, &hook);
	nft_flush_chain(make, table, LATER_FRAMES);
	for (int kind = 0; kind < NETWORK_KINDS; kind++) {
		const struct mac own = gateway_mac(d->own, kind);

		nft_rule_begin(&rule, make, table, LATER_FRAMES);
		nft_ct(&rule, NFT_CT_STATUS, NFT_BOTH_WAYS, NFT_REG_1);
		nft_mask(&rule, NFT_REG_1, IPS_SRC_NAT);
		nft_differs(&rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
		nft_ct(&rule, NFT_CT_DIRECTION, NFT_BOTH_WAYS, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, &(uint8_t){ PLANE_ORIGINAL }, 1);
		nft_ct(&rule, destination, NFT_REPLY, NFT_REG_1); /* the translated source */
		nft_lookup(&rule, &own_vips, NFT_REG_1, 0);
		nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
		nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_2);
		nft_lookup(&rule, &bridges[kind], NFT_REG_1, 0);
		set_source_mac(&rule, &own);
		nft_rule_end(&rule);
	}
}

void vip_source_want_networks(struct data_plane *d, struct buf *out)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		struct nft_value pair = { .size = 0 };

		if (!n->bridge || n->is_ingress)
			continue;
		nft_value_add(&pair, n->bridge_name, NAME_BYTES);
		nft_value_add(&pair, n->bridge_name, NAME_BYTES);
		for (int family = 0; family < d->tables; family++)
			want_element(d, family, &bridges[n->is_made_for_tunnel != 0], &pair, out);
	}
	for (int family = 0; family < d->tables; family++)
		add_later_frames_chain(d, plane_table(family));
	wanted_add(&d->rules, LATER_FRAMES, out);
}

/* ---- tasks ---- */

/* Adds the chain that makes a task's connections come from its virtual IP. Broadcasts keep their
 * source, because their answers belong to no connection. So do packets for other subnets, which a
 * task may route through another container. */
static void add_task_chain(struct data_plane *d, const struct plane_network *n, const char *chain,
			   struct ip vip)
{
	const struct nft_table table = plane_table((int)ip_family(vip));
	const struct mac own = gateway_mac(d->own, n->is_made_for_tunnel);
	const struct ip_subnet ipv4 = { ip_of_v4(n->subnet), n->subnet_bits };
	struct nft_rule rule;

	nft_add_chain(&d->rules.make, table, chain, NULL);
	nft_flush_chain(&d->rules.make, table, chain);
	nft_rule_begin(&rule, &d->rules.make, table, chain);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, n->bridge_name, NAME_BYTES);
	nft_in_subnet(&rule, NFT_DESTINATION, table.family == IP_V4 ? &ipv4 : &n->ipv6);
	nft_destination_type(&rule, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint32_t){ RTN_UNICAST }, sizeof(uint32_t));
	set_source_mac(&rule, &own);
	nft_snat(&rule, vip);
	nft_rule_end(&rule);
}

/* Adds the rules that make one task connect from its virtual IP. Its chain is named after the
 * task's IPv4 address, in the IPv6 table too. */
static void want_single_task(struct data_plane *d, const struct plane_network *n, uint32_t task,
			     struct ip vip, struct buf *out)
{
	const enum ip_family family = ip_family(vip);
	const struct nft_table table = plane_table((int)family);
	struct nft_value key = { .size = 0 };
	char chain[CHAIN_NAME_MAX] = "single-";
	char setting[SETTING_MAX];

	ipv4_format(task, chain + strlen(chain));
	nft_value_add_address(&key, address_in(&n->ipv6, family, task));
	add_task_chain(d, n, chain, vip);
	nft_add_goto(&d->rules.make, table, &singles, key.bytes, chain);
	nft_remove_element(&d->rules.remove, table, &singles, key.bytes);
	nft_flush_chain(&d->rules.remove, table, chain);
	nft_remove_chain(&d->rules.remove, table, chain);
	/* the buffer is large enough */
	(void)snprintf(setting, sizeof(setting), "%s %d", chain, (int)family);
	wanted_add(&d->rules, setting, out);
}

static void want_service_sources(struct data_plane *d, const struct plane_network *n,
				 const struct netmap_service *service, enum ip_family family,
				 struct buf *out)
{
	const struct ip vip = address_in(&n->ipv6, family, service->vip);
	int has_task_here = 0;

	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (t->flags & NETMAP_NO_WAY_BACK)
			want_address(d, &no_way_back, address_in(&n->ipv6, family, t->address),
				     out);
		if (!service->vip || is_elsewhere(d, t->node))
			continue;
		has_task_here = 1;
		if (t->flags & NETMAP_SINGLE)
			want_single_task(d, n, t->address, vip, out);
	}
	if (has_task_here)
		want_address(d, &own_vips, vip, out);
}

void vip_source_want_tasks(struct data_plane *d, const struct netmap_network *network,
			   enum ip_family family, struct buf *out)
{
	const struct plane_network *n = find_overlay(d, network);

	for (uint32_t i = 0; i < network->service_count && !network->ingress; i++)
		want_service_sources(d, n, &network->services[i], family, out);
}
