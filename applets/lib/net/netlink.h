/* netlink.h - encodes and decodes messages for the kernel's network code (RFC 3549). Pure.
 *
 * A buffer holds complete messages, one after another. None requests an acknowledgement: the kernel
 * processes messages while they are being sent, and answers only errors (io/netlink.h). Numbers are
 * in host byte order unless the function's name says otherwise.
 */
#ifndef SB_NET_NETLINK_H
#define SB_NET_NETLINK_H
#include <stdint.h>
#include "base/buf.h"

/* The receiver of a message. */
enum netlink_family {
	NETLINK_LINKS,		/* net/link.h */
	NETLINK_RULES,		/* net/nft.h */
	NETLINK_TUNNELS,	/* net/device.h: the kernel's WireGuard */
};

/* An Ethernet address. */
struct mac {
	uint8_t bytes[6];
};

/* Begins a message with the fixed header of its family (n bytes). flags: NLM_F_*; adds
 * NLM_F_REQUEST. Returns an offset for netlink_end. */
size_t netlink_begin(struct buf *out, unsigned type, unsigned flags, const void *family, size_t n);
void netlink_end(struct buf *out, size_t begin);

void netlink_put(struct buf *out, unsigned type, const void *data, size_t n);
void netlink_put_str(struct buf *out, unsigned type, const char *text);
void netlink_put_u8(struct buf *out, unsigned type, uint8_t value);
void netlink_put_u32(struct buf *out, unsigned type, uint32_t value);
/* Writes in network byte order: for addresses, and for all numbers of nftables. */
void netlink_put_be32(struct buf *out, unsigned type, uint32_t value);
/* Open and close an attribute that contains attributes. netlink_open returns an offset for
 * netlink_close. */
size_t netlink_open(struct buf *out, unsigned type);
void netlink_close(struct buf *out, size_t begin);

struct netlink_message {
	unsigned type, flags;
	struct slice payload;	/* the family's header and the attributes */
};

/* A message of our own. After lost news, it begins a complete list of one kind of object, which
 * fills the rest of the messages. Its flags are the list's type, such as RTM_NEWLINK. */
enum { NETLINK_WHOLE_LIST = 15 };	/* the kernel reserves the types below 16, and uses 4 */

/* Removes the next message from *rest. 1 with a message; 0 at the end, or if the rest is not a
 * message. */
int netlink_next(struct slice *rest, struct netlink_message *message);
/* Returns the value of the first attribute of this type, or an empty slice. */
struct slice netlink_find(struct slice attributes, unsigned type);
/* Returns a 32-bit number; 0 if the attribute is absent or too short. */
uint32_t netlink_find_u32(struct slice attributes, unsigned type);
#endif
