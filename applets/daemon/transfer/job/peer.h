/* peer.h - a job's connection to the job of another node. I/O; an error ends the job.
 *
 * The data should not pass through the daemons, so two jobs share a TLS connection. Calls
 * manifest/.
 *
 * The receiver dials the sender's cluster port and sends its request (codec/frames.h). The sender
 * closes the connection, or accepts with an empty message. A message is a frame whose first byte is
 * 0. Any other first byte is a negated error code, and the rest says why the sender gives up. If a
 * volume's sender cannot be reached, the sender dials instead, and the receiver accepts.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_JOB_PEER_H
#define SB_APPLETS_DAEMON_TRANSFER_JOB_PEER_H
#include "applets/daemon/transfer/job/job.h"
#include "base/slice.h"
#include "io/channel_config.h"

/* launch.c sets the fields from `identity` to `tls`. */
struct peer_connection {
	struct job *job;
	struct tls_identity identity; /* used to dial; peer_request wipes the key */
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
	int fd; /* the accepted connection; for an archive: a blocking socket to the daemon */
	struct tls *tls; /* the connection's TLS state, or NULL */
	struct slice unread; /* received TLS bytes that are not processed yet */
	struct buf message; /* the last received message */
	int is_accepted;
};

/* Comes first in each job. Accepts the request, if the other end has dialled. */
void peer_begin(struct peer_connection *peer);
/* After a failure: a sender tells the receiver why it gives up. */
void peer_give_up(struct peer_connection *peer, int err, const char *text);
/* Dials unless the other end has, and reads nothing yet. Fails with ERR_UNAVAILABLE. */
void peer_connect(struct peer_connection *peer);
/* Works like peer_connect, for a job that must keep its rights. A child process without rights
 * performs the TLS handshake. */
void peer_connect_apart(struct peer_connection *peer);
/* Call it after connecting. Performs the TLS handshake if that is still needed, sends the request,
 * and waits until it is accepted. */
void peer_request(struct peer_connection *peer);
void peer_send(struct peer_connection *peer, struct slice body);
/* Works like peer_send, but may buffer the message until the next peer_send. */
void peer_queue(struct peer_connection *peer, struct slice body);
/* Returns the next message, of at most max bytes; valid until the next call. */
struct slice peer_receive(struct peer_connection *peer, size_t max);
/* Writes to the peer's socket, without TLS. 0, or ERR_IO. */
[[nodiscard]] int peer_put(struct peer_connection *peer, struct slice bytes);
#endif
