/* Implements tunnel_rules.h. */
#include "applets/lib/net/tunnel_rules.h"
#include <endian.h>
#include <linux/if.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include "applets/lib/net/netmap.h"
#include "applets/lib/net/device.h"
#include "applets/lib/net/link.h"
#include "applets/lib/net/nft.h"

#define TABLE ((struct nft_table){ TUNNEL_TABLE, IP_V4 })

static void match_tunnel(struct nft_rule *rule, uint32_t key)
{
	char name[IFNAMSIZ] = TUNNEL_INTERFACE;

	nft_meta(rule, key, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, name, sizeof(name));
}

static void match_vxlan(struct nft_rule *rule)
{
	uint8_t protocol = IPPROTO_UDP;
	uint16_t port = htobe16(TUNNEL_VXLAN_PORT);

	nft_meta(rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &protocol, sizeof(protocol));
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 2, sizeof(port), NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &port, sizeof(port));
}

/* Without the tunnel's route, or with a policy rule of a VPN, such a packet would follow another
 * route. The last hook sees the interface after every change of the route. */
static void add_leak_guard(struct buf *out)
{
	const uint32_t first = netmap_tunnel_address("") & ~(UINT32_MAX >> NETMAP_TUNNEL_BITS);
	const struct ip_subnet tunnel = { ip_of_v4(first), NETMAP_TUNNEL_BITS };
	const char name[IFNAMSIZ] = TUNNEL_INTERFACE;
	struct nft_rule rule;

	nft_add_chain(out, TABLE, "leave", &(struct nft_hook){ "filter", NF_INET_POST_ROUTING, 0 });
	nft_rule_begin(&rule, out, TABLE, "leave");
	match_vxlan(&rule);
	nft_in_subnet(&rule, NFT_DESTINATION, &tunnel);
	nft_meta(&rule, NFT_META_OIFNAME, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, name, sizeof(name));
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

/* The daemon tries its own node's dns and ports in a task's name
 * (worker/network/connectivity_probes.h). */
static void add_own_tries(struct buf *out)
{
	const char loopback[IFNAMSIZ] = "lo";
	const uint16_t port = htobe16(OWN_VXLAN_PORT);
	struct nft_rule rule;

	nft_rule_begin(&rule, out, TABLE, "input");
	match_vxlan(&rule);
	nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, loopback, sizeof(loopback));
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, sizeof(port), NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &port, sizeof(port));
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
}

static void remove_table(struct buf *out)
{
	nft_add_table(out, TABLE);	/* removing requires that it exists */
	nft_remove_table(out, TABLE);
}

void tunnel_rules_remove(struct buf *out)
{
	nft_begin(out);
	remove_table(out);
	nft_end(out);
}

void tunnel_rules_build(struct buf *out)
{
	static const struct {
		const char *chain;
		uint32_t tunnel;	/* the packet's interface that is the tunnel; 0: any */
		int is_vxlan, verdict;
	} rules[] = {
		{ "input", NFT_META_IIFNAME, 1, NF_ACCEPT },
		{ "input", NFT_META_IIFNAME, 0, NF_DROP },
		{ "input", 0, 1, NF_DROP },
		{ "forward", NFT_META_IIFNAME, 0, NF_DROP },
		{ "forward", NFT_META_OIFNAME, 0, NF_DROP },
	};
	struct nft_rule rule;

	nft_begin(out);
	remove_table(out);
	nft_add_table(out, TABLE);
	nft_add_chain(out, TABLE, "input", &(struct nft_hook){ "filter", NF_INET_LOCAL_IN, -1 });
	nft_add_chain(out, TABLE, "forward", &(struct nft_hook){ "filter", NF_INET_FORWARD, -1 });
	add_own_tries(out);
	for (size_t i = 0; i < sizeof(rules) / sizeof(rules[0]); i++) {
		nft_rule_begin(&rule, out, TABLE, rules[i].chain);
		if (rules[i].tunnel)
			match_tunnel(&rule, rules[i].tunnel);
		if (rules[i].is_vxlan)
			match_vxlan(&rule);
		nft_verdict(&rule, rules[i].verdict);
		nft_rule_end(&rule);
	}
	add_leak_guard(out);
	nft_end(out);
}
