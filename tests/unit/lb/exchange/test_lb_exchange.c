/* Exchanges between streams in memory, on a clock that the test sets. */
#include "applets/lb/middleware/middleware.h"
#include "applets/lb/http/http1.h"
#include "applets/lb/middleware/rate.h"
#include "base/mem.h"
#include "unit.h"

enum { BACKENDS_MAX = 4, HOUR_MS = 3600 * 1000 };

/* A stream in memory. Whatever the exchange writes to it appears in `got` as HTTP/1. */
struct fake_stream {
	struct http_stream stream;
	struct http_piece next;
	int next_result; /* the result of the next read, or 0 if nothing waits */
	unsigned state;
	int ends; /* 0 while it is open; then 1 + its enum stream_end */
	struct buf got;
};

static struct {
	struct lb_router router;
	struct exchange_host host;
	struct lb_exchange x;
	struct rng rng;
	struct lb_rates rates;
	struct origin from;
	struct http1_scratch scratch;
	struct fake_stream client, backends[BACKENDS_MAX];
	int connects;
	unsigned backend_state; /* the initial state of each new backend stream */
	size_t held;
	enum lb_reason reason;
	struct lb_access access;
	uint64_t now_ms;
} t;

static int read_fake(struct http_stream *stream, struct http_piece *piece)
{
	struct fake_stream *s = (struct fake_stream *)stream;
	int result = s->next_result;

	*piece = s->next;
	s->next_result = 0;
	return result;
}

static void write_fake(struct http_stream *stream, const struct http_piece *piece)
{
	struct fake_stream *s = (struct fake_stream *)stream;

	if (piece->head && piece->head->status)
		http1_write_response(piece->head, 0, NULL, &s->got);
	else if (piece->head)
		(void)http1_write_request(piece->head, &s->got);
	buf_add_slice(&s->got, piece->data);
}

static unsigned state_of_fake(struct http_stream *stream)
{
	return ((struct fake_stream *)stream)->state;
}

static void end_fake(struct http_stream *stream, enum stream_end how)
{
	((struct fake_stream *)stream)->ends = 1 + (int)how;
}

static void open_fake(struct fake_stream *s, unsigned state)
{
	static const struct http_stream_kind kind = { read_fake, write_fake, state_of_fake,
						      end_fake, NULL };

	*s = (struct fake_stream){ .stream.kind = &kind, .state = state };
	buf_init(&s->got, 1 << 20);
}

static int connect_fake(struct lb_exchange *x, uint64_t age_ms, struct http_stream **stream)
{
	(void)x;
	(void)age_ms;
	if (t.connects == BACKENDS_MAX)
		return ERR_LIMIT;
	open_fake(&t.backends[t.connects], t.backend_state);
	*stream = &t.backends[t.connects++].stream;
	return 0;
}

static void wake_nothing(void *context)
{
	(void)context;
}

static uint64_t find_no_login(const struct lb_exchange *x)
{
	(void)x;
	return 0;
}

static void serve_nothing(struct lb_exchange *x)
{
	(void)x;
}

static void count_exchange(struct lb_exchange *x, struct lb_access *access)
{
	if (x->pool)
		router_count(x->pool, access->backend, access->status, access->is_served, 0);
	t.reason = access->reason;
	t.access = *access;
}

static void end_exchange_test(void)
{
	exchange_abort(&t.x, LB_NO_ROOM, t.now_ms);
	exchange_done(&t.x);
	exchange_host_done(&t.host);
	http1_scratch_done(&t.scratch);
	router_done(&t.router);
	buf_done(&t.client.got);
	for (int i = 0; i < t.connects; i++)
		buf_done(&t.backends[i].got);
	CHECK_INT((long long)t.held, 0);
}

/* Runs the exchange until it waits or ends. */
static void run_for(uint64_t ms)
{
	t.now_ms += ms;
	while (exchange_run(&t.x, t.now_ms) == t.now_ms)
		;
}

#define TWO_BACKENDS "backend=10.0.0.1:80\nbackend=10.0.0.2:80\n"

/* Adds the routes in `texts`, which are separated by '|'. */
static void add_exchange_routes(const char *texts)
{
	for (struct slice rest = slice_of(texts); rest.len;) {
		struct lb_route *route;

		CHECK_INT(route_parse(arena_str(&t.router.arena, slice_cut(&rest, '|')), &route,
				      NULL),
			  0);
		router_add(&t.router, "", route);
	}
	router_settle(&t.router);
}

static void begin_routed(const char *routes, const struct lb_middleware *middlewares,
			 unsigned state, const char *text)
{
	struct exchange_caller caller = {
		&t.host, NULL, &t.client.stream, &t.from, { .port = 80 }
	};
	struct http_piece first = { .head = &t.scratch.head };
	struct http1_reader reader = { 0 };
	struct slice in = slice_of(text);

	memset(&t, 0, sizeof(t));
	t.host = (struct exchange_host){ .router = &t.router,
					 .middlewares = middlewares,
					 .rng = &t.rng,
					 .rates = &t.rates,
					 .held = &t.held,
					 .wake = wake_nothing,
					 .connect = connect_fake,
					 .find_login = find_no_login,
					 .serve_own = serve_nothing,
					 .account = count_exchange };
	t.backend_state = STREAM_CONNECTED | STREAM_SENT | state;
	t.now_ms = 1000000;
	origin_set(&t.from, 0, ip_of_v4(0x7f000001), 0);
	rng_init(&t.rng, 1);
	exchange_host_init(&t.host);
	exchange_init(&t.x);
	http1_scratch_init(&t.scratch);
	router_init(&t.router);
	open_fake(&t.client, 0);
	unit_after_test(end_exchange_test);
	add_exchange_routes(routes);
	in = slice_skip(in, (size_t)http1_read_request(&reader, in, 0, &t.scratch));
	CHECK_INT(http1_read_body(&reader, &in, &t.scratch, &first), 0);
	exchange_begin(&t.x, &caller, &first, LB_FINE, t.now_ms);
	run_for(0);
}

static void begin_request(const struct lb_middleware *middlewares, unsigned state, const char *text)
{
	begin_routed(TWO_BACKENDS "body-limit=1m\n", middlewares, state, text);
}

static void offer_piece(struct fake_stream *s, const char *head, const char *data, int is_last)
{
	struct http1_reader reader = { 0 };

	s->next = (struct http_piece){ .data = slice_of(data), .is_last = is_last };
	s->next_result = 1;
	if (head && http1_read_response(&reader, slice_of(head), 0, &t.scratch) > 0)
		s->next.head = &t.scratch.head;
	run_for(0);
}

static bool has_got(struct fake_stream *s, const char *text)
{
	return strstr(buf_str(&s->got), text) != NULL;
}

#define GET  "GET / HTTP/1.1\r\nHost: h\r\n\r\n"
#define POST "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 4\r\n"

TEST(an_event_stream_may_be_silent_for_hours)
{
	begin_request(middleware_table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nContent-Type: Text/Event-Stream; x\r\n\r\n",
		    "a", 0);
	run_for(99 * HOUR_MS);
	CHECK_INT(t.client.ends, 0);
}

TEST(another_body_has_the_idle_timeout)
{
	begin_request(middleware_table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "a", 0);
	run_for(59999);
	CHECK_INT(t.client.ends, 0);
	run_for(1);
	CHECK_INT(t.client.ends, 1 + STREAM_ABORT);
	CHECK_INT(t.reason, LB_SLOW_BACKEND);
}

static bool have_stats(const char *text)
{
	struct buf stats;

	buf_init(&stats, 4096);
	report_stats(&t.router, &(struct lb_totals){}, &stats);
	const bool is_found = strstr(buf_str(&stats), text) != nullptr;

	buf_done(&stats);
	return is_found;
}

TEST(a_client_that_gives_up_before_the_answer_is_unserved)
{
	begin_request(middleware_table, 0, GET);
	t.client.state = STREAM_BROKEN;
	run_for(1);
	CHECK(have_stats("[0,0,0,1,0],\"unserved\":1,"));
}

TEST(a_client_that_leaves_during_the_answer_is_served)
{
	begin_request(middleware_table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "a", 0);
	t.client.state = STREAM_BROKEN;
	run_for(1);
	CHECK(have_stats("[0,1,0,0,0],\"unserved\":0,"));
}

TEST(the_response_time_ends_with_the_head_of_a_long_stream)
{
	begin_request(middleware_table, 0, GET);
	run_for(30);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n", "a",
		    0);
	run_for(HOUR_MS);
	offer_piece(t.backends, NULL, "b", 1);
	CHECK_INT(t.access.response_ms, 30);
	CHECK_INT(t.access.duration_ms, HOUR_MS + 30);
}

TEST(the_response_time_leaves_out_a_slow_upload)
{
	begin_request(middleware_table, 0, POST "\r\n");
	run_for(20000);
	offer_piece(&t.client, NULL, "abcd", 1);
	run_for(40);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "", 1);
	CHECK_INT(t.access.response_ms, 40);
}

TEST(a_client_that_abandons_its_upload_has_not_waited)
{
	begin_request(middleware_table, 0, POST "\r\n");
	t.client.state = STREAM_BROKEN;
	run_for(20000);
	CHECK_INT(t.access.status, 499);
	CHECK_INT(t.access.response_ms, 0);
}

TEST(a_client_that_gives_up_has_waited_until_then)
{
	begin_request(middleware_table, 0, GET);
	t.client.state = STREAM_BROKEN;
	run_for(20000);
	CHECK_INT(t.access.response_ms, 20000);
}

TEST(the_time_before_the_last_try_is_held)
{
	begin_request(middleware_table, 0, GET);
	t.backends[0].next_result = ERR_IO;
	run_for(700);
	run_for(50);
	offer_piece(&t.backends[1], "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "", 1);
	CHECK_INT(t.access.held_ms, 700);
	CHECK_INT(t.access.response_ms, 750);
}

TEST(the_log_gets_the_target_that_the_client_has_sent)
{
	begin_routed(TWO_BACKENDS "add-prefix=/inner\n", middleware_table, 0,
		     "GET /a?b HTTP/1.1\r\nHost: h\r\n\r\n");
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", "", 1);
	const struct slice target = message_text_at(t.access.request, t.access.target);

	CHECK(has_got(t.backends, "GET /inner/a?b "));
	CHECK_MEM(target.data, target.len, "/a?b");
}

TEST(a_redirect_by_lb_is_unserved)
{
	begin_routed(TWO_BACKENDS "redirect-scheme=https\n", middleware_table, 0, GET);
	CHECK(have_stats("[0,0,1,0,0],\"unserved\":1,"));
}

TEST(a_redirect_by_the_backend_is_served)
{
	begin_request(middleware_table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 308 Moved\r\nContent-Length: 0\r\n\r\n", "", 1);
	CHECK(have_stats("[0,0,1,0,0],\"unserved\":0,"));
}

TEST(an_upload_that_stalls_at_a_backend_is_unserved)
{
	begin_request(middleware_table, 0, POST "\r\n");
	run_for(HOUR_MS);
	CHECK(have_stats("[0,0,0,1,0],\"unserved\":1,"));
}

TEST(a_timeout_of_the_backend_counts_only_as_an_error)
{
	begin_request(middleware_table, 0, GET);
	run_for(HOUR_MS);
	CHECK(have_stats("[0,0,0,0,1],\"unserved\":0,"));
}

TEST(a_call_of_grpc_may_be_silent_in_both_directions)
{
	begin_request(middleware_table, STREAM_SHARED,
		      POST "Content-Type: application/grpc\r\n\r\n");
	run_for(HOUR_MS);
	offer_piece(&t.client, NULL, "abcd", 1);
	run_for(HOUR_MS);
	CHECK_INT(t.client.ends, 0);
}

TEST(the_type_of_grpc_lifts_no_limit_at_a_backend_with_http1)
{
	begin_request(middleware_table, 0, POST "Content-Type: application/grpc\r\n\r\n");
	run_for(HOUR_MS);
	CHECK(has_got(&t.client, "408"));
}

TEST(a_post_that_http2_refuses_unseen_is_sent_again_with_its_whole_body)
{
	begin_request(middleware_table, STREAM_SHARED, POST "\r\nab");
	offer_piece(&t.client, NULL, "cd", 1);
	t.backends[0].state = STREAM_CONNECTED | STREAM_SHARED | STREAM_REUSED;
	t.backends[0].next_result = ERR_UNAVAILABLE;
	run_for(0);
	CHECK(has_got(&t.backends[1], "\r\n\r\nabcd"));
	CHECK_INT((long long)t.x.pool->failures, 0);
	t.backends[1].next_result = ERR_UNAVAILABLE;
	run_for(0);
	CHECK(has_got(&t.client, "502 Bad Gateway (backend_closed)"));
}

TEST(only_the_first_try_can_blame_an_old_connection)
{
	begin_request(middleware_table, STREAM_SHARED | STREAM_REUSED, GET);
	for (int i = 0; i < t.connects; i++) {
		t.backends[i].next_result = ERR_UNAVAILABLE;
		run_for(0);
	}
	CHECK_INT(t.connects, 3);
	CHECK(has_got(&t.client, "502 Bad Gateway (backend_closed)"));
}

TEST(an_upload_to_http2_needs_its_bytes_a_second_too)
{
	begin_request(middleware_table, STREAM_SHARED, POST "\r\n");
	for (int i = 0; i < 3; i++) {
		run_for(25000);
		offer_piece(&t.client, NULL, "a", 0);
		t.backends[0].stream.has_moved = 1;
		run_for(0);
	}
	CHECK(has_got(&t.client, "408"));
}

TEST(a_backend_that_reads_slowly_takes_no_time_from_an_upload)
{
	begin_request(middleware_table, 0, POST "\r\n");
	run_for(1000);
	offer_piece(&t.client, NULL, "a", 0);
	for (int i = 0; i < 9; i++) {
		t.backends[0].stream.has_moved = 1;
		run_for(25000);
	}
	CHECK_INT(t.client.ends, 0);
}

TEST(a_blocked_side_stops_the_reading_of_the_other)
{
	begin_request(middleware_table, STREAM_BLOCKED, POST "\r\n");
	t.client.state = STREAM_BLOCKED;
	offer_piece(&t.client, NULL, "abcd", 1);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "a", 0);
	CHECK(t.client.next_result && t.backends[0].next_result);
}

/* Requests /allowed from the route's own pool, in the way that forward authentication asks another
 * pool. */
static void ask_first(struct lb_exchange *x)
{
	struct http_message question;

	if (x->answer && x->answer->head.status == 200) {
		message_add(&x->request, SLICE("User"), message_find(&x->answer->head, "user"));
	} else if (x->answer) {
		exchange_answer(x, &x->answer->head, buf_slice(&x->answer->body));
	} else {
		message_init(&question);
		message_set_part(&question, HTTP_METHOD, SLICE("GET"));
		message_set_part(&question, HTTP_AUTHORITY, SLICE("auth"));
		message_set_part(&question, HTTP_TARGET, SLICE("/allowed"));
		exchange_ask(x, x->pool, &question);
		message_done(&question);
	}
}

static void mark_response(struct lb_exchange *x, struct http_message *head)
{
	(void)x;
	message_add(head, SLICE("Mark"), SLICE("1"));
}

static void shorten_body(struct lb_exchange *x, struct http_piece *piece)
{
	(void)x;
	piece->data.len /= 2;
}

static const struct lb_middleware asking[] = {
	{ .name = "ask", .request = ask_first, .response = mark_response },
	{ .name = NULL },
};

TEST(a_request_waits_for_a_hooks_question)
{
	begin_request(asking, 0, POST "\r\nab");
	offer_piece(&t.client, NULL, "cd", 1);
	CHECK(t.connects == 1 && has_got(t.backends, "GET /allowed") && t.client.next_result);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nUser: ann\r\n\r\n", "", 1);
	CHECK(has_got(&t.backends[1], "User: ann\r\n\r\nabcd"));
}

TEST(the_connection_of_a_question_with_a_login_stays_private)
{
	begin_request(asking, 0, POST "Authorization: Negotiate YII=\r\n\r\n");
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\nUser: ann\r\n\r\n", "", 1);
	CHECK_INT(t.backends[0].ends, 1 + STREAM_PRIVATE);
}

TEST(a_hook_can_answer_with_the_response_to_its_question)
{
	begin_request(asking, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 401 No\r\n\r\n", "go ", 0);
	offer_piece(t.backends, NULL, "away", 1);
	CHECK_STR(buf_str(&t.client.got),
		  "HTTP/1.1 401 No\r\nMark: 1\r\nContent-Length: 7\r\n\r\ngo away");
	CHECK_INT(t.connects, 1);
}

TEST(half_an_answer_to_a_question_allows_nothing)
{
	begin_request(asking, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "", 0);
	run_for(HOUR_MS);
	CHECK(has_got(&t.client, "HTTP/1.1 502") && t.connects == 1);
}

TEST(a_client_that_leaves_ends_the_question_too)
{
	begin_request(asking, 0, GET);
	t.client.state = STREAM_BROKEN;
	run_for(0);
	CHECK_INT(t.backends[0].ends, 1 + STREAM_ABORT);
	CHECK_INT(t.reason, LB_CLIENT_GONE);
}

TEST(a_hook_changes_each_piece_of_a_body)
{
	static const struct lb_middleware table[] = { { .name = "half", .body = shorten_body },
						      { .name = NULL } };

	begin_request(table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "a-", 0);
	offer_piece(t.backends, NULL, "b-", 1);
	CHECK_STR(buf_str(&t.client.got), "HTTP/1.1 200 OK\r\n\r\nab");
}

TEST(a_request_that_has_timed_out_goes_to_no_other_backend)
{
	begin_request(middleware_table, 0, GET);
	run_for(60000);
	CHECK(has_got(&t.client, "504 Gateway Timeout"));
	CHECK_INT(t.connects, 1);
}

TEST(a_connection_that_has_timed_out_is_tried_at_another_backend)
{
	begin_request(middleware_table, 0, GET);
	t.backends[0].state = 0;
	run_for(2000);
	CHECK(t.connects == 2 && has_got(&t.backends[1], "GET /"));
}

#define OWNER "name=z\nbackend=10.0.0.1:80\nrequest-header=X-Key: first\nbody-limit=1\n"
#define GUEST \
	"name=a\nbackend=10.0.0.2:80,backup\nrequest-header=X-Own: second\ncors-origin=*\n" \
	"compress=true\nresponse-header=X-Guest: 1\n@guest=2\n"

TEST(each_try_has_only_the_headers_of_its_backends_stack)
{
	begin_routed(OWNER "|" GUEST, middleware_table, 0, GET);
	CHECK(has_got(t.backends, "X-Key: first") && !has_got(t.backends, "second"));
	t.backends[0].next_result = ERR_UNAVAILABLE;
	t.x.backend->down = 1;
	run_for(0);
	CHECK(has_got(&t.backends[1], "X-Own: second") && !has_got(&t.backends[1], "first"));
	offer_piece(&t.backends[1], "HTTP/1.1 200 OK\r\n\r\n", "a", 1);
	CHECK(has_got(&t.client, "200 OK") && !has_got(&t.client, "X-Guest"));
}

TEST(a_guest_with_more_settings_lifts_no_limit)
{
	begin_routed(OWNER "|" GUEST, middleware_table, 0, POST "\r\nabcd");
	CHECK(has_got(&t.client, "413"));
}

TEST(a_guest_that_comes_during_a_request_gets_no_header_of_the_owner)
{
	begin_routed(OWNER, middleware_table, 0, GET);
	add_exchange_routes(GUEST);
	t.backends[0].next_result = ERR_UNAVAILABLE;
	t.x.backend->down = 1;
	run_for(0);
	CHECK(t.connects == 1 && has_got(&t.client, "503"));
}

TEST(a_slow_client_holds_no_backend_of_a_route_that_buffers)
{
	begin_routed(TWO_BACKENDS "buffer=true\n", middleware_table, 0, POST "\r\nab");
	run_for(60000);
	CHECK(!t.connects && has_got(&t.client, "408"));
}

/* ---- held requests and error pages ---- */

#define HOLDING "backend=10.0.0.1:80\nhold=30s\n"

/* Breaks the newest backend stream, which has this state at that moment. */
static void break_last_backend(unsigned state)
{
	t.backends[t.connects - 1].state = state;
	t.backends[t.connects - 1].next_result = ERR_UNAVAILABLE;
	run_for(0);
}

TEST(a_post_that_no_backend_has_accepted_waits_and_arrives_whole)
{
	begin_routed(HOLDING "response-timeout=1s\n", middleware_table, 0, POST "\r\nab");
	t.backend_state = STREAM_BLOCKED;
	break_last_backend(0);
	run_for(0);
	break_last_backend(0);
	offer_piece(&t.client, NULL, "cd", 1);
	CHECK(t.connects == 2 && !t.client.ends);
	t.backend_state = STREAM_CONNECTED | STREAM_SENT;
	run_for(20000);
	CHECK(t.connects == 3 && has_got(&t.backends[2], "\r\n\r\nabcd"));
	CHECK(!t.x.pool->queue.lost_ms);
}

TEST(a_post_that_a_backend_may_have_seen_is_not_held)
{
	begin_routed(HOLDING, middleware_table, STREAM_REUSED, POST "\r\nabcd");
	break_last_backend(STREAM_CONNECTED | STREAM_SENT | STREAM_REUSED);
	CHECK(t.connects == 1 && has_got(&t.client, "502 Bad Gateway (backend_closed)"));
}

TEST(a_get_at_which_the_only_backend_has_failed_is_not_held)
{
	begin_routed(HOLDING, middleware_table, 0, GET);
	break_last_backend(STREAM_CONNECTED | STREAM_SENT);
	CHECK(t.connects == 1 && has_got(&t.client, "502 Bad Gateway (backend_closed)"));
}

TEST(a_get_on_a_connection_that_was_already_closed_is_held)
{
	begin_routed(HOLDING, middleware_table, 0, GET);
	t.backend_state = 0;
	break_last_backend(STREAM_CONNECTED | STREAM_SENT | STREAM_REUSED);
	break_last_backend(0);
	CHECK(t.x.waiter.is_queued);
	run_for(30000);
	CHECK(has_got(&t.client, "502 Bad Gateway (connect_failed)"));
}

#define UPGRADE "Connection: upgrade\r\nUpgrade: websocket\r\n\r\n"
#define EVENTS	"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n"

static void begin_held_websocket(void)
{
	begin_routed(HOLDING, middleware_table, 0, "GET / HTTP/1.1\r\nHost: h\r\n" UPGRADE);
	offer_piece(t.backends, "HTTP/1.1 101 Switching\r\n" UPGRADE, "", 0);
	run_for(1000);
	CHECK(t.x.status == 101 && !t.client.ends);
}

TEST(a_websocket_does_not_delay_the_stop_of_the_last_backend)
{
	begin_held_websocket();
	add_exchange_routes("hold=30s\n");
	run_for(0);
	CHECK(t.client.ends && t.backends[0].ends && t.reason == LB_FINE);
}

TEST(a_websocket_stays_while_another_backend_serves_or_nobody_is_held)
{
	begin_held_websocket();
	add_exchange_routes("backend=10.0.0.2:80\nhold=30s\n");
	run_for(HOUR_MS);
	add_exchange_routes("hold=0\n");
	run_for(HOUR_MS);
	CHECK(t.x.backend->gone && !t.client.ends);
}

TEST(an_event_stream_of_the_last_backend_ends_once_it_is_quiet)
{
	begin_routed(HOLDING, middleware_table, 0, GET);
	offer_piece(t.backends, EVENTS, "a", 0);
	add_exchange_routes("hold=30s\n");
	run_for(EXCHANGE_QUIET_MS - 1);
	offer_piece(t.backends, NULL, "b", 0);
	run_for(EXCHANGE_QUIET_MS - 1);
	CHECK_INT(t.client.ends, 0);
	run_for(1);
	CHECK(t.client.ends && t.reason == LB_FINE);
}

TEST(a_download_from_the_last_backend_may_finish)
{
	begin_routed(HOLDING, middleware_table, 0, GET);
	offer_piece(t.backends, "HTTP/1.1 200 OK\r\n\r\n", "a", 0);
	add_exchange_routes("hold=30s\n");
	run_for(30000);
	CHECK(t.x.backend->gone && !t.client.ends);
}

TEST(a_client_that_gives_up_leaves_the_queue)
{
	begin_routed("hold=30s\n", middleware_table, 0, GET);
	CHECK_INT(t.host.holding.count, 1);
	t.client.state = STREAM_BROKEN;
	run_for(1);
	CHECK(t.reason == LB_CLIENT_GONE && !t.host.holding.count && !t.host.holding.bytes);
}

TEST(without_a_swarm_a_route_holds_only_if_it_asks_for_that)
{
	begin_routed("name=plain\n", middleware_table, 0, GET);
	CHECK(has_got(&t.client, "\r\n\r\n503 Service Unavailable (no_backend)\n"));
	CHECK(has_got(&t.client, "Retry-After: 30\r\n"));
}

TEST(a_browser_gets_a_neutral_page_with_the_reason)
{
	begin_routed("name=plain\n", middleware_table, 0,
		     "GET / HTTP/1.1\r\nHost: h\r\nAccept: image/png, Text/HTML;q=0.9\r\n\r\n");
	CHECK(has_got(&t.client, "Content-Type: text/html") && has_got(&t.client, "no-store"));
	CHECK(has_got(&t.client, "<h1>Service Unavailable</h1>"));
	CHECK(has_got(&t.client, "503 (no_backend)") && !has_got(&t.client, "{{"));
}

TEST(a_client_that_refuses_html_gets_the_error_as_a_line)
{
	begin_routed("name=plain\n", middleware_table, 0,
		     "GET / HTTP/1.1\r\nHost: h\r\nAccept: text/html;q=0, */*\r\n\r\n");
	CHECK(has_got(&t.client, "\r\n\r\n503 Service Unavailable (no_backend)\n"));
}

TEST(every_client_gets_the_routes_own_page_with_its_placeholders_filled)
{
	static const char page[] = "{{{status}}} {{title}}: {{reason}} {{host}} {";

	begin_routed("hold=1s\nerror-page=oops\n", middleware_table, 0, GET);
	map_set(&t.host.error_pages, SLICE("oops"),
		memcpy(mem_new(sizeof(page)), page, sizeof(page)));
	run_for(1000);
	CHECK(has_got(&t.client, "\r\n\r\n{503} Service Unavailable: no_backend {{host}} {"));
}
