/* The nodes' addresses in the netmap. Each address belongs to one node only: the kernel would
 * refuse all rules of the swarm's networks otherwise, on every node. */
#include "applets/manager/network/allocate.h"
#include "applets/lib/net/netmap.h"
#include "applets/lib/model/settings.h"

/* Returns true for a node that has never connected. It may be left over from a failed join, and
 * never counts as down. */
static bool is_unmet(const struct node *n)
{
	return n->status.state == NODE_UNKNOWN && !n->description.engine.engine_version;
}

/* Returns true if a, rather than b, keeps the address that both claim. A node that is down or has
 * never connected loses it, because its host may have been reinstalled as another node. Otherwise
 * the manager or the older node keeps it, since a process on its host may have a copy of another
 * node's identity. */
static bool has_better_claim(const struct node *a, const struct node *b)
{
	if ((a->status.state == NODE_DOWN) != (b->status.state == NODE_DOWN))
		return b->status.state == NODE_DOWN;
	if (is_unmet(a) != is_unmet(b))
		return is_unmet(b);
	if (a->spec.role != b->spec.role)
		return a->spec.role == ROLE_MANAGER;
	return a->meta.created_at < b->meta.created_at;
}

/* Returns true if other hosts can reach a node there. An operator may set anything: with the
 * broadcast address, a node would have the MAC address of all virtual IPs
 * (worker/network/overlay.c), and with 127.0.0.1, every lb would connect to itself. */
static bool is_reachable_address(const struct node *node, struct ip address)
{
	return ip_is_unicast(address) && !ip_is_link_local(address) &&
	       (!ip_is_loopback(address) || node->spec.role == ROLE_MANAGER);
}

/* Returns the address at which other nodes reach the node: the address set by an operator, or
 * else the one from which its agent connects. The result is unset if neither is known yet. */
static struct ip address_of_node(const struct node *node, const struct settings *set)
{
	struct ip address = IP_ANY_V4;

	if (ip_parse(slice_of(set->address), &address) < 0)
		(void)ip_parse(slice_of(node->status.addr), &address);
	return address;
}

void netmap_set_address(struct arena *a, struct node *node, struct slice text)
{
	struct labels *labels = &node->spec.labels;
	struct ip address;

	if (ip_parse(text, &address) == 0)
		*labels = labels_with(a, labels, ADDRESS_LABEL, arena_str(a, text));
}

/* Sets the main address in a node's netmap entry. `address` may be unset. */
static void set_main_address(struct netmap_node *to, struct ip address)
{
	const int is_ipv6 = ip_is_set(address) && ip_family(address) == IP_V6;

	to->ipv6 = is_ipv6 ? address : IP_ANY_V6;
	to->address = ip_v4(address);
	/* Several nodes behind one NAT have the same address. Such a node connects to the others,
	 * and they answer through the tunnel. */
	if (!to->address && (is_ipv6 || to->key))
		to->address = netmap_tunnel_address(to->id);
}

static void add_second_address(struct netmap_node *to, const struct node *node)
{
	struct ip second;

	if (!to->address || ip_parse(slice_of(node->description.second_address), &second) < 0 ||
	    !is_reachable_address(node, second) || ip_is_loopback(second))
		return;
	if (ip_is_set(to->ipv6))
		to->second_ipv4 = ip_v4(second);
	else if (ip_family(second) == IP_V6 && !netmap_is_in_tunnel(to->address))
		to->ipv6 = second;
}

void netmap_list_nodes(const struct state *s, struct netmap *map)
{
	struct netmap_node *to = map->nodes;
	struct map holders; /* address -> its struct netmap_node */
	const uint32_t heartbeat_ms = settings_heartbeat_ms(state_cluster(s), NULL);
	int has_ipv6 = 0;

	if (heartbeat_ms != HEARTBEAT_USUAL_MS)
		map->heartbeat_s = (uint16_t)(heartbeat_ms / 1000);
	map_init(&holders);
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e), to++) {
		const struct node *node = state_entry(e);
		const struct settings set = settings_of_node(&node->spec);
		const struct ip address = address_of_node(node, &set);
		struct netmap_node *holder = map_get(&holders, ip_packed(&address));

		to->id = node->meta.id;
		to->key = node->description.tunnel_key;
		to->zone = set.zone;
		to->has_tls_keys = node->spec.role == ROLE_MANAGER || set.has_tls_keys;
		if (set.heartbeat_ns)
			to->heartbeat_s = (uint16_t)(settings_heartbeat_ms(NULL, node) / 1000);
		if (!is_reachable_address(node, address) ||
		    (holder && !has_better_claim(node, state_node(s, holder->id)))) {
			set_main_address(to, IP_ANY_V4);
			continue;
		}
		set_main_address(to, address);
		map_set(&holders, ip_packed(&address), to);
		has_ipv6 |= ip_family(address) == IP_V6;
		if (holder)
			set_main_address(holder, IP_ANY_V4);
	}
	map_done(&holders);
	map->node_count = (uint32_t)(to - map->nodes);
	/* A swarm whose nodes all use IPv4 needs no other addresses. */
	to = map->nodes;
	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && has_ipv6; e = map_next(e))
		add_second_address(to++, state_entry(e));
}

static struct netmap_node cluster_entry(const struct node *node)
{
	struct netmap_node entry = { .id = node->meta.id };
	struct ip address = IP_ANY_V4;

	(void)ip_parse(slice_of(node->status.addr), &address); /* the address may be unknown */
	set_main_address(&entry, address);
	add_second_address(&entry, node);
	return entry;
}

struct ip netmap_cluster_address(const struct node *from, const struct node *to)
{
	const struct netmap_node own = cluster_entry(from), other = cluster_entry(to);

	return netmap_path(&own, &other);
}
