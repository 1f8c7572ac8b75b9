/*
 * Decides which new connections may enter a network, whatever the host's firewall lets pass. Also
 * stands in for the engine's rules that a flush removes: those for internal networks, and the
 * masquerading of connections to the outside.
 *
 * In the ingress network, the node of the calling task decides: only there is a connection to a
 * published port told from a direct one, by its translation. So the called task's node accepts what
 * comes from tasks on other nodes.
 */
#include "applets/worker/network/private.h"
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "net/nft.h"

#define TABLE	 DATA_PLANE_TABLE
#define ENTERING "entering"
#define INGRESS	 "within_ingress"
#define OUTSIDE	 "outside"

enum {
	SOURCE_AT = 12, /* in an IPv4 header */
	NAME_BYTES = LINK_NAME_MAX + 1,
	AFTER_ENGINE = 101, /* the first translation counts, and the engine's has priority 100 */
	STATE_KNOWN = NF_CT_STATE_BIT(IP_CT_ESTABLISHED) | NF_CT_STATE_BIT(IP_CT_RELATED),
	STATE_NEW = NF_CT_STATE_BIT(IP_CT_NEW),
};

/* Pairs (bridge, same bridge): a packet that stays in its network. */
static const struct nft_set inside = { "inside", 0, NFT_TYPE_INTERFACE_PAIR, 0, 2 * NAME_BYTES, 0 };
/* The addresses of other nodes' tasks in the ingress network. */
static const struct nft_set afar = { "afar", 0, NFT_TYPE_ADDRESS, 0, 4, 0 };

static void match_ct_bits(struct nft_rule *rule, uint32_t key, uint32_t bits)
{
	nft_ct(rule, key, 0, NFT_REG_1);
	nft_mask(rule, NFT_REG_1, bits);
	nft_differs(rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
}

/* key: NFT_META_IIFNAME or NFT_META_OIFNAME. */
static void match_link(struct nft_rule *rule, uint32_t key, const struct plane_network *n, int is)
{
	nft_meta(rule, key, NFT_REG_1);
	(is ? nft_equal : nft_differs)(rule, NFT_REG_1, n->bridge_name, NAME_BYTES);
}

/* Ends the rule with the verdict, and begins the chain's next rule. */
static void decide_and_go_on(struct nft_rule *rule, int verdict, const char *chain)
{
	nft_verdict(rule, verdict);
	nft_rule_end(rule);
	nft_rule_begin(rule, rule->out, TABLE, chain);
}

static void add_ingress_chain(struct buf *out)
{
	struct nft_rule rule;

	nft_add_chain(out, TABLE, INGRESS, NULL);
	nft_rule_begin(&rule, out, TABLE, INGRESS);
	match_ct_bits(&rule, NFT_CT_STATUS, IPS_DST_NAT);
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	nft_ct(&rule, NFT_CT_ZONE, 1, NFT_REG_1); /* the packet comes from another node's gateway */
	nft_differs(&rule, NFT_REG_1, &(uint16_t){ 0 }, sizeof(uint16_t));
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	nft_payload(&rule, NFT_PAYLOAD_NETWORK_HEADER, SOURCE_AT, 4, NFT_REG_1);
	nft_lookup(&rule, &afar, NFT_REG_1, 0);
	decide_and_go_on(&rule, NF_ACCEPT, INGRESS);
	match_ct_bits(&rule, NFT_CT_STATE, STATE_NEW);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

void isolation_add(struct buf *out, const char *chain)
{
	struct nft_rule rule;

	nft_add_set(out, TABLE, &inside);
	nft_add_set(out, TABLE, &afar);
	nft_add_chain(out, TABLE, ENTERING, NULL);
	nft_add_chain(out, TABLE, OUTSIDE,
		      &(struct nft_hook){ "nat", NF_INET_POST_ROUTING, AFTER_ENGINE });
	add_ingress_chain(out);
	nft_rule_begin(&rule, out, TABLE, chain);
	match_ct_bits(&rule, NFT_CT_STATE, STATE_KNOWN);
	decide_and_go_on(&rule, NF_ACCEPT, chain);
	nft_goto(&rule, ENTERING);
	nft_rule_end(&rule);
}

/* Adds the rules of a network that has its bridge on this node. */
static void add_network_rules(const struct data_plane *d, const struct plane_network *n,
			      struct buf *out)
{
	uint32_t mask = htobe32((uint32_t)(UINT64_MAX << (32 - n->subnet_bits)));
	struct nft_rule rule;

	if (n->is_internal) {
		nft_rule_begin(&rule, out, TABLE, ENTERING);
		match_link(&rule, NFT_META_IIFNAME, n, 1);
		match_link(&rule, NFT_META_OIFNAME, n, 0);
		nft_verdict(&rule, NF_DROP);
		nft_rule_end(&rule);
	} else if (!d->nodes.is_routable) { /* else the user may have exempted the subnet */
		nft_rule_begin(&rule, out, TABLE, OUTSIDE);
		nft_payload(&rule, NFT_PAYLOAD_NETWORK_HEADER, SOURCE_AT, 4, NFT_REG_1);
		nft_mask(&rule, NFT_REG_1, mask);
		nft_equal(&rule, NFT_REG_1, &(uint32_t){ htobe32(n->subnet) }, 4);
		match_link(&rule, NFT_META_OIFNAME, n, 0);
		nft_masquerade(&rule);
		nft_rule_end(&rule);
	}
	if (!n->is_ingress || d->nodes.is_ingress_open)
		return;
	nft_rule_begin(&rule, out, TABLE, ENTERING);
	match_link(&rule, NFT_META_IIFNAME, n, 1);
	match_link(&rule, NFT_META_OIFNAME, n, 1);
	nft_goto(&rule, INGRESS);
	nft_rule_end(&rule);
}

static void add_entering_rules(const struct data_plane *d, struct buf *out)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, out, TABLE, ENTERING);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX, strlen(BRIDGE_INTERFACE_PREFIX));
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_2);
	nft_lookup(&rule, &inside, NFT_REG_1, 0);
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	/* Older engines translate a neighbour's packet for 127.0.0.1 to a port in host mode. */
	nft_ct(&rule, NFT_CT_DST_IP, 1, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, htobe32(0xff000000));
	nft_equal(&rule, NFT_REG_1, &(uint32_t){ htobe32(0x7f000000) }, 4);
	decide_and_go_on(&rule, NF_DROP, ENTERING);
	match_ct_bits(&rule, NFT_CT_STATUS, IPS_DST_NAT);
	decide_and_go_on(&rule, NF_ACCEPT, ENTERING);
	if (d->nodes.is_routable) { /* but not from one network to another */
		nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX,
			  strlen(BRIDGE_INTERFACE_PREFIX));
	}
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

void isolation_networks(struct data_plane *d, struct buf *out)
{
	struct buf *make = &d->rules.make;

	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		char pair[2][NAME_BYTES];

		memcpy(pair[0], n->bridge_name, NAME_BYTES);
		memcpy(pair[1], n->bridge_name, NAME_BYTES);
		nft_add_element(make, TABLE, &inside, pair, NULL);
		nft_remove_element(&d->rules.remove, TABLE, &inside, pair);
		wanted_add(&d->rules, n->bridge_name, out);
	}
	nft_flush_chain(make, TABLE, ENTERING);
	nft_flush_chain(make, TABLE, OUTSIDE);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge || n->is_ingress)
			add_network_rules(d, n, make);
	}
	add_entering_rules(d, make);
	wanted_add(&d->rules, ENTERING, out);
}

static void want_tasks_afar(struct data_plane *d, const struct netmap_service *service,
			    struct buf *out)
{
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (is_elsewhere(d, t->node))
			want_element(d, &afar, &(uint32_t){ htobe32(t->address) }, t->address, out);
	}
}

void isolation_record(struct data_plane *d, const struct netmap *map, struct buf *out)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		for (uint32_t k = 0; n->ingress && k < n->service_count; k++)
			want_tasks_afar(d, &n->services[k], out);
	}
}
