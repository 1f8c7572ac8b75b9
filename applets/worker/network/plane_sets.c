/* The sets and maps of the nftables table that several files use. See rules.h. */
#include "applets/worker/network/rules.h"

const struct nft_set plane_sets[PLANE_SETS] = {
	[SET_ZONE_OF] = { "zone_of", 0, NFT_TYPE_MAC, NFT_TYPE_ZONE, 6, 2 },
	[SET_GATEWAY_OF] = { "gateway_of", 0, NFT_TYPE_ZONE, NFT_TYPE_MAC, 2, 6 },
	[SET_VIPS] = { "vips", 0, NFT_TYPE_ADDRESS, NFT_TYPE_VERDICT, 4, 4 },
	[SET_PORTS] = { "ports", 0, NFT_TYPE_PROTOCOL_PORT, NFT_TYPE_VERDICT, 8, 4 },
	/* The ports that are open at one address only. */
	[SET_BOUND] = { "bound", 0, NFT_TYPE_PROTOCOL_PORT_ADDRESS, NFT_TYPE_VERDICT, 12, 4 },
	/* Virtual IPs without a healthy task: connections are refused at once. */
	[SET_IDLE] = { "idle", 0, NFT_TYPE_ADDRESS, 0, 4, 0 },
	/* Published TCP ports without a healthy task. They are refused here, because lb would
	 * accept the connection first. */
	[SET_IDLE_PORTS] = { "idle_ports", 0, NFT_TYPE_PORT, 0, 2, 0 },
	/* Pairs (task, same task) for this node's tasks: a task may connect to its own service and
	 * reach itself. */
	[SET_SELF] = { "self", 0, NFT_TYPE_ADDRESS_PAIR, 0, 8, 0 },
	/* Other nodes' tasks whose replies would not return through this node if they saw the
	 * client's own address. Connections to these tasks are masqueraded. */
	[SET_ASTRAY] = { "astray", 0, NFT_TYPE_ADDRESS, 0, 4, 0 },
	/* The addresses of other nodes' tasks in the ingress network. */
	[SET_AFAR] = { "afar", 0, NFT_TYPE_ADDRESS, 0, 4, 0 },
	/* The other nodes' addresses, and the pairs (VXLAN id, UDP port) of the plain networks. */
	[SET_NODES] = { "nodes", 0, NFT_TYPE_ADDRESS, 0, 4, 0 },
	[SET_OVERLAYS] = { "overlays", 0, NFT_TYPE_VXLAN, 0, 8, 0 },
};
