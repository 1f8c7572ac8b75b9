/* Implements seal_rules.h. Easy to get wrong: with br_netfilter, the hook "forward" also sees the
 * packets that stay on a bridge. */
#include "applets/worker/network/seal_rules.h"
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "applets/lib/model/share.h"
#include "applets/lib/model/task.h"
#include "applets/worker/network/rules.h"

#define TO_OUTSIDE "sealed_to_outside"
#define TO_HOST	   "sealed_to_host"

enum { SEAL_PRIORITY = -3 }; /* before our other chains, and those of the host's firewall */

/* The beginnings of the bridges' names. */
static const char *const sealed_bridges[] = { BRIDGE_INTERFACE_PREFIX, "docker0", "balena0",
					      "podman0", "cni-podman0" };

enum { SEALED_BRIDGES = sizeof(sealed_bridges) / sizeof(*sealed_bridges) };

bool seal_rules_are_wanted(const struct data_plane *d)
{
	/* A node that leaves keeps the rules until its containers have stopped. */
	return d->leaving ? d->has_seal && !d->is_vacated : d->nodes.is_sealed;
}

/* Begins a rule that matches the interfaces of sealed_bridges[index]. key: NFT_META_IIFNAME or
 * NFT_META_OIFNAME. */
static void begin_bridge_rule(struct nft_rule *rule, const char *chain, uint32_t key, size_t index)
{
	nft_rule_begin(rule, rule->out, rule->table, chain);
	nft_meta(rule, key, NFT_REG_1);
	nft_equal(rule, NFT_REG_1, sealed_bridges[index], strlen(sealed_bridges[index]));
}

static void begin_seal_chain(struct buf *out, struct nft_table table, const char *chain,
			     uint32_t hook)
{
	struct nft_rule rule;

	nft_add_chain(out, table, chain, &(struct nft_hook){ "filter", hook, SEAL_PRIORITY });
	nft_rule_begin(&rule, out, table, chain);
	nft_ct(&rule, NFT_CT_DIRECTION, NFT_BOTH_WAYS, NFT_REG_1);
	nft_equal(&rule, NFT_REG_1, &(uint8_t){ PLANE_REPLY }, 1);
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
}

/* Adds rules that reject the containers' packets. A rejection lets a program fail at once, instead
 * of after its timeout. */
static void refuse_containers(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule = { .out = out, .table = table };

	for (size_t i = 0; i < SEALED_BRIDGES; i++) {
		begin_bridge_rule(&rule, chain, NFT_META_IIFNAME, i);
		match_protocol(&rule, IPPROTO_TCP);
		nft_reject(&rule, 1);
		nft_rule_end(&rule);
		begin_bridge_rule(&rule, chain, NFT_META_IIFNAME, i);
		nft_reject(&rule, 0);
		nft_rule_end(&rule);
	}
}

static void seal_way_outside(struct buf *out, struct nft_table table)
{
	struct nft_rule rule = { .out = out, .table = table };

	begin_seal_chain(out, table, TO_OUTSIDE, NF_INET_FORWARD);
	for (size_t i = 0; i < SEALED_BRIDGES; i++) {
		begin_bridge_rule(&rule, TO_OUTSIDE, NFT_META_OIFNAME, i);
		nft_verdict(&rule, NF_ACCEPT);
		nft_rule_end(&rule);
	}
	refuse_containers(out, table, TO_OUTSIDE);
}

/* On the host, a container needs only dns, and ICMP for IPv6 neighbour discovery. */
static void seal_way_to_host(struct buf *out, struct nft_table table)
{
	struct nft_rule rule;

	begin_seal_chain(out, table, TO_HOST, NF_INET_LOCAL_IN);
	nft_rule_begin(&rule, out, table, TO_HOST);
	match_protocol(&rule, table.family == IP_V4 ? IPPROTO_ICMP : IPPROTO_ICMPV6);
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_end(&rule);
	if (table.family == IP_V4) {
		dns_rules_accept(out, TO_HOST, IPPROTO_UDP);
		dns_rules_accept(out, TO_HOST, IPPROTO_TCP);
	}
	refuse_containers(out, table, TO_HOST);
}

void seal_rules_add(struct buf *out, struct nft_table table)
{
	seal_way_outside(out, table);
	seal_way_to_host(out, table);
}

bool seal_rules_are_settled(const struct data_plane *d)
{
	if (!d->known)
		return false;
	if (!d->nodes.is_sealed)
		return true;
	return d->has_seal && !d->lacks_ipv6_rules && d->accepted_tables >= tables_wanted(d);
}

static bool is_on_default_bridge(const struct task *t)
{
	const struct network_target *first = t->spec.networks.items;

	if (t->networks_attachments.count || share_network_owner(t->spec.container_spec))
		return false;
	return !t->spec.networks.count || !slice_is(slice_of(first->target), "none");
}

static bool has_known_default_bridge(const struct data_plane *d)
{
	for (size_t i = 0; i < SEALED_BRIDGES; i++) {
		if (find_link(d, sealed_bridges[i]))
			return true;
	}
	return false;
}

const char *seal_rules_explain_wait(const struct data_plane *d, const struct task *t,
				    bool is_podman)
{
	if (!t || !t->is_sealed)
		return nullptr;
	if (!seal_rules_are_settled(d))
		return "the kernel has not accepted the nftables rules that seal the drill";
	/* Podman creates its bridge with the first container. */
	if (d->nodes.is_sealed && !is_podman && is_on_default_bridge(t) &&
	    !has_known_default_bridge(d))
		return "the drill cannot seal the engine's default bridge, which is not docker0";
	return nullptr;
}
