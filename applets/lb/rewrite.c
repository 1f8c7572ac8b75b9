/* Implements rewrite.h. This runs for every request: headers that stay are copied in runs, straight
 * from the received bytes. */
#include "applets/lb/rewrite.h"
#include "base/ascii.h"

#define ADD(out, literal) buf_add(out, literal, sizeof(literal) - 1)

enum field_class {
	CLASS_END_TO_END,
	CLASS_OURS,		/* hop-by-hop (RFC 9110 7.6.1), or written by lb */
	CLASS_CONNECTION,
	CLASS_FOR,
	CLASS_CLAIM,		/* says something about the client: only proxies may send it */
};

#define FIELD(name, class) { sizeof(name) - 1, CLASS_##class, name }
static const struct {
	uint8_t len, class;
	char name[18];
} fields[] = {
	FIELD("te", OURS), FIELD("host", OURS), FIELD("proxy", OURS), FIELD("upgrade", OURS),
	FIELD("forwarded", CLAIM), FIELD("x-real-ip", CLAIM), FIELD("connection", CONNECTION),
	FIELD("keep-alive", OURS), FIELD("x-request-id", CLAIM), FIELD("content-length", OURS),
	FIELD("x-forwarded-for", FOR), FIELD("proxy-connection", OURS),
	FIELD("transfer-encoding", OURS),
};

/* Compares as CGI servers do, for which "X_Real.IP" is "X-Real-IP". */
static int is_like_field(const char *name, const char *known, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if ((name[i] | 0x20) != known[i] && (known[i] != '-' || ascii_is_alnum(name[i])))
			return 0;
	return 1;
}

static enum field_class classify_field(struct slice name)
{
	for (size_t i = 0; i < sizeof(fields) / sizeof(*fields) && fields[i].len <= name.len; i++)
		if (fields[i].len == name.len && is_like_field(name.data, fields[i].name, name.len))
			return fields[i].class;
	return name.len > 12 && is_like_field(name.data, "x-forwarded-", 12) ? CLASS_CLAIM :
		CLASS_END_TO_END;
}

/* Returns a bit for each header that a Connection header names. */
static uint64_t find_named_fields(const struct http_head *head, struct slice list)
{
	uint64_t named = 0;

	_Static_assert(HTTP_HEADERS_MAX <= 64, "one bit for each header");
	for (int n = 0; list.len && n < HTTP_HEADERS_MAX; n++) {
		struct slice token = slice_trim(slice_cut(&list, ','));

		for (unsigned i = 0; i < head->header_count; i++)
			if (head->headers[i].name.len == token.len &&
			    slice_same_nocase(head->headers[i].name.data, token.data, token.len))
				named |= UINT64_C(1) << i;
	}
	return named;
}

/* Appends the headers that stay, each with the CRLF before it. */
static void copy_kept_fields(const struct http_head *head, int with_claims, struct buf *out)
{
	const char *run = NULL;
	uint64_t dropped = 0;

	for (unsigned i = 0; i < head->header_count; i++) {
		enum field_class class = classify_field(head->headers[i].name);

		if (class == CLASS_CONNECTION)
			dropped |= find_named_fields(head, head->headers[i].value);
		if (class != CLASS_END_TO_END && !(class == CLASS_CLAIM && with_claims))
			dropped |= UINT64_C(1) << i;
	}
	for (unsigned i = 0; i < head->header_count; i++) {
		const struct http_header *h = &head->headers[i];
		const char *end = h->value.len ? h->value.data + h->value.len :
			h->name.data + h->name.len + 1;

		if (dropped >> i & 1)
			continue;
		run = run ? run : h->name.data - 2;
		if (i + 1 == head->header_count || dropped >> i & 2) {
			buf_add(out, run, (size_t)(end - run));
			run = NULL;
		}
	}
}

static void add_field(struct buf *out, const char *start, struct slice value)
{
	buf_add_str(out, start);
	buf_add_slice(out, value);
}

static void add_framing(const struct http_head *head, int is_chunked, struct buf *out)
{
	if (is_chunked) {
		ADD(out, "\r\nTransfer-Encoding: chunked");
	} else if (head->has_length) {
		ADD(out, "\r\nContent-Length: ");
		buf_add_u64(out, head->content_length);
	}
}

/* ---- requests ---- */

/* Finds "..", also with percent-encoding, between the separators that some server accepts. */
static int has_parent_segment(struct slice path)
{
	int dots = 0;	/* of the segment so far; above 2: it is another segment */

	for (size_t i = 0; i < path.len; i++) {
		char c = path.data[i];

		if (c == '%' && i + 2 < path.len) {
			struct slice code = { path.data + i + 1, 2 };

			c = slice_is_nocase(code, "2e") ? '.' :
			    slice_is_nocase(code, "2f") || slice_is_nocase(code, "5c") ? '/' : c;
			i += c == '%' ? 0 : 2;
		}
		if (c != '/' && c != '\\' && c != ';')
			dots += c == '.' ? 1 : 3;
		else if (dots == 2)
			return 1;
		else
			dots = 0;
	}
	return dots == 2;
}

static int read_authority(struct lb_asked *a)
{
	struct slice port = a->authority;
	int is_literal = slice_has_prefix(port, "[");
	size_t n = is_literal ? slice_find(port, ']') + 1 : slice_find(port, ':');

	if (n > port.len || n > sizeof(a->lower))
		return ERR_INVALID;
	for (size_t i = 0; i < n; i++) {
		char c = port.data[i];

		if (!ascii_is_alnum(c) && c != '.' && !strchr(is_literal ? "[:]" : "-_", c))
			return ERR_INVALID;
		a->lower[i] = ascii_lower(c);
	}
	for (size_t i = n; i < port.len; i++)
		if (i == n ? port.data[i] != ':' : i > n + 5 || !ascii_is_digit(port.data[i]))
			return ERR_INVALID;
	a->question.host = (struct slice){ a->lower, n - (n && a->lower[n - 1] == '.') };
	return 0;
}

int rewrite_read_target(const struct http_head *head, struct lb_asked *a)
{
	struct slice rest = head->target;

	if (slice_is_nocase(head->method, "CONNECT"))
		return ERR_UNSUPPORTED;
	a->question.head = head;
	a->question.prefix_len = 0;
	a->authority = http_head_find(head, "host");
	if (rest.data[0] != '/' && !(slice_is(rest, "*") && slice_is(head->method, "OPTIONS"))) {
		struct slice scheme = slice_cut(&rest, ':');
		size_t n = 2;

		if ((!slice_is_nocase(scheme, "http") && !slice_is_nocase(scheme, "https")) ||
		    !slice_has_prefix(rest, "//"))
			return ERR_INVALID;
		while (n < rest.len && rest.data[n] != '/' && rest.data[n] != '?')
			n++;
		a->authority = (struct slice){ rest.data + 2, n - 2 };
		rest = slice_skip(rest, n);
	}
	a->target = rest;
	a->question.path = (struct slice){ rest.data, slice_find(rest, '?') };
	if (has_parent_segment(a->question.path) || slice_find(rest, '#') < rest.len ||
	    (head->minor && !a->authority.len))
		return ERR_INVALID;
	return read_authority(a);
}

int rewrite_is_upgrade(const struct http_head *head)
{
	/* With HTTP/2 in the tunnel, the client's next requests would bypass the routes. It has
	 * several names: h2c, h2, HTTP/2.0. */
	return head->upgrade.len && slice_find(head->upgrade, '2') == head->upgrade.len &&
	       http_request_body(head) == HTTP_BODY_NONE;
}

int rewrite_is_idempotent(struct slice method)
{
	static const char names[][8] = { "GET", "HEAD", "OPTIONS", "PUT", "DELETE", "TRACE" };

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (slice_is(method, names[i]))
			return 1;
	return 0;
}

uint64_t rewrite_read_cookie(const struct http_head *head, const char *name)
{
	struct slice rest = http_head_find(head, "cookie");
	uint64_t id;

	while (rest.len) {
		struct slice value = slice_trim(slice_cut(&rest, ';'));

		if (slice_is(slice_cut(&value, '='), name) &&
		    slice_to_u64(value, UINT64_MAX, &id) == 0)
			return id;
	}
	return 0;
}

/* Appends what lb knows about the client, unless a trusted proxy has already said it. */
static void add_claims(const struct lb_asked *a, const struct origin *from, int is_trusted,
		       char *id, struct buf *out)
{
	const struct http_head *head = a->question.head;
	struct slice its_id = is_trusted ? http_head_find(head, "x-request-id") : SLICE("");

	ADD(out, "\r\nX-Forwarded-For: ");
	for (unsigned i = 0; is_trusted && i < head->header_count; i++)
		if (slice_is_nocase(head->headers[i].name, "x-forwarded-for")) {
			buf_add_slice(out, head->headers[i].value);
			ADD(out, ", ");
		}
	origin_add_address(from, 0, out);
	if (!is_trusted || !http_head_find(head, "x-forwarded-proto").len)
		buf_add_str(out, a->question.at.kind == LB_HTTPS ? "\r\nX-Forwarded-Proto: https" :
			    "\r\nX-Forwarded-Proto: http");
	if (!is_trusted || !http_head_find(head, "x-forwarded-host").len)
		add_field(out, "\r\nX-Forwarded-Host: ", a->authority);
	if (!its_id.len) {
		add_field(out, "\r\nX-Request-Id: ", slice_of(id));
	} else if (its_id.len <= REWRITE_ID_MAX && http_is_token(its_id)) {
		memcpy(id, its_id.data, its_id.len);
		id[its_id.len] = '\0';
	}
}

void rewrite_request(const struct lb_asked *a, const struct lb_route *route,
		     const struct origin *from, char id[REWRITE_ID_MAX + 1], struct buf *out)
{
	const struct http_head *head = a->question.head;
	size_t stripped = route->set.strip_path > 0 ? a->question.prefix_len : 0;
	int is_trusted = route->trust.count && route_network(&route->trust, origin_source(from));

	buf_add(out, head->method.data, head->method.len + 1);
	if (stripped == a->question.path.len || (stripped && a->target.data[stripped] != '/'))
		buf_add_char(out, '/');
	buf_add_slice(out, slice_skip(a->target, stripped));
	add_field(out, a->authority.len ? " HTTP/1.1\r\nHost: " : " HTTP/1.0", a->authority);
	copy_kept_fields(head, is_trusted, out);
	add_framing(head, head->chunked, out);
	if (rewrite_is_upgrade(head))
		add_field(out, "\r\nConnection: upgrade\r\nUpgrade: ", head->upgrade);
	else if (http_list_has(http_head_find(head, "te"), "trailers"))
		ADD(out, "\r\nConnection: TE\r\nTE: trailers");
	if (stripped)
		add_field(out,
			  "\r\nX-Forwarded-Prefix: ", (struct slice){ a->target.data, stripped });
	add_claims(a, from, is_trusted, id, out);
	ADD(out, "\r\n\r\n");
}

/* ---- responses and bodies ---- */

int rewrite_parse_response(struct slice in, struct buf *copy, struct http_head *head)
{
	struct slice rest = in, line = SLICE("status");
	int n = http_parse_response(in, 0, head);

	if (n != ERR_INVALID)
		return n;
	buf_reset(copy);
	while (line.len) {
		line = slice_cut(&rest, '\n');
		if (!rest.data)
			return in.len < HTTP_HEAD_MAX && slice_has_prefix(in, "HTTP/") ? ERR_MORE
										       : n;
		line.len -= line.len && line.data[line.len - 1] == '\r';
		buf_add_slice(copy, line);
		ADD(copy, "\r\n");
	}
	return http_parse_response(buf_slice(copy), 0, head) < 0 ? n : (int)(in.len - rest.len);
}

void rewrite_response(const struct http_head *head, const struct lb_answer *how, struct buf *out)
{
	char line[] = "HTTP/1.1 000 ";

	for (int i = 11, n = head->status; n; i--, n /= 10)
		line[i] = (char)('0' + n % 10);
	ADD(out, line);
	buf_add_slice(out, head->reason);
	copy_kept_fields(head, 1, out);
	if (head->status >= 200 && head->status != 204)		/* RFC 9110 8.6 */
		add_framing(head, how->is_chunked, out);
	if (head->status == 101)
		add_field(out, "\r\nConnection: upgrade\r\nUpgrade: ", head->upgrade);
	else if (how->connection)
		add_field(out, "\r\nConnection: ", slice_of(how->connection));
	if (how->cookie)
		buf_printf(out, "\r\nSet-Cookie: %s=%llu; Path=/; HttpOnly; SameSite=Lax%s",
			   how->cookie, (unsigned long long)how->backend,
			   how->is_secure ? "; Secure" : "");
	ADD(out, "\r\n\r\n");
}

void rewrite_body_init(struct lb_body *b, enum http_body_kind kind, uint64_t length)
{
	http_body_init(&b->reader, kind, length);
	buf_init(&b->trailers, HTTP_TRAILER_MAX);
	b->is_chunked = kind == HTTP_BODY_CHUNKED;
	b->is_done = kind == HTTP_BODY_NONE;
	b->bytes = 0;
}

/* Appends the last chunk, and the trailers that cannot change the message (RFC 9110 6.5.1). */
static int add_trailers(struct slice rest, struct buf *out)
{
	ADD(out, "0\r\n");
	while (rest.len > 2) {
		struct slice line = slice_cut(&rest, '\n'), value = line;
		struct slice name = slice_cut(&value, ':');

		if (!http_is_token(name))
			return ERR_INVALID;
		if (classify_field(name) == CLASS_END_TO_END)
			buf_add(out, line.data, line.len + 1);
	}
	ADD(out, "\r\n");
	return 0;
}

int rewrite_body(struct lb_body *b, struct slice *in, struct buf *out, struct slice *send)
{
	while (!b->is_done && in->len) {
		struct slice piece;
		size_t used, trailer;
		int got = http_body_read(&b->reader, *in, &used, &piece);

		if (got < ERR_MORE)
			return ERR_INVALID;
		*in = slice_skip(*in, used);
		b->bytes += piece.len;
		b->is_done = b->reader.kind != HTTP_BODY_CLOSE && http_body_may_end(&b->reader);
		if (!b->is_chunked && !out->len && (b->is_done || !in->len)) {
			*send = piece;
			return 0;
		}
		if (!b->is_chunked) {
			buf_add_slice(out, piece);
			continue;
		}
		http_chunk_add(out, piece);
		trailer = http_body_trailer_len(&b->reader) - b->trailers.len;
		buf_add(&b->trailers, in->data - trailer, trailer);
		if (b->is_done && add_trailers(buf_slice(&b->trailers), out) < 0)
			return ERR_INVALID;
	}
	*send = buf_slice(out);
	return out->failed ? ERR_INVALID : 0;
}
