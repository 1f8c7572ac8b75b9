/* Implements parse.h in two passes. The first one looks at every byte once, as it arrives, for the
 * end of the head and for forbidden bytes. The second one parses the complete head line by line. So
 * the result does not depend on how the bytes were split. */
#include "http/parse.h"
#include <assert.h>
#include <string.h>
#include "base/ascii.h"
#include "base/err.h"
#include "base/word.h"

/* RFC 9112 6.2 sets no limit; no real body has 2^60 bytes. */
#define LENGTH_MAX (UINT64_C(1) << 60)

/* One call's rules, and its result. */
struct head_reading {
	struct http_head *head;
	struct http_room room;
	int is_request, is_passing;
};

/* Returns how many bytes at the start of s belong to a token (RFC 9110 5.6.2). */
static size_t count_token_bytes(struct slice s)
{
	/* ASCII from NUL on, with NUL in place of every other character. */
	static const char token[256] = "\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0"
		"\0!\0#$%&'\0\0*+\0-.\0" "0123456789\0\0\0\0\0\0"
		"\0ABCDEFGHIJKLMNOPQRSTUVWXYZ\0\0\0^_`abcdefghijklmnopqrstuvwxyz\0|\0~";
	size_t n = 0;

	while (n < s.len && token[(unsigned char)s.data[n]])
		n++;
	return n;
}

int http_is_token(struct slice s)
{
	return s.len > 0 && count_token_bytes(s) == s.len;
}

/* Checks in[at]. ERR_INVALID for a control character, a bare CR or a bare LF. */
static int check_byte(const char *in, size_t at)
{
	unsigned char c = (unsigned char)in[at];
	int after_cr = at > 0 && in[at - 1] == '\r';

	if (after_cr != (c == '\n'))
		return ERR_INVALID;
	if ((c < ' ' && c != '\t' && c != '\r' && c != '\n') || c == 0x7f)
		return ERR_INVALID;
	return 0;
}

/* Returns the index of a byte in [at, n) before which there is no control character. */
static size_t skip_text(const char *in, size_t at, size_t n)
{
	for (; n - at > WORD_BYTES; at += WORD_BYTES) {
		uint64_t word = bytes_get_u64(in + at);
		uint64_t marks = word_mark_below(word, ' ') | word_mark_equal(word, 0x7f);

		if (marks)
			return at + word_first(marks);
	}
	return at;
}

/* Returns the length of the head with its empty line, or ERR_MORE, ERR_LIMIT, ERR_INVALID. */
static int find_end(struct slice in, size_t seen, size_t max)
{
	size_t n = in.len < max ? in.len : max;

	for (size_t i = seen; i < n; i++) {
		int err;

		if (i == 0 || in.data[i - 1] != '\r')
			i = skip_text(in.data, i, n);
		err = check_byte(in.data, i);
		if (err < 0)
			return err;
		if (in.data[i] == '\n' && i >= 3 && in.data[i - 2] == '\n')
			return (int)i + 1;
	}
	return n == max ? ERR_LIMIT : ERR_MORE;
}

/* Removes the next line and returns it without CRLF; an LF is known to follow every CR. */
static struct slice next_line(struct slice *rest)
{
	struct slice line = slice_cut(rest, '\r');

	assert(rest->len > 0 && rest->data[0] == '\n');
	rest->data++;
	rest->len--;
	return line;
}

/* Parses the version (RFC 9112 2.3). A higher minor version counts as 1 (9110 2.5). */
static int parse_version(struct slice text, int *minor)
{
	if (text.len != 8 || !slice_has_prefix(text, "HTTP/") || !ascii_is_digit(text.data[5]) ||
	    text.data[6] != '.' || !ascii_is_digit(text.data[7]))
		return ERR_INVALID;
	if (text.data[5] != '1')
		return ERR_UNSUPPORTED;
	*minor = text.data[7] > '0';
	return 0;
}

/* RFC 9112 3. */
static int parse_request_line(struct slice line, int is_passing, struct http_head *head)
{
	head->method = slice_cut(&line, ' ');
	head->target = slice_cut(&line, ' ');
	if (!http_is_token(head->method) || head->target.len == 0)
		return ERR_INVALID;
	for (size_t i = 0; i < head->target.len; i++) {
		unsigned char c = (unsigned char)head->target.data[i];

		if (c <= ' ' || (c > '~' && !is_passing))
			return ERR_INVALID;
	}
	return parse_version(line, &head->minor);
}

/* Parses RFC 9112 4. The blank before an empty reason may be missing, because many servers omit
 * it. */
static int parse_status_line(struct slice line, int is_passing, struct http_head *head)
{
	struct slice version = slice_cut(&line, ' ');
	struct slice digits = slice_cut(&line, ' ');
	uint64_t status;
	int err = parse_version(version, &head->minor);

	if (err < 0)
		return err;
	if (digits.len != 3 || slice_to_u64(digits, is_passing ? 999 : 599, &status) < 0 ||
	    status < 100)
		return ERR_INVALID;
	head->status = (int)status;
	head->reason = line;
	return 0;
}

/* Parses RFC 9112 5. A folded line begins with a blank, which is not a valid name. */
static int parse_header(struct slice line, const struct http_room *room, struct http_head *head)
{
	struct http_header *h;
	size_t colon = count_token_bytes(line);

	if (colon == 0 || colon == line.len || line.data[colon] != ':')
		return ERR_INVALID;
	if (head->header_count == room->headers_max)
		return ERR_LIMIT;
	h = &room->headers[head->header_count];
	h->name = (struct slice){ line.data, colon };
	h->value = slice_trim(slice_skip(line, colon + 1));
	head->header_count++;
	return 0;
}

int http_list_has(struct slice list, const char *token)
{
	while (list.len) {
		if (slice_is_nocase(slice_trim(slice_cut(&list, ',')), token))
			return 1;
	}
	return 0;
}

struct slice http_head_find(const struct http_head *head, const char *name)
{
	for (unsigned i = 0; i < head->header_count; i++) {
		if (slice_is_nocase(head->headers[i].name, name))
			return head->headers[i].value;
	}
	return (struct slice){ NULL, 0 };
}

int64_t http_head_accepts(const struct http_head *head, const char *type)
{
	for (unsigned i = 0; i < head->header_count; i++) {
		struct slice rest = head->headers[i].value;

		while (rest.len && slice_is_nocase(head->headers[i].name, "Accept")) {
			struct slice weight = slice_cut(&rest, ',');
			int64_t thousandths = 1000;

			if (!slice_is_nocase(slice_trim(slice_cut(&weight, ';')), type))
				continue;
			weight = slice_trim(weight);
			if (slice_has_prefix(weight, "q="))	/* a wrong one counts as absent */
				(void)slice_to_fixed(slice_after(weight, "q="), 3, &thousandths);
			return thousandths;
		}
	}
	return 0;
}

/* Accepts the same length twice (RFC 9112 6.3 rule 5), but refuses a list. */
static int read_length(struct slice value, struct http_head *head)
{
	uint64_t length;

	if (slice_to_u64(value, LENGTH_MAX, &length) < 0)
		return ERR_INVALID;
	if (head->has_length && head->content_length != length)
		return ERR_INVALID;
	head->has_length = 1;
	head->content_length = length;
	return 0;
}

/* Accepts "chunked" once, and only in HTTP/1.1 (RFC 9112 6.1). */
static int read_coding(struct slice value, struct http_head *head)
{
	if (head->chunked || head->minor == 0 || value.len == 0)
		return ERR_INVALID;
	if (!slice_is_nocase(value, "chunked"))
		return ERR_UNSUPPORTED;
	head->chunked = 1;
	return 0;
}

struct connection {
	int close;
	int keep_alive;
	int upgrade;
	struct slice protocol, expect;	/* the first Upgrade and Expect */
};

static void read_connection(struct slice value, struct connection *c)
{
	while (value.len) {
		struct slice option = slice_trim(slice_cut(&value, ','));

		c->close |= slice_is_nocase(option, "close");
		c->keep_alive |= slice_is_nocase(option, "keep-alive");
		c->upgrade |= slice_is_nocase(option, "upgrade");
	}
}

/* Reads a Content-Length or Transfer-Encoding that the strict rules refuse, in a response that a
 * proxy frames again: a field that a server has repeated or joined (RFC 9110 8.6), RFC 2616's
 * "identity", or chunks in HTTP/1.0. Returns 1 if it can have only one meaning. */
static int read_loose_framing(const struct http_header *h, struct http_head *head)
{
	struct slice rest = h->value;

	if (slice_is_nocase(h->name, "transfer-encoding")) {
		head->chunked |= slice_is_nocase(rest, "chunked");
		return slice_is_nocase(rest, head->chunked ? "chunked" : "identity");
	}
	do {
		if (read_length(slice_trim(slice_cut(&rest, ',')), head) < 0)
			return 0;
	} while (rest.len);
	return 1;
}

/* Reads the headers that concern the end of the message and the connection. */
static int read_headers(const struct head_reading *r, struct connection *c, int *hosts)
{
	struct http_head *head = r->head;

	for (unsigned i = 0; i < head->header_count; i++) {
		const struct http_header *h = &r->room.headers[i];
		int err = 0;

		if (slice_is_nocase(h->name, "content-length"))
			err = read_length(h->value, head);
		else if (slice_is_nocase(h->name, "transfer-encoding"))
			err = read_coding(h->value, head);
		else if (slice_is_nocase(h->name, "connection"))
			read_connection(h->value, c);
		else if (slice_is_nocase(h->name, "host"))
			++*hosts;
		else if (slice_is_nocase(h->name, "upgrade") && !c->protocol.data)
			c->protocol = h->value;
		else if (slice_is_nocase(h->name, "expect") && !c->expect.data)
			c->expect = h->value;
		if (err < 0 && (r->is_request || !r->is_passing || !read_loose_framing(h, head)))
			return err;
		c->close |= err < 0;
	}
	/* Both together may be an attempt to smuggle a request (RFC 9112 6.3 rule 3 allows
	 * refusing). */
	if (!head->chunked || !head->has_length)
		return 0;
	if (r->is_request || !r->is_passing)
		return ERR_INVALID;
	head->has_length = 0;
	head->content_length = 0;
	c->close = 1;
	return 0;
}

static int interpret_headers(const struct head_reading *r)
{
	struct http_head *head = r->head;
	struct connection c = { 0 };
	int hosts = 0;
	int err = read_headers(r, &c, &hosts);

	if (err < 0)
		return err;
	/* Exactly one Host (RFC 9112 3.2). */
	if (r->is_request && (hosts > 1 || (hosts == 0 && head->minor > 0)))
		return ERR_INVALID;
	head->keep_alive = !c.close && (head->minor > 0 || c.keep_alive);
	/* Not available to a 1.0 request (RFC 9110 7.8, 10.1.1). */
	if (head->minor == 0)
		return 0;
	if (c.upgrade)
		head->upgrade = c.protocol;
	head->expect_continue = http_list_has(c.expect, "100-continue");
	return 0;
}

static int parse_head(struct slice in, size_t seen, const struct head_reading *r)
{
	size_t skip = r->is_request && slice_has_prefix(in, "\r\n") ? 2 : 0;
	struct http_head *head = r->head;
	struct slice rest;
	int end, err;

	assert(seen <= in.len);
	end = find_end(in, seen, r->room.head_max);
	if (end < 0)
		return end;
	if ((size_t)end <= skip + 2)
		return ERR_INVALID;
	rest = (struct slice){ in.data + skip, (size_t)end - skip - 2 };
	/* Everything but the headers themselves, which are 2 KiB. */
	memset(head, 0, offsetof(struct http_head, headers));
	err = r->is_request ? parse_request_line(next_line(&rest), r->is_passing, head) :
		parse_status_line(next_line(&rest), r->is_passing, head);
	while (err == 0 && rest.len)
		err = parse_header(next_line(&rest), &r->room, head);
	if (err == 0)
		err = interpret_headers(r);
	return err < 0 ? err : end;
}

int http_parse_long_request(struct slice in, size_t seen, size_t head_max, struct http_head *head)
{
	return parse_head(in, seen, &(struct head_reading){ head,
		{ head->headers, HTTP_HEADERS_MAX, head_max }, 1, 0 });
}

int http_parse_request(struct slice in, size_t seen, struct http_head *head)
{
	return http_parse_long_request(in, seen, HTTP_HEAD_MAX, head);
}

int http_parse_response(struct slice in, size_t seen, struct http_head *head)
{
	return parse_head(in, seen, &(struct head_reading){ head,
		{ head->headers, HTTP_HEADERS_MAX, HTTP_HEAD_MAX }, 0, 0 });
}

int http_parse_passing_request(struct slice in, size_t seen, const struct http_room *room,
			       struct http_head *head)
{
	return parse_head(in, seen, &(struct head_reading){ head, *room, 1, 1 });
}

int http_parse_passing_response(struct slice in, const struct http_room *room,
				struct http_head *head)
{
	return parse_head(in, 0, &(struct head_reading){ head, *room, 0, 1 });
}

static enum http_body_kind sized_body(const struct http_head *head, enum http_body_kind other)
{
	if (head->chunked)
		return HTTP_BODY_CHUNKED;
	if (!head->has_length)
		return other;
	return head->content_length > 0 ? HTTP_BODY_LENGTH : HTTP_BODY_NONE;
}

enum http_body_kind http_request_body(const struct http_head *head)
{
	return sized_body(head, HTTP_BODY_NONE);
}

enum http_body_kind http_response_body(const struct http_head *head, struct slice method)
{
	if (slice_is(method, "HEAD") || head->status < 200 || head->status == 204 ||
	    head->status == 304)
		return HTTP_BODY_NONE;
	return sized_body(head, HTTP_BODY_CLOSE);
}
