/* This host's addresses, and the family by which it reaches each node. Implements a part of
 * data_plane.h. */
#include <string.h>
#include "applets/worker/network/host.h"
#include "base/mem.h"

enum {
	IPV6_MTU_MIN = 1280, /* RFC 8200, section 5 */
	TUNNEL_PADDING = 16, /* WireGuard fills a packet to a multiple of this */
};

/* ---- the host's addresses ---- */

bool paths_note_address(struct data_plane *d, const struct link_address *a)
{
	const struct slice key = ip_packed(&a->address);
	const struct link_address *known = map_get(&d->addresses, key);
	/* Each router advertisement renews an IPv6 address. */
	const int is_same = known && known->index == a->index && known->is_lasting == a->is_lasting;

	if (ip_is_link_local(a->address) || (is_same && !a->gone))
		return false;
	if (a->gone)
		mem_free(map_remove(&d->addresses, key));
	else
		mem_free(map_set(&d->addresses, key, memcpy(mem_new(sizeof(*a)), a, sizeof(*a))));
	d->paths_due = d->ports_due = d->routes_due = 1;
	if (ip_equal(a->address, own_address_in(d, ip_family(a->address))))
		networks_due(d);
	return a->gone;
}

const struct link *link_with(const struct data_plane *d, struct ip address)
{
	const struct link_address *a = map_get(&d->addresses, ip_packed(&address));

	return a ? link_at(d, (uintptr_t)a->index) : NULL;
}

/* Returns the interface with the node's main address. If a router translates that address: the
 * first interface with an address in its family, after the loopback. May return NULL. */
static const struct link *main_link(const struct data_plane *d)
{
	const struct ip own = netmap_main_address(&d->self);
	const struct link *link = link_with(d, own);
	uintptr_t first = UINTPTR_MAX;

	for (struct map_entry *e = map_first(&d->addresses); e && !link; e = map_next(e)) {
		const struct link_address *a = e->value;

		if (a->index > 1 && (uintptr_t)a->index < first &&
		    ip_family(a->address) == ip_family(own))
			first = (uintptr_t)a->index;
	}
	return link ? link : link_at(d, first);
}

const struct link_address *data_plane_address_in(const struct data_plane *d,
						 const struct ip_subnet *subnet)
{
	for (struct map_entry *e = map_first(&d->addresses); e; e = map_next(e)) {
		const struct link_address *a = e->value;
		const struct link *link = link_at(d, (uintptr_t)a->index);

		if (ip_in_subnet(a->address, subnet) && link &&
		    !slice_has_prefix(slice_of(link->name), BRIDGE_INTERFACE_PREFIX))
			return a;
	}
	return NULL;
}

const char *data_plane_conflict(const struct data_plane *d, struct slice subnet)
{
	const struct link_address *a;
	struct ip_subnet wanted;

	if (ip_parse_subnet(subnet, &wanted) != 0 ||
	    (ip_family(wanted.first) == IP_V6 && !ip_is_set(d->self.ipv6)))
		return NULL;
	a = data_plane_address_in(d, &wanted);
	return a ? link_at(d, (uintptr_t)a->index)->name : NULL;
}

/* ---- the tables ---- */

/* Returns for how many IP families the node needs a table of rules. Containers can have link-local
 * addresses in any network, so the rules for IPv6 exist wherever the kernel supports IPv6. A host's
 * disable_ipv6 applies neither to containers nor to the host's bridges. */
int tables_wanted(const struct data_plane *d)
{
	for (struct map_entry *e = map_first(&d->links); e; e = map_next(e)) {
		if (((const struct link *)e->value)->has_ipv6 && !d->lacks_ipv6_rules)
			return IP_FAMILIES;
	}
	return 1;
}

int data_plane_retry_without_ipv6(struct data_plane *d)
{
	if (!d->is_table_new)
		return 0;
	/* If the kernel also refused the table without IPv6, then IPv6 is not the cause. */
	d->lacks_ipv6_rules = tables_wanted(d) == IP_FAMILIES;
	d->paths_due = 1;
	d->table = TABLE_UNKNOWN;
	return d->lacks_ipv6_rules;
}

/* ---- the nodes ---- */

struct ip own_address_in(const struct data_plane *d, enum ip_family family)
{
	if (family == IP_V6)
		return d->self.ipv6;
	return ip_of_v4(ip_family(netmap_main_address(&d->self)) == IP_V4 ? d->own :
									    d->self.second_ipv4);
}

bool paths_note_nodes(struct data_plane *d)
{
	const struct netmap_node *own = netmap_find_node(&d->nodes, d->nodes.node);
	const struct netmap_node now = own ? *own : (struct netmap_node){ .id = NULL };
	const bool has_moved = now.address != d->own || now.second_ipv4 != d->self.second_ipv4 ||
			       !ip_equal(now.ipv6, d->self.ipv6);

	d->self = now;
	d->own = now.address;
	d->has_ipv6_peers = d->has_ipv6_nodes = 0;
	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const struct netmap_node *node = &d->nodes.nodes[i];

		d->has_ipv6_nodes |= ip_family(netmap_main_address(node)) == IP_V6;
		d->has_ipv6_peers |=
			is_elsewhere(d, node) && ip_family(netmap_path(&d->self, node)) == IP_V6;
	}
	d->paths_due = 1;
	return has_moved;
}

/* Reports pairs of nodes without a common IP family. The node without IPv4 reports the pair,
 * because the other node's version may be too old to do so. */
static void name_lost_pairs(const struct data_plane *d, struct problems *problems)
{
	problems_clear(problems, PROBLEM_FAMILY, NULL);
	if (!d->own || ip_is_set(own_address_in(d, IP_V4)) || d->leaving)
		return;
	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const struct netmap_node *node = &d->nodes.nodes[i];

		if (is_elsewhere(d, node) && !ip_is_set(netmap_path(&d->self, node)))
			problems_set(problems, PROBLEM_FAMILY, node->id, NULL);
	}
}

struct ip data_plane_paths(struct data_plane *d, struct problems *problems)
{
	const struct link *link = d->own ? main_link(d) : NULL;
	const enum ip_family main = ip_family(netmap_main_address(&d->self));

	d->paths_due = 0;
	name_lost_pairs(d, problems);
	if (d->lacks_ipv6_rules && d->accepted_tables &&
	    (d->has_ipv6_peers || data_plane_has_ipv6_network(d, 1)))
		problems_set(problems, PROBLEM_IPV6_RULES, "nftables", NULL);
	else
		problems_clear(problems, PROBLEM_IPV6_RULES, "nftables");
	/* The first match is the best, because the map sorts a public IPv6 address before a local
	 * one. */
	for (struct map_entry *e = map_first(&d->addresses); e && link; e = map_next(e)) {
		const struct link_address *a = e->value;

		if (a->index == link->index && a->is_lasting && ip_family(a->address) != main)
			return a->address;
	}
	return IP_ANY_V6;
}

/* ---- MTUs ---- */

static uint32_t mtu_in_family(const struct data_plane *d, int is_over_ipv6, uint32_t path_mtu,
			      int is_encrypted, int has_ipv6)
{
	const struct link *link = main_link(d);
	uint32_t mtu = path_mtu ? path_mtu : link ? link->mtu : ETHERNET_MTU;

	if (mtu < NETWORK_MTU_MIN || (mtu > ETHERNET_MTU && (!path_mtu || is_encrypted)))
		mtu = ETHERNET_MTU;
	/* The tunnel's usual MTU leaves room for either an IPv6 header or the padding. */
	if (is_encrypted)
		mtu -= ETHERNET_MTU - TUNNEL_MTU;
	if (is_over_ipv6)
		mtu -= is_encrypted ? mtu % TUNNEL_PADDING : IPV6_MORE_BYTES;
	mtu -= VXLAN_BYTES;
	return has_ipv6 && mtu < IPV6_MTU_MIN ? IPV6_MTU_MIN : mtu;
}

uint32_t data_plane_mtu(const struct data_plane *d, uint32_t path_mtu, int is_encrypted,
			int has_ipv6)
{
	return mtu_in_family(d, d->has_ipv6_nodes, path_mtu, is_encrypted, has_ipv6);
}

void data_plane_note_mtu(struct data_plane *d, const char *network_id, uint32_t mtu)
{
	char name[BRIDGE_INTERFACE_MAX + 1];

	name_bridge_link(d, network_id, name);
	/* the TCP segment size depends on the MTU */
	d->nodes_due |= mtu != data_plane_engine_mtu(d, name);
	if (mtu)
		map_set(&d->engine_mtus, slice_of(name), (void *)(uintptr_t)mtu);
	else
		map_remove(&d->engine_mtus, slice_of(name));
}

uint32_t data_plane_engine_mtu(const struct data_plane *d, const char *bridge_name)
{
	return (uint32_t)(uintptr_t)map_get(&d->engine_mtus, slice_of(bridge_name));
}

struct mtu_review data_plane_review_mtu(const struct data_plane *d, const char *network_id,
					uint32_t path_mtu, int is_encrypted, int has_ipv6)
{
	char name[BRIDGE_INTERFACE_MAX + 1];

	name_bridge_link(d, network_id, name);
	struct mtu_review r = { .present = data_plane_engine_mtu(d, name) };

	if (!d->own || !r.present)
		return r;
	const struct link *link = main_link(d);
	const uint32_t wanted = data_plane_mtu(d, path_mtu, is_encrypted, has_ipv6);

	/* Until the host has its address, the interface's MTU is only a guess, so do not raise the
	 * network's MTU. */
	r.is_outdated = r.present > wanted ||
			(r.present < wanted && link_with(d, netmap_main_address(&d->self)));
	if (d->nodes.node_count > 1)
		r.fitting = link && link->mtu < path_mtu ?
				    data_plane_mtu(d, link->mtu, is_encrypted, has_ipv6) :
				    wanted;
	return r;
}
