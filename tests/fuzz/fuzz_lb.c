/* Gives the input to each of lb's parsers. What lb sends on must be exactly one message with the
 * same body, however the input was split. */
#include "applets/lb/report/foreign.h"
#include "applets/lb/report/report.h"
#include "applets/lb/exchange/rewrite.h"
#include "applets/lb/float/vrrp.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/guest_route.h"
#include "applets/lib/routes/keyring.h"
#include "applets/lib/routes/labelled.h"
#include "codec/json.h"
#include "fuzz.h"
#include "applets/lb/http/http1.h"

static void fuzz_forwarded_body(struct slice in, struct http1_reader *reader, int is_chunked,
				struct http1_scratch *scratch, struct buf *out)
{
	size_t start = out->len, step = in.len % 7 ? in.len % 7 : in.len, len = 0, bytes = 0;
	enum http_body_kind kind = reader->body.kind;
	struct http_body again;
	int err = 0;

	http_body_init(&again, kind, scratch->head.length);
	while (in.len && !reader->is_done && err == 0) {
		struct slice part = { in.data, step < in.len ? step : in.len };
		struct http_piece piece = { 0 };

		in = slice_skip(in, part.len);
		err = http1_read_body(reader, &part, scratch, &piece);
		bytes += piece.data.len;
		if (piece.trailers)
			(void)rewrite_fields(piece.trailers, 0);
		(void)http1_write_body(&piece, is_chunked, out);	/* out is not empty */
	}
	if (err < 0 || !reader->is_done)
		return;
	err = http_body_collect(&again, out, start, &len, SIZE_MAX);
	fuzz_require(err == ERR_LIMIT || (err == 0 && len == bytes && out->len == start + len));
}

/* Returns 1 if the request passes. */
static int fuzz_rewritten_request(struct http_message *m, const struct lb_router *router,
				  struct buf *out)
{
	struct lb_question q = { .request = m, .at.port = 80 };
	char id[REWRITE_ID_MAX + 1] = "id", host[ROUTE_HOST_MAX];
	int n = rewrite_read_target(m, host), is_trusted = m->bytes.len % 2;

	if (n < 0)
		return 0;
	q.host = (struct slice){ host, (size_t)n };
	q.path = rewrite_path(m);
	(void)router_find(router, &q);
	(void)rewrite_read_cookie(m, "s");
	(void)rewrite_fields(m, is_trusted);
	rewrite_add_claims(m, &(struct origin){ .size = 4 }, 0, is_trusted, id, out);
	if (q.prefix_len)
		rewrite_strip_path(m, q.prefix_len);
	buf_reset(out);
	return !m->bytes.failed;
}

static void fuzz_forwarded(struct slice in, const struct lb_router *router, struct buf *out)
{
	struct http1_reader reader = { 0 }, next = { 0 };
	struct http1_scratch got, sent;
	int n, m = ERR_LIMIT, is_chunked;

	http1_scratch_init(&got);
	http1_scratch_init(&sent);
	n = http1_read_response(&reader, in, 0, &got);
	if (n < 0)
		n = http1_read_request(&reader, in, 0, &got);
	is_chunked = reader.body.kind == HTTP_BODY_CHUNKED;
	if (n > 0 && got.head.status > 204) {
		(void)rewrite_fields(&got.head, 1);
		http1_write_response(&got.head, is_chunked, NULL, out);
		m = http1_read_response(&next, buf_slice(out), 0, &sent);
	} else if (n > 0 && !got.head.status && fuzz_rewritten_request(&got.head, router, out)) {
		fuzz_require(http1_write_request(&got.head, out) == is_chunked);
		m = http1_read_request(&next, buf_slice(out), 0, &sent);
	}
	if (m != ERR_LIMIT) {
		fuzz_require(m == (int)out->len && next.body.kind == reader.body.kind &&
			     sent.head.length == got.head.length);
		fuzz_forwarded_body(slice_skip(in, (size_t)n), &reader, is_chunked, &got, out);
	}
	http1_done(&reader);
	http1_scratch_done(&got);
	http1_scratch_done(&sent);
}

static void fuzz_proxy_header(struct slice in, struct buf *out)
{
	struct origin first = { 0 }, second = { 0 };
	int n = origin_parse(in, &first);

	for (int version = 1; n > 0 && version <= 2; version++) {
		fuzz_require(origin_parse((struct slice){ in.data, (size_t)n - 1 }, &second) ==
			     ERR_MORE);
		buf_reset(out);
		origin_build(&first, version, out);
		fuzz_require(origin_parse(buf_slice(out), &second) == (int)out->len);
		fuzz_require(memcmp(&first, &second, offsetof(struct origin, size) + 1) == 0);
	}
}

/* Reads the input as a file of routes, or else as lines of labels. */
static void fuzz_route_settings(struct slice in, struct arena *a, struct lb_router *router)
{
	struct service_spec spec = { .name = "s" };
	struct lb_route *route;
	struct strings texts;

	for (struct slice rest = in; rest.len && spec.labels.count < 50;) {
		struct slice value = slice_cut(&rest, '\n'), key = slice_cut(&value, '=');

		spec.labels = labels_with(a, &spec.labels, arena_str(a, key), arena_str(a, value));
	}
	if (route_read_file(a, "f", in, &texts, NULL) < 0)
		(void)labelled_routes(a, &spec, &texts, NULL);
	texts = strings_with(a, &texts, "path=/a\nstrip-path=true\ntrust=0.0.0.0/0\n");
	for (uint32_t i = 0; i < texts.count; i++) {
		fuzz_require(route_parse(texts.items[i], &route, NULL) == 0);
		router_add(router, "", route);
	}
	router_settle(router);
}

/* Reads the input as the swarm's defaults, and makes each route a guest of the first. */
static void fuzz_swarm_settings(struct slice in, struct arena *a, const struct lb_router *router)
{
	const struct lb_route *owner = NULL;
	struct lb_route *route;
	const char *text;

	if (defaults_parse(a, arena_str(a, in), &text, NULL) == 0 && text) {
		fuzz_require(route_parse(text, &route, NULL) == 0 && !route->rules.is_used);
		route_free(route);
	}
	for (struct map_entry *e = map_first(&router->members); e; e = map_next(e)) {
		const struct lb_route *guest = ((struct lb_member *)e->value)->route;

		owner = owner ? owner : guest;
		fuzz_require(guest_route_overlaps(guest, owner) ==
			     guest_route_overlaps(owner, guest));
		text = guest_route_adapt(a, guest, owner, &(struct strings){ 0 });
		if (!text || route_parse(text, &route, NULL) < 0)
			continue;
		fuzz_require(route->rules.protection ||
			     (!owner->rules.protection && !guest->rules.protection));
		route_free(route);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrrp vrrp = { .to = VRRP_GROUP, .id = 1, .priority = 9, .interval_cs = 1 };
	struct slice in = { (const char *)data, size };
	uint8_t packet[VRRP_OUT_MAX];
	struct lb_router router;
	const struct json *line;
	struct arena a;
	struct buf out;

	arena_init(&a);
	router_init(&router);
	buf_init(&out, 1 << 24);
	fuzz_route_settings(in, &a, &router);
	fuzz_swarm_settings(in, &a, &router);
	report_stats(&router, &(struct lb_totals){ 0 }, &out);
	for (struct slice rest = buf_slice(&out); rest.len;)
		fuzz_require(json_parse(&a, slice_cut(&rest, '\n'), &line, NULL) == 0);
	buf_reset(&out);
	fuzz_forwarded(in, &router, &out);
	fuzz_proxy_header(in, &out);
	foreign_haproxy(&router, &a, &out);
	foreign_nginx(&router, &a, &out);
	(void)keyring_find(in, "a", &out);
	fuzz_require(!vrrp_step(&vrrp, 1, in, 1, packet));
	buf_done(&out);
	router_done(&router);
	arena_done(&a);
	return 0;
}
