/*
 * Connects networks across nodes: adds a VXLAN device to the engine's bridge, with an entry for
 * each address behind it.
 *
 * That device neither learns nor floods: every address of the swarm has an entry. A node has the
 * same IP address on every node's bridge, but its own MAC address, by which replies find the right
 * node (rules.c).
 */
#include "applets/worker/network/private.h"
#include <stdio.h>
#include <string.h>
#include "base/mem.h"
#include "docker/container.h"

/* This address is behind the VXLAN device but belongs to no node: nftables changes the packet's
 * destination before the bridge looks it up. */
static const struct mac vip_mac = { { 0x02, 0x5b, 0xff, 0xff, 0xff, 0xff } };

/* Returns where the network's packets for a node go. */
static uint32_t vxlan_address(const struct plane_network *network, const struct netmap_node *node)
{
	return network->is_encrypted ? netmap_tunnel_address(node->id) : node->address;
}

struct segment {
	struct data_plane *d;
	struct buf *out;
	const struct plane_network *network;
	int bridge, vxlan;	/* their indexes */
};

/* Adds an entry. Keys begin with the index of the interface, as the entry is removed with it. */
static void want_entry(const struct segment *s, int link, const char *kind, uint32_t address)
{
	char key[40];

	snprintf(key, sizeof(key), "%08x %s %08x", (unsigned)link, kind, address);
	wanted_add(&s->d->entries, key, s->out);
}

static void want_neighbour(const struct segment *s, uint32_t address, struct mac mac)
{
	uint8_t ipv6[16];

	link_neighbour(&s->d->entries.make, s->bridge, address, mac);
	link_neighbour_remove(&s->d->entries.remove, s->bridge, address);
	if (s->network->ipv6.bits) {
		ipv6_address(&s->network->ipv6, address, ipv6);
		link_neighbour_ipv6(&s->d->entries.make, s->bridge, ipv6, &mac);
		link_neighbour_ipv6(&s->d->entries.remove, s->bridge, ipv6, NULL);
	}
	want_entry(s, s->bridge, "neighbour", address);
}

/* remote 0: only the bridge needs the entry, to send the packet to the device. */
static void want_forward(const struct segment *s, const char *kind, uint32_t address,
			 struct mac mac, uint32_t remote)
{
	link_forward(&s->d->entries.make, s->vxlan, mac, remote);
	link_forward_remove(&s->d->entries.remove, s->vxlan, mac);
	want_entry(s, s->vxlan, kind, address);
}

static void want_task(const struct segment *s, const struct netmap_task *task)
{
	uint64_t number = task->mac ? task->mac : container_mac_derived(task->address);
	struct mac mac;
	char kind[16];

	/* The entry belongs to the MAC address, which a user may give to the next container. */
	snprintf(kind, sizeof(kind), "task%04x", (unsigned)(number >> 32) & UINT16_MAX);
	container_mac_bytes(number, mac.bytes);
	want_neighbour(s, task->address, mac);
	if (is_elsewhere(s->d, task->node)) {
		want_forward(s, kind, (uint32_t)number, mac, vxlan_address(s->network, task->node));
	} else {
		/* An earlier task with this address may have run on another node. */
		link_forward_remove(&s->d->entries.make, s->vxlan, mac);
		want_entry(s, s->vxlan, kind, (uint32_t)number);
	}
}

static void want_service(const struct segment *s, const struct netmap_service *service)
{
	if (service->vip)
		want_neighbour(s, service->vip, vip_mac);
	for (uint32_t i = 0; i < service->task_count; i++)
		want_task(s, &service->tasks[i]);
}

/* Sets up each port of the bridge: our VXLAN device and the containers' interfaces. */
static void want_ports(const struct segment *s)
{
	for (struct map_entry *e = map_first(&s->d->links); e; e = map_next(e)) {
		const struct link *link = e->value;

		if (link->master != s->bridge)
			continue;
		link_set_port(&s->d->entries.make, link->index, link->index == s->vxlan);
		want_entry(s, link->index, "port", 0);
	}
}

static uint32_t segment_mtu(const struct segment *s)
{
	return data_plane_mtu(s->d, s->network->path_mtu, s->network->is_encrypted,
			      s->network->ipv6.bits);
}

/*
 * Returns the network's VXLAN device, and creates it if it is missing. NULL: not ready. The kernel
 * reports a new device before it is on its bridge; and a device loses its bridge when the engine
 * creates the bridge again. A device with a wrong id or address is removed by remove_unused, and
 * created in the next run.
 */
static const struct link *want_vxlan(const struct segment *s)
{
	struct vxlan wanted = {
		.id = netmap_vxlan_id(s->network->subnet), .port = data_plane_port(s->d),
		.local = own_link(s->d) || s->d->own == s->d->named ? s->d->own : 0,
		.bridge = s->bridge, .mtu = segment_mtu(s),
	};
	const struct link *tunnel = find_link(s->d, TUNNEL_INTERFACE);
	char name[LINK_NAME_MAX + 1];
	const struct link *vxlan;

	memcpy(name, s->network->bridge_name, sizeof(name));
	vxlan_interface(name);
	vxlan = find_link(s->d, name);
	/* The tunnel's firewall rules come first (tunnel/main.c). The device and the virtual IPs
	 * outlast a restart of the tunnel, or connections that begin meanwhile would hang. Without
	 * the tunnel's address, the device can send nothing. */
	if (s->network->is_encrypted && !tunnel && !vxlan)
		return NULL;
	if (s->network->is_encrypted) {
		wanted.port = TUNNEL_VXLAN_PORT;
		wanted.local = netmap_tunnel_address(s->d->nodes.node);
	}
	if (!vxlan) {
		wanted.name = name;
		link_add_vxlan(&s->d->entries.make, &wanted);
		wanted_add(&s->d->entries, name, s->out);
		return NULL;
	}
	if (vxlan->vxlan_id != wanted.id || vxlan->vxlan_local != wanted.local ||
	    vxlan->vxlan_port != wanted.port)
		return NULL;
	link_set_master(&s->d->entries.make, vxlan->index, s->bridge);
	want_entry(s, vxlan->index, "master", 0);
	return vxlan;
}

/* Returns the index of the network's VXLAN device, or 0. */
static int run_segment(struct segment *s)
{
	const struct link *bridge = find_link(s->d, s->network->bridge_name), *vxlan;

	if (!bridge)
		return 0;	/* no task on this node needs it */
	s->bridge = bridge->index;
	if (strcmp(bridge->name, s->d->own_bridge) == 0 ||
	    map_find(&s->d->rebuilt, slice_of(bridge->name))) {
		device_set_address(&s->d->entries.make, &(struct device_address){
			s->bridge, segment_mtu(s), s->network->gateway, s->network->subnet_bits });
		want_entry(s, s->bridge, "gateway", 0);
	}
	vxlan = want_vxlan(s);
	if (!vxlan)
		return 0;
	if (vxlan->master != s->bridge)
		return vxlan->index;	/* the kernel has not reported it yet */
	s->vxlan = vxlan->index;
	/* Only our table keeps containers away from the node's loopback addresses. */
	link_set_bridge(&s->d->entries.make, s->bridge,
			gateway_mac(s->d->own, s->network->is_encrypted), !s->d->no_vips);
	if (!s->network->is_internal)
		link_set_forwarding(&s->d->entries.make, s->bridge);
	want_entry(s, s->bridge, "bridge", 0);
	want_ports(s);
	want_forward(s, "vips", 0, vip_mac, 0);
	for (uint32_t i = 0; i < s->d->nodes.node_count; i++) {
		const struct netmap_node *node = &s->d->nodes.nodes[i];

		if (is_elsewhere(s->d, node))
			want_forward(s, "node", node->address,
				     gateway_mac(node->address, s->network->is_encrypted),
				     vxlan_address(s->network, node));
	}
	return s->vxlan;
}

/* Sets up the network's interfaces, and notes whether it reaches other nodes now. */
static void run_network(struct data_plane *d, struct plane_network *n, struct buf *out)
{
	struct segment s = { .d = d, .out = out, .network = n };

	n->is_due = 0;
	repair_network(d, n, out);
	wanted_begin(&d->entries, &n->entries);
	n->device = d->own && !d->leaving && n->uses ? run_segment(&s) : 0;
	wanted_end(&d->entries, out);
	if (!s.vxlan)
		s.bridge = 0;
	if (n->bridge == s.bridge && n->vxlan == s.vxlan)
		return;
	n->bridge = s.bridge;
	n->vxlan = s.vxlan;
	d->peers_due = d->nodes_due = d->routes_due = d->ports_due = 1;
	network_records_due(d, n);
}

/* Removes our VXLAN devices that no network uses. */
static void remove_unused(struct data_plane *d, struct buf *out)
{
	struct map used;
	char key[16];

	map_init(&used);
	for (struct map_entry *e = map_first(&d->networks); e; e = map_next(e)) {
		snprintf(key, sizeof(key), "%08x",
			 (unsigned)((const struct plane_network *)e->value)->device);
		map_set(&used, slice_of(key), d);
	}
	for (struct map_entry *e = map_first(&d->links); e; e = map_next(e)) {
		const struct link *link = e->value;

		if (link->vxlan_id && slice_has_prefix(slice_of(link->name), VXLAN_PREFIX) &&
		    !map_find(&used, e->key))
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
	if (d->links_due)
		remove_unused(d, out);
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
		struct segment s = { d, out, n, n ? n->bridge : 0, n ? n->vxlan : 0 };

		for (uint32_t k = 0; n && k < from->service_count; k++)
			want_service(&s, &from->services[k]);
	}
	wanted_end(&d->entries, out);
}
