/* message.h - the head of a request or a response, the same for every version of HTTP. Pure.
 *
 * A proxy reads HTTP/1 (http1.h) or HTTP/2 (http2.h) into this form, changes it, and writes it in
 * either version. A message owns its bytes: records in one buffer, which only grows.
 *
 *   parts[HTTP_METHOD]        parts[HTTP_AUTHORITY]: a part may point into any record
 *         |                           |
 *         v                           v
 *   +---+---+-----+ +---+----+------+-------------+ +---+---+--------+-----+
 *   | 0 | 3 | GET | | 4 | 11 | Host | example.org | | 6 | 3 | Accept | a/b | ...
 *   +---+---+-----+ +---+----+------+-------------+ +---+---+--------+-----+
 *    not a field      |    `- length of the value
 *                     `- length of the name; 0 once the field is dropped
 *
 * How the body ends is not in the fields but in has_body, has_length and length. Writers take it
 * only from there; drop the fields that concern one connection before you write a message.
 *
 * A slice of a message is valid until the next function that adds bytes, but may be an argument of
 * that function. Names and values are not checked here: they must not have CR, LF or NUL.
 */
#ifndef SB_APPLETS_LB_HTTP_MESSAGE_H
#define SB_APPLETS_LB_HTTP_MESSAGE_H
#include "base/buf.h"

enum {
	/* the limit for a received head; Kerberos tickets and SSO cookies reach 48 KB */
	MESSAGE_HEAD_MAX = 64 << 10,
	/* the limit for a received head; a page with a Link header for each resource has about
	 * 100 */
	MESSAGE_FIELDS_MAX = 256,
	/* the limit including all changes; beyond it, bytes.failed is set */
	MESSAGE_BYTES_MAX = 4 * MESSAGE_HEAD_MAX,
};

enum http_part {
	HTTP_METHOD,
	HTTP_AUTHORITY, /* the host as it was sent, with its port */
	HTTP_TARGET, /* path and query */
	HTTP_REASON,
	HTTP_UPGRADE, /* the protocol that a request asks for, or that 101 switches to */
	HTTP_PARTS,
};

/* The position of a part's text (such as the method or the target) in the message. A copy of this
 * struct stays valid when the part is set again. */
struct message_place {
	uint32_t at, len;
};

struct http_message {
	struct buf bytes;
	struct message_place parts[HTTP_PARTS]; /* read-only for callers */
	uint64_t length; /* Content-Length, if has_length; after HEAD and in 304 without a body */
	uint16_t status; /* the response's status, or 0 for a request or trailers */
	uint8_t version; /* as received: 10, 11 or 20 */
	uint8_t has_body, has_length;
	uint8_t wants_trailers; /* a request with "TE: trailers" */
	uint8_t ends_connection; /* a response after which HTTP/1 closes, so it needs no chunks */
};

/* An iterator over a message's header fields. A zeroed iterator is before the first field. */
struct http_field {
	struct slice name, value;
	uint32_t at, next; /* private */
};

void message_init(struct http_message *m);
void message_done(struct http_message *m);
/* Empties the message, and keeps its memory. */
void message_reset(struct http_message *m);
/* Exchanges two messages, which moves no bytes. */
void message_swap(struct http_message *a, struct http_message *b);

static inline struct slice message_part(const struct http_message *m, enum http_part part)
{
	if (!m->parts[part].len)
		return SLICE("");
	return (struct slice){ m->bytes.data + m->parts[part].at, m->parts[part].len };
}

static inline struct slice message_text_at(const struct http_message *m, struct message_place p)
{
	return p.len ? (struct slice){ m->bytes.data + p.at, p.len } : SLICE("");
}

/* Sets a part to both texts, one after the other. */
void message_join_part(struct http_message *m, enum http_part part, struct slice first,
		       struct slice second);
void message_set_part(struct http_message *m, enum http_part part, struct slice text);

/* Moves f to the next field. Returns false at the end. Fields may be added and dropped
 * meanwhile. */
bool message_next(const struct http_message *m, struct http_field *f);
/* Returns the value of the first field with that name, in any case; (NULL, 0) without one. */
struct slice message_find(const struct http_message *m, const char *name);
/* Appends a field; name must not be empty. */
void message_add(struct http_message *m, struct slice name, struct slice value);
/* Drops one field, or all with that name. Their slices stay valid. */
void message_drop(struct http_message *m, const struct http_field *f);
void message_remove(struct http_message *m, struct slice name);
#endif
