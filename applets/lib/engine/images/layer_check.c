/* Implements layer_check.h. When a worker sends an image, it also supplies the diff ids. So a
 * matching diff id does not show that a layer is small: only its archive's headers do. */
#include "applets/lib/engine/images/layer_check.h"
#include "base/mem.h"
#include "codec/gzip.h"
#include "codec/tar.h"
#include "crypt/sha256.h"

enum {
	UNPACKED_STEP = 64 << 10,
	DISK_BLOCK = 4096,
	/* The largest gap between two files or after the last one. It exceeds any real archive's
	 * headers and padding. */
	GAP_MAX = 64 << 20,
};

struct layer_check {
	const struct image_layer *layer;
	enum image_packing packing;
	uint64_t taken; /* bytes of the blob read so far */
	struct sha256_stream *blob_hash, *tar_hash;
	struct gzip_reader *gzip;
	struct tar_reader tar;
	uint32_t tar_head; /* the archive's first four bytes */
	uint64_t gap_at; /* in the archive: the end of the last header or data */
	uint64_t files; /* the bytes that the files need on a disk */
	struct buf last_path; /* the previous entry's path; a folder's ends with a slash */
	char step[UNPACKED_STEP];
};

struct layer_check *layer_check_new(const struct image_layer *l)
{
	struct layer_check *c = mem_new(sizeof(*c));

	c->layer = l;
	c->blob_hash = sha256_new();
	c->tar_hash = sha256_new();
	c->gzip = gzip_reader_new();
	tar_read_init(&c->tar);
	c->tar.is_layer = 1;
	buf_init(&c->last_path, TAR_EXTENSION_MAX + 1);
	return c;
}

void layer_check_free(struct layer_check *c)
{
	if (!c)
		return;
	sha256_free(c->blob_hash);
	sha256_free(c->tar_hash);
	gzip_reader_free(c->gzip);
	tar_read_done(&c->tar);
	buf_done(&c->last_path);
	mem_free(c);
}

uint64_t layer_check_unpacked(const struct layer_check *c)
{
	return c->files > c->tar.offset ? c->files : c->tar.offset;
}

/* Returns true if the bytes begin like a compressed stream. An engine would decompress such data,
 * even if it is a valid archive as well. */
static bool looks_compressed(uint32_t head)
{
	static const struct {
		uint32_t mask, magic;
	} formats[] = {
		{ 0xffffff00, 0x1f8b0800 }, /* gzip */
		{ 0xffffff00, 0x425a6800 }, /* bzip2 */
		{ 0xffffffff, 0xfd377a58 }, /* xz */
		{ 0xffffffff, 0x28b52ffd }, /* zstd */
		{ 0xf0ffffff, 0x502a4d18 }, /* zstd's skippable frames */
	};

	for (size_t i = 0; i < sizeof(formats) / sizeof(*formats); i++) {
		if ((head & formats[i].mask) == formats[i].magic)
			return true;
	}
	return false;
}

/* Adds the entry's size on disk. An engine also creates the parent folders in a path, so each is
 * counted, unless the previous entry was in that folder too. */
static void count_disk_bytes(struct layer_check *c, const struct tar_entry *e)
{
	const struct slice last = buf_slice(&c->last_path);
	size_t shared = 0;

	while (shared < last.len && shared < e->path.len &&
	       last.data[shared] == e->path.data[shared])
		shared++;
	buf_reset(&c->last_path);
	buf_add_slice(&c->last_path, e->path);
	if (e->kind == TAR_FOLDER && e->path.len && e->path.data[e->path.len - 1] != '/')
		buf_add_char(&c->last_path, '/');
	for (size_t i = shared; i < c->last_path.len; i++)
		c->files += c->last_path.data[i] == '/' ? DISK_BLOCK : 0;
	c->files += e->size + -e->size % DISK_BLOCK;
}

static int check_unpacked_bytes(struct layer_check *c, struct slice bytes, struct errmsg *msg)
{
	const uint64_t limit = LAYER_CHECK_FREE_BYTES + LAYER_CHECK_RATIO * c->layer->blob.size;
	int event = TAR_ENTRY;

	sha256_feed(c->tar_hash, bytes);
	for (size_t i = 0; i < bytes.len && c->tar.offset + i < sizeof(c->tar_head); i++)
		c->tar_head = c->tar_head << 8 | (uint8_t)bytes.data[i];
	while (event > TAR_HUNGRY) {
		event = tar_read_next(&c->tar, &bytes, NULL);
		if (event > TAR_HUNGRY)
			c->gap_at = c->tar.offset;
		if (event == TAR_ENTRY)
			count_disk_bytes(c, &c->tar.entry);
		if (layer_check_unpacked(c) > limit)
			return errmsg_set(msg, ERR_LIMIT, "unpacks from %ju MB to at least %ju MB",
					  c->layer->blob.size >> 20, layer_check_unpacked(c) >> 20);
	}
	if (event < 0 || looks_compressed(c->tar_head) || c->tar.offset - c->gap_at > GAP_MAX)
		return errmsg_set(msg, ERR_CORRUPT, "is not a valid tar archive");
	return 0;
}

static bool has_digest(const struct sha256_stream *s, const char *digest)
{
	uint8_t hash[SHA256_LEN];
	char hex[SHA256_HEX];

	sha256_out(s, hash);
	sha256_hex(hash, hex);
	return slice_has_prefix(slice_of(digest), "sha256:") &&
	       slice_is(slice_after(slice_of(digest), "sha256:"), hex);
}

/* Checks the complete layer. The offered digest must match too: the image's manifest will refer to
 * it, and the engine may have a different blob with that digest. */
static int check_whole_layer(const struct layer_check *c, struct errmsg *msg)
{
	const struct image_layer *l = c->layer;
	const struct sha256_stream *blob = c->packing == IMAGE_PLAIN ? c->tar_hash : c->blob_hash;
	const int is_right = c->packing == IMAGE_ZSTD ? has_digest(blob, l->trusted_digest) :
							has_digest(c->tar_hash, l->diff_id);

	if (c->packing == IMAGE_GZIP && !gzip_reader_is_whole(c->gzip))
		return errmsg_set(msg, ERR_CORRUPT, "is damaged");
	if (!is_right || (*l->blob.digest && !has_digest(blob, l->blob.digest)))
		return errmsg_set(msg, ERR_CORRUPT, "has the wrong digest");
	return 0;
}

/* Takes the next bytes of *in, and sets *out to what they unpack to. 0, or ERR_CORRUPT. */
static int unpack_next_bytes(struct layer_check *c, struct slice *in, struct slice *out)
{
	const struct slice before = *in;
	int n = 0;

	if (c->packing == IMAGE_GZIP) {
		n = gzip_reader_next(c->gzip, in, c->step, sizeof(c->step));
		*out = (struct slice){ c->step, n < 0 ? 0 : (size_t)n };
	} else {
		*in = slice_skip(*in, in->len < UNPACKED_STEP ? in->len : UNPACKED_STEP);
	}
	const struct slice taken = { before.data, before.len - in->len };

	c->taken += taken.len;
	if (c->packing == IMAGE_PLAIN)
		*out = taken;
	else
		sha256_feed(c->blob_hash, taken);
	return n < 0 ? n : 0;
}

int layer_check_next(struct layer_check *c, struct slice *in, struct errmsg *msg)
{
	struct slice unpacked = { NULL, 0 };

	if (!c->taken)
		c->packing = image_offer_packing(*in);
	if (c->packing == IMAGE_ZSTD && !c->layer->trusted_digest)
		return errmsg_set(msg, ERR_UNSUPPORTED,
				  "is compressed with zstd, and no manager or registry has given "
				  "its digest");
	if (unpack_next_bytes(c, in, &unpacked) < 0)
		return errmsg_set(msg, ERR_CORRUPT, "is damaged");
	const int err = check_unpacked_bytes(c, unpacked, msg);

	if (err < 0)
		return err;
	if (in->len || (c->packing == IMAGE_GZIP && unpacked.len == sizeof(c->step)))
		return 1;
	return c->taken < c->layer->blob.size ? 0 : check_whole_layer(c, msg);
}
