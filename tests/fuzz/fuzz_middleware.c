/* The input is a route's text, an empty line, and a request; or, without a valid route, an
 * expression, a text and a replacement, one on each line. The request passes all middlewares to a
 * backend that answers with the request's own fields. What lb sends must be a valid head. */
#include "applets/lb/middleware/middleware.h"
#include "applets/lb/middleware/passwords.h"
#include "applets/lb/middleware/rate.h"
#include "fuzz.h"
#include "applets/lb/http/http1.h"

static struct http1_scratch answer;
static int has_answered;

static int read_fuzzed_stream(struct http_stream *s, struct http_piece *piece)
{
	(void)s;
	*piece = (struct http_piece){ .is_last = 1 };
	return 1;
}

static int read_fuzzed_answer(struct http_stream *s, struct http_piece *piece)
{
	(void)s;
	*piece = (struct http_piece){ &answer.head, SLICE("body"), 1, NULL };
	return !has_answered++;
}

static void write_fuzzed_stream(struct http_stream *s, const struct http_piece *piece)
{
	struct http1_reader reader = { 0 };
	struct http1_scratch again;
	struct buf out;
	int n;

	(void)s;
	if (!piece->head)
		return;
	buf_init(&out, 1 << 24);
	http1_scratch_init(&again);
	if (piece->head->status) {
		http1_write_response(piece->head, 0, NULL, &out);
		n = http1_read_response(&reader, buf_slice(&out), 0, &again);
	} else {
		(void)http1_write_request(piece->head, &out);
		n = http1_read_request(&reader, buf_slice(&out), 0, &again);
		message_reset(&answer.head);
		for (struct http_field f = { 0 }; message_next(piece->head, &f);)
			message_add(&answer.head, f.name, f.value);
		answer.head.status = 200;
		answer.head.version = 11;
		answer.head.has_body = 1;
		has_answered = 0;
	}
	fuzz_require(n == (int)out.len || n == ERR_LIMIT);
	http1_done(&reader);
	http1_scratch_done(&again);
	buf_done(&out);
}

static unsigned state_of_fuzzed_stream(struct http_stream *s)
{
	(void)s;
	return STREAM_CONNECTED | STREAM_SENT;
}

static void end_fuzzed_stream(struct http_stream *s, enum stream_end how)
{
	(void)s;
	(void)how;
}

static int connect_fuzzed_backend(struct lb_exchange *x, uint64_t age_ms,
				  struct http_stream **stream)
{
	static const struct http_stream_kind kind = { read_fuzzed_answer, write_fuzzed_stream,
						      state_of_fuzzed_stream, end_fuzzed_stream,
						      NULL };
	static struct http_stream backend = { .kind = &kind };

	(void)x;
	(void)age_ms;
	*stream = &backend;
	return 0;
}

static void wake_for_nothing(void *context)
{
	(void)context;
}

static uint64_t find_no_fuzzed_login(const struct lb_exchange *x)
{
	(void)x;
	return 0;
}

static void serve_nothing_own(struct lb_exchange *x)
{
	(void)x;
}

static void account_nothing(struct lb_exchange *x, struct lb_access *access)
{
	(void)x;
	(void)access;
}

static void fuzz_exchange(const struct lb_router *router, struct lb_passwords *passwords,
			  const struct http_piece *first)
{
	static const struct http_stream_kind kind = { read_fuzzed_stream, write_fuzzed_stream,
						      state_of_fuzzed_stream, end_fuzzed_stream,
						      NULL };
	struct http_stream client = { .kind = &kind };
	struct lb_rates rates = { 0 };
	struct lb_exchange x = { 0 };
	struct origin from = { 0 };
	struct lb_login login;
	struct rng rng;
	size_t held = 0;
	struct exchange_host host = { .router = router,
				      .middlewares = middleware_table,
				      .rng = &rng,
				      .rates = &rates,
				      .passwords = passwords,
				      .held = &held,
				      .wake = wake_for_nothing,
				      .connect = connect_fuzzed_backend,
				      .find_login = find_no_fuzzed_login,
				      .serve_own = serve_nothing_own,
				      .account = account_nothing };

	rng_init(&rng, 1);
	origin_set(&from, 0, ip_of_v4(0x0a000001), 1);
	exchange_host_init(&host);
	exchange_init(&x);
	exchange_begin(&x, &(struct exchange_caller){ &host, NULL, &client, &from, { .port = 80 } },
		       first, LB_FINE, 1);
	for (int i = 0; i < 9 && exchange_run(&x, 1); i++)
		if (passwords_next(passwords, &login))
			passwords_finish(passwords, &login, login.password[0] & 1);
	exchange_abort(&x, LB_CLIENT_GONE, 1);
	fuzz_require(!held && !host.compressions && !passwords_next(passwords, &login));
	exchange_done(&x);
	exchange_host_done(&host);
	rate_done(&rates);
}

static void fuzz_routed_request(struct lb_route *route, struct slice in, struct slice users)
{
	struct lb_passwords passwords = { .wake = wake_for_nothing };
	struct http1_reader reader = { 0 };
	struct http1_scratch got;
	struct lb_router router;

	router_init(&router);
	router_add(&router, "", route);
	fuzz_require(route_parse("name=open\nbackend=10.0.0.2:1\n", &route, NULL) == 0);
	router_add(&router, "", route);
	router_settle(&router);
	(void)passwords_add_file(&passwords, "f", users, NULL);
	http1_scratch_init(&got);
	http1_scratch_init(&answer);
	if (http1_read_request(&reader, in, 0, &got) > 0)
		fuzz_exchange(&router, &passwords, &(struct http_piece){ .head = &got.head });
	http1_done(&reader);
	http1_scratch_done(&got);
	http1_scratch_done(&answer);
	passwords_done(&passwords);
	router_done(&router);
}

static void fuzz_expression(struct slice in, struct arena *a)
{
	struct slice expression = slice_cut(&in, '\n'), text = slice_cut(&in, '\n');
	const struct pattern *p;
	struct buf out;
	int found;

	if (pattern_compile(a, expression, in.len & 3, &p))
		return;
	buf_init(&out, 1 << 16);
	found = pattern_replace(p, text, SLICE("$0"), &out);
	fuzz_require(found < 0 ||
		     (slice_equal(buf_slice(&out), text) && found == pattern_matches(p, text)));
	(void)pattern_replace(p, text, in, &out);
	buf_done(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice in = { (const char *)data, size }, rest = in, line;
	struct lb_route *route;
	struct arena a;
	struct buf text;
	int err = 0;

	arena_init(&a);
	buf_init(&text, ROUTE_TEXT_MAX);
	buf_add_str(&text, "backend=10.0.0.1:1\n");
	for (line = slice_cut(&rest, '\n'); line.len && err == 0; line = slice_cut(&rest, '\n')) {
		struct slice key = slice_cut(&line, '=');

		err = route_add(&text, key, line, NULL);
	}
	if (err == 0 && route_parse(buf_str(&text), &route, NULL) == 0)
		fuzz_routed_request(route, rest, in);
	else
		fuzz_expression(in, &a);
	buf_done(&text);
	arena_done(&a);
	return 0;
}
