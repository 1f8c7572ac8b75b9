/* vrrp.h - decides which host has a floating address: VRRP version 3 (RFC 9568). Pure.
 *
 * The subset: IPv4, one address, always with preemption, no owner (priority 255). The master uses
 * its own MAC address and announces it by ARP, as keepalived does by default. Other hosts may list
 * further addresses.
 *
 * Makers read RFC 5798 in two ways: keepalived's checksum includes a pseudo-header; Cisco's, as in
 * RFC 9568, does not. Both count here. Once a host has heard the second kind, it sends each
 * advertisement in both ways.
 *
 * edge/main_float.c sends the packets. This folder calls no other folder of lb.
 */
#ifndef SB_APPLETS_LB_FLOAT_VRRP_H
#define SB_APPLETS_LB_FLOAT_VRRP_H
#include "base/slice.h"

enum { VRRP_PROTOCOL = 112, VRRP_TTL = 255, VRRP_BYTES = 12, VRRP_OUT_MAX = 2 * VRRP_BYTES };
enum { VRRP_PACKET_MAX = 60 + 8 + 255 * 4 };	/* with IP options and all addresses */
#define VRRP_GROUP UINT32_C(0xe0000012)		/* 224.0.0.18 */

enum vrrp_state { VRRP_UNFIT, VRRP_BACKUP, VRRP_MASTER };

/* The caller sets the first six fields, and zeroes the others. Addresses are in host byte order. */
struct vrrp {
	uint32_t address, own;	/* the floating address, and this host's own */
	uint32_t to;		/* VRRP_GROUP, or the only other host */
	uint8_t id, priority;	/* 1 to 255; 1 to 254 */
	uint16_t interval_cs;	/* 1 to 4095 hundredths of a second */
	enum vrrp_state state;	/* read */
	uint64_t due_ms;	/* read: call vrrp_step then at the latest */
	uint16_t master_cs;	/* private: the master's interval */
	uint8_t knows_plain;	/* private: a host sends checksums without a pseudo-header */
};

/* Takes the time, and a received packet with its IP header or the empty slice. is_fit: this host
 * can serve. Returns how many advertisements of VRRP_BYTES it has written, each to send. */
int vrrp_step(struct vrrp *v, uint64_t now_ms, struct slice packet, int is_fit,
	      uint8_t out[VRRP_OUT_MAX]);
#endif
