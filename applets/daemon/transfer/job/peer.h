/* peer.h - a job's connection to the job of another node. I/O; an error ends the job.
 *
 * Data should not pass the daemons, so two jobs share a TLS connection. Calls manifest/.
 *
 * The receiver dials the sender's cluster port and sends its request (codec/frames.h). The sender
 * closes the connection, or accepts with an empty message. A message is a frame whose first byte is
 * 0; any other first byte is a negated error code, and the rest says why the sender gives up. A
 * volume's sender that cannot be reached dials instead, and then the receiver accepts.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_JOB_PEER_H
#define SB_APPLETS_DAEMON_TRANSFER_JOB_PEER_H
#include "applets/daemon/transfer/job/job.h"
#include "base/slice.h"
#include "io/channel_config.h"

/* launch.c sets the fields from `identity` to `tls`. */
struct peer_connection {
	struct job *job;
	struct tls_identity identity; /* to dial; peer_request wipes the key */
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
	int fd; /* the accepted connection; for an archive: a blocking socket to the daemon */
	struct tls *tls; /* its state; else NULL */
	struct slice unread; /* records that have arrived */
	struct buf message; /* the last received message */
	int is_accepted;
};

/* Comes first in each job. Accepts the request, if the other end has dialled. */
void peer_begin(struct peer_connection *peer);
/* After a failure: a sender tells the receiver why it gives up. */
void peer_give_up(struct peer_connection *peer, int err, const char *text);
/* Dials unless the other end has, and reads nothing yet. Fails with ERR_UNAVAILABLE. */
void peer_connect(struct peer_connection *peer);
/* Likewise for a job that must keep its rights: a child without any makes the TLS handshake. */
void peer_connect_apart(struct peer_connection *peer);
/* Then makes that handshake if it is due, sends the request, and waits until it is accepted. */
void peer_request(struct peer_connection *peer);
void peer_send(struct peer_connection *peer, struct slice body);
/* Likewise, but the message may wait for the next peer_send. */
void peer_queue(struct peer_connection *peer, struct slice body);
/* Returns the next message, of at most max bytes; valid until the next call. */
struct slice peer_receive(struct peer_connection *peer, size_t max);
/* Writes to the peer's socket, without TLS. 0, or ERR_IO. */
[[nodiscard]] int peer_put(struct peer_connection *peer, struct slice bytes);
#endif
