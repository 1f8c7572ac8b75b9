/* layer_check.h - checks a layer from a worker while it arrives. Pure.
 *
 * The engine's own check is not enough. It unpacks a layer before it compares the diff id, and
 * containerd's store compares nothing if it has unpacked that diff id already.
 *
 * A plain or gzip layer must be a tar archive that matches its diff id. There is no decoder for
 * zstd, so a zstd layer must match the digest in a trusted manifest (manifest_chain.h).
 *
 * A layer is also refused if its files exceed the free space, or if it unpacks to more than 4 GB
 * plus 100 times its own size.
 */
#ifndef SB_DOCKER_LAYER_CHECK_H
#define SB_DOCKER_LAYER_CHECK_H
#include "applets/lib/engine/images/image_offer.h"

/* A layer may unpack to so many bytes, plus LAYER_CHECK_RATIO times its own size. */
#define LAYER_CHECK_FREE_BYTES (UINT64_C(4) << 30)

/* text compresses by a ratio of about 10, and zeros by about 1,000 */
enum { LAYER_CHECK_RATIO = 100 };

struct layer_check;

/* Returns a check for layer_check_free. It borrows the layer, whose blob's size must be set. */
struct layer_check *layer_check_new(const struct image_layer *l);
/* Frees the check. c may be NULL. */
void layer_check_free(struct layer_check *c);
/*
 * Takes the blob's next bytes from *in, and unpacks at most 64 KB. The first slice must have four
 * bytes, or the whole blob. Returns 1 if it must be called again with the rest of *in, and 0 if it
 * needs the next slice. After the blob's last byte, 0 means that the layer is right.
 *
 * ERR_CORRUPT, ERR_LIMIT or ERR_UNSUPPORTED, with msg, which continues "the layer ". After an
 * error, only layer_check_free works.
 */
[[nodiscard]] int layer_check_next(struct layer_check *c, struct slice *in, struct errmsg *msg);
/* Returns the bytes that the layer's files need on a disk, as far as they are known. A file counts
 * from its header on, and with its holes. 0 for zstd. */
uint64_t layer_check_unpacked(const struct layer_check *c);
#endif
