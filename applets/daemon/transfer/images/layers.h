/* layers.h - moves an image from one engine to another. I/O; an error ends the job.
 *
 * An image may be in no registry. So a node exports it from its engine, and sends the layers that
 * the receiver needs. Calls rights.c, job/ and lib/runner.
 *
 * - The nodes may have different image stores. A version is sent to a node once, and without the
 *   layers that the node can reuse (image_receiver.h). On a slow link, layers that the engine
 *   exports uncompressed are compressed (images/adaptive_gzip.h).
 * - An image may also come from a worker. The receiver then checks each layer, and the digest of a
 *   pushed image. A worker has five minutes to begin, and 30 seconds for each MB.
 */
#ifndef SB_APPLETS_TRANSFER_LAYERS_H
#define SB_APPLETS_TRANSFER_LAYERS_H

struct peer_connection;

void layers_send(struct peer_connection *peer);
/* Receives an image from another node, or answers a client's offer of an image if the order has no
 * other node. */
void layers_fetch(struct peer_connection *peer);
#endif
