/* Implements squeeze.h. A socket takes some MB at once and then blocks, so a single piece's time
 * says nothing about the link. */
#include "applets/lib/engine/images/squeeze.h"
#include <assert.h>
#include "base/err.h"
#include "codec/gzip.h"

enum { CREDIT_MAX_US = 160000 }; /* enough for about 4 MB */

void squeeze_init(struct squeeze *q)
{
	*q = (struct squeeze){ .credit_us = CREDIT_MAX_US };
	buf_init(&q->piece, (size_t)2 * SQUEEZE_PIECE_MAX);
}

void squeeze_done(struct squeeze *q)
{
	gzip_free(q->gzip);
	if (q->reader)
		gzip_reader_free(q->reader);
	buf_done(&q->piece);
}

bool squeeze_piece(struct squeeze *q, struct slice *piece)
{
	assert(piece->len && piece->len <= SQUEEZE_PIECE_MAX);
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

void squeeze_note_sent(struct squeeze *q, size_t size_bytes, uint64_t used_us, uint64_t took_us)
{
	q->credit_us += (int64_t)took_us - (int64_t)(used_us + size_bytes / SQUEEZE_LINK_BYTES_US);
	if (q->credit_us > CREDIT_MAX_US)
		q->credit_us = CREDIT_MAX_US;
	if (q->credit_us < -CREDIT_MAX_US)
		q->credit_us = -CREDIT_MAX_US;
}

int squeeze_undo(struct squeeze *q, size_t max_bytes, struct slice *piece)
{
	struct slice rest = *piece;

	if (!q->reader)
		q->reader = gzip_reader_new();
	buf_reset(&q->piece);
	char *out = buf_reserve(&q->piece, SQUEEZE_PIECE_MAX + 1);
	const int n = gzip_reader_next(q->reader, &rest, out, SQUEEZE_PIECE_MAX + 1);

	if (n < 0 || n > SQUEEZE_PIECE_MAX || (size_t)n > max_bytes || rest.len)
		return ERR_CORRUPT;
	*piece = (struct slice){ out, (size_t)n };
	return 0;
}
