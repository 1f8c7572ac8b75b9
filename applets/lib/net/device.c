/* Implements net/device.h. */
#include "applets/lib/net/device.h"
#include <endian.h>
#include <linux/genetlink.h>
#include <linux/if.h>
#include <linux/if_addr.h>
#include <linux/if_link.h>
#include <linux/in.h>
#include <linux/in6.h>
#include <linux/rtnetlink.h>
#include <linux/wireguard.h>
#include <string.h>

void device_set_address(struct buf *out, const struct device_address *a)
{
	struct ifinfomsg up = { .ifi_index = a->index, .ifi_flags = IFF_UP, .ifi_change = IFF_UP };
	struct ifaddrmsg to = { .ifa_family = AF_INET, .ifa_prefixlen = a->bits,
				.ifa_index = (unsigned)a->index };
	size_t begin = netlink_begin(out, RTM_NEWLINK, 0, &up, sizeof(up));

	netlink_put_u32(out, IFLA_MTU, a->mtu);
	netlink_end(out, begin);
	begin = netlink_begin(out, RTM_NEWADDR, NLM_F_CREATE | NLM_F_REPLACE, &to, sizeof(to));
	netlink_put_be32(out, IFA_LOCAL, a->address);
	netlink_put_be32(out, IFA_ADDRESS, a->address);
	netlink_end(out, begin);
}

void device_add(struct buf *out, const char *name, const char *kind)
{
	struct ifinfomsg link = { 0 };
	size_t begin = netlink_begin(out, RTM_NEWLINK, NLM_F_CREATE | NLM_F_EXCL, &link,
				     sizeof(link));
	size_t info;

	netlink_put_str(out, IFLA_IFNAME, name);
	info = netlink_open(out, IFLA_LINKINFO);
	netlink_put_str(out, IFLA_INFO_KIND, kind);
	netlink_close(out, info);
	netlink_end(out, begin);
}

/* ---- the kernel's WireGuard ---- */

void device_ask_type(struct buf *out)
{
	struct genlmsghdr head = { .cmd = CTRL_CMD_GETFAMILY, .version = 1 };
	size_t begin = netlink_begin(out, GENL_ID_CTRL, 0, &head, sizeof(head));

	netlink_put_str(out, CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
	netlink_end(out, begin);
}

uint16_t device_read_type(const struct netlink_message *message)
{
	struct slice type = { NULL, 0 };
	uint16_t number = 0;

	if (message->type == GENL_ID_CTRL && message->payload.len >= GENL_HDRLEN)
		type = netlink_find((struct slice){ message->payload.data + GENL_HDRLEN,
						    message->payload.len - GENL_HDRLEN },
				    CTRL_ATTR_FAMILY_ID);
	if (type.len == sizeof(number))
		memcpy(&number, type.data, sizeof(number));
	return number;
}

static size_t begin_change(struct buf *out, uint16_t type, int index)
{
	struct genlmsghdr head = { .cmd = WG_CMD_SET_DEVICE, .version = WG_GENL_VERSION };
	size_t begin = netlink_begin(out, type, 0, &head, sizeof(head));

	netlink_put_u32(out, WGDEVICE_A_IFINDEX, (uint32_t)index);
	return begin;
}

void device_set_key(struct buf *out, uint16_t type, int index, const void *key)
{
	size_t begin = begin_change(out, type, index);
	uint16_t port = TUNNEL_PORT;

	netlink_put(out, WGDEVICE_A_PRIVATE_KEY, key, WG_KEY_LEN);
	netlink_put(out, WGDEVICE_A_LISTEN_PORT, &port, sizeof(port));
	netlink_end(out, begin);
}

static void put_peer(struct buf *out, const struct device_peer *peer)
{
	struct sockaddr_in to = { .sin_family = AF_INET, .sin_port = htobe16(peer->port),
				  .sin_addr.s_addr = htobe32(ip_v4(peer->endpoint)) };
	struct sockaddr_in6 to_ipv6 = { .sin6_family = AF_INET6, .sin6_port = to.sin_port };
	uint16_t family = AF_INET;
	size_t list, item;

	memcpy(&to_ipv6.sin6_addr, peer->endpoint.bytes, sizeof(to_ipv6.sin6_addr));
	if (ip_v4(peer->endpoint))
		netlink_put(out, WGPEER_A_ENDPOINT, &to, sizeof(to));
	else if (ip_is_set(peer->endpoint))
		netlink_put(out, WGPEER_A_ENDPOINT, &to_ipv6, sizeof(to_ipv6));
	netlink_put(out, WGPEER_A_PERSISTENT_KEEPALIVE_INTERVAL, &peer->keepalive_s,
		    sizeof(peer->keepalive_s));
	list = netlink_open(out, WGPEER_A_ALLOWEDIPS);
	item = netlink_open(out, 0);
	netlink_put(out, WGALLOWEDIP_A_FAMILY, &family, sizeof(family));
	netlink_put_be32(out, WGALLOWEDIP_A_IPADDR, peer->address);
	netlink_put_u8(out, WGALLOWEDIP_A_CIDR_MASK, 32);
	netlink_close(out, item);
	netlink_close(out, list);
}

void device_set_peer(struct buf *out, uint16_t type, int index, const struct device_peer *peer)
{
	size_t begin = begin_change(out, type, index);
	size_t list = netlink_open(out, WGDEVICE_A_PEERS), item = netlink_open(out, 0);

	netlink_put(out, WGPEER_A_PUBLIC_KEY, peer->key, WG_KEY_LEN);
	if (peer->is_removed)
		netlink_put_u32(out, WGPEER_A_FLAGS, WGPEER_F_REMOVE_ME);
	else
		put_peer(out, peer);
	netlink_close(out, item);
	netlink_close(out, list);
	netlink_end(out, begin);
}

void device_ask_traffic(struct buf *out, uint16_t type, int index)
{
	struct genlmsghdr head = { .cmd = WG_CMD_GET_DEVICE, .version = WG_GENL_VERSION };
	size_t begin = netlink_begin(out, type, NLM_F_DUMP, &head, sizeof(head));

	netlink_put_u32(out, WGDEVICE_A_IFINDEX, (uint32_t)index);
	netlink_end(out, begin);
}

struct slice device_read_peers(const struct netlink_message *message)
{
	struct slice all = message->payload;

	if (all.len < GENL_HDRLEN)
		return SLICE("");
	return netlink_find((struct slice){ all.data + GENL_HDRLEN, all.len - GENL_HDRLEN },
			    WGDEVICE_A_PEERS);
}

static uint64_t find_peer_counter(struct slice peer, unsigned type)
{
	struct slice value = netlink_find(peer, type);
	uint64_t number = 0;

	if (value.len == sizeof(number))
		memcpy(&number, value.data, sizeof(number));
	return number;
}

static void read_endpoint(struct slice endpoint, struct device_traffic *traffic)
{
	struct sockaddr_in6 ipv6;
	struct sockaddr_in ipv4;

	if (endpoint.len == sizeof(ipv4)) {
		memcpy(&ipv4, endpoint.data, sizeof(ipv4));
		traffic->endpoint = ip_of_v4(be32toh(ipv4.sin_addr.s_addr));
		traffic->port = be16toh(ipv4.sin_port);
	} else if (endpoint.len == sizeof(ipv6)) {
		memcpy(&ipv6, endpoint.data, sizeof(ipv6));
		memcpy(traffic->endpoint.bytes, &ipv6.sin6_addr, sizeof(ipv6.sin6_addr));
		traffic->port = be16toh(ipv6.sin6_port);
	}
}

/* The elements of a list have the type 0. */
int device_next_traffic(struct slice *peers, struct device_traffic *traffic)
{
	struct slice peer = netlink_find(*peers, 0);
	struct slice allowed = netlink_find(netlink_find(peer, WGPEER_A_ALLOWEDIPS), 0);
	size_t used;

	if (!peer.data)
		return 0;
	used = (size_t)(peer.data - peers->data) + peer.len;	/* its attributes are padded */
	*peers = (struct slice){ peers->data + used, peers->len - used };
	*traffic = (struct device_traffic){
		be32toh(netlink_find_u32(allowed, WGALLOWEDIP_A_IPADDR)),
		find_peer_counter(peer, WGPEER_A_TX_BYTES),
		find_peer_counter(peer, WGPEER_A_RX_BYTES),
		IP_ANY_V4, 0,
	};
	read_endpoint(netlink_find(peer, WGPEER_A_ENDPOINT), traffic);
	return 1;
}
