/* squeeze.h - compresses pieces of layers between two nodes, while their link is the limit. Pure.
 *
 * The compressed pieces form one gzip stream without an end; the others pass it by. A connection
 * begins with compression, so that the layers of a usual release shrink on any link. After a few
 * MB, it compresses only for as long as it has waited for the link, so a slow processor loses
 * little.
 */
#ifndef SB_DOCKER_SQUEEZE_H
#define SB_DOCKER_SQUEEZE_H
#include <stdbool.h>
#include "base/buf.h"

enum {
	SQUEEZE_PIECE_MAX = 128 << 10, /* before compression; both ends must agree */
	SQUEEZE_LINK_BYTES_US = 32, /* above this rate, the receiver is the likelier limit */
};

/* One end of a connection. All fields are private. */
struct squeeze {
	struct gzip *gzip;
	struct gzip_reader *reader;
	struct buf piece;
	int64_t credit_us; /* the time left for compression, or the debt */
};

void squeeze_init(struct squeeze *q);
void squeeze_done(struct squeeze *q);
/* Returns true if it has replaced *piece by its compressed form, which must then be sent, and is
 * valid until the next call. */
bool squeeze_piece(struct squeeze *q, struct slice *piece);
/* Notes any piece's size on the link, the CPU time of squeeze_piece, and the send's time. */
void squeeze_note_sent(struct squeeze *q, size_t size_bytes, uint64_t used_us, uint64_t took_us);
/* Replaces a compressed piece by its content, valid as above. 0, or ERR_CORRUPT: it is damaged, or
 * has more than SQUEEZE_PIECE_MAX or max_bytes. */
int squeeze_undo(struct squeeze *q, size_t max_bytes, struct slice *piece);
#endif
