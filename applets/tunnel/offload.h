/* offload.h - splits and joins a TUN device's packets, so that one system call moves many. Pure.
 *
 * Each packet of the device begins with a virtio header (virtio 1.3, 5.1.6; with the fields for UDP
 * tunnels of linux/virtio_net.h). The tunnel carries only VXLAN over IPv4.
 */
#ifndef SB_APPLETS_TUNNEL_OFFLOAD_H
#define SB_APPLETS_TUNNEL_OFFLOAD_H
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include "base/slice.h"

enum {
	OFFLOAD_HEADER = 24, /* bytes of the virtio header */
	OFFLOAD_OPTIONS = 16, /* bytes that joining may add to the outer header */
	OFFLOAD_PACKET_MAX = 65535,
	OFFLOAD_FRAME_MAX = OFFLOAD_HEADER + OFFLOAD_PACKET_MAX,
	OFFLOAD_SEGMENTS_MAX = 64, /* the kernel's limit for UDP */
};

/* Some kernels accept an offload, and then lose its packets without an error. These functions
 * recognize such kernels by their release, as uname(2) gives it. */

/* Returns true if the kernel may lose joined datagrams. Before 6.8.5 they do not reach a VXLAN
 * socket, and some releases up to 6.10 refuse the frame. */
bool offload_loses_joined(const char *release);
/* Returns true if the kernel may damage datagrams sent with UDP_SEGMENT. 7.0 to 7.1.4 do so with
 * some network cards. */
bool offload_damages_runs(const char *release);

/* Receives a packet, valid during the call. */
struct offload_sink {
	void (*take)(void *context, struct slice packet);
	void *context;
};

/* Passes on the complete IP packets of a frame that was read from the device: the packet itself
 * with its checksum finished, or the segments of a large TCP packet in VXLAN. Changes the frame.
 * Returns 0, or ERR_INVALID for any other frame. */
[[nodiscard]] int offload_split(uint8_t *frame, size_t n, const struct offload_sink *sink);

/* Collects packets for the device. Zeroed at first; the caller sets the first three fields. */
struct offload_join {
	struct offload_sink sink; /* receives frames */
	int may_join; /* the kernel splits UDP datagrams */
	int may_join_tcp; /* the kernel also accepts a large TCP packet in VXLAN */
	size_t len; /* the packet's length in bytes; private from here on */
	/* the sizes of the headers and of the data in each packet that is joined */
	size_t header_bytes, segment_bytes;
	uint32_t count;
	uint8_t frame[OFFLOAD_OPTIONS + OFFLOAD_FRAME_MAX];
};

/* Adds an IPv4 packet of n bytes; n must equal the length in its header. Consecutive UDP datagrams
 * with the same endpoints and size become one frame. Their checksums are not checked. If they carry
 * intact segments of one TCP stream, the frame is one datagram with one large segment. */
void offload_join_add(struct offload_join *j, const uint8_t *packet, size_t n);
/* Passes on the frame that is still open. */
void offload_join_flush(struct offload_join *j);
/* Returns true if a frame that the sink received is a joined TCP segment. */
bool offload_is_joined_tcp(struct slice frame);
#endif
