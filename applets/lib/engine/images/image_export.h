/* image_export.h - reads an engine's export of one image as a stream. Pure.
 *
 * An export contains all layers in any order, and says only at its end which file is which layer.
 * So a first pass describes the image, and keeps the smallest files in memory. A second export is
 * needed only if a larger layer must be sent.
 *
 * Read each export to its end: after an interrupted one, Docker 26 with containerd's store never
 * frees the image's blobs.
 */
#ifndef SB_DOCKER_IMAGE_EXPORT_H
#define SB_DOCKER_IMAGE_EXPORT_H
#include "codec/tar.h"
#include "applets/lib/engine/images/image_offer.h"

/* The error for a file that is missing from an export. containerd's store omits a layer that it has
 * only in another compression, and reports no error (moby/moby#53615). */
#define IMAGE_EXPORT_LACKS \
	"the image's archive lacks %.80s: build it with buildx, or remove all images of its " \
	"base from that engine, also those from other nodes, and pull it again"

enum {
	IMAGE_EXPORT_KEPT_MAX = 16 << 20, /* bytes in memory: the code of most applications */
	IMAGE_EXPORT_FILES_MAX = 4096, /* up to four for each layer, or several platforms */
	/* a layer that is kept in memory is yielded in such pieces */
	IMAGE_EXPORT_PIECE_MAX = 64 << 10,
};

/* All fields are private. */
struct image_export {
	struct arena *arena;
	struct tar_reader tar;
	struct exported_file *files;
	uint32_t count;
	uint64_t kept_bytes;
};

/* Begins to read an export. The image's description that results (struct image_offer) is also
 * allocated in a. */
void image_export_init(struct image_export *x, struct arena *a);
/* Frees the layers that are kept in memory. Their `kept` slices become invalid. */
void image_export_done(struct image_export *x);
/* Takes the export's next bytes. 0, ERR_LIMIT, or an error of tar_read_next, with msg. */
[[nodiscard]] int image_export_feed(struct image_export *x, struct slice bytes, struct errmsg *msg);
/* Describes the image, after the whole export was fed. Returns 0, or ERR_CORRUPT with msg if the
 * export is incomplete. */
[[nodiscard]] int image_export_end(struct image_export *x, struct image_offer *out,
				   struct errmsg *msg);
/* Adds the manifests (manifest_chain.h) to the offer if a layer uses zstd. Call it after
 * image_export_end. */
void image_export_add_manifests(const struct image_export *x, struct image_offer *o);

/* Yields each layer of an offer that must be sent, once. Initialize it with `offer` and
 * tar_read_init, and end it with tar_read_done. */
struct image_picker {
	const struct image_offer *offer;
	struct tar_reader tar;
	/* private: */
	const struct image_layer *layer; /* the layer in progress, or NULL */
	uint64_t at;
	uint8_t is_given[IMAGE_LAYERS_MAX];
};

enum image_pick { IMAGE_PICK_DONE, IMAGE_PICK_PIECE, IMAGE_PICK_HUNGRY };

/* Takes bytes of a further export from *in, which is empty until the first IMAGE_PICK_HUNGRY.
 * Returns an enum image_pick, or an error as image_export_feed. The piece borrows its bytes. */
[[nodiscard]] int image_export_pick(struct image_picker *p, struct slice *in,
				    struct image_piece *piece, struct errmsg *msg);
#endif
