/* Gives the input to each of lb's parsers. What lb sends on must be exactly one message with the
 * same body, however the input was split. */
#include "applets/lb/foreign.h"
#include "applets/lb/report.h"
#include "applets/lb/rewrite.h"
#include "applets/lb/vrrp.h"
#include "applets/spec/keyring.h"
#include "applets/spec/labelled.h"
#include "codec/json.h"
#include "fuzz.h"

static void fuzz_forwarded_body(struct slice in, const struct http_head *head, struct buf *out)
{
	enum http_body_kind kind = head->status ? http_response_body(head, SLICE("GET")) :
						  http_request_body(head);
	size_t start = out->len, step = in.len % 7 ? in.len % 7 : in.len, len = 0;
	struct http_body again;
	struct lb_body body;
	struct slice send;
	int err = 0;

	rewrite_body_init(&body, kind, head->content_length);
	while (in.len && !body.is_done && err == 0) {
		struct slice piece = { in.data, step < in.len ? step : in.len };

		in = slice_skip(in, piece.len);
		err = rewrite_body(&body, &piece, out, &send);
	}
	buf_done(&body.trailers);
	if (err < 0 || !body.is_done)
		return;
	http_body_init(&again, kind, head->content_length);
	fuzz_require(http_body_collect(&again, out, start, &len, SIZE_MAX) == 0);
	fuzz_require(len == body.bytes && out->len == start + len);
}

static void fuzz_forwarded(struct slice in, const struct lb_router *router, struct buf *copy,
			   struct buf *out)
{
	struct lb_asked asked = { .question.at.port = 80 };
	struct origin from = { .size = 4 };
	char id[REWRITE_ID_MAX + 1] = "id";
	struct http_head head, sent;
	int n = rewrite_parse_response(in, copy, &head), m;

	if (n > 0 && head.status > 204) {
		rewrite_response(&head, &(struct lb_answer){ .is_chunked = head.chunked }, out);
		m = http_parse_response(buf_slice(out), 0, &sent);
	} else {
		const struct lb_pool *pool;

		n = http_parse_request(in, 0, &head);
		if (n < 0 || rewrite_read_target(&head, &asked) < 0)
			return;
		pool = router_find(router, &asked.question);
		(void)rewrite_read_cookie(&head, "s");
		rewrite_request(&asked, pool ? pool->route : &route_default, &from, id, out);
		m = http_parse_request(buf_slice(out), 0, &sent);
	}
	if (m == ERR_LIMIT)
		return;
	fuzz_require(m == (int)out->len && sent.chunked == head.chunked &&
		     sent.content_length == head.content_length);
	fuzz_forwarded_body(slice_skip(in, (size_t)n), &head, out);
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct vrrp vrrp = { .to = VRRP_GROUP, .id = 1, .priority = 9, .interval_cs = 1 };
	struct slice in = { (const char *)data, size };
	uint8_t packet[VRRP_BYTES];
	struct lb_router router;
	const struct json *line;
	struct arena a;
	struct buf out, copy;

	arena_init(&a);
	router_init(&router);
	buf_init(&out, 1 << 24);
	fuzz_route_settings(in, &a, &router);
	report_stats(&router, &(struct lb_totals){ 0 }, &out);
	for (struct slice rest = buf_slice(&out); rest.len;)
		fuzz_require(json_parse(&a, slice_cut(&rest, '\n'), &line, NULL) == 0);
	buf_reset(&out);
	buf_init(&copy, 1 << 24);
	fuzz_forwarded(in, &router, &copy, &out);
	buf_done(&copy);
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
