/* image_offer.h - describes an image that a client or node sends to another engine. Pure.
 *
 * This description is called an offer. The sender lists the layers in it (image_export.h), and the
 * receiver marks those that must be sent. They reach the receiver's engine in an archive that has
 * the image under OWN_TAG_LOADING.
 *
 * Docker's classic store and Podman identify a layer by its diff id, and never read the file of a
 * layer that they have (Docker Image Specification 1.2). containerd's store identifies it by the
 * digest of its blob, which only an OCI image layout can refer to without including the blob.
 */
#ifndef SB_DOCKER_IMAGE_OFFER_H
#define SB_DOCKER_IMAGE_OFFER_H
#include "codec/json.h"
#include "applets/lib/model/table.h"

/* A client posts {"Step", "Name", "Offer"} to this path. If the answer has an "Offer", the client
 * sends the layers marked in it to the engine, and reports the result. Otherwise the engine already
 * has the image under "Name". */
#define IMAGE_OFFER_PATH "/swarm/images/offer"
/* The prefix of the annotations in which the manifest that a receiver writes keeps the sender's
 * original manifests. A number from 0 on follows. */
#define IMAGE_KEPT_MANIFEST "swarmbox.manifest."

enum image_offer_step {
	IMAGE_OFFER_NEW,
	IMAGE_OFFER_LOADED, /* the engine has taken the archive */
	IMAGE_OFFER_REFUSED,
};

enum {
	IMAGE_LAYERS_MAX = 256, /* the engines allow about 128 */
	/* the most bytes of an image's configuration, and of an offer's text */
	IMAGE_CONFIG_MAX = 1 << 20,
	/* the sender's index and manifest, and the two originals that it has kept in annotations */
	IMAGE_MANIFESTS_MAX = 4,
};
#define IMAGE_LAYER_MAX (UINT64_C(1) << 40) /* so that no sum overflows */

enum image_packing { IMAGE_PLAIN, IMAGE_GZIP, IMAGE_ZSTD };

/* A layer as an engine stores or exports it. */
struct image_blob {
	const char *digest; /* "": unknown */
	enum image_packing packing;
	uint64_t size;
	uint64_t unpacked; /* an estimate, unless the blob is plain */
	char head[4]; /* private: the blob's first four bytes */
	uint32_t tail; /* private: the blob's last four bytes */
};

struct image_layer {
	const char *diff_id;
	struct image_blob blob;
	int travels;
	const char *file; /* only for the sender: the layer's name in the engine's export */
	/* only for the sender: the layer's bytes; data is NULL if they need another export */
	struct slice kept;
	const char *trusted_digest; /* only for the receiver: see manifest_chain.h; or NULL */
	/* Only for the receiver: a value that changes the layers' names in the archive, equal in
	 * all layers. containerd resumes an interrupted file of the same name, which may have been
	 * corrupt. */
	uint64_t salt;
};

struct image_offer {
	struct slice config; /* the image's configuration; not part of the offer's text */
	const char *digest; /* the configuration's digest, which is the same in all stores */
	const char *architecture, *created;
	struct image_layer *layers;
	uint32_t count;
	struct strings manifests; /* see manifest_chain.h */
	int needs_layout; /* the receiver has containerd's store */
	/* only for the receiver: how many of the first layers it already has in one of its
	 * images */
	uint32_t common;
};

/* A part of a layer's bytes. A layer's pieces come in order, and only an empty layer has an empty
 * piece. */
struct image_piece {
	const struct image_layer *layer;
	uint64_t at;
	struct slice data;
};

/* Returns "sha256:HEX", in a. */
const char *image_offer_digest(struct arena *a, struct slice bytes);
/* Begins an offer in a, without blobs; it borrows config. 0, or ERR_CORRUPT with msg. */
[[nodiscard]] int image_offer_init(struct arena *a, struct slice config, struct image_offer *out,
				   struct errmsg *msg);
void image_offer_write(struct json_writer *w, const struct image_offer *o);
/* Reads the output of image_offer_write; `from` may be NULL. Returns 0, or ERR_CORRUPT with msg. */
[[nodiscard]] int image_offer_read(struct arena *a, const struct json *from,
				   struct image_offer *out, struct errmsg *msg);
/* Copies the blobs, the manifests and the choice of layers to send from the other end's offer,
 * which must describe the same image. Returns 0, or ERR_CORRUPT with msg. */
[[nodiscard]] int image_offer_adopt(struct arena *a, const struct json *from, struct image_offer *o,
				    struct errmsg *msg);
/* Returns the compression of a blob, given its first bytes. */
enum image_packing image_offer_packing(struct slice start);
/* Learns a blob's packing and unpacked size from its next bytes. Its size must be set. */
void image_offer_measure(struct image_blob *blob, uint64_t at, struct slice data);

struct image_totals {
	uint32_t count;
	uint64_t size, unpacked;
};

/* Returns the totals of the layers that must be sent. `unpacked` also includes the other layers
 * above the common ones, because an engine unpacks a layer again on another base. */
struct image_totals image_offer_totals(const struct image_offer *o);

/* These functions append to the receiver's archive: first each piece of the layers that are sent,
 * then the archive's end. */
void image_offer_pack(const struct image_piece *piece, struct buf *out);
void image_offer_pack_end(struct arena *a, const struct image_offer *o, struct buf *out);
#endif
