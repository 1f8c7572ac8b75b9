/* Entries of the kernel's table of connections. */
#include <endian.h>
#include <linux/netfilter/nf_conntrack_common.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <string.h>
#include "base/err.h"
#include "applets/daemon/network/conntrack.h"
#include "unit.h"

static void put_tuple(struct buf *out, unsigned type, uint32_t source)
{
	size_t tuple = netlink_open(out, type), ip = netlink_open(out, CTA_TUPLE_IP);

	netlink_put_be32(out, CTA_IP_V4_SRC, source);
	netlink_put_be32(out, CTA_IP_V4_DST, source + 1);
	netlink_close(out, ip);
	netlink_close(out, tuple);
}

TEST(a_connection_is_removed_by_the_tuple_of_its_server)
{
	struct nfgenmsg header = { .nfgen_family = 2 };
	struct netlink_message m;
	struct conntrack c;
	struct buf told, removal;
	struct slice rest;
	size_t begin;

	buf_init(&told, 4096);
	buf_init(&removal, 4096);
	begin = netlink_begin(&told, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_NEW, 0, &header,
			      sizeof(header));
	put_tuple(&told, CTA_TUPLE_ORIG, 0xc0000207);
	put_tuple(&told, CTA_TUPLE_REPLY, 0x0a000103);
	netlink_put_be32(&told, CTA_STATUS, IPS_SEEN_REPLY | IPS_CONFIRMED);
	netlink_end(&told, begin);
	rest = buf_slice(&told);
	CHECK(netlink_next(&rest, &m));
	CHECK_INT(conntrack_parse(&m, &c), 0);
	CHECK_INT(c.server, 0x0a000103);
	CHECK_INT(c.client, 0x0a000104);
	CHECK(c.answered && !c.is_tcp);
	conntrack_remove(&removal, &c);
	rest = buf_slice(&removal);
	CHECK(netlink_next(&rest, &m));
	CHECK_INT(m.type, NFNL_SUBSYS_CTNETLINK << 8 | IPCTNL_MSG_CT_DELETE);
	CHECK(slice_equal(netlink_find((struct slice){ m.payload.data + sizeof(header),
						       m.payload.len - sizeof(header) },
				       CTA_TUPLE_REPLY), c.reply));
	CHECK(memmem(c.reply.data, c.reply.len, "\x0a\0\1\3", 4));
	CHECK_INT(conntrack_parse(&m, &c), ERR_INVALID);
	buf_done(&told);
	buf_done(&removal);
}
