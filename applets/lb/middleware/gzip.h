/* gzip.h - compresses a stream (RFC 1952) with zlib, quickly and in little memory. Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_GZIP_H
#define SB_APPLETS_LB_MIDDLEWARE_GZIP_H
#include "base/buf.h"

enum { GZIP_BYTES = 44 << 10 }; /* the memory of one stream */

struct gzip;

/* Returns a stream for gzip_free, which also takes NULL. */
struct gzip *gzip_new(void);
void gzip_free(struct gzip *g);
/* Appends all that a reader needs to get the stream up to the end of `data`. Check out->failed. */
void gzip_feed(struct gzip *g, struct slice data, int is_last, struct buf *out);
#endif
