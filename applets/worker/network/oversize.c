/* Implements oversize.h. */
#include "applets/worker/network/oversize.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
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

	return (uint16_t)(data_plane_mtu(d, n->path_mtu, 1, n->ipv6.bits) - ip_header -
			  TCP_HEADER_BYTES);
}

/* A SYN and its answer each leave by the bridge, if they cross the tunnel. */
static void add_clamp_chain(struct data_plane *d, struct nft_table table)
{
	static const struct nft_hook hook = { "filter", NF_INET_POST_ROUTING, 0 };
	struct buf *make = &d->rules.make;
	struct nft_rule rule;

	nft_add_chain(make, table, CHAIN, &hook);
	nft_flush_chain(make, table, CHAIN);
	nft_rule_begin(&rule, make, table, CHAIN);
	nft_meta(&rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint8_t){ IPPROTO_TCP }, 1);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS_AT, 1, NFT_REG_1);
	nft_mask(&rule, NFT_REG_1, htole32(TCP_SYN));
	nft_equal(&rule, NFT_REG_1, &(uint8_t){ 0 }, 1);
	nft_verdict(&rule, NF_ACCEPT);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;
		char name[LINK_NAME_MAX + 1] = "";

		if (!is_too_large(n))
			continue;
		memcpy(name, n->bridge_name, strlen(n->bridge_name));
		nft_rule_next(&rule, CHAIN);
		nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, name, sizeof(name));
		nft_lower_mss(&rule, fitting_mss(d, n, table.family));
	}
	nft_rule_end(&rule);
	nft_flush_chain(&d->rules.remove, table, CHAIN);
	nft_remove_chain(&d->rules.remove, table, CHAIN);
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
	/* The check before a switch sends such packets, too. */
	if (d->nodes.checks_both_paths || has_too_large_network(d))
		link_set_mtu(out, tunnel->index, ETHERNET_MTU);
}

void oversize_clamp_mss(struct data_plane *d, struct buf *out)
{
	if (!has_too_large_network(d))
		return;
	for (int family = 0; family < d->tables; family++)
		add_clamp_chain(d, plane_table(family));
	wanted_add(&d->rules, CHAIN, out);
}
