/* chunk.h - chunked transfer coding, and a reader for all kinds of bodies. Pure.
 *
 * RFC 9112 7.1. Skips chunk extensions and trailers, up to a limit (7.1.1 and 7.1.2 allow that).
 */
#ifndef SB_HTTP_CHUNK_H
#define SB_HTTP_CHUNK_H
#include <stddef.h>
#include <stdint.h>
#include "base/buf.h"
#include "base/slice.h"
#include "http/parse.h"

enum {
	HTTP_CHUNK_LINE_MAX = 256,	/* one size line with its extensions */
	HTTP_TRAILER_MAX = 8192,	/* all trailers together: half of HTTP_HEAD_MAX */
};

/* Holds no pointers. */
struct http_body {
	int allows_blanks;	/* the caller may set it: blanks may end a size line */
	int allows_bare_lf;	/* likewise: a line may end without its CR */
	enum http_body_kind kind;	/* private, as are the following */
	int state;		/* state of the chunk reader */
	uint32_t line_len;	/* bytes read of the current size line, or of the trailers */
	uint64_t left;		/* bytes left of the body or chunk */
};

/* Prepares to read a body. length counts for HTTP_BODY_LENGTH only. */
void http_body_init(struct http_body *b, enum http_body_kind kind, uint64_t length);

/*
 * Reads the next bytes from `in`. *used: the number of bytes consumed. *piece: body bytes within
 * `in`, not empty exactly when 1 is returned. Call again with the bytes after *used:
 *	1		a piece
 *	0		the body is complete; the bytes after *used belong to the next message
 *	ERR_MORE	all of `in` is used
 *	ERR_INVALID	a bad chunk size, a missing CRLF, a forbidden byte
 *	ERR_LIMIT	HTTP_CHUNK_LINE_MAX, HTTP_TRAILER_MAX, or a size of 2^60 or more
 * After an error, close the connection. Never returns 0 for HTTP_BODY_CLOSE.
 */
int http_body_read(struct http_body *b, struct slice in, size_t *used, struct slice *piece);

/*
 * Decodes a body in place. `in` contains a head of `start` bytes, *body_len bytes of decoded body,
 * then bytes as received. Decodes those and increases *body_len. After 0, the rest of `in` belongs
 * to the next message; after ERR_MORE, `in` has no rest.
 * 0, ERR_MORE, ERR_INVALID, ERR_LIMIT as above; ERR_FULL if the body exceeds max.
 */
int http_body_collect(struct http_body *b, struct buf *in, size_t start, size_t *body_len,
		      size_t max);

/* After a piece: returns how many bytes of its chunk follow; 0 in a body without chunks. */
uint64_t http_body_chunk_left(const struct http_body *b);

/* Returns 1 if the body may end here with the end of the connection. */
int http_body_may_end(const struct http_body *b);

/* Returns how many of the consumed bytes are trailers, with the empty line after them. */
size_t http_body_trailer_len(const struct http_body *b);

/* Appends one chunk. Writes nothing for an empty piece, which would end the body. */
void http_chunk_add(struct buf *out, struct slice piece);
/* Appends the last chunk, without trailers. */
void http_chunk_end(struct buf *out);
#endif
