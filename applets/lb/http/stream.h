/* stream.h - one request and its response on a connection of any version of HTTP. Pure.
 *
 * A proxy reads pieces from one stream and writes them to another. In each direction:
 *
 *   [interim head]...  head  [data]...  is_last [trailers]       one piece may have all of these
 *
 * The owner reads one side only while the other side is not STREAM_BLOCKED, which is all the flow
 * control that it needs. After a head with the status 101, each direction has further data and
 * another is_last: those of the tunnel.
 *
 * This folder turns HTTP/1 and HTTP/2 into such streams. It calls no other folder of lb.
 */
#ifndef SB_APPLETS_LB_HTTP_STREAM_H
#define SB_APPLETS_LB_HTTP_STREAM_H
#include "applets/lb/http/message.h"

/* A piece of a request or response: any of its head, body data and end. The reader may change and
 * swap the messages. The content is valid until the next read of any stream. */
struct http_piece {
	struct http_message *head; /* or NULL */
	struct slice data;
	int is_last;
	struct http_message *trailers; /* with is_last; or NULL */
};

/* The bits of a stream's state. */
enum {
	STREAM_BLOCKED = 1 << 0, /* written bytes have not been sent yet */
	STREAM_BROKEN = 1 << 1, /* the peer takes no further bytes */
	STREAM_CONNECTED = 1 << 2, /* a server has accepted the connection */
	STREAM_SENT = 1 << 3, /* a server may have acted on the request */
	STREAM_REUSED = 1 << 4, /* the connection had a request before this one */
	/* HTTP/2: the server may still refuse the request without processing it */
	STREAM_SHARED = 1 << 5,
};

/* How the owner leaves a stream. */
enum stream_end {
	STREAM_DONE, /* the response is complete */
	STREAM_PRIVATE, /* like STREAM_DONE, but only the same client may reuse the connection */
	STREAM_ABORT, /* the peer must not take half a message for a whole one */
};

struct http_stream {
	const struct http_stream_kind *kind;
	/* Set by the owner. Announces bytes or a change of state, and must not use the stream. */
	void (*wake)(void *owner);
	void *owner;
	int has_moved; /* set when buffered bytes have been sent; the owner clears it */
};

struct http_stream_kind {
	/* Returns 1 with a piece, which may be empty; 0: wait for `wake`. ERR_INVALID: a malformed
	 * message. ERR_DENIED: the TLS handshake has failed. ERR_UNAVAILABLE: the peer has left. */
	int (*read)(struct http_stream *s, struct http_piece *piece);
	/* Takes the whole piece, also if the stream is blocked or broken. */
	void (*write)(struct http_stream *s, const struct http_piece *piece);
	unsigned (*state)(struct http_stream *s);
	/* The owner's last call. */
	void (*end)(struct http_stream *s, enum stream_end how);
	/* Returns 1 if a client has closed its side: it has left, or only reads. May be NULL. */
	int (*has_hung_up)(struct http_stream *s);
};
#endif
