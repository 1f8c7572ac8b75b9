/* Implements forwarding.h. A connection that comes from another node's gateway has that node's
 * conntrack zone (rules_table.c). Every other destination NAT happens on the node where the
 * connection begins. So the rules recognize a forwarded connection by its having both a zone and a
 * translated destination. */
#include "applets/worker/network/forwarding.h"
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_tables.h>
#include <string.h>
#include "applets/worker/network/rules.h"

#define ARRIVING       "arriving"
#define HIDE_CLIENT    "hide_client"
#define RESTORE_CLIENT "restore_client"

enum { STAND_IN_FIRST_BYTE = 248, FORWARDING_KEY_MAX = 32 };

/* Leads from a task's address in the ingress network to its container's. */
static const struct nft_set forwarded = {
	"forwarded", 0, NFT_TYPE_ADDRESS, NFT_TYPE_ADDRESS, 4, 4
};
static const struct nft_set stand_ins = { "stand_ins", 0, NFT_TYPE_ZONE, NFT_TYPE_ADDRESS, 2, 4 };

/* The managers keep the nodes' tunnel addresses unique, so the placeholder addresses derived from
 * them are unique too. */
uint32_t forwarding_stand_in(const struct netmap_node *node)
{
	return (uint32_t)STAND_IN_FIRST_BYTE << 24 |
	       (netmap_tunnel_address(node->id) & UINT32_MAX >> NETMAP_TUNNEL_BITS);
}

bool forwarding_is_virtual_address(const struct data_plane *d, const struct netmap_network *network,
				   const struct netmap_task *task)
{
	return network->ingress && (task->flags & NETMAP_FORWARDED) && !is_elsewhere(d, task->node);
}

/* ---- the table ---- */

static void match_other_node(struct nft_rule *rule)
{
	nft_ct(rule, NFT_CT_ZONE, NFT_ORIGINAL, NFT_REG_1);
	nft_differs(rule, NFT_REG_1, &(uint16_t){ 0 }, sizeof(uint16_t));
}

static void match_forwarded_connection(struct nft_rule *rule)
{
	match_other_node(rule);
	nft_ct(rule, NFT_CT_STATUS, NFT_BOTH_WAYS, NFT_REG_1);
	nft_mask(rule, NFT_REG_1, IPS_DST_NAT);
	nft_differs(rule, NFT_REG_1, &(uint32_t){ 0 }, sizeof(uint32_t));
}

static void load_stand_in(struct nft_rule *rule)
{
	nft_ct(rule, NFT_CT_ZONE, NFT_ORIGINAL, NFT_REG_1);
	nft_lookup(rule, &stand_ins, NFT_REG_1, NFT_REG_1);
}

static void load_client_address(struct nft_rule *rule)
{
	nft_ct(rule, NFT_CT_SRC_IP, NFT_ORIGINAL, NFT_REG_1);
}

/* Adds a chain that replaces the client's address in each packet: the source of a request, or the
 * destination of a reply. `load` adds the expression that yields the new address. */
static void add_exchange_chain(struct buf *out, struct nft_table table, const char *chain,
			       void (*load)(struct nft_rule *))
{
	struct nft_rule rule;

	nft_add_chain(out, table, chain, nullptr);
	for (int direction = PLANE_ORIGINAL; direction <= PLANE_REPLY; direction++) {
		nft_rule_begin(&rule, out, table, chain);
		nft_ct(&rule, NFT_CT_DIRECTION, NFT_BOTH_WAYS, NFT_REG_1);
		nft_equal(&rule, NFT_REG_1, &(uint8_t){ (uint8_t)direction }, 1);
		load(&rule);
		nft_write_address(&rule, direction == PLANE_REPLY ? NFT_DESTINATION : NFT_SOURCE);
		nft_rule_end(&rule);
	}
}

void forwarding_add_before_routing(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	if (table.family != IP_V4)
		return;
	nft_add_set(out, table, &stand_ins);
	add_exchange_chain(out, table, HIDE_CLIENT, load_stand_in);
	nft_rule_begin(&rule, out, table, chain);
	match_forwarded_connection(&rule);
	nft_goto(&rule, HIDE_CLIENT);
	nft_rule_end(&rule);
}

void forwarding_add_after_routing(struct buf *out, struct nft_table table, const char *chain)
{
	struct nft_rule rule;

	if (table.family != IP_V4)
		return;
	add_exchange_chain(out, table, RESTORE_CLIENT, load_client_address);
	nft_rule_begin(&rule, out, table, chain);
	match_forwarded_connection(&rule);
	nft_jump(&rule, RESTORE_CLIENT);
	nft_rule_end(&rule);
}

static void translate_to_container(struct nft_rule *rule)
{
	nft_address(rule, NFT_DESTINATION, NFT_REG_1);
	nft_lookup(rule, &forwarded, NFT_REG_1, NFT_REG_1);
	nft_dnat(rule, 0);
}

void forwarding_add_translation(struct buf *out, struct nft_table table, const char *passing_chain,
				const char *own_chain)
{
	struct nft_rule rule;

	if (table.family != IP_V4)
		return;
	nft_add_set(out, table, &forwarded);
	nft_add_chain(out, table, ARRIVING, nullptr);
	nft_rule_begin(&rule, out, table, passing_chain);
	nft_goto(&rule, ARRIVING);
	nft_rule_next(&rule, own_chain);
	translate_to_container(&rule);
	nft_rule_end(&rule);
}

/* ---- the netmap ---- */

/* Returns the ingress network if it is on this node and has forwarded tasks; else nullptr. */
static const struct plane_network *find_forwarding_ingress(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->is_ingress && n->bridge && n->forwarded)
			return n;
	}
	return nullptr;
}

/* A translated connection may enter any network. So the rules translate only connections that
 * isolation.c would allow to reach an interface in the ingress network. */
void forwarding_want_ingress(struct data_plane *d, struct buf *out)
{
	const struct plane_network *ingress = find_forwarding_ingress(d);
	const struct nft_table table = plane_table(IP_V4);
	struct nft_rule rule;

	if (!ingress)
		return;
	nft_flush_chain(&d->rules.make, table, ARRIVING);
	nft_rule_begin(&rule, &d->rules.make, table, ARRIVING);
	nft_meta(&rule, NFT_META_IIFNAME, NFT_REG_1);
	nft_differs(&rule, NFT_REG_1, ingress->bridge_name, sizeof(ingress->bridge_name));
	nft_verdict(&rule, NF_ACCEPT);
	nft_rule_next(&rule, ARRIVING);
	if (!d->nodes.is_ingress_open) {
		match_other_node(&rule);
		translate_to_container(&rule);
		nft_rule_next(&rule, ARRIVING);
		nft_address(&rule, NFT_SOURCE, NFT_REG_1);
		nft_lookup(&rule, &plane_sets[SET_AFAR], NFT_REG_1, 0);
	}
	translate_to_container(&rule);
	nft_rule_end(&rule);
	nft_flush_chain(&d->rules.remove, table, ARRIVING);
	wanted_add(&d->rules, ARRIVING, out);
}

/* Adds a desired element to one of our maps. The address may have changed, and the kernel does not
 * overwrite elements, so an existing element is removed first. */
static void want_mapping(struct data_plane *d, const struct nft_set *set, struct slice key,
			 uint32_t address, struct buf *out)
{
	const struct nft_table table = plane_table(IP_V4);
	char setting[FORWARDING_KEY_MAX];
	uint32_t number = 0;

	memcpy(&number, key.data, key.len);
	(void)snprintf(setting, sizeof(setting), "%s %08x", set->name, number); /* it fits */
	if (wanted_has(&d->rules, setting))
		nft_remove_element(&d->rules.make, table, set, key.data);
	nft_add_element(&d->rules.make, table, set, key.data, &(uint32_t){ htobe32(address) });
	nft_remove_element(&d->rules.remove, table, set, key.data);
	wanted_add(&d->rules, setting, out);
}

void forwarding_want_node(struct data_plane *d, const struct netmap_node *node, uint16_t zone,
			  struct buf *out)
{
	if (find_forwarding_ingress(d))
		want_mapping(d, &stand_ins, (struct slice){ (const char *)&zone, sizeof(zone) },
			     forwarding_stand_in(node), out);
}

void forwarding_want_tasks(struct data_plane *d, const struct netmap *map, struct buf *out)
{
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *n = &map->networks[i];

		for (uint32_t k = 0; n->service_count && k < n->services->task_count; k++) {
			const struct netmap_task *t = &n->services->tasks[k];
			const struct ip address = ip_of_v4(t->address);

			if (forwarding_is_virtual_address(d, n, t))
				want_mapping(d, &forwarded, ip_packed(&address),
					     netmap_forwarded_address(map, t->id), out);
		}
	}
}
