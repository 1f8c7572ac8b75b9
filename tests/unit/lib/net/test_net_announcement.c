/* The frames of net/announcement.h, byte by byte. */
#include <stdio.h>
#include "applets/lib/net/announcement.h"
#include "unit.h"

static const char *announce_in_hex(const char *text)
{
	static char hex[2 * ANNOUNCEMENT_FRAME_MAX + 1];
	uint8_t bytes[ANNOUNCEMENT_FRAME_MAX];
	struct ip address = { { 0 } };

	(void)ip_parse(slice_of(text), &address);
	const struct slice frame =
		announcement_build((struct mac){ { 2, 1, 2, 3, 4, 5 } }, address, bytes);

	for (size_t i = 0; i < frame.len; i++)
		(void)snprintf(hex + 2 * i, 3, "%02x", (uint8_t)frame.data[i]);
	return hex;
}

TEST(an_ipv4_address_is_announced_by_arp)
{
	CHECK_STR(announce_in_hex("192.0.2.7"), "ffffffffffff0201020304050806"
						"0001080006040001"
						"020102030405c0000207"
						"000000000000c0000207");
}

TEST(an_ipv6_address_is_announced_by_an_advertisement)
{
	CHECK_STR(announce_in_hex("2001:db8::7"), "33330000000102010203040586dd"
						  "6000000000203aff"
						  "20010db8000000000000000000000007"
						  "ff020000000000000000000000000001"
						  "8800f31620000000"
						  "20010db8000000000000000000000007"
						  "0201020102030405");
}
