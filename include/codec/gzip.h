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
/* Appends all that a reader needs to get the stream up to the end of `data`. Check out->failed. */
void gzip_feed(struct gzip *g, struct slice data, int is_last, struct buf *out);
/* While paused, the stream takes data as it is: for what is compressed already. */
void gzip_pause(struct gzip *g, int is_paused, struct buf *out);

/* Returns the format's CRC-32 of a stream that goes on with these bytes. crc: of all before them;
 * at first 0. */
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
/* Returns 1 if the input so far ends with a whole member. */
int gzip_reader_is_whole(const struct gzip_reader *r);
#endif
