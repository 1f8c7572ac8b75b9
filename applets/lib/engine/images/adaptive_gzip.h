/* adaptive_gzip.h - compresses layers between two nodes while their link is the bottleneck. Pure.
 *
 * The compressed pieces form one endless gzip stream; uncompressed pieces are not part of it. A
 * connection begins with compression, so that the layers of a usual release shrink on any link.
 * After a few MB, it spends only as much time on compression as it has waited for the link, so a
 * slow processor loses little.
 */
#ifndef SB_APPLETS_LIB_ENGINE_IMAGES_ADAPTIVE_GZIP_H
#define SB_APPLETS_LIB_ENGINE_IMAGES_ADAPTIVE_GZIP_H
#include <stdbool.h>
#include "base/buf.h"

enum {
	ADAPTIVE_GZIP_PIECE_MAX = 128 << 10, /* before compression; both ends must agree */
	/* bytes per microsecond; above this rate, the receiver is probably the limit, not the
	 * link */
	ADAPTIVE_GZIP_LINK_BYTES_US = 32,
};

/* One end of a connection. All fields are private. */
struct adaptive_gzip {
	struct gzip *gzip;
	struct gzip_reader *reader;
	struct buf piece;
	int64_t credit_us; /* the time left for compression; negative if overspent */
};

void adaptive_gzip_init(struct adaptive_gzip *gzip);
void adaptive_gzip_done(struct adaptive_gzip *gzip);
/* Returns true if it has replaced *piece by its compressed form, which must then be sent, and is
 * valid until the next call. */
bool adaptive_gzip_piece(struct adaptive_gzip *gzip, struct slice *piece);
/* Records a sent piece, compressed or not: its size on the link, the CPU time of
 * adaptive_gzip_piece, and the time that sending took. */
void adaptive_gzip_note_sent(struct adaptive_gzip *gzip, size_t size_bytes, uint64_t used_us,
			     uint64_t took_us);
/* Replaces a compressed piece by its content, which is valid until the next call. Returns 0, or
 * ERR_CORRUPT if the piece is damaged or unpacks to more than ADAPTIVE_GZIP_PIECE_MAX or
 * max_bytes. */
[[nodiscard]] int adaptive_gzip_undo(struct adaptive_gzip *gzip, size_t max_bytes,
				     struct slice *piece);
#endif
