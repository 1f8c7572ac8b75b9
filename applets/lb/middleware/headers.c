/* Implements headers.h. A response that depends on a request's header says so in Vary, also if
 * that header is missing: a cache must not give it to other clients.
 *
 * docs/reference/middlewares.md says which responses are compressed. */
#include "applets/lb/middleware/headers.h"
#include "applets/lb/middleware/notes.h"
#include "codec/gzip.h"

enum { COMPRESS_MIN = 1024 };

static bool has_list_token(const struct http_message *m, const char *name, const char *token)
{
	for (struct http_field f = { 0 }; message_next(m, &f);)
		if (slice_is_nocase(f.name, name) && http_list_has(f.value, token))
			return true;
	return false;
}

static void add_vary(struct http_message *head, const char *name)
{
	if (!has_list_token(head, "vary", name) && !has_list_token(head, "vary", "*"))
		message_add(head, SLICE("Vary"), slice_of(name));
}

static void apply_field_lines(const struct strings *lines, struct http_message *m)
{
	for (uint32_t i = 0; i < lines->count; i++) {
		struct slice value = slice_of(lines->items[i]), name = slice_cut(&value, ':');

		if (!m->status && slice_is_nocase(name, "host"))
			message_set_part(m, HTTP_AUTHORITY, slice_trim(value));
		else
			rewrite_set_field(m, name, slice_trim(value));
	}
}

static enum lb_reason set_route_headers(const struct lb_exchange *x, const struct lb_route *route,
					struct http_message *request)
{
	const struct strings *files = &route->rules.header_secrets;

	apply_field_lines(&route->set.request_header, request);
	for (uint32_t i = 0; i < files->count; i++) {
		struct slice line = slice_of(route->set.request_header_secret.items[i]);
		const char *value =
			map_get(x->caller.host->header_values, slice_of(files->items[i]));

		if (!value)
			return LB_UNPROTECTED;
		rewrite_set_field(request, slice_cut(&line, ':'), slice_of(value));
	}
	return LB_FINE;
}

void headers_request(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->route;

	x->has_late_headers = (uint8_t)x->pool->has_guests;
	x->has_route_headers = !x->has_late_headers && (route->set.request_header.count ||
							route->rules.header_secrets.count);
	x->guest_rank = route->guest_rank;
	if (x->has_route_headers && set_route_headers(x, route, &x->request))
		exchange_refuse(x, LB_UNPROTECTED);
}

enum lb_reason headers_attempt(struct lb_exchange *x, struct http_message *copy)
{
	const struct lb_route *own = x->backend->member->route, *first = x->pool->route;

	return set_route_headers(x, own->guest_rank == first->guest_rank ? first : own, copy);
}

/* ---- CORS ---- */

static bool has_origin_list(const struct lb_settings *s)
{
	return s->cors_origin.count || s->cors_origin_regex.count;
}

static bool has_cors(const struct lb_settings *s)
{
	return has_origin_list(s) || s->cors_method.count || s->cors_header.count ||
	       s->cors_expose.count || s->cors_credentials > 0 || s->cors_max_age.given;
}

/* Returns the value for Access-Control-Allow-Origin; empty if the origin is not allowed. With "*"
 * it is never the origin itself, or each site could use the user's cookies. */
static struct slice allow_origin(const struct lb_route *route, struct slice origin)
{
	const struct lb_patterns *patterns = &route->rules.origins;

	for (uint32_t i = 0; i < route->set.cors_origin.count; i++)
		if (slice_is_nocase(origin, route->set.cors_origin.items[i]))
			return origin;
	for (uint32_t i = 0; origin.len && i < patterns->count; i++)
		if (pattern_matches(patterns->items[i].pattern, origin) > 0)
			return origin;
	return strings_have(&route->set.cors_origin, "*") ? SLICE("*") : SLICE("");
}

/* If the list has "*", sends `asked` instead, because browsers treat "*" as a literal name in a
 * request with credentials. */
static void set_name_list(struct lb_exchange *x, struct http_message *head, const char *field,
			  const struct strings *names, struct slice asked)
{
	struct buf *list = &x->caller.host->scratch;

	buf_reset(list);
	for (uint32_t i = 0; i < names->count; i++) {
		buf_add_str(list, i ? ", " : "");
		buf_add_str(list, names->items[i]);
	}
	if (list->len)
		rewrite_set_field(head, slice_of(field),
				  asked.len && strings_have(names, "*") ? asked : buf_slice(list));
}

void headers_preflight(struct lb_exchange *x)
{
	static const char *usual[] = { "GET", "HEAD", "POST" };
	const struct lb_settings *s = &x->pool->route->set;
	const struct http_message *request = &x->request;
	struct buf *seconds = &x->caller.host->scratch;
	struct http_message *head;
	struct slice method;

	if (!has_cors(s) || !slice_is(message_part(request, HTTP_METHOD), "OPTIONS"))
		return;
	method = message_find(request, "access-control-request-method");
	if (!method.len || !message_find(request, "origin").len)
		return;
	head = exchange_new_answer(x, 204);
	set_name_list(x, head, "Access-Control-Allow-Methods",
		      s->cors_method.count ? &s->cors_method : &(struct strings){ usual, 3 },
		      method);
	set_name_list(x, head, "Access-Control-Allow-Headers", &s->cors_header,
		      message_find(request, "access-control-request-headers"));
	buf_reset(seconds);
	buf_add_i64(seconds, s->cors_max_age.value);
	if (s->cors_max_age.given)
		message_add(head, SLICE("Access-Control-Max-Age"), buf_slice(seconds));
	add_vary(head, "Access-Control-Request-Method");
	add_vary(head, "Access-Control-Request-Headers");
	exchange_answer(x, head, SLICE(""));
}

void headers_response(struct lb_exchange *x, struct http_message *head)
{
	const struct lb_settings *s = &x->pool->route->set;
	const struct lb_notes *n = x->notes;

	if (has_origin_list(s)) {
		message_remove(head, SLICE("access-control-allow-origin"));
		add_vary(head, "Origin");
	}
	notes_add_fields(x, head);
	if (!has_origin_list(s) || (n && n->is_origin_allowed)) {
		if (s->cors_credentials > 0)
			rewrite_set_field(head, SLICE("Access-Control-Allow-Credentials"),
					  SLICE("true"));
		set_name_list(x, head, "Access-Control-Expose-Headers", &s->cors_expose, SLICE(""));
	}
	if (s->hsts && x->is_secure) /* RFC 6797 7.2 */
		rewrite_set_field(head, SLICE("Strict-Transport-Security"), slice_of(s->hsts));
	apply_field_lines(&s->response_header, head);
}

/* ---- gzip ---- */

/* RFC 9110 12.5.3. */
static bool is_gzip_accepted(const struct http_message *request)
{
	int by_name = -1, by_star = 0;

	for (struct http_field f = { 0 }; message_next(request, &f);)
		while (slice_is_nocase(f.name, "accept-encoding") && f.value.len) {
			struct slice weight = slice_cut(&f.value, ',');
			struct slice name = slice_trim(slice_cut(&weight, ';'));
			int64_t q = 1;

			if (slice_is_nocase(slice_trim(slice_cut(&weight, '=')), "q") &&
			    slice_to_fixed(slice_trim(weight), 3, &q) < 0)
				q = 0;
			if (slice_is_nocase(name, "gzip") || slice_is_nocase(name, "x-gzip"))
				by_name = q > 0;
			else if (slice_is(name, "*"))
				by_star = q > 0;
		}
	return by_name < 0 ? by_star : by_name;
}

void headers_note_request(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->route;
	struct slice origin = SLICE("");

	if (route->set.compress > 0 && is_gzip_accepted(&x->request))
		notes_of(x)->takes_gzip = 1;
	if (has_origin_list(&route->set))
		origin = allow_origin(route, message_find(&x->request, "origin"));
	if (!origin.len)
		return;
	notes_of(x)->is_origin_allowed = 1;
	message_add(&notes_of(x)->fields, SLICE("Access-Control-Allow-Origin"), origin);
	notes_count(x);
}

/* A '*' in a listed type stands for any text. */
static bool is_listed_type(const struct strings *types, struct slice type)
{
	for (uint32_t i = 0; i < types->count; i++) {
		struct slice end = slice_of(types->items[i]), start = slice_cut(&end, '*');

		if ((end.data ? type.len >= start.len + end.len : type.len == start.len) &&
		    slice_same_nocase(type.data, start.data, start.len) &&
		    slice_same_nocase(type.data + type.len - end.len, end.data, end.len))
			return true;
	}
	return false;
}

static bool is_compressible(const struct lb_settings *s, const struct http_message *head)
{
	static const char *texts[] = {
		"text/*",	    "application/*json", "application/*xml", "application/*script",
		"application/wasm", "application/*yaml", "image/svg+xml",    "image/x-icon",
		"font/otf",	    "font/ttf",
	};
	static const char *streams[] = { "text/event-stream", "application/grpc*" };
	const struct strings usual = { texts, sizeof(texts) / sizeof(*texts) };
	struct slice rest = message_find(head, "content-type");
	struct slice type = slice_trim(slice_cut(&rest, ';'));

	return type.len && !is_listed_type(&(struct strings){ streams, 2 }, type) &&
	       is_listed_type(s->compress_type.count ? &s->compress_type : &usual, type) &&
	       !is_listed_type(&s->compress_except, type) &&
	       !message_find(head, "content-encoding").len &&
	       !has_list_token(head, "cache-control", "no-transform");
}

/* Returns true if a header field (a range or a digest) refers to the uncompressed bytes. */
static bool has_byte_field(const struct http_message *head)
{
	return message_find(head, "content-range").len || message_find(head, "content-md5").len ||
	       message_find(head, "content-digest").len || message_find(head, "repr-digest").len;
}

/* Makes the ETag weak. A strong ETag promises identical bytes, on which later range requests would
 * rely. */
static void weaken_tag(struct lb_exchange *x, struct http_message *head)
{
	struct slice tag = message_find(head, "etag");
	struct buf *weak = &x->caller.host->scratch;

	if (!tag.len || slice_has_prefix(tag, "W/"))
		return;
	buf_reset(weak);
	buf_add_str(weak, "W/");
	buf_add_slice(weak, tag);
	if (head->status != 304 || has_list_token(&x->request, "if-none-match", buf_str(weak)))
		rewrite_set_field(head, SLICE("ETag"), buf_slice(weak));
}

static void begin_compression(struct lb_exchange *x, const struct http_piece *piece)
{
	const struct lb_settings *s = &x->pool->route->set;
	uint64_t min = s->compress_min.given ? (uint64_t)s->compress_min.value : COMPRESS_MIN;
	struct http_message *head = piece->head;
	struct lb_notes *n = x->notes;

	if (head->status != 304 && !is_compressible(s, head))
		return;
	add_vary(head, "Accept-Encoding");
	if (head->status == 304)
		weaken_tag(x, head);
	if (!n || !n->takes_gzip || !head->has_body || head->status < 200 || head->status == 206 ||
	    has_byte_field(head) || (head->has_length && head->length < min) ||
	    (piece->is_last && piece->data.len < min) ||
	    x->caller.host->compressions == HEADERS_GZIPS_MAX)
		return;
	weaken_tag(x, head);
	message_remove(head, SLICE("accept-ranges"));
	message_add(head, SLICE("Content-Encoding"), SLICE("gzip"));
	head->has_length = 0;
	n->gzip = gzip_new(GZIP_QUICK);
	x->caller.host->compressions++;
	notes_count(x);
}

void headers_compress_body(struct lb_exchange *x, struct http_piece *piece)
{
	struct buf *packed = &x->caller.host->packed;
	const struct lb_notes *n = x->notes;

	if (piece->head && x->pool->route->set.compress > 0 && piece->head->version)
		begin_compression(x, piece);
	if (!n || !n->gzip)
		return;
	buf_reset(packed);
	gzip_feed(n->gzip, piece->data, piece->is_last, packed);
	piece->data = buf_slice(packed);
}
