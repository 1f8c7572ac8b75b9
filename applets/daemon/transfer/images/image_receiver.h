/* image_receiver.h - decides which layers of an offered image this node needs. I/O; an error ends
 * the job.
 *
 * An offer (images/image_offer.h) describes an image that another node or a client wants to send.
 * containerd's store loads an image even if its layers are missing or damaged. So an image gets its
 * permanent tags only after image_receiver_settle, beginning with OWN_TAG_CONFIG.
 */
#ifndef SB_APPLETS_DAEMON_TRANSFER_IMAGES_IMAGE_RECEIVER_H
#define SB_APPLETS_DAEMON_TRANSFER_IMAGES_IMAGE_RECEIVER_H
#include "applets/daemon/transfer/images/engine_store.h"

/* Returns false if the engine already has the image, and tags it with OWN_TAG_CONFIG. Otherwise
 * marks the layers that must be sent, checks the space for them, and returns true. A layer that is
 * not sent uses the engine's own blob. If `reuses` is 0, all layers are sent. */
bool image_receiver_plan(const struct engine_store *store, struct image_offer *o, int reuses);
/* Ends a load, which the engine may have refused. Returns true if the image is whole, and tags
 * it. */
[[nodiscard]] bool image_receiver_settle(const struct engine_store *store,
					 const struct image_offer *o, int is_loaded);
/* The whole job for a request to IMAGE_OFFER_PATH, whose body is the order's `request`. The job's
 * note is the answer. */
void image_receiver_answer_client(struct job *job);
#endif
