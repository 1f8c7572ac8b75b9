/* Implements http1.h. This runs for every request, so it avoids printf. */
#include "applets/lb/http/http1.h"
#include "base/err.h"
#include "base/word.h"
#include "http/write.h"

#define ADD(out, literal) buf_add(out, literal, sizeof(literal) - 1)

void http1_scratch_init(struct http1_scratch *s)
{
	message_init(&s->head);
	message_init(&s->trailers);
	buf_init(&s->bytes, MESSAGE_BYTES_MAX);
}

void http1_scratch_done(struct http1_scratch *s)
{
	message_done(&s->head);
	message_done(&s->trailers);
	buf_done(&s->bytes);
}

void http1_done(struct http1_reader *r)
{
	if (r->trailers.data)
		buf_done(&r->trailers);
}

static void expect_http1_body(struct http1_reader *r, enum http_body_kind kind, uint64_t length)
{
	http1_done(r);
	http_body_init(&r->body, kind, length);
	r->body.allows_blanks = 1;
	buf_init(&r->trailers, HTTP_TRAILER_MAX);
	r->is_done = kind == HTTP_BODY_NONE;
}

void http1_read_tunnel(struct http1_reader *r)
{
	expect_http1_body(r, HTTP_BODY_CLOSE, 0);
}

static void take_parsed_head(struct http1_reader *r, enum http_body_kind kind,
			     struct http1_scratch *s)
{
	const struct http_head *head = &s->parsed;
	struct http_message *m = &s->head;

	message_reset(m);
	for (unsigned i = 0; i < head->header_count; i++)
		message_add(m, s->headers[i].name, s->headers[i].value);
	message_set_part(m, HTTP_METHOD, head->method);
	message_set_part(m, HTTP_TARGET, head->target);
	message_set_part(m, HTTP_REASON, head->reason);
	message_set_part(m, HTTP_UPGRADE, head->upgrade);
	m->status = (uint16_t)head->status;
	m->version = (uint8_t)(10 + head->minor);
	m->has_body = kind != HTTP_BODY_NONE;
	m->has_length = (uint8_t)head->has_length;
	m->length = head->content_length;
	m->ends_connection = kind == HTTP_BODY_CLOSE;
	r->keeps_alive = head->keep_alive && kind != HTTP_BODY_CLOSE;
	expect_http1_body(r, kind, head->content_length);
}

int http1_read_request(struct http1_reader *r, struct slice in, size_t seen,
		       struct http1_scratch *s)
{
	struct http_room room = { s->headers, MESSAGE_FIELDS_MAX, MESSAGE_HEAD_MAX };
	int n = http_parse_passing_request(in, seen, &room, &s->parsed);

	if (n > 0)
		take_parsed_head(r, http_request_body(&s->parsed), s);
	return n;
}

/* Appends a reason or a field's value, with blanks for control bytes (RFC 9110 5.5). */
static void add_without_controls(struct buf *copy, struct slice text)
{
	for (size_t i = 0; i < text.len; i++) {
		const unsigned char c = (unsigned char)text.data[i];

		buf_add_char(copy, c < ' ' || c == 0x7f ? ' ' : (char)c);
	}
}

/* Copies a response's head with regular lines. Returns the original's length, or an error. */
static int repair_response_head(struct slice in, struct buf *copy)
{
	struct slice rest = { in.data, in.len < MESSAGE_HEAD_MAX ? in.len : MESSAGE_HEAD_MAX };

	buf_reset(copy);
	if (!slice_has_prefix(in, "HTTP/"))
		return ERR_INVALID;
	for (int number = 0;; number++) {
		struct slice line = slice_cut(&rest, '\n');
		size_t colon, end;

		if (!rest.data)
			return in.len < MESSAGE_HEAD_MAX ? ERR_MORE : ERR_LIMIT;
		line.len -= line.len && line.data[line.len - 1] == '\r';
		colon = end = slice_find(line, ':');
		if (number > 1 && line.len && (line.data[0] == ' ' || line.data[0] == '\t')) {
			copy->len -= 2;
			ADD(copy, " ");
			line = slice_trim(line);
			colon = end = 0;
		} else if (!line.len) {
			ADD(copy, "\r\n");
			return (int)(rest.data - in.data);
		} else if (!number && slice_find(line, ' ') < line.len) {
			buf_add_slice(copy, slice_cut(&line, ' '));
			ADD(copy, " ");
			line = slice_trim(line);
			colon = end = 0;
		} else if (colon == line.len) {
			/* The malformed line may have been the body's length, so close the
			 * connection after this response. */
			ADD(copy, "Connection: close,\r\n");
			continue;
		}
		while (end && (line.data[end - 1] == ' ' || line.data[end - 1] == '\t'))
			end--;
		buf_add(copy, line.data, end);
		add_without_controls(copy, slice_skip(line, colon));
		ADD(copy, "\r\n");
	}
}

int http1_read_response(struct http1_reader *r, struct slice in, int is_head,
			struct http1_scratch *s)
{
	struct http_room room = { s->headers, MESSAGE_FIELDS_MAX, MESSAGE_HEAD_MAX };
	int n = http_parse_passing_response(in, &room, &s->parsed), is_repaired = n == ERR_INVALID;
	enum http_body_kind kind;

	if (is_repaired)
		n = repair_response_head(in, &s->bytes);
	if (n < 0)
		return n;
	if (is_repaired && http_parse_passing_response(buf_slice(&s->bytes), &room, &s->parsed) < 0)
		return ERR_INVALID;
	kind = http_response_body(&s->parsed, is_head ? SLICE("HEAD") : SLICE(""));
	take_parsed_head(r, s->parsed.status == 101 ? HTTP_BODY_CLOSE : kind, s);
	r->body.allows_bare_lf = 1;
	return n;
}

/* rest: whole lines, and the empty one. */
static int read_trailer_lines(struct slice rest, struct http_message *m)
{
	message_reset(m);
	while (rest.len > 2) {
		struct slice value = slice_cut(&rest, '\n'), name = slice_cut(&value, ':');

		if (!http_is_token(name))
			return ERR_INVALID;
		message_add(m, name, slice_trim(value));
	}
	return 0;
}

int http1_read_body(struct http1_reader *r, struct slice *in, struct http1_scratch *s,
		    struct http_piece *piece)
{
	buf_reset(&s->bytes);
	piece->data = SLICE("");
	piece->trailers = NULL;
	while (!r->is_done && in->len) {
		struct slice data;
		size_t used, trailer;

		if (http_body_read(&r->body, *in, &used, &data) < ERR_MORE)
			return ERR_INVALID;
		*in = slice_skip(*in, used);
		r->is_done = r->body.kind != HTTP_BODY_CLOSE && http_body_may_end(&r->body);
		if (data.len && piece->data.len) {
			if (!s->bytes.len)
				buf_add_slice(&s->bytes, piece->data);
			buf_add_slice(&s->bytes, data);
			piece->data = buf_slice(&s->bytes);
		} else if (data.len) {
			piece->data = data;
		}
		trailer = http_body_trailer_len(&r->body) - r->trailers.len;
		buf_add(&r->trailers, in->data - trailer, trailer);
	}
	piece->is_last = r->is_done;
	if (!r->is_done || r->trailers.len <= 2)
		return s->bytes.failed ? ERR_INVALID : 0;
	piece->trailers = &s->trailers;
	return read_trailer_lines(buf_slice(&r->trailers), &s->trailers);
}

/* Appends the fields, each with the CRLF before it. */
static void write_http1_fields(const struct http_message *m, struct buf *out)
{
	/* always enough: a field's record is longer than its line */
	char *to = buf_reserve(out, m->bytes.len);

	for (struct http_field f = { 0 }; to && message_next(m, &f);) {
		*to++ = '\r';
		*to++ = '\n';
		word_copy(to, f.name.data, f.name.len);
		to += f.name.len;
		*to++ = ':';
		if (f.value.len)
			*to++ = ' ';
		word_copy(to, f.value.data, f.value.len);
		to += f.value.len;
		out->len = (size_t)(to - out->data);
	}
}

static void write_http1_framing(const struct http_message *m, int is_chunked, struct buf *out)
{
	if (is_chunked) {
		ADD(out, "\r\nTransfer-Encoding: chunked");
	} else if (m->has_length) {
		ADD(out, "\r\nContent-Length: ");
		buf_add_u64(out, m->length);
	}
}

static void write_http1_upgrade(const struct http_message *m, struct buf *out)
{
	ADD(out, "\r\nConnection: upgrade\r\nUpgrade: ");
	buf_add_slice(out, message_part(m, HTTP_UPGRADE));
}

bool http1_write_request(const struct http_message *m, struct buf *out)
{
	struct slice authority = message_part(m, HTTP_AUTHORITY);
	bool is_chunked = m->has_body && !m->has_length;

	buf_add_slice(out, message_part(m, HTTP_METHOD));
	ADD(out, " ");
	buf_add_slice(out, message_part(m, HTTP_TARGET));
	buf_add_str(out, authority.len ? " HTTP/1.1\r\nHost: " : " HTTP/1.0");
	buf_add_slice(out, authority);
	write_http1_framing(m, is_chunked, out);
	if (message_part(m, HTTP_UPGRADE).len)
		write_http1_upgrade(m, out);
	else if (m->wants_trailers)
		ADD(out, "\r\nConnection: TE\r\nTE: trailers");
	write_http1_fields(m, out);
	ADD(out, "\r\n\r\n");
	return is_chunked;
}

void http1_write_response(const struct http_message *m, int is_chunked, const char *connection,
			  struct buf *out)
{
	char line[] = "HTTP/1.1 000 ";

	for (int i = 11, n = m->status; n; i--, n /= 10)
		line[i] = (char)('0' + n % 10);
	ADD(out, line);
	if (m->version == 10 || m->version == 11)
		buf_add_slice(out, message_part(m, HTTP_REASON));
	else
		buf_add_str(out, http_reason(m->status));
	write_http1_fields(m, out);
	if (m->status >= 200 && m->status != 204) /* RFC 9110 8.6 */
		write_http1_framing(m, is_chunked, out);
	if (m->status == 101) {
		write_http1_upgrade(m, out);
	} else if (connection) {
		ADD(out, "\r\nConnection: ");
		buf_add_str(out, connection);
	}
	ADD(out, "\r\n\r\n");
}

struct slice http1_write_body(const struct http_piece *piece, int is_chunked, struct buf *out)
{
	if (!is_chunked && !out->len)
		return piece->data;
	if (!is_chunked) {
		buf_add_slice(out, piece->data);
		return buf_slice(out);
	}
	http_chunk_add(out, piece->data);
	if (piece->is_last) {
		ADD(out, "0");
		if (piece->trailers)
			write_http1_fields(piece->trailers, out);
		ADD(out, "\r\n\r\n");
	}
	return buf_slice(out);
}
