/* http1.h - reads HTTP/1 into the messages and pieces of stream.h, and writes them. Pure.
 *
 * The sender's framing never passes. The writers make Host, Content-Length, Transfer-Encoding and
 * each chunk's size from what the reader has understood. So the receiver cannot find another end of
 * the message than the reader did (request smuggling, RFC 9112 11.2).
 *
 * A request with folded lines, bare LF, blanks before a colon, or both a length and chunks is
 * refused, because a proxy in front of lb could find another end of it. In a response, the reader
 * repairs folded lines, bare LF, control bytes in a value, a line without a colon, surplus blanks,
 * both a length and chunks, chunks in HTTP/1.0, repeated framing headers and the coding "identity".
 */
#ifndef SB_APPLETS_LB_HTTP_HTTP1_H
#define SB_APPLETS_LB_HTTP_HTTP1_H
#include "http/chunk.h"
#include "applets/lb/http/stream.h"

/* The storage that the returned pieces point to, valid until the next read. All readers of a thread
 * can share it. */
struct http1_scratch {
	struct http_message head, trailers;
	struct buf bytes;
	/* this and the next field are private; not on the stack, to avoid zeroing them */
	struct http_head parsed;
	struct http_header headers[MESSAGE_FIELDS_MAX];
};

/* A message on its way in. Zero it at first, and call http1_done at the end. */
struct http1_reader {
	struct http_body body;
	struct buf trailers; /* private */
	uint8_t is_done; /* read-only: the last piece has been returned */
	uint8_t keeps_alive; /* read-only: the sender allows another message on the connection */
};

void http1_scratch_init(struct http1_scratch *s);
void http1_scratch_done(struct http1_scratch *s);
void http1_done(struct http1_reader *r);

/* Reads a head into s->head, and prepares r for its body. Returns the head's length, or an error of
 * http_parse_request with the limits of message.h. HTTP_TARGET is as it was sent, and
 * HTTP_AUTHORITY is not set. */
[[nodiscard]] int http1_read_request(struct http1_reader *r, struct slice in, size_t seen,
				     struct http1_scratch *s);
/* Works like http1_read_request, for a response. Repairs lines that end in a bare LF, as from CGI
 * scripts, folded lines, and blanks before a colon (RFC 9112 2.2, 5.1, 5.2). is_head: the request's
 * method was HEAD. */
[[nodiscard]] int http1_read_response(struct http1_reader *r, struct slice in, int is_head,
				      struct http1_scratch *s);
/* Makes all further bytes a body that ends with the connection. */
void http1_read_tunnel(struct http1_reader *r);
/* Removes the body's bytes from the front of *in, and sets data, is_last and trailers of the piece.
 * The data is in the input if no copy is needed. 0, or ERR_INVALID. */
[[nodiscard]] int http1_read_body(struct http1_reader *r, struct slice *in, struct http1_scratch *s,
				  struct http_piece *piece);

/* Appends a request's head. Returns true if the body needs chunks. */
bool http1_write_request(const struct http_message *m, struct buf *out);
/* Appends a response's head. connection: the value of that header, or NULL. */
void http1_write_response(const struct http_message *m, int is_chunked, const char *connection,
			  struct buf *out);
/* Returns the bytes to send: the content of `out`, followed by the piece's body. The result points
 * into `out`, or into the piece if no copy is needed. Trailers are written only with chunked
 * encoding. */
struct slice http1_write_body(const struct http_piece *piece, int is_chunked, struct buf *out);
#endif
