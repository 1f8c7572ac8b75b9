/*
 * Undoes what other programs change on our bridges: addresses, routes, neighbours, MTUs, ports, and
 * the removal of a bridge itself. The engine creates most of these settings, but does not restore
 * them.
 *
 * When the engine itself removes a container or a network, the kernel sends the same notifications.
 * So a repair only restores what an interface had a moment ago, and does no harm if the interface
 * is gone.
 */
#include "applets/worker/network/host.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "applets/lib/net/fib.h"

enum { KEY_MAX = 40 };

static bool is_our_bridge(const struct link *link)
{
	return link && slice_has_prefix(slice_of(link->name), BRIDGE_INTERFACE_PREFIX);
}

/* Returns the network whose bridge has that index, or NULL. */
static struct plane_network *network_of_bridge(const struct data_plane *d, int index)
{
	const struct link *bridge = link_at(d, (uintptr_t)index);

	for (struct map_entry *e = is_our_bridge(bridge) ? map_first(&d->networks) : NULL;
	     e && !d->leaving; e = map_next(e)) {
		struct plane_network *n = e->value;

		if (strcmp(n->bridge_name, bridge->name) == 0)
			return n;
	}
	return NULL;
}

static struct slice index_as_key(const int *index)
{
	return (struct slice){ (const char *)index, sizeof(*index) };
}

/* Restores the MTU after an interface's MTU was lowered. The kernel gives a bridge the least MTU of
 * its ports, until a program sets the bridge's own. */
static void repair_mtu(struct data_plane *d, const struct link *before, const struct link *now)
{
	const struct plane_network *n =
		network_of_bridge(d, now->master ? now->master : now->index);
	uint32_t mtu = n && n->bridge ?
			       data_plane_mtu(d, n->path_mtu, n->is_made_for_tunnel, n->ipv6.bits) :
			       0;

	mtu = before->mtu < mtu ? before->mtu : mtu;
	for (struct map_entry *e = map_first(&d->links); e && mtu; e = map_next(e)) {
		const struct link *port = e->value;

		if (port->master == now->index && port->mtu < mtu)
			mtu = port->mtu;
	}
	if (now->mtu < mtu)
		link_set_mtu(&d->repairs, now->index, mtu);
}

void repair_link(struct data_plane *d, const struct link *before, const struct link *now)
{
	const struct link *bridge = link_at(d, (uintptr_t)before->master);
	char *name;

	if (now->mtu < before->mtu)
		repair_mtu(d, before, now);
	/* Remember an interface that was detached from our bridge while it is up, so that it is
	 * attached again. The engine turns an interface off before removing it. */
	if (now->master || !now->is_up) {
		mem_free(map_remove(&d->orphans, index_as_key(&now->index)));
	} else if (is_our_bridge(bridge) && !now->vxlan_id) {
		name = memcpy(mem_new(sizeof(bridge->name)), bridge->name, sizeof(bridge->name));
		mem_free(map_set(&d->orphans, index_as_key(&now->index), name));
	}
}

void repair_link_gone(struct data_plane *d, const struct link *link)
{
	mem_free(map_remove(&d->orphans, index_as_key(&link->index)));
	map_remove(&d->rebuilt, slice_of(link->name));
	d->has_lost_bridge |= is_our_bridge(link);
}

bool data_plane_lacks_bridge(const struct data_plane *d, const char *network_id)
{
	char name[BRIDGE_INTERFACE_MAX + 1];

	name_bridge_link(d, network_id, name);
	return d->links.count && !find_link(d, name);
}

bool data_plane_rebuild(struct data_plane *d, const char *network_id, struct buf *out)
{
	char name[BRIDGE_INTERFACE_MAX + 1];

	name_bridge_link(d, network_id, name);
	if (find_link(d, name))
		return false;
	map_set(&d->rebuilt, slice_of(name), NULL);
	device_add(out, name, "bridge");
	return true;
}

/* Restores a bridge's gateway address that was removed. An interface also loses its IPv6 addresses
 * when it is turned off. */
void repair_address(struct data_plane *d, const struct link_address *removed)
{
	struct plane_network *n = network_of_bridge(d, removed->index);
	const enum ip_family family = ip_family(removed->address);

	if (!n || !ip_equal(removed->address, address_in(&n->ipv6, family, n->gateway)))
		return;
	fib_restore_address(&d->repairs, removed->index, removed->address,
			    family == IP_V4 ? n->subnet_bits : n->ipv6.bits);
	/* With the address, the kernel has silently removed the routes of forwarding.h, so add them
	 * again. */
	if (n->is_ingress && n->forwarded)
		n->has_lost_entries = n->is_due = 1;
}

/* Restores a neighbour or forwarding entry that was removed. The kernel also reports our own
 * removals, but those entries are no longer wanted, so they are not restored. */
static void repair_entry(struct data_plane *d, const struct link_entry *removed)
{
	char of_mac[MAC_KIND_MAX];
	const char *const kinds[] = { "neighbour", mac_entry_kind(removed->prefix, of_mac),
				      "node" };
	const struct link *link = link_at(d, (uintptr_t)removed->index);
	struct plane_network *n = NULL;
	char key[KEY_MAX];

	for (size_t i = 0; link && !n && i < sizeof(kinds) / sizeof(*kinds); i++) {
		snprintf(key, sizeof(key), "%08x %s %08x", (unsigned)link->index, kinds[i],
			 removed->address);
		if (wanted_has(&d->entries, key))
			n = network_of_bridge(d, link->master ? link->master : link->index);
	}
	if (n)
		n->has_lost_entries = n->is_due = 1;
}

static void repair_route(struct data_plane *d, const struct fib_route *removed)
{
	const struct plane_network *n = network_of_bridge(d, removed->index);

	if (n && removed->subnet == n->subnet && removed->bits == n->subnet_bits)
		fib_restore(&d->repairs, removed);
	/* handled like the removal of the neighbour entry for that address */
	else if (n && removed->bits == 32)
		repair_entry(d, &(struct link_entry){ removed->index, removed->subnet, 0 });
}

static void repair_port(struct data_plane *d, int index)
{
	const struct link *port = link_at(d, (uintptr_t)index);
	struct plane_network *n = port ? network_of_bridge(d, port->master) : NULL;
	char key[KEY_MAX];

	if (!n)
		return;
	snprintf(key, sizeof(key), "%08x port", (unsigned)index);
	wanted_repeat(&d->entries, key);
	n->is_due = 1;
}

void repair_message(struct data_plane *d, const struct netlink_message *message)
{
	int port = link_parse_unset_port(message), is_gone;
	struct fib_route route;
	struct link_entry entry;

	if (port)
		repair_port(d, port);
	else if (link_parse_lost_entry(message, &entry) == 0)
		repair_entry(d, &entry);
	else if (fib_parse(message, &route, &is_gone) == 0 && is_gone)
		repair_route(d, &route);
}

void repair_network(struct data_plane *d, struct plane_network *n, struct buf *out)
{
	const struct link *bridge = d->orphans.count ? find_link(d, n->bridge_name) : NULL;
	char key[KEY_MAX];
	int index;

	/* Reattach ports only to a bridge that is up: a bridge that is being removed goes down
	 * before it releases its ports. */
	for (struct map_entry *e = map_first(&d->orphans); e && bridge && bridge->is_up;
	     e = map_next(e)) {
		memcpy(&index, e->key.data, sizeof(index));
		if (strcmp(e->value, n->bridge_name) == 0)
			link_set_master(out, index, bridge->index);
	}
	if (!n->has_lost_entries)
		return;
	/* When another program flushes the kernel's entries, most notifications are lost, so send
	 * all of the network's entries again. */
	n->has_lost_entries = 0;
	snprintf(key, sizeof(key), "%08x neighbour", (unsigned)n->bridge);
	wanted_repeat(&d->entries, key);
	for (int family = 0; family < IP_FAMILIES; family++) {
		snprintf(key, sizeof(key), "%08x ", (unsigned)n->vxlan[family]);
		wanted_repeat(&d->entries, key);
	}
	network_records_due(d, n);
}

void repair_done(struct data_plane *d)
{
	map_done_with_values(&d->orphans);
	map_done(&d->rebuilt);
	buf_done(&d->repairs);
}
