/* The encoding of lib/net, byte by byte, and its parsing. test_io_netlink.c tests it with the
 * kernel. */
#include <linux/netfilter/nf_tables.h>
#include <linux/netlink.h>
#include <linux/rtnetlink.h>
#include <string.h>
#include "applets/lib/net/link.h"
#include "applets/lib/net/nft.h"
#include "unit.h"

/* Netlink uses the machine's byte order. */
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
static const char *hex_words(const struct buf *bytes)
{
	static char text[1024];
	size_t n = 0;

	for (size_t i = 0; i < bytes->len && n + 3 < sizeof(text); i++) {
		text[n++] = "0123456789abcdef"[(uint8_t)bytes->data[i] >> 4];
		text[n++] = "0123456789abcdef"[bytes->data[i] & 15];
		if (i % 4 == 3)
			text[n++] = ' ';
	}
	text[n] = '\0';
	return text;
}

TEST(a_neighbour_in_bytes)
{
	struct mac mac = { { 2, 0x42, 10, 0, 0, 3 } };
	struct buf out;

	buf_init(&out, 4096);
	link_neighbour(&out, 7, ip_of_v4(0x0a000003), mac);
	CHECK_STR(hex_words(&out),
		  "30000000 1c000105 00000000 00000000 "	/* REPLACE | CREATE */
			     "02000000 07000000 80000000 "	/* AF_INET, device 7, PERMANENT */
			     "08000100 0a000003 0a000200 02420a00 00030000 ");
	buf_done(&out);
}

TEST(a_rule_in_bytes)
{
	struct nft_rule rule;
	struct buf out;

	buf_init(&out, 4096);
	nft_rule_begin(&rule, &out, (struct nft_table){ "t", IP_V4 }, "c");
	nft_masquerade(&rule);
	nft_rule_end(&rule);
	CHECK_STR(hex_words(&out), "3c000000 060a010c 00000000 00000000 02000000 "
			     "06000100 74000000 06000200 63000000 "	/* table, chain */
			     "18000480 14000180 09000100 6d617371 00000000 04000280 ");
	buf_done(&out);
}
#endif

TEST(messages_are_read_up_to_where_they_end)
{
	struct slice name = { NULL, 0 }, rest;
	struct netlink_message m;
	struct link link;
	struct buf out;

	buf_init(&out, 4096);
	link_add_vxlan(&out, &(struct vxlan){ "vx0", 1, 4789, ip_of_v4(1), 5, 1450 });
	for (size_t n = 0; n < out.len; n++) {
		rest = (struct slice){ unit_guard(out.data, n), n };
		CHECK_INT(netlink_next(&rest, &m), 0);
	}
	rest = (struct slice){ unit_guard(out.data, out.len), out.len };
	CHECK_INT(netlink_next(&rest, &m), 1);
	CHECK_INT(rest.len, 0);
	CHECK_INT(link_parse(&m, &link), 0);
	CHECK_STR(link.name, "vx0");
	CHECK_INT(link.master, 5);
	/* Never reads outside of a truncated message. */
	for (size_t n = 0; n < m.payload.len; n++) {
		struct slice part = { unit_guard(m.payload.data, n), n };

		(void)link_parse(&(struct netlink_message){ m.type, 0, part }, &link);
	}
	name = netlink_find((struct slice){ "\x03\0\0\0", 4 }, 0);	/* too short */
	CHECK_INT(name.len, 0);
	buf_done(&out);
}
