/* Implements net/fib.h. */
#include "applets/lib/net/fib.h"
#include <endian.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include <sys/socket.h>
#include "base/err.h"

void fib_list(struct buf *out)
{
	struct rtmsg all = { .rtm_family = AF_INET };

	netlink_end(out, netlink_begin(out, RTM_GETROUTE, NLM_F_DUMP, &all, sizeof(all)));
}

int fib_parse(const struct netlink_message *message, struct fib_route *out, int *is_gone)
{
	struct slice attributes;
	struct rtmsg head;

	if ((message->type != RTM_NEWROUTE && message->type != RTM_DELROUTE) ||
	    message->payload.len < sizeof(head))
		return ERR_INVALID;
	memcpy(&head, message->payload.data, sizeof(head));
	if (head.rtm_family != AF_INET || head.rtm_type != RTN_UNICAST || head.rtm_dst_len > 32)
		return ERR_INVALID;
	attributes = (struct slice){ message->payload.data + sizeof(head),
				     message->payload.len - sizeof(head) };
	*out = (struct fib_route){ be32toh(netlink_find_u32(attributes, RTA_DST)), head.rtm_dst_len,
				   netlink_find_u32(attributes, RTA_TABLE),
				   (int)netlink_find_u32(attributes, RTA_OIF) };
	*is_gone = message->type == RTM_DELROUTE;
	return 0;
}

bool fib_overlaps(const struct fib_route *route, uint32_t subnet, uint32_t bits)
{
	uint32_t common = route->bits < bits ? route->bits : bits;

	return (uint64_t)(route->subnet ^ subnet) >> (32 - common) == 0;
}

static void change_next_hop(struct buf *out, unsigned type, int index, uint32_t address)
{
	const struct rtmsg head = { .rtm_family = AF_INET,
				    .rtm_dst_len = 32,
				    .rtm_table = RT_TABLE_LOCAL,
				    .rtm_protocol = RTPROT_STATIC,
				    .rtm_scope = RT_SCOPE_UNIVERSE,
				    .rtm_type = RTN_UNICAST,
				    .rtm_flags = RTNH_F_ONLINK };
	const unsigned flags = type == RTM_NEWROUTE ? NLM_F_CREATE | NLM_F_EXCL : 0;
	const size_t begin = netlink_begin(out, type, flags, &head, sizeof(head));

	netlink_put_be32(out, RTA_DST, address);
	netlink_put_be32(out, RTA_GATEWAY, address);
	netlink_put_u32(out, RTA_OIF, (uint32_t)index);
	netlink_end(out, begin);
}

void fib_add_next_hop(struct buf *out, int index, uint32_t address)
{
	change_next_hop(out, RTM_NEWROUTE, index, address);
}

void fib_remove_next_hop(struct buf *out, int index, uint32_t address)
{
	change_next_hop(out, RTM_DELROUTE, index, address);
}

void fib_restore(struct buf *out, const struct fib_route *route)
{
	struct rtmsg head = { .rtm_family = AF_INET,
			      .rtm_dst_len = (uint8_t)route->bits,
			      .rtm_table = RT_TABLE_MAIN,
			      .rtm_protocol = RTPROT_KERNEL,
			      .rtm_scope = RT_SCOPE_LINK,
			      .rtm_type = RTN_UNICAST };
	size_t begin =
		netlink_begin(out, RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL, &head, sizeof(head));

	netlink_put_be32(out, RTA_DST, route->subnet);
	netlink_put_u32(out, RTA_OIF, (uint32_t)route->index);
	netlink_end(out, begin);
}

void fib_restore_address(struct buf *out, int index, struct ip address, uint8_t bits)
{
	const struct slice packed = ip_packed(&address);
	const bool is_v4 = ip_family(address) == IP_V4;
	/* Turn duplicate address detection off. It would fail, because every node has the network's
	 * gateway address. */
	struct ifaddrmsg head = { .ifa_family = is_v4 ? AF_INET : AF_INET6,
				  .ifa_prefixlen = bits,
				  .ifa_flags = is_v4 ? 0 : IFA_F_NODAD,
				  .ifa_index = (uint32_t)index };
	size_t begin =
		netlink_begin(out, RTM_NEWADDR, NLM_F_CREATE | NLM_F_EXCL, &head, sizeof(head));

	netlink_put(out, IFA_LOCAL, packed.data, packed.len);
	netlink_put(out, IFA_ADDRESS, packed.data, packed.len);
	netlink_end(out, begin);
}
