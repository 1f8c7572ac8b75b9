/* announcement.h - tells the hosts of a LAN which MAC address has an IP address now. Pure. */
#ifndef SB_APPLETS_LIB_NET_ANNOUNCEMENT_H
#define SB_APPLETS_LIB_NET_ANNOUNCEMENT_H
#include "base/ip.h"
#include "applets/lib/net/netlink.h"

enum { ANNOUNCEMENT_FRAME_MAX = 86 }; /* Ethernet, IPv6, and an advertisement with one option */

/* Writes an Ethernet frame from that MAC address to all hosts, and returns it. It is an ARP
 * announcement (RFC 5227, 2.3), or an unsolicited neighbour advertisement (RFC 4861, 7.2.6). */
struct slice announcement_build(struct mac mac, struct ip address,
				uint8_t frame[ANNOUNCEMENT_FRAME_MAX]);
#endif
