/* Implements adaptive_gzip.h. A socket takes some MB at once and then blocks, so a single piece's
 * time says nothing about the link. */
#include "applets/lib/engine/images/adaptive_gzip.h"
#include <assert.h>
#include "base/err.h"
#include "codec/gzip.h"

enum { CREDIT_MAX_US = 160000 }; /* enough for about 4 MB */

void adaptive_gzip_init(struct adaptive_gzip *q)
{
	*q = (struct adaptive_gzip){ .credit_us = CREDIT_MAX_US };
	buf_init(&q->piece, (size_t)2 * ADAPTIVE_GZIP_PIECE_MAX);
}

void adaptive_gzip_done(struct adaptive_gzip *q)
{
	gzip_free(q->gzip);
	if (q->reader)
		gzip_reader_free(q->reader);
	buf_done(&q->piece);
}

bool adaptive_gzip_piece(struct adaptive_gzip *q, struct slice *piece)
{
	assert(piece->len && piece->len <= ADAPTIVE_GZIP_PIECE_MAX);
	if (q->credit_us <= 0)
		return false;
	if (!q->gzip)
		q->gzip = gzip_new(GZIP_THOROUGH);
	buf_reset(&q->piece);
	gzip_feed(q->gzip, *piece, 0, &q->piece);
	assert(!q->piece.failed);
	*piece = buf_slice(&q->piece);
	return true;
}

void adaptive_gzip_note_sent(struct adaptive_gzip *q, size_t size_bytes, uint64_t used_us,
			     uint64_t took_us)
{
	q->credit_us +=
		(int64_t)took_us - (int64_t)(used_us + size_bytes / ADAPTIVE_GZIP_LINK_BYTES_US);
	if (q->credit_us > CREDIT_MAX_US)
		q->credit_us = CREDIT_MAX_US;
	if (q->credit_us < -CREDIT_MAX_US)
		q->credit_us = -CREDIT_MAX_US;
}

int adaptive_gzip_undo(struct adaptive_gzip *q, size_t max_bytes, struct slice *piece)
{
	struct slice rest = *piece;

	if (!q->reader)
		q->reader = gzip_reader_new();
	buf_reset(&q->piece);
	char *out = buf_reserve(&q->piece, ADAPTIVE_GZIP_PIECE_MAX + 1);
	const int n = gzip_reader_next(q->reader, &rest, out, ADAPTIVE_GZIP_PIECE_MAX + 1);

	if (n < 0 || n > ADAPTIVE_GZIP_PIECE_MAX || (size_t)n > max_bytes || rest.len)
		return ERR_CORRUPT;
	*piece = (struct slice){ out, (size_t)n };
	return 0;
}
