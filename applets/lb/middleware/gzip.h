/* gzip.h - compresses a stream (RFC 1952) with zlib, quickly and in little memory. Pure.
 *
 * Event streams, gRPC, ranges, encoded responses and those with `no-transform` or a digest pass as
 * they are. A compressed response has a weak `ETag` and no `Accept-Ranges`, and each piece is sent
 * at once. `lb` compresses 256 responses at a time; further ones pass as they are.
 */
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
