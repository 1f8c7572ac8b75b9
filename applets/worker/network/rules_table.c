/*
 * The chains of the nftables table that do not depend on services. The same code writes the table
 * of each family.
 *
 * The node to which a client connects translates only the destination, so the task sees the
 * client's own address. The task's node stores the node of entry in the connection's conntrack zone
 * (chain "enter"), and sends replies back to that node by its MAC address (chain "back"). So two
 * connections of one client with the same port can come through different nodes without a conflict.
 */
#include "applets/worker/network/rules.h"
#include <endian.h>
#include <linux/if_arp.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include "applets/worker/network/forwarding.h"
#include "applets/worker/network/oversize.h"
#include "applets/worker/network/pace.h"
#include "applets/worker/network/vip_source.h"

enum {
	ICMP_REDIRECT = 5,
	ICMPV6_ADVERTISEMENT = 134, /* a router advertisement */
	ICMPV6_REDIRECT = 137,
	MAC_BYTES = 6,
	MAC_TO = 0,
	MAC_FROM = 6, /* offsets in an Ethernet header */
	PORT_TO = 2,
	VXLAN_FLAGS_AT = 8,
	VXLAN_TYPE_AT = 8 + 8 + 12, /* the EtherType of the inner frame */
	VXLAN_ID_AT = 8 + 4, /* offsets from a UDP header */
	VXLAN_HAS_ID = 0x08000000, /* RFC 7348, section 5 */
	TCP_SEQUENCE = 4,
	TCP_ACKNOWLEDGED = 8,
	TCP_FLAGS = 13, /* offsets in a TCP header */
	TCP_SYN = 0x02,
	TCP_RESET_ACK = 0x14,
	USED_MAX = 4096, /* the size of the set `used`: all probed nodes, and expired elements */
	REFUSED_MAX = 8192,
	REFUSED_MS = 5000, /* clients repeat a SYN after 1 s, some after 3 */
};

/* Connections that a task has refused once, by the client's first sequence number. */
static const struct nft_set refused = { "refused", 0, NFT_TYPE_ACKNOWLEDGED, 0, 4, 0 };
/* The nodes to which this node has just sent packets of its networks. */
static const struct nft_set used = { "used", 0, NFT_TYPE_ADDRESS, 0, 4, 0 };

/* Where the rules go. */
struct target {
	struct buf *out;
	struct nft_table table;
};

static void begin_chain(struct nft_rule *rule, struct target to, const char *chain,
			struct nft_hook hook)
{
	nft_add_chain(to.out, to.table, chain, &hook);
	nft_rule_begin(rule, to.out, to.table, chain);
}

/* Matches our bridges. key: NFT_META_IIFNAME or NFT_META_OIFNAME. */
static void match_bridge(struct nft_rule *rule, uint32_t key)
{
	nft_meta(rule, key, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX, sizeof(BRIDGE_INTERFACE_PREFIX) - 1);
}

/* Matches only interfaces whose packets have an Ethernet header. */
static void match_ethernet(struct nft_rule *rule)
{
	uint16_t type = ARPHRD_ETHER;

	nft_meta(rule, NFT_META_IIFTYPE, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &type, sizeof(type));
}

void match_protocol(struct nft_rule *rule, uint8_t protocol)
{
	nft_meta(rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &protocol, sizeof(protocol));
}

static void match_tcp_flags(struct nft_rule *rule, uint8_t flags)
{
	match_protocol(rule, IPPROTO_TCP);
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_FLAGS, 1, NFT_REG_1);
	nft_mask(rule, NFT_REG_1, htole32(TCP_SYN | TCP_RESET_ACK)); /* ECN sets others */
	nft_equal(rule, NFT_REG_1, &flags, 1);
}

static void match_translated(struct nft_rule *rule)
{
	nft_ct(rule, NFT_CT_STATUS, NFT_BOTH_WAYS, NFT_REG_1);
	nft_mask(rule, NFT_REG_1, IPS_DST_NAT);
	nft_equal(rule, NFT_REG_1, &(uint32_t){ IPS_DST_NAT }, 4);
}

/* Adds the chains "enter", before the conntrack lookup (-200), and "back", after it and after the
 * translation (-100). */
static void add_way_back(struct target to)
{
	struct nft_rule rule;
	uint8_t reply = PLANE_REPLY;

	begin_chain(&rule, to, "enter", (struct nft_hook){ "filter", NF_INET_PRE_ROUTING, -300 });
	match_bridge(&rule, NFT_META_IIFNAME);
	match_ethernet(&rule);
	nft_payload(&rule, NFT_PAYLOAD_LL_HEADER, MAC_FROM, MAC_BYTES, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_ZONE_OF], NFT_REG_1, NFT_REG_1);
	nft_ct_write(&rule, NFT_CT_ZONE, NFT_ORIGINAL, NFT_REG_1);
	nft_rule_end(&rule);
	nft_add_chain(to.out, to.table, "back",
		      &(struct nft_hook){ "filter", NF_INET_PRE_ROUTING, -90 });
	forwarding_add_before_routing(to.out, to.table, "back");
	nft_rule_begin(&rule, to.out, to.table, "back");
	match_bridge(&rule, NFT_META_IIFNAME);
	match_ethernet(&rule);
	nft_ct(&rule, NFT_CT_DIRECTION, NFT_BOTH_WAYS, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &reply, sizeof(reply));
	nft_ct(&rule, NFT_CT_ZONE, NFT_ORIGINAL, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_GATEWAY_OF], NFT_REG_1, NFT_REG_1);
	nft_payload_write(&rule, NFT_PAYLOAD_LL_HEADER, MAC_TO, MAC_BYTES, NFT_REG_1);
	nft_rule_end(&rule);
}

/* Gives a refused connection a second try: its task may have ended a moment ago. The refusal
 * (RFC 9293, 3.10.7.1) has removed the conntrack entry. We drop the refusal, so the client repeats
 * its SYN, which is balanced again. A second refusal reaches the client. */
static void add_second_try(struct target to)
{
	struct nft_rule rule;

	nft_add_dynamic_set(to.out, to.table, &refused, REFUSED_MAX, REFUSED_MS);
	nft_rule_begin(&rule, to.out, to.table, "back");
	match_tcp_flags(&rule, TCP_RESET_ACK);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_SEQUENCE, 4, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint32_t){ 0 }, 4);
	match_bridge(&rule, NFT_META_IIFNAME);
	match_translated(&rule);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, TCP_ACKNOWLEDGED, 4, NFT_REG_1);
	nft_first_time(&rule, &refused, NFT_REG_1);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

static void match_loopback(struct nft_rule *rule, enum nft_end end)
{
	const struct ip_subnet loopback[] = { { ip_of_v4(127 << 24), 8 }, { IP_LOOPBACK_V6, 128 } };

	nft_in_subnet(rule, end, &loopback[rule->table.family]);
}

/* Our bridges route loopback addresses, so that 127.0.0.1 has the published ports. Containers must
 * not use that to reach the node's private servers, such as the API (compare CVE-2020-8558). */
static void add_loopback_guard(struct target to, enum nft_end end)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, to.out, to.table, "enter");
	match_loopback(&rule, end);
	match_bridge(&rule, NFT_META_IIFNAME);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

/* Matches the VXLAN packets of our networks. */
static void match_overlay(struct nft_rule *rule)
{
	match_protocol(rule, IPPROTO_UDP);
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, VXLAN_ID_AT, 4, NFT_REG_1);
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TO, 2, NFT_REG32_01);
	nft_lookup(rule, &plane_sets[SET_OVERLAYS], NFT_REG_1, 0);
}

/* Lets only nodes send packets into our networks. Other programs may use the same port for VXLAN
 * with other ids. A container's packet would leave with its node's address, so it is not
 * forwarded. */
static void add_stranger_guard(struct target to, const char *chain, uint32_t hook)
{
	struct nft_rule rule;

	begin_chain(&rule, to, chain, (struct nft_hook){ "filter", hook, -2 });
	match_overlay(&rule);
	match_bridge(&rule, NFT_META_IIFNAME);
	nft_verdict(&rule, NF_DROP);
	nft_rule_next(&rule, chain);
	match_protocol(&rule, IPPROTO_UDP);
	nft_address(&rule, NFT_SOURCE, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_NODES], NFT_REG_1, 0);
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_next(&rule, chain);
	if (hook == NF_INET_LOCAL_IN && to.table.family == IP_V4) {
		match_loopback(&rule, NFT_SOURCE);
		match_protocol(&rule, IPPROTO_UDP);
		nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 2, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, &(uint16_t){ htobe16(OWN_VXLAN_PORT) }, 2);
		nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, (char[LINK_NAME_MAX + 1]){ "lo" }, LINK_NAME_MAX + 1);
		nft_verdict(&rule, NF_ACCEPT);
		nft_rule_next(&rule, chain);
	}
	match_overlay(&rule);
	/* drop only packets to our nodes: this host may be the router of another swarm */
	if (hook == NF_INET_FORWARD) {
		nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
		nft_lookup(&rule, &plane_sets[SET_NODES], NFT_REG_1, 0);
	}
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

/* Translates connections to a virtual IP, or to a published port on any address of this node. A
 * virtual IP exists only for its own network, and for the node. */
static void add_translation(struct target to, const char *chain, struct nft_hook hook)
{
	uint32_t local = RTN_LOCAL;
	struct nft_rule rule;

	begin_chain(&rule, to, chain, hook);
	/* Do not translate packets from IPv6 link-local or loopback addresses. They cannot be
	 * forwarded, so lb relays these connections. */
	if (to.table.family == IP_V6) {
		nft_in_subnet(&rule, NFT_SOURCE, &(struct ip_subnet){ { { 0xfe, 0x80 } }, 10 });
		nft_verdict(&rule, NF_ACCEPT);
		nft_rule_next(&rule, chain);
		match_loopback(&rule, NFT_SOURCE);
		nft_verdict(&rule, NF_ACCEPT);
		nft_rule_next(&rule, chain);
	}
	if (hook.hook == NF_INET_PRE_ROUTING) {
		match_bridge(&rule, NFT_META_IIFNAME);
		nft_destination_is_nearby(&rule, NFT_REG_1);
		nft_differs(&rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
	}
	nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_VIPS], NFT_REG_1, NFT_REG_VERDICT);
	nft_rule_next(&rule, chain);
	nft_destination_type(&rule, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &local, sizeof(local));
	nft_meta(&rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TO, 2, NFT_REG32_01);
	nft_lookup(&rule, &plane_sets[SET_PORTS], NFT_REG_1, NFT_REG_VERDICT);
	/* Another host on the LAN can send packets for 127.0.0.1, too. Do not translate those. */
	if (hook.hook == NF_INET_PRE_ROUTING) {
		nft_rule_next(&rule, chain);
		match_loopback(&rule, NFT_DESTINATION);
		nft_verdict(&rule, NF_ACCEPT);
	}
	nft_rule_next(&rule, chain);
	nft_destination_type(&rule, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &local, sizeof(local));
	nft_meta(&rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TO, 2, NFT_REG32_01);
	nft_address(&rule, NFT_DESTINATION, NFT_REG32_02);
	nft_lookup(&rule, &plane_sets[SET_BOUND], NFT_REG_1, NFT_REG_VERDICT);
	nft_rule_end(&rule);
}

/* Replaces the source address by the node's address in the network in three cases: for a task that
 * reaches itself, whose answers would otherwise not leave it; for 127.0.0.1, which cannot leave the
 * node; and for other nodes' tasks whose answers would not return through this node (the set
 * "astray"). */
static void add_masquerade(struct target to)
{
	struct nft_rule rule;

	begin_chain(&rule, to, "leave", (struct nft_hook){ "nat", NF_INET_POST_ROUTING, 99 });
	nft_address(&rule, NFT_SOURCE, NFT_REG_1);
	nft_address(&rule, NFT_DESTINATION, nft_after_address(&rule));
	nft_lookup(&rule, &plane_sets[SET_SELF], NFT_REG_1, 0);
	nft_masquerade(&rule);
	nft_rule_next(&rule, "leave");
	match_bridge(&rule, NFT_META_OIFNAME);
	match_loopback(&rule, NFT_SOURCE);
	nft_masquerade(&rule);
	nft_rule_end(&rule);
}

/* Podman would masquerade a broadcast to 255.255.255.255, as if it left the network. */
static void add_broadcast_source(struct target to)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, to.out, to.table, "leave");
	nft_in_subnet(&rule, NFT_DESTINATION, &(struct ip_subnet){ ip_of_v4(UINT32_MAX), 32 });
	match_bridge(&rule, NFT_META_OIFNAME);
	nft_keep_source(&rule);
	nft_rule_end(&rule);
}

/* Adds a chain that refuses connections to a virtual IP without a healthy task. The caller
 * completes the rule for protocols other than TCP. Replies pass, because a service with one replica
 * connects from its virtual IP also while it starts or stops. */
static void begin_refusal(struct nft_rule *rule, struct target to, const char *chain,
			  struct nft_hook hook)
{
	nft_add_chain(to.out, to.table, chain, &hook);
	if (hook.hook == NF_INET_FORWARD) { /* these rules must precede any rule that accepts */
		forwarding_add_after_routing(to.out, to.table, chain);
		oversize_add(to.out, to.table, chain);
	}
	nft_rule_begin(rule, to.out, to.table, chain);
	if (hook.hook == NF_INET_FORWARD) {
		nft_address(rule, NFT_DESTINATION, NFT_REG_1);
		nft_lookup(rule, &plane_sets[SET_IDLE], NFT_REG_1, 0);
		nft_ct(rule, NFT_CT_DIRECTION, NFT_BOTH_WAYS, NFT_REG_1);
		nft_equal(rule, NFT_REG_1, &(uint8_t){ PLANE_REPLY }, 1);
		nft_verdict(rule, NF_ACCEPT);
		nft_rule_next(rule, chain);
	}
	nft_address(rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(rule, &plane_sets[SET_IDLE], NFT_REG_1, 0);
	match_protocol(rule, IPPROTO_TCP);
	nft_reject(rule, 1);
	nft_rule_next(rule, chain);
	nft_address(rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(rule, &plane_sets[SET_IDLE], NFT_REG_1, 0);
	nft_reject(rule, 0);
}

/* Matches ICMP redirects from this node to its tasks. */
static void match_own_redirect(struct nft_rule *rule)
{
	const uint8_t type = rule->table.family == IP_V4 ? ICMP_REDIRECT : ICMPV6_REDIRECT;

	match_bridge(rule, NFT_META_OIFNAME);
	match_protocol(rule, rule->table.family == IP_V4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &type, sizeof(type));
}

static void add_refusals(struct target to)
{
	struct nft_rule rule;

	begin_refusal(&rule, to, "refuse", (struct nft_hook){ "filter", NF_INET_FORWARD, -1 });
	nft_rule_end(&rule);
	begin_refusal(&rule, to, "refuse_own", (struct nft_hook){ "filter", NF_INET_LOCAL_OUT, 0 });
	/* Drops ICMP redirects: a task that followed one would bypass the translation. */
	nft_rule_next(&rule, "refuse_own");
	match_own_redirect(&rule);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

/* Records the destinations of VXLAN packets, at any port. ARP is excluded, because the nodes probe
 * each other with it. */
static void add_used_paths(struct target to)
{
	struct nft_rule rule;

	nft_add_dynamic_set(to.out, to.table, &used, USED_MAX, PACE_USED_MS);
	nft_rule_begin(&rule, to.out, to.table, "refuse_own");
	match_protocol(&rule, IPPROTO_UDP);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, VXLAN_FLAGS_AT, 4, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint32_t){ htobe32(VXLAN_HAS_ID) }, 4);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, VXLAN_TYPE_AT, 2, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, &(uint16_t){ htobe16(ETH_P_ARP) }, 2);
	nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
	nft_first_time(&rule, &used, NFT_REG_1);
	nft_rule_end(&rule);
}

void data_plane_ask_used(struct ip path, struct buf *out)
{
	struct nft_value key = { .size = 0 };

	nft_value_add_address(&key, path);
	nft_ask_element(out, plane_table((int)ip_family(path)), &used, key.bytes);
}

/* Refuses connections to published ports without a healthy task. The rule goes into the existing
 * chain that sees all packets to this node, because each further chain costs time. */
static void add_port_refusal(struct target to)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, to.out, to.table, "strangers");
	match_tcp_flags(&rule, TCP_SYN);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, PORT_TO, 2, NFT_REG_1);
	nft_lookup(&rule, &plane_sets[SET_IDLE_PORTS], NFT_REG_1, 0);
	nft_reject(&rule, 1);
	nft_rule_end(&rule);
}

/* A container must not become the host's router (compare CVE-2020-13401). The engines turn
 * accept_ra off for their bridges, but we create some ourselves. */
static void add_router_guard(struct target to)
{
	struct nft_rule rule;

	nft_rule_begin(&rule, to.out, to.table, "strangers");
	match_protocol(&rule, IPPROTO_ICMPV6);
	nft_payload(&rule, NFT_PAYLOAD_TRANSPORT_HEADER, 0, 1, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint8_t){ ICMPV6_ADVERTISEMENT }, 1);
	match_bridge(&rule, NFT_META_IIFNAME);
	nft_verdict(&rule, NF_DROP);
	nft_rule_end(&rule);
}

void rules_table_remove(struct buf *out, struct nft_table table)
{
	nft_add_table(out, table); /* removing requires that it exists */
	nft_remove_table(out, table);
}

void rules_table_add(struct buf *out, struct nft_table table)
{
	const struct target to = { out, table };

	rules_table_remove(out, table); /* an earlier daemon may have left the table */
	nft_add_table(out, table);
	for (size_t i = 0; i < PLANE_SETS; i++)
		nft_add_set(out, table, &plane_sets[i]);
	add_way_back(to);
	add_second_try(to);
	/* Before the engine's own translation (-100). */
	add_translation(to, "translate", (struct nft_hook){ "nat", NF_INET_PRE_ROUTING, -101 });
	add_translation(to, "translate_own", (struct nft_hook){ "nat", NF_INET_LOCAL_OUT, -101 });
	forwarding_add_translation(out, table, "translate", "translate_own");
	add_masquerade(to);
	if (table.family == IP_V4)
		add_broadcast_source(to);
	vip_source_add(out, table, "leave");
	add_refusals(to);
	add_used_paths(to);
	isolation_add(out, table, "refuse");
	add_loopback_guard(to, NFT_SOURCE);
	add_loopback_guard(to, NFT_DESTINATION);
	add_stranger_guard(to, "strangers", NF_INET_LOCAL_IN);
	if (table.family == IP_V4) {
		dns_rules_add(out);
		dns_rules_accept(out, "strangers", IPPROTO_TCP);
	} else {
		add_router_guard(to);
	}
	add_port_refusal(to);
	isolation_add_input(out, table, "strangers");
	add_stranger_guard(to, "strangers_passing", NF_INET_FORWARD);
}
