/* ipv6.h - IPv6 subnets, and the addresses in them that belong to IPv4 ones. Pure.
 *
 * A network with IPv6 has one such subnet beside its IPv4 one. Each address there ends in the 4
 * bytes of the IPv4 address that the same task, gateway or container has.
 */
#ifndef SB_CODEC_IPV6_H
#define SB_CODEC_IPV6_H
#include <stdint.h>
#include "base/slice.h"

enum { IPV6_TEXT_MAX = 40 };	/* 8 groups of 4 digits, and a NUL */

struct ipv6_subnet {
	uint8_t first[16];
	uint8_t bits;		/* length of the prefix, 1-96; 0: no subnet */
};

/* Parses "fd00:1::2" (RFC 4291, 2.2). 0 or ERR_INVALID. */
int ipv6_parse(struct slice text, uint8_t out[16]);
/* Parses "fd00:1::/64" (RFC 4291, 2.2 and 2.3). 0, or ERR_INVALID: bad syntax, a length outside
 * 1-96, or an address that is not the first of the subnet. */
int ipv6_parse_subnet(struct slice text, struct ipv6_subnet *subnet);
/* Returns 1 if the subnets have an address in common. */
int ipv6_overlap(const struct ipv6_subnet *a, const struct ipv6_subnet *b);
/* Computes the address that belongs to this IPv4 address; 0: the subnet's first one. */
void ipv6_address(const struct ipv6_subnet *subnet, uint32_t ipv4, uint8_t out[16]);
void ipv6_format(const uint8_t address[16], char out[IPV6_TEXT_MAX]);
#endif
