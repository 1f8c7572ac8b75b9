/* gzip.h - compresses and decompresses a stream (RFC 1952) with zlib. Pure. */
#ifndef SB_CODEC_GZIP_H
#define SB_CODEC_GZIP_H
#include "base/buf.h"

enum gzip_effort {
	GZIP_QUICK, /* for many streams at once */
	GZIP_THOROUGH, /* for one stream on a slow link */
};

enum { GZIP_BYTES = 44 << 10 }; /* the memory of a quick stream */

struct gzip;

/* Returns a stream for gzip_free, which also takes NULL. */
struct gzip *gzip_new(enum gzip_effort effort);
void gzip_free(struct gzip *g);
/* Compresses `data` and flushes, so that a reader can decode everything so far. Check
 * out->failed. */
void gzip_feed(struct gzip *g, struct slice data, int is_last, struct buf *out);
/* While paused, the stream stores data without compressing it. Use it for data that is already
 * compressed. */
void gzip_pause(struct gzip *g, int is_paused, struct buf *out);

/* Returns gzip's CRC-32 after these bytes. `crc` is the CRC of all earlier bytes, or 0 at the
 * start. */
uint32_t gzip_crc32(uint32_t crc, struct slice bytes);

/* Reads a stream of one or more members. */
struct gzip_reader;

/* Returns a reader for gzip_reader_free. */
struct gzip_reader *gzip_reader_new(void);
void gzip_reader_free(struct gzip_reader *r);
/* Takes bytes from the start of *in, which may be split anywhere, and writes at most `size` bytes.
 * Returns their number, or ERR_CORRUPT. After a full `out`, more may come without further input. */
[[nodiscard]] int gzip_reader_next(struct gzip_reader *r, struct slice *in, char *out,
				   uint32_t size);
/* Returns true if the input so far ends with a whole member. */
bool gzip_reader_is_whole(const struct gzip_reader *r);
#endif
