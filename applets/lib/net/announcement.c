/* Implements announcement.h. The tables have the bytes that are the same in each frame. */
#include "applets/lib/net/announcement.h"

/* Offsets in a frame. */
enum {
	FRAME_SENDER = 6,
	ARP_SENDER_MAC = 22,
	ARP_SENDER = 28,
	ARP_TARGET = 38,
	ARP_END = 42,
	IPV6_SENDER = 22,
	ADVERT = 54,
	ADVERT_CHECKSUM = 56,
	ADVERT_TARGET = 62,
	ADVERT_MAC = 80,
};

enum { ICMPV6 = 58, ADVERT_BYTES = ANNOUNCEMENT_FRAME_MAX - ADVERT };

/* Writes the ICMPv6 checksum (RFC 8200, 8.1). In the frame, the addresses of the pseudo header
 * directly precede the message. */
static void seal_advertisement(uint8_t *frame)
{
	uint32_t sum = ICMPV6 + ADVERT_BYTES;

	for (size_t i = IPV6_SENDER; i < ANNOUNCEMENT_FRAME_MAX; i += 2)
		sum += (uint32_t)frame[i] << 8 | frame[i + 1];
	while (sum >> 16)
		sum = (sum & 0xffff) + (sum >> 16);
	frame[ADVERT_CHECKSUM] = (uint8_t)(~sum >> 8);
	frame[ADVERT_CHECKSUM + 1] = (uint8_t)~sum;
}

struct slice announcement_build(struct mac mac, struct ip address,
				uint8_t frame[ANNOUNCEMENT_FRAME_MAX])
{
	static const char arp[ARP_END] = "\xff\xff\xff\xff\xff\xff\0\0\0\0\0\0\x08\x06" /* to all */
					 "\0\x01\x08\0\x06\x04\0\x01"; /* a request for IPv4 */
	static const char advert[ANNOUNCEMENT_FRAME_MAX] =
		"\x33\x33\0\0\0\x01\0\0\0\0\0\0\x86\xdd" /* to all nodes */
		"\x60\0\0\0\0\x20\x3a\xff" /* 32 bytes of ICMPv6, 255 hops */
		"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\xff\x02\0\0\0\0\0\0\0\0\0\0\0\0\0\x01"
		"\x88\0\0\0\x20\0\0\0" /* an advertisement that overrides */
		"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\x02\x01"; /* the option with the target's MAC address */
	const bool is_ipv4 = ip_family(address) == IP_V4;
	const struct slice packed = ip_packed(&address);
	const size_t size = is_ipv4 ? sizeof(arp) : sizeof(advert);

	memcpy(frame, is_ipv4 ? arp : advert, size);
	memcpy(frame + FRAME_SENDER, mac.bytes, sizeof(mac.bytes));
	memcpy(frame + (is_ipv4 ? ARP_SENDER_MAC : ADVERT_MAC), mac.bytes, sizeof(mac.bytes));
	memcpy(frame + (is_ipv4 ? ARP_SENDER : IPV6_SENDER), packed.data, packed.len);
	memcpy(frame + (is_ipv4 ? ARP_TARGET : ADVERT_TARGET), packed.data, packed.len);
	if (!is_ipv4)
		seal_advertisement(frame);
	return (struct slice){ (const char *)frame, size };
}
