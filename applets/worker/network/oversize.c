/* Implements oversize.h. */
#include "applets/worker/network/oversize.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include "applets/worker/network/rules.h"

#define CHAIN "mss_clamp"

enum {
	TCP_HEADER_BYTES = 20,
	IPV4_HEADER_BYTES = 20,
	TCP_FLAGS_AT = 13,
	TCP_SYN = 0x02,
};

static bool is_too_large(const struct plane_network *n)
{
	return n->bridge && n->is_encrypted && !n->is_made_for_tunnel;
}

static uint16_t fitting_mss(const struct data_plane *d, const struct plane_network *n,
			    enum ip_family family)
{
	const uint32_t ip_header = IPV4_HEADER_BYTES + (family == IP_V6 ? IPV6_MORE_BYTES : 0);
	uint32_t mtu = is_too_large(n) ? 0 : data_plane_engine_mtu(d, n->bridge_name);

	if (!mtu)
		mtu = data_plane_mtu(d, n->path_mtu, n->is_encrypted || n->is_made_for_tunnel,
				     n->ipv6.bits);
	return (uint16_t)(mtu - ip_header - TCP_HEADER_BYTES);
}

void oversize_add(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	nft_add_chain(out, table, CHAIN, nullptr);
	nft_rule_begin(&rule, out, table, chain);
	match_protocol(&rule, IPPROTO_TCP);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, htole32(TCP_SYN));
	nft_differs(&rule, NFT_REG_1, &(uint8_t){ 0 }, 1);
	nft_jump(&rule, CHAIN);
	nft_rule_end(&rule);
}

/* Adds a rule that lowers the TCP MSS at the network's bridge. key: NFT_META_IIFNAME or
 * NFT_META_OIFNAME. */
static void add_clamp_rule(struct data_plane *d, struct nft_table table,
			   const struct plane_network *n, uint32_t key)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, &d->rules.make, table, CHAIN);
	nft_meta(&rule, key, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, n->bridge_name, sizeof(n->bridge_name));
	nft_lower_mss(&rule, fitting_mss(d, n, table.family));
	nft_rule_end(&rule);
}

static void add_clamp_rules(struct data_plane *d, struct nft_table table)
{
	nft_flush_chain(&d->rules.make, table, CHAIN);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (!n->bridge || (table.family == IP_V6 && !n->ipv6.bits))
			continue;
		add_clamp_rule(d, table, n, NFT_META_IIFNAME);
		add_clamp_rule(d, table, n, NFT_META_OIFNAME);
	}
}

static bool has_too_large_network(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		if (is_too_large(e->value))
			return true;
	}
	return false;
}

void oversize_widen_tunnel(const struct data_plane *d, struct buf *out)
{
	const struct link *tunnel = find_link(d, TUNNEL_INTERFACE);

	if (!tunnel || tunnel->mtu >= ETHERNET_MTU)
		return;
	/* Also raise the MTU during the check that precedes a switch to or from encryption, because
	 * that check sends full-size packets. */
	if (d->nodes.checks_both_paths || has_too_large_network(d))
		link_set_mtu(out, tunnel->index, ETHERNET_MTU);
}

void oversize_clamp_mss(struct data_plane *d, struct buf *out)
{
	for (int family = 0; family < d->tables; family++)
		add_clamp_rules(d, plane_table(family));
	wanted_add(&d->rules, CHAIN, out);
}
