/*
 * Connects networks across nodes: adds a VXLAN device to the engine's bridge, with an entry for
 * each address behind it.
 *
 * That device neither learns nor floods: every address of the swarm has an entry. A node has the
 * same IP address on every node's bridge, but its own MAC address, by which replies find the right
 * node (rules.c).
 */
#include "applets/worker/network/forwarding.h"
#include "applets/worker/network/host.h"
#include "applets/worker/network/named_ports.h"
#include "applets/worker/network/oversize.h"
#include <stdio.h>
#include <string.h>
#include "applets/lib/net/fib.h"
#include "base/mem.h"
#include "applets/lib/engine/container.h"

struct segment {
	struct data_plane *d;
	struct buf *out;
	const struct plane_network *network;
	int bridge, vxlan[IP_FAMILIES];	/* their indexes */
};

/* Returns where the network's packets for a node go. */
static struct ip vxlan_address(const struct segment *s, const struct netmap_node *node)
{
	return s->network->is_encrypted ? ip_of_v4(netmap_tunnel_address(node->id)) :
					  netmap_path(&s->d->self, node);
}

/* Adds an entry. Keys begin with the index of the interface, as the entry is removed with it. */
static void want_entry(const struct segment *s, int link, const char *kind, uint32_t address)
{
	char key[40];

	snprintf(key, sizeof(key), "%08x %s %08x", (unsigned)link, kind, address);
	wanted_add(&s->d->entries, key, s->out);
}

static void want_neighbour(const struct segment *s, uint32_t address, struct mac mac)
{
	for (enum ip_family f = IP_V4; f <= (s->network->ipv6.bits ? IP_V6 : IP_V4); f++) {
		const struct ip at = address_in(&s->network->ipv6, f, address);

		link_neighbour(&s->d->entries.make, s->bridge, at, mac);
		link_neighbour_remove(&s->d->entries.remove, s->bridge, at);
	}
	want_entry(s, s->bridge, "neighbour", address);
}

/* remote not set: only the bridge needs the entry, to send the packet to the device. */
static void want_forward(const struct segment *s, const char *kind, uint32_t address,
			 struct mac mac, struct ip remote)
{
	const int vxlan = s->vxlan[ip_family(remote)];

	if (!vxlan)
		return;		/* its device comes soon */
	link_forward(&s->d->entries.make, vxlan, mac, remote);
	link_forward_remove(&s->d->entries.remove, vxlan, mac);
	want_entry(s, vxlan, kind, address);
}

/* The entry belongs to the MAC address, which a user may give to the next container. */
static struct mac name_mac_entry(uint64_t number, char kind[MAC_KIND_MAX])
{
	struct mac mac;

	mac_entry_kind((uint16_t)(number >> 32), kind);
	container_mac_bytes(number, mac.bytes);
	return mac;
}

/* The task asks for its gateway's MAC address from the server's address, which belongs to another
 * bridge. A strict rp_filter would drop that question. */
static void want_named_entries(const struct segment *s, const struct named_task *t, struct mac mac)
{
	for (uint32_t i = 0; i < t->count; i++)
		want_neighbour(s, t->ports[i].address, mac);
	link_set_loose(&s->d->entries.make, s->bridge);
	want_entry(s, s->bridge, "loose", 0);
}

/* named: its named ports in this network, or NULL. */
static void want_task(const struct segment *s, const struct netmap_task *task,
		      const struct named_task *named)
{
	const uint64_t number = task->mac ? task->mac : container_mac_derived(task->address);
	char kind[MAC_KIND_MAX];
	const struct mac mac = name_mac_entry(number, kind);

	want_neighbour(s, task->address, mac);
	if (named)
		want_named_entries(s, named, mac);
	if (is_elsewhere(s->d, task->node)) {
		want_forward(s, kind, (uint32_t)number, mac, vxlan_address(s, task->node));
		return;
	}
	/* An earlier task with this address may have run on another node. */
	for (int family = 0; family < IP_FAMILIES && s->vxlan[family]; family++) {
		link_forward_remove(&s->d->entries.make, s->vxlan[family], mac);
		want_entry(s, s->vxlan[family], kind, (uint32_t)number);
	}
}

/* A virtual IP has the MAC address that a task would have there, so containers' neighbour caches
 * stay right when the address passes from one to the other. It is behind the VXLAN device but on no
 * node: nftables changes the packet's destination before the bridge looks it up. */
static void want_vip_entries(const struct segment *s, uint32_t vip)
{
	const uint64_t number = container_mac_derived(vip);
	char kind[MAC_KIND_MAX];
	const struct mac mac = name_mac_entry(number, kind);

	want_neighbour(s, vip, mac);
	want_forward(s, kind, (uint32_t)number, mac, IP_ANY_V4);
}

static void want_service(const struct segment *s, const struct netmap_network *network,
			 const struct netmap_service *service)
{
	if (service->vip)
		want_vip_entries(s, service->vip);
	for (uint32_t i = 0; i < service->task_count; i++) {
		const struct netmap_task *t = &service->tasks[i];

		if (forwarding_is_virtual_address(s->d, network, t))
			want_vip_entries(s, t->address);
		else
			want_task(s, t, named_ports_find(s->d, network, t));
	}
}

/* The route and the neighbour share one setting, so a repair restores both. */
static void want_stand_in(const struct segment *s, const struct netmap_node *node, struct mac mac)
{
	const uint32_t address = forwarding_stand_in(node);

	link_neighbour(&s->d->entries.make, s->bridge, ip_of_v4(address), mac);
	fib_add_next_hop(&s->d->entries.make, s->bridge, address);
	fib_remove_next_hop(&s->d->entries.remove, s->bridge, address);
	link_neighbour_remove(&s->d->entries.remove, s->bridge, ip_of_v4(address));
	want_entry(s, s->bridge, "neighbour", address);
}

static int is_our_vxlan(const struct link *link)
{
	return link->vxlan_id && (slice_has_prefix(slice_of(link->name), VXLAN_PREFIX) ||
				  slice_has_prefix(slice_of(link->name), VXLAN_IPV6_PREFIX));
}

/* Sets up each port of the bridge: our VXLAN device and the containers' interfaces. */
static void want_ports(const struct segment *s)
{
	for (struct map_entry *e = map_first(&s->d->links); e; e = map_next(e)) {
		const struct link *link = e->value;

		/* Until a device is ready, it must not get the settings of a container's port. */
		if (link->master != s->bridge ||
		    (is_our_vxlan(link) && link->index != s->vxlan[IP_V4] &&
		     link->index != s->vxlan[IP_V6]))
			continue;
		link_set_port(&s->d->entries.make, link->index,
			      link->index == s->vxlan[IP_V4] || link->index == s->vxlan[IP_V6]);
		want_entry(s, link->index, "port", 0);
	}
}

static uint32_t segment_mtu(const struct segment *s)
{
	const uint32_t fixed = data_plane_engine_mtu(s->d, s->network->bridge_name);

	return fixed ? fixed : data_plane_mtu(s->d, s->network->path_mtu,
					      s->network->is_made_for_tunnel,
					      s->network->ipv6.bits);
}

/*
 * Returns the network's VXLAN device, and creates it if it is missing. NULL: not ready. The kernel
 * reports a new device before it is on its bridge; and a device loses its bridge when the engine
 * creates the bridge again. A device with a wrong id or address is removed by remove_unused, and
 * created in the next run.
 */
static const struct link *want_vxlan(const struct segment *s, enum ip_family family)
{
	const struct ip own = own_address_in(s->d, family);
	const struct ip any = family == IP_V4 ? IP_ANY_V4 : IP_ANY_V6;
	/* A bridge has the least MTU of its ports, and its containers have theirs already. */
	const struct link *first = link_at(s->d, (uintptr_t)s->vxlan[IP_V4]);
	struct vxlan wanted = {
		.id = netmap_vxlan_id(s->network->subnet), .port = data_plane_port(s->d),
		.local = link_with(s->d, own) || ip_equal(own, s->d->named) ? own : any,
		.bridge = s->bridge, .mtu = first ? first->mtu : segment_mtu(s),
	};
	char name[LINK_NAME_MAX + 1];
	const struct link *vxlan;

	memcpy(name, s->network->bridge_name, sizeof(name));
	memcpy(name, family == IP_V4 ? VXLAN_PREFIX : VXLAN_IPV6_PREFIX, sizeof(VXLAN_PREFIX) - 1);
	vxlan = find_link(s->d, name);
	/* The device and the virtual IPs do not depend on the tunnel: a lone node has none, and
	 * connections that begin while it restarts would hang. */
	if (s->network->is_encrypted && !s->d->is_guarded && !vxlan)
		return NULL;
	if (s->network->is_encrypted) {
		wanted.port = TUNNEL_VXLAN_PORT;
		wanted.local = ip_of_v4(netmap_tunnel_address(s->d->nodes.node));
	}
	if (!vxlan) {
		wanted.name = name;
		link_add_vxlan(&s->d->entries.make, &wanted);
		wanted_add(&s->d->entries, name, s->out);
		return NULL;
	}
	if (vxlan->vxlan_id != wanted.id || vxlan->vxlan_port != wanted.port ||
	    !ip_equal(vxlan->vxlan_local, ip_is_set(wanted.local) ? wanted.local : IP_ANY_V6))
		return NULL;
	link_set_master(&s->d->entries.make, vxlan->index, s->bridge);
	want_entry(s, vxlan->index, "master", 0);
	return vxlan;
}

/* Sets the indexes of the network's VXLAN devices in `devices`, and in s if they are ready. */
static void want_vxlans(struct segment *s, int devices[IP_FAMILIES])
{
	const enum ip_family last =
		s->d->has_ipv6_peers && !s->network->is_encrypted ? IP_V6 : IP_V4;

	for (enum ip_family family = IP_V4; family <= last; family++) {
		const struct link *vxlan = want_vxlan(s, family);

		devices[family] = vxlan ? vxlan->index : 0;
		if (!vxlan || vxlan->master != s->bridge)
			return;		/* the kernel has not reported it yet */
		s->vxlan[family] = vxlan->index;
	}
}

static void run_segment(struct segment *s, int devices[IP_FAMILIES])
{
	const struct link *bridge = find_link(s->d, s->network->bridge_name);

	if (!bridge)
		return;		/* no task on this node needs it */
	s->bridge = bridge->index;
	if (strcmp(bridge->name, s->d->own_bridge) == 0 ||
	    map_find(&s->d->rebuilt, slice_of(bridge->name))) {
		device_set_address(&s->d->entries.make, &(struct device_address){
			s->bridge, segment_mtu(s), s->network->gateway, s->network->subnet_bits });
		if (s->network->ipv6.bits)
			fib_restore_address(&s->d->entries.make, s->bridge,
					    ip_in_network(&s->network->ipv6, s->network->gateway),
					    s->network->ipv6.bits);
		want_entry(s, s->bridge, "gateway", 0);
	}
	want_vxlans(s, devices);
	if (!s->vxlan[IP_V4] && !s->network->is_switching)
		return;
	/* Only our table keeps containers away from the node's loopback addresses. */
	link_set_bridge(&s->d->entries.make, s->bridge,
			gateway_mac(s->d->own, s->network->is_made_for_tunnel), !s->d->no_vips);
	/* The answers to a route's requests leave an internal network. Our table stops the rest. */
	if (!s->network->is_internal || (s->network->forwarded && !s->d->no_vips))
		link_set_forwarding(&s->d->entries.make, s->bridge);
	want_entry(s, s->bridge, "bridge", 0);
	want_ports(s);
	for (uint32_t i = 0; i < s->d->nodes.node_count; i++) {
		const struct netmap_node *node = &s->d->nodes.nodes[i];
		const struct mac mac = gateway_mac(node->address, s->network->is_made_for_tunnel);

		if (!is_elsewhere(s->d, node))
			continue;
		want_forward(s, "node", node->address, mac, vxlan_address(s, node));
		if (s->network->is_ingress && s->network->forwarded)
			want_stand_in(s, node, mac);
	}
}

/* Sets up the network's interfaces, and notes whether it reaches other nodes now. */
static void run_network(struct data_plane *d, struct plane_network *n, struct buf *out)
{
	struct segment s = { .d = d, .out = out, .network = n };

	n->is_due = 0;
	repair_network(d, n, out);
	wanted_begin(&d->entries, &n->entries);
	memset(n->device, 0, sizeof(n->device));
	if (d->own && !d->leaving && n->uses)
		run_segment(&s, n->device);
	wanted_end(&d->entries, out);
	if (s.vxlan[IP_V4] || !s.bridge)
		n->is_switching = 0;
	/* The rules outlast a switch: without them, the host would reset translated connections. */
	if (!s.vxlan[IP_V4] && !n->is_switching)
		s.bridge = 0;
	if (n->bridge == s.bridge && memcmp(n->vxlan, s.vxlan, sizeof(n->vxlan)) == 0)
		return;
	n->bridge = s.bridge;
	memcpy(n->vxlan, s.vxlan, sizeof(n->vxlan));
	d->peers_due = d->nodes_due = d->routes_due = d->ports_due = d->paths_due = 1;
	network_records_due(d, n);
}

/* Removes our VXLAN devices that no network uses. */
static void remove_unused(struct data_plane *d, struct buf *out)
{
	struct map used;
	char key[16];

	map_init(&used);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		const struct plane_network *n = e->value;

		for (int family = 0; family < IP_FAMILIES; family++) {
			snprintf(key, sizeof(key), "%08x", (unsigned)n->device[family]);
			map_set(&used, slice_of(key), d);
		}
	}
	for (struct map_entry *e = map_first(&d->links); e; e = map_next(e)) {
		const struct link *link = e->value;

		if (is_our_vxlan(link) && !map_find(&used, e->key))
			link_remove(out, link->index);
	}
	map_done(&used);
}

void overlay_run(struct data_plane *d, struct buf *out)
{
	struct map_entry *next;

	buf_add_slice(out, buf_slice(&d->repairs));
	buf_done(&d->repairs);
	for (struct map_entry *e = map_first(&d->networks); e; e = next) {
		struct plane_network *n = e->value;

		next = map_next(e);
		if (!n->is_due)
			continue;
		run_network(d, n, out);
		d->links_due = 1;
		if (n->uses)
			continue;
		map_remove(&d->networks, e->key);
		free_plane_network(n);
		d->nodes_due = d->routes_due = d->ports_due = 1;
	}
	if (d->links_due) {
		remove_unused(d, out);
		oversize_widen_tunnel(d, out);
	}
	d->links_due = 0;
}

void free_plane_network(struct plane_network *n)
{
	map_done(&n->peers);
	mem_free(n);
}

void overlay_record(struct data_plane *d, struct plane_record *r, const struct netmap *map,
		    struct buf *out)
{
	wanted_begin(&d->entries, &r->entries);
	for (uint32_t i = 0; i < map->network_count; i++) {
		const struct netmap_network *from = &map->networks[i];
		const struct plane_network *n = find_overlay(d, from);
		struct segment s = { d, out, n, n ? n->bridge : 0, { 0 } };

		if (!n)
			continue;
		memcpy(s.vxlan, n->vxlan, sizeof(s.vxlan));
		for (uint32_t k = 0; k < from->service_count; k++)
			want_service(&s, from, &from->services[k]);
	}
	wanted_end(&d->entries, out);
}
