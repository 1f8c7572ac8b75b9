/* main_packets.h - moves packets between the TUN device, tunnel.h and the UDP socket. I/O.
 *
 * System calls cost more than the cipher, so each moves up to 64 KiB where the kernel can: UDP GSO
 * and GRO at the socket (Linux 4.18 and 5.0), joined datagrams into the device (6.11), and whole
 * TCP packets in both directions (6.17). offload.h names the kernels whose offloads are faulty.
 */
#ifndef SB_APPLETS_TUNNEL_MAIN_PACKETS_H
#define SB_APPLETS_TUNNEL_MAIN_PACKETS_H
#include <netinet/in.h>
#include <sys/socket.h>
#include "applets/tunnel/offload.h"
#include "applets/tunnel/tunnel.h"
#include "io/loop.h"
#include "io/sock.h"

enum {
	PACKETS_READS = 64, /* device reads before other events get their turn */
	PACKETS_RUNS = 64, /* batches (struct packets_run) sent with one system call */
	PACKETS_RECEIVES = 16, /* batches of datagrams received with one system call */
	PACKETS_RUN_BYTES = 65487, /* the largest UDP payload in both families */
	PACKETS_OUT_BYTES = 2 * PACKETS_RUN_BYTES,
};

/* A batch ("run") of datagrams to one endpoint that follow each other in memory. Only the last may
 * be shorter. */
struct packets_run {
	union sock_address to;
	struct iovec bytes;
	uint16_t segment_bytes;
};

/* Zeroed at first. All private. */
struct packets {
	struct loop *loop;
	struct tunnel *tunnel;
	struct loop_watch device, wires[IP_FAMILIES];
	int is_ipv6_bound;
	enum ip_family family; /* the IP family of the queued runs */
	int has_gso;
	unsigned run_count;
	size_t out_bytes;
	struct packets_run runs[PACKETS_RUNS];
	struct offload_join join;
	uint8_t out[PACKETS_OUT_BYTES];
	uint8_t in[PACKETS_RECEIVES][OFFLOAD_FRAME_MAX + 1];
};

/* Opens the socket, creates the device, and sets t->send, t->deliver and t->context. Stops the loop
 * when the device is removed. 0; or with msg ERR_NOT_FOUND (the kernel has no TUN), ERR_DENIED,
 * ERR_IN_USE or ERR_IO, and then nothing is open. */
[[nodiscard]] int packets_open(struct packets *p, struct loop *loop, struct tunnel *t,
			       struct errmsg *msg);
/* Opens the port for IPv6, too, unless it is open. 0, or ERR_IO with msg. */
[[nodiscard]] int packets_bind_ipv6(struct packets *p, struct errmsg *msg);
/* Sends the queued datagrams. Call it before the loop sleeps. */
void packets_flush(struct packets *p);
/* Closes what is open, which removes the device. */
void packets_close(struct packets *p);
#endif
