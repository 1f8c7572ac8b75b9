/* origin.h - the two ends of a client's connection, and the PROXY header that tells them. Pure.
 *
 * haproxy.org/download/2.6/doc/proxy-protocol.txt, sections 2.1 (text) and 2.2 (binary).
 */
#ifndef SB_APPLETS_LB_ROUTING_ORIGIN_H
#define SB_APPLETS_LB_ROUTING_ORIGIN_H
#include "base/buf.h"
#include "base/ip.h"

enum { ORIGIN_HEADER_MAX = 2048 };	/* version 2 with the extensions that clouds add */

struct lb_networks;

/* Index 0 is the client's end. */
struct origin {
	struct ip address[2];
	uint16_t port[2];	/* 0: not known yet */
	uint8_t size;		/* of an address: 4 or 16; 0: no client, but a check */
};

/* Parses a header of either version, and returns its length. Leaves *o alone if the header has no
 * TCP addresses. ERR_MORE, or ERR_INVALID. */
int origin_parse(struct slice in, struct origin *o);
/* Appends a header; version: 1 or 2. */
void origin_build(const struct origin *o, int version, struct buf *out);
void origin_set(struct origin *o, int end, struct ip address, uint16_t port);
/* Appends an end's address as text. */
void origin_add_address(const struct origin *o, int end, struct buf *out);
/* Reads the client's end from an entry of X-Forwarded-For, which may have a port. The size becomes
 * 0 if that is not an address. */
void origin_parse_client(struct slice text, struct origin *o);
/* Returns 1 if the client is in one of the networks. */
int origin_is_in(const struct origin *o, const struct lb_networks *networks);
/* Returns what limits count as one client: its IPv4 address; for IPv6 a hash of its /64, in the
 * unused 240.0.0.0/4. */
uint32_t origin_source(struct ip client);
#endif
