/* The other nodes that this node probes, and the silent nodes. Implements a part of
 * data_plane.h. */
#include "applets/worker/network/private.h"
#include <string.h>
#include "applets/worker/network/pace.h"

void data_plane_silent(struct data_plane *d, struct slice peers)
{
	buf_reset(&d->silent);
	buf_add_slice(&d->silent, peers);
	records_due(d);
}

/* Returns the key that identifies a node on one path. After a switch of paths, networks on the same
 * path have different MAC addresses, but share this key. */
static struct mac name_peer(const struct netmap_node *node, int is_encrypted)
{
	return gateway_mac(node->address, is_encrypted);
}

bool is_node_silent(const struct data_plane *d, const struct netmap_node *node, int is_encrypted)
{
	struct mac name;

	if (!is_elsewhere(d, node))
		return false;
	if (!ip_is_set(netmap_path(&d->self, node)))
		return true;
	name = name_peer(node, is_encrypted);
	for (size_t i = 0; i + sizeof(name) <= d->silent.len; i += sizeof(name)) {
		if (memcmp(d->silent.data + i, name.bytes, sizeof(name)) == 0)
			return true;
	}
	return false;
}

/* Adds the network's other nodes, each once. `seen` has the addresses already added for networks of
 * this kind (plain or encrypted). */
static void add_network_peers(struct data_plane *d, const struct plane_network *network,
			      struct map *seen, struct buf *out)
{
	const struct netmap_node *self = netmap_find_node(&d->nodes, d->nodes.node);
	struct mac own = gateway_mac(d->own, network->is_made_for_tunnel);

	for (uint32_t i = 0; i < d->nodes.node_count; i++) {
		const struct netmap_node *node = &d->nodes.nodes[i];
		const struct slice key = { (const char *)&node->address, sizeof(node->address) };
		const struct mac mac = gateway_mac(node->address, network->is_made_for_tunnel);
		struct probe_peer peer = { .link = network->bridge,
					   .address = network->gateway,
					   .path = netmap_path(self, node) };

		if (!is_elsewhere(d, node) || !map_find(&network->peers, key) ||
		    map_find(seen, key) || !ip_is_set(peer.path))
			continue;
		(void)map_set(seen, key, NULL);
		if (network->is_encrypted)
			peer.path = ip_of_v4(netmap_tunnel_address(node->id));
		pace_set_rest(d, self, node, &peer);
		memcpy(peer.name, name_peer(node, network->is_encrypted).bytes, sizeof(peer.name));
		memcpy(peer.mac, mac.bytes, sizeof(peer.mac));
		memcpy(peer.own_mac, own.bytes, sizeof(peer.own_mac));
		buf_add(out, &peer, sizeof(peer));
	}
}

int data_plane_peers(struct data_plane *d, const struct probe_peer **peers, uint32_t *count)
{
	struct buf now;
	struct map seen[2]; /* of plain and of encrypted networks */
	int same;

	if (!d->peers_due)
		return 0;
	d->peers_due = 0;
	map_init(&seen[0]);
	map_init(&seen[1]);
	buf_init(&now, PEERS_BYTES_MAX);
	for (struct map_entry *e = map_first(&d->networks); e && d->own && !d->leaving;
	     e = map_next(e)) {
		const struct plane_network *n = e->value;

		if (n->bridge && n->gateway)
			add_network_peers(d, n, &seen[n->is_encrypted], &now);
	}
	map_done(&seen[0]);
	map_done(&seen[1]);
	same = slice_equal(buf_slice(&now), buf_slice(&d->peers));
	buf_done(&d->peers);
	d->peers = now;
	const void *list = d->peers.data;

	*peers = list;
	*count = (uint32_t)(d->peers.len / sizeof(**peers));
	return !same;
}
