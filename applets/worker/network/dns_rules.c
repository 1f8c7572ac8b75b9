/*
 * Redirects containers' DNS queries from port 53 of their gateway to NETMAP_DNS_PORT, where dns
 * listens. A socket at GATEWAY:53 would keep every other program from binding 0.0.0.0:53.
 *
 * The rules replace the port in each packet, after the host's firewall on the way in and before it
 * on the way out. So firewalls and conntrack see only port 53, and a client with a long-lived
 * socket does not notice when these rules come or go.
 */
#include "applets/worker/network/rules.h"
#include <endian.h>
#include <linux/in.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/rtnetlink.h>
#include "applets/lib/net/nft.h"

enum { SOURCE_PORT = 0, DESTINATION_PORT = 2, CLIENTS_PORT = 53 };

static const uint8_t dns_protocols[] = { IPPROTO_UDP, IPPROTO_TCP };

/* Begins a rule for questions to a gateway, or for dns's answers. */
static void begin_dns_rule(struct nft_rule *rule, struct buf *out, const char *chain,
			   uint8_t protocol, int is_answer)
{
	uint16_t port = htobe16(is_answer ? NETMAP_DNS_PORT : CLIENTS_PORT);
	uint32_t local = RTN_LOCAL;

	nft_rule_begin(rule, out, plane_table(IP_V4), chain);
	nft_meta(rule, NFT_META_L4PROTO, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &protocol, sizeof(protocol));
	nft_payload(rule, NFT_PAYLOAD_TRANSPORT_HEADER, is_answer ? SOURCE_PORT : DESTINATION_PORT,
		    sizeof(port), NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &port, sizeof(port));
	nft_meta(rule, is_answer ? NFT_META_OIFNAME : NFT_META_IIFNAME, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, BRIDGE_INTERFACE_PREFIX, sizeof(BRIDGE_INTERFACE_PREFIX) - 1);
	nft_type_on_interface(rule, is_answer, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, &local, sizeof(local));
}

void dns_rules_add(struct buf *out)
{
	struct nft_rule rule;

	nft_add_chain(out, plane_table(IP_V4), "dns_keep",
		      &(struct nft_hook){ "nat", NF_INET_PRE_ROUTING, -110 });
	nft_add_chain(out, plane_table(IP_V4), "dns_question",
		      &(struct nft_hook){ "filter", NF_INET_LOCAL_IN, 1000 });
	nft_add_chain(out, plane_table(IP_V4), "dns_answer",
		      &(struct nft_hook){ "filter", NF_INET_LOCAL_OUT, -350 });
	for (size_t i = 0; i < sizeof(dns_protocols); i++) {
		/* Only the first NAT rule that matches takes effect. This rule changes nothing, but
		 * keeps our other rules and the engine's from sending the query to a container that
		 * publishes port 53. */
		begin_dns_rule(&rule, out, "dns_keep", dns_protocols[i], 0);
		nft_address(&rule, NFT_DESTINATION, NFT_REG_1);
		nft_dnat(&rule, 0);
		nft_rule_end(&rule);
		begin_dns_rule(&rule, out, "dns_question", dns_protocols[i], 0);
		nft_set_port(&rule, DESTINATION_PORT, NETMAP_DNS_PORT);
		nft_rule_end(&rule);
		begin_dns_rule(&rule, out, "dns_answer", dns_protocols[i], 1);
		nft_set_port(&rule, SOURCE_PORT, CLIENTS_PORT);
		nft_rule_end(&rule);
	}
}

void dns_rules_accept(struct buf *out, const char *chain, uint8_t protocol)
{
	struct nft_rule rule;

	begin_dns_rule(&rule, out, chain, protocol, 0);
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
}
