/* ip.h - IP addresses and subnets of both families, with their one parser and printer. Pure.
 *
 * The address of a host, a client or a port is a struct ip. Inside the swarm's networks every task,
 * gateway and virtual IP has an IPv4 address, which is kept as a uint32_t in host byte order. In a
 * network with IPv6, the same thing's other address follows from that number (ip_in_network).
 */
#ifndef SB_BASE_IP_H
#define SB_BASE_IP_H
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include "base/slice.h"

enum {
	IP_TEXT_MAX = 48, /* 8 groups of 4 digits, with a prefix length or brackets and a port */
	IPV4_TEXT_MAX = 16,
	IPV4_AT = 12, /* the offset of an IPv4 address in struct ip */
	LINK_NAME_MAX = 15, /* the kernel's limit for the name of a network interface */
};

enum ip_family { IP_V4, IP_V6, IP_FAMILIES };

/* The IP families in which a published port is open if it is bound to no particular address. */
enum ip_only { IP_EITHER, IP_ONLY_V4, IP_ONLY_V6 };

static inline bool ip_only_allows(enum ip_only only, enum ip_family family)
{
	return only != (family == IP_V4 ? IP_ONLY_V6 : IP_ONLY_V4);
}

/* In network byte order; IPv4 as ::ffff:A.B.C.D (RFC 4291, 2.5.5.2). A zeroed struct is "::". */
struct ip {
	uint8_t bytes[16];
};

struct ip_subnet {
	struct ip first;
	uint8_t bits; /* the prefix's length as it is written: at most 32 for IPv4 */
};

#define IP_ANY_V4      ip_of_v4(0)
#define IP_ANY_V6      ((struct ip){ { 0 } })
#define IP_LOOPBACK_V4 ip_of_v4(0x7f000001)
#define IP_LOOPBACK_V6 ((struct ip){ { [15] = 1 } })

static inline struct ip ip_of_v4(uint32_t address)
{
	return (struct ip){ { [10] = 0xff,
			      0xff,
			      (uint8_t)(address >> 24),
			      (uint8_t)(address >> 16),
			      (uint8_t)(address >> 8),
			      (uint8_t)address } };
}

static inline enum ip_family ip_family(struct ip a)
{
	return memcmp(a.bytes, IP_ANY_V4.bytes, IPV4_AT) == 0 ? IP_V4 : IP_V6;
}

/* Returns an IPv4 address in host byte order; 0 for IPv6. */
static inline uint32_t ip_v4(struct ip a)
{
	const uint8_t *b = a.bytes + IPV4_AT;

	if (ip_family(a) == IP_V6)
		return 0;
	return (uint32_t)b[0] << 24 | (uint32_t)b[1] << 16 | (uint32_t)b[2] << 8 | b[3];
}

static inline bool ip_equal(struct ip a, struct ip b)
{
	return memcmp(a.bytes, b.bytes, sizeof(a.bytes)) == 0;
}

/* Returns false for "0.0.0.0" and "::", which stand for all addresses or for an unknown one. */
static inline bool ip_is_set(struct ip a)
{
	return !ip_equal(a, IP_ANY_V6) && !ip_equal(a, IP_ANY_V4);
}

/* Returns the 4 or 16 bytes that packets have; they belong to *a. */
struct slice ip_packed(const struct ip *a);
/* Returns the address of these 4 or 16 bytes; "::" for another length. */
struct ip ip_unpack(struct slice bytes);

bool ip_is_loopback(struct ip a);
/* Returns true for fe80::/10, which is ambiguous without an interface. */
bool ip_is_link_local(struct ip a);
/* Returns true if a host can have the address: it is set, and no multicast or reserved one. */
bool ip_is_unicast(struct ip a);
/* Returns the address that identifies one client for limits: an IPv4 address, also one embedded in
 * 64:ff9b::/96, or else the IPv6 /64. */
struct ip ip_client(struct ip a);

/* How far a port at "0.0.0.0" is open in IPv6. */
enum ipv6_reach { IPV6_CLOSED, IPV6_LOOPBACK, IPV6_OPEN };

/* Returns true if a port at this address also listens in the other family, and sets that address:
 * "::" has "0.0.0.0" as its second address, and "0.0.0.0" has "::" or "::1". */
bool ip_dual_stack(struct ip a, enum ipv6_reach reach, struct ip *second);

/* Parses "192.0.2.1", "2001:DB8::1", "[2001:db8::1]" or "::ffff:192.0.2.1", which is IPv4 (RFC
 * 4291, 2.2). 0, or ERR_INVALID: also for a zone, and for IPv4 with a leading zero. */
[[nodiscard]] int ip_parse(struct slice text, struct ip *out);
/* Splits "HOST", "HOST:PORT" or "[IPV6]:PORT". A text with several colons and no brackets is all
 * host. *host has no brackets, and *port is unchanged if the text has no port. Returns 0, or
 * ERR_INVALID for a missing host, brackets without an address, or a port outside 1-65535. */
[[nodiscard]] int ip_split(struct slice text, struct slice *host, uint16_t *port);
/* Parses "192.0.2.1:80" or "[2001:db8::1]:80". If the text has no port, *port is the default, and
 * must not be 0. Returns 0 or ERR_INVALID. */
[[nodiscard]] int ip_parse_port(struct slice text, struct ip *out, uint16_t *port);
/* Parses "10.0.0.0/8", "fd00::/8", or one address, and clears the bits after the prefix. Returns 1
 * if any of these bits was set, 0 if none was, or ERR_INVALID. */
[[nodiscard]] int ip_parse_subnet(struct slice text, struct ip_subnet *out);

/* These write the usual form (RFC 5952) into out, and return out. */
const char *ip_format(struct ip a, char out[IP_TEXT_MAX]);
const char *ip_format_port(struct ip a, uint16_t port, char out[IP_TEXT_MAX]);
const char *ip_format_subnet(const struct ip_subnet *s, char out[IP_TEXT_MAX]);

/* A subnet has only addresses of its family: "::/0" lacks IPv4. */
bool ip_in_subnet(struct ip a, const struct ip_subnet *s);
bool ip_overlap(const struct ip_subnet *a, const struct ip_subnet *b);

/* ---- inside the swarm's networks ---- */

/* Parses "10.0.1.3". 0 or ERR_INVALID. */
[[nodiscard]] int ipv4_parse(struct slice text, uint32_t *address);
/* Parses "10.0.1.0/24". 0, or ERR_INVALID: bad syntax, a length outside 1-32, or an address that is
 * not the first of the subnet. */
[[nodiscard]] int ipv4_parse_subnet(struct slice text, uint32_t *address, uint8_t *bits);
void ipv4_format(uint32_t address, char out[IPV4_TEXT_MAX]);
/* Parses a network's subnet, such as "fd00:1::/64", as strictly as ipv4_parse_subnet. The length
 * must be 1-96. */
[[nodiscard]] int ipv6_parse_subnet(struct slice text, struct ip_subnet *out);
/* Returns the IPv6 address in the subnet whose last 4 bytes are this IPv4 address. */
struct ip ip_in_network(const struct ip_subnet *subnet, uint32_t ipv4);
#endif
