/* image_export.h - reads an engine's export of one image as a stream. Pure.
 *
 * An export has all layers in any order, and says only at its end which file is which layer. So a
 * first reading describes the image, and keeps the smallest files in memory. Only if a larger layer
 * must travel does a second export follow.
 *
 * Read each export to its end: after an interrupted one, Docker 26 with containerd's store never
 * frees the image's blobs.
 */
#ifndef SB_DOCKER_IMAGE_EXPORT_H
#define SB_DOCKER_IMAGE_EXPORT_H
#include "codec/tar.h"
#include "applets/lib/engine/images/image_offer.h"

/* For a file's name. containerd's store omits a layer that it has only in another compression, and
 * reports no error (moby/moby#53615). */
#define IMAGE_EXPORT_LACKS \
	"the image's archive lacks %.80s: build it with buildx, or remove all images of its " \
	"base from that engine, also those from other nodes, and pull it again"

enum {
	IMAGE_EXPORT_KEPT_MAX = 16 << 20, /* bytes in memory: the code of most applications */
	IMAGE_EXPORT_FILES_MAX = 4096, /* up to four for each layer, or several platforms */
	IMAGE_EXPORT_PIECE_MAX = 64 << 10, /* of a kept layer */
};

/* All fields are private. */
struct image_export {
	struct arena *arena;
	struct tar_reader tar;
	struct exported_file *files;
	uint32_t count;
	uint64_t kept_bytes;
};

/* a: for the offer, too. */
void image_export_init(struct image_export *x, struct arena *a);
/* Frees the layers' `kept`. */
void image_export_done(struct image_export *x);
/* Takes the export's next bytes. 0, ERR_LIMIT, or an error of tar_read_next, with msg. */
[[nodiscard]] int image_export_feed(struct image_export *x, struct slice bytes, struct errmsg *msg);
/* Describes the image at the export's end. 0, or ERR_CORRUPT with msg: it is not whole. */
[[nodiscard]] int image_export_end(struct image_export *x, struct image_offer *out,
				   struct errmsg *msg);
/* Then gives the offer its manifests (manifest_chain.h), if a layer has zstd. */
void image_export_add_manifests(const struct image_export *x, struct image_offer *o);

/* Gives the layers of such an offer that travel, each once. Initialize it with `offer` and
 * tar_read_init, and end it with tar_read_done. */
struct image_picker {
	const struct image_offer *offer;
	struct tar_reader tar;
	/* private: */
	const struct image_layer *layer; /* that has begun, or NULL */
	uint64_t at;
	uint8_t is_given[IMAGE_LAYERS_MAX];
};

enum image_pick { IMAGE_PICK_DONE, IMAGE_PICK_PIECE, IMAGE_PICK_HUNGRY };

/* Takes bytes of a further export from *in, which is empty until the first IMAGE_PICK_HUNGRY.
 * Returns an enum image_pick, or an error as image_export_feed. The piece borrows its bytes. */
[[nodiscard]] int image_export_pick(struct image_picker *p, struct slice *in,
				    struct image_piece *piece, struct errmsg *msg);
#endif
