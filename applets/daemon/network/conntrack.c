/* Implements conntrack.h. */
#include "applets/daemon/network/conntrack.h"
#include <endian.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nf_conntrack_tcp.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/netlink.h>
#include "base/err.h"
#include "base/ip.h"

static size_t begin_conntrack(struct buf *out, uint8_t family, unsigned type, unsigned flags)
{
	struct nfgenmsg header = { .nfgen_family = family, .version = NFNETLINK_V0 };

	return netlink_begin(out, NFNL_SUBSYS_CTNETLINK << 8 | type, flags, &header,
			     sizeof(header));
}

void conntrack_list(struct buf *out)
{
	netlink_end(out, begin_conntrack(out, NFPROTO_UNSPEC, IPCTNL_MSG_CT_GET, NLM_F_DUMP));
}

/* Returns the last 4 bytes of a tuple's address, or 0. type: CTA_IP_*. */
static uint32_t read_tuple_address(struct slice addresses, unsigned type)
{
	const struct slice address = netlink_find(addresses, type);

	return address.len < 4 ? 0 : ip_v4(ip_unpack(slice_skip(address, address.len - 4)));
}

int conntrack_parse(const struct netlink_message *message, struct conntrack *out)
{
	struct slice attributes, addresses, tcp;

	if (message->type != (NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_NEW) ||
	    message->payload.len < sizeof(struct nfgenmsg))
		return ERR_INVALID;
	attributes = (struct slice){ message->payload.data + sizeof(struct nfgenmsg),
				     message->payload.len - sizeof(struct nfgenmsg) };
	out->reply = netlink_find(attributes, CTA_TUPLE_REPLY);
	addresses = netlink_find(out->reply, CTA_TUPLE_IP);
	out->family = (uint8_t)message->payload.data[0];
	const int is_ipv6 = out->family == NFPROTO_IPV6;

	out->server = read_tuple_address(addresses, is_ipv6 ? CTA_IP_V6_SRC : CTA_IP_V4_SRC);
	out->client = read_tuple_address(addresses, is_ipv6 ? CTA_IP_V6_DST : CTA_IP_V4_DST);
	out->answered = (be32toh(netlink_find_u32(attributes, CTA_STATUS)) & IPS_SEEN_REPLY) != 0;
	tcp = netlink_find(netlink_find(attributes, CTA_PROTOINFO), CTA_PROTOINFO_TCP);
	out->is_tcp = tcp.len != 0;
	tcp = netlink_find(tcp, CTA_PROTOINFO_TCP_STATE);
	out->established = tcp.len && tcp.data[0] == TCP_CONNTRACK_ESTABLISHED;
	return out->server ? 0 : ERR_INVALID;
}

void conntrack_remove(struct buf *out, const struct conntrack *connection)
{
	size_t begin = begin_conntrack(out, connection->family, IPCTNL_MSG_CT_DELETE, 0);

	netlink_put(out, CTA_TUPLE_REPLY | NLA_F_NESTED, connection->reply.data,
		    connection->reply.len);
	netlink_end(out, begin);
}
