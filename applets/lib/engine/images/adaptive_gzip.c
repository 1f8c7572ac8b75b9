/* Implements adaptive_gzip.h. A socket accepts some MB at once and then blocks, so the time to send
 * a single piece says nothing about the link. The times are therefore summed up in credit_us. */
#include "applets/lib/engine/images/adaptive_gzip.h"
#include <assert.h>
#include "base/err.h"
#include "codec/gzip.h"

enum { CREDIT_MAX_US = 160000 }; /* enough for about 4 MB */

void adaptive_gzip_init(struct adaptive_gzip *gzip)
{
	*gzip = (struct adaptive_gzip){ .credit_us = CREDIT_MAX_US };
	buf_init(&gzip->piece, (size_t)2 * ADAPTIVE_GZIP_PIECE_MAX);
}

void adaptive_gzip_done(struct adaptive_gzip *gzip)
{
	gzip_free(gzip->gzip);
	if (gzip->reader)
		gzip_reader_free(gzip->reader);
	buf_done(&gzip->piece);
}

bool adaptive_gzip_piece(struct adaptive_gzip *gzip, struct slice *piece)
{
	assert(piece->len && piece->len <= ADAPTIVE_GZIP_PIECE_MAX);
	if (gzip->credit_us <= 0)
		return false;
	if (!gzip->gzip)
		gzip->gzip = gzip_new(GZIP_THOROUGH);
	buf_reset(&gzip->piece);
	gzip_feed(gzip->gzip, *piece, 0, &gzip->piece);
	assert(!gzip->piece.failed);
	*piece = buf_slice(&gzip->piece);
	return true;
}

void adaptive_gzip_note_sent(struct adaptive_gzip *gzip, size_t size_bytes, uint64_t used_us,
			     uint64_t took_us)
{
	gzip->credit_us +=
		(int64_t)took_us - (int64_t)(used_us + size_bytes / ADAPTIVE_GZIP_LINK_BYTES_US);
	if (gzip->credit_us > CREDIT_MAX_US)
		gzip->credit_us = CREDIT_MAX_US;
	if (gzip->credit_us < -CREDIT_MAX_US)
		gzip->credit_us = -CREDIT_MAX_US;
}

int adaptive_gzip_undo(struct adaptive_gzip *gzip, size_t max_bytes, struct slice *piece)
{
	struct slice rest = *piece;

	if (!gzip->reader)
		gzip->reader = gzip_reader_new();
	buf_reset(&gzip->piece);
	char *out = buf_reserve(&gzip->piece, ADAPTIVE_GZIP_PIECE_MAX + 1);
	const int n = gzip_reader_next(gzip->reader, &rest, out, ADAPTIVE_GZIP_PIECE_MAX + 1);

	if (n < 0 || n > ADAPTIVE_GZIP_PIECE_MAX || (size_t)n > max_bytes || rest.len)
		return ERR_CORRUPT;
	*piece = (struct slice){ out, (size_t)n };
	return 0;
}
