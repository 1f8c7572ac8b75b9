/* Calls to an engine that answers, sends slowly, disconnects or is missing. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "io/engine_client.h"
#include "io/sock.h"
#include "io_clock.h"
#include "scratch.h"
#include "unit.h"

enum { HEARD_MAX = 1 << 16, TURNS = 8, CALLS = 16 };

struct bench {
	struct loop loop;
	struct engine_client engine;
	struct engine_client_handler handler;
	char folder[SCRATCH_PATH], path[SCRATCH_PATH];
	int listener;
	char told[4096];	/* "id status body why;" for replies, "id+piece;" for data */
	uint64_t cancel;	/* cancel this call during the next data; 0 = none */
	uint64_t next;		/* make this call during the next reply; 0 = none */
	int in_call;		/* the handler must not be called now */
};

static void call_fake_engine(struct bench *b, uint64_t id, const char *target, int pieces,
			     uint64_t timeout_ms)
{
	struct engine_client_request r = {
		.id = id,
		.method = SLICE("GET"),
		.target = slice_of(target),
		.pieces = pieces,
		.timeout_ms = timeout_ms,
	};

	b->in_call = 1;
	engine_client_call(&b->engine, &r);
	b->in_call = 0;
}

static void tell_story(struct bench *b, const char *text)
{
	size_t n = strlen(b->told);

	if (b->in_call)
		abort();
	snprintf(b->told + n, sizeof(b->told) - n, "%s", text);
}

static void on_reply(void *context, uint64_t id, int status, struct slice body, const char *why)
{
	struct bench *b = context;
	uint64_t next = b->next;
	char text[1024];

	snprintf(text, sizeof(text), "%d %d %.*s %s;", (int)id, status, SLICE_ARGS(body), why);
	tell_story(b, text);
	b->next = 0;
	if (next)
		call_fake_engine(b, next, "/next", 0, 0);
	engine_client_cancel(&b->engine, id);	/* already finished: nothing to cancel */
}

static void on_data(void *context, uint64_t id, struct slice piece)
{
	struct bench *b = context;
	char text[1024];

	snprintf(text, sizeof(text), "%d+%.*s;", (int)id, SLICE_ARGS(piece));
	tell_story(b, text);
	if (b->cancel)
		engine_client_cancel(&b->engine, b->cancel);
	b->cancel = 0;
}

static void turn_engine(struct bench *b)
{
	for (int i = 0; i < TURNS; i++)
		loop_turn(&b->loop, 0, NULL);
}

static void open_engine_bench(struct bench *b)
{
	memset(b, 0, sizeof(*b));
	scratch_make(b->folder);
	snprintf(b->path, sizeof(b->path), "%s", scratch_file(b->folder, "engine"));
	b->handler = (struct engine_client_handler){ b, on_reply, on_data };
	b->listener = sock_listen_unix(b->path, 0600, NULL);
	if (b->listener < 0 || loop_init(&b->loop, NULL) < 0)
		abort();
	engine_client_init(&b->engine, &b->loop, &b->handler, b->path);
}

static void close_engine_bench(struct bench *b)
{
	engine_client_done(&b->engine);
	loop_done(&b->loop);
	close(b->listener);
	scratch_remove(b->folder);
}

/* The fake engine: accepts a connection if fd is -1, reads available bytes, and answers. */
static int answer_as_engine(struct bench *b, int fd, const char *text)
{
	static char heard[HEARD_MAX];

	turn_engine(b);
	if (fd < 0)
		fd = sock_accept(b->listener);
	if (fd < 0)
		return fd;
	while (recv(fd, heard, sizeof(heard), 0) > 0)
		;
	if (send(fd, text, strlen(text), MSG_NOSIGNAL) < 0)
		abort();
	turn_engine(b);
	return fd;
}

#define OK(length, body) "HTTP/1.1 200 OK\r\nContent-Length: " length "\r\n\r\n" body

TEST(calls_follow_each_other_on_one_connection)
{
	struct bench b;
	int fd;

	io_clock_stop();
	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/one", 0, 1000);
	fd = answer_as_engine(&b, -1, OK("3", "abc"));
	CHECK_STR(b.told, "1 200 abc ;");
	CHECK_INT(b.engine.idle_count, 1);
	CHECK_INT(b.loop.timer_count, 0);
	b.next = 3;
	call_fake_engine(&b, 2, "/two", 0, 0);
	CHECK_INT(answer_as_engine(&b, fd, OK("2", "de")), fd);
	CHECK_STR(b.told, "1 200 abc ;2 200 de ;");
	CHECK_INT(b.engine.calls.count, 1);
	CHECK_INT(answer_as_engine(&b, fd, OK("0", "")), fd);
	CHECK_STR(b.told, "1 200 abc ;2 200 de ;3 200  ;");
	CHECK_INT(sock_accept(b.listener), ERR_MORE);
	CHECK_INT(b.engine.idle_count, 1);
	close(fd);
	turn_engine(&b);
	CHECK_INT(b.engine.idle_count, 0);
	close_engine_bench(&b);
}

TEST(a_connection_marked_for_closing_is_not_reused)
{
	struct bench b;
	int fd;

	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/one", 0, 0);
	fd = answer_as_engine(&b, -1, "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: "
			      "1\r\n\r\nx");
	CHECK_STR(b.told, "1 200 x ;");
	CHECK_INT(b.engine.idle_count, 0);
	close(fd);
	call_fake_engine(&b, 2, "/two", 0, 0);
	fd = answer_as_engine(&b, -1, "HTTP/1.0 200 OK\r\n\r\nto the end");
	CHECK_STR(b.told, "1 200 x ;");
	close(fd);
	turn_engine(&b);
	CHECK_STR(b.told, "1 200 x ;2 200 to the end ;");
	close_engine_bench(&b);
}

/* The engine closed the idle connection: the next request has not reached it, and is repeated. */
TEST(a_stale_connection_is_passed_over)
{
	struct bench b;
	int fds[3];

	io_clock_stop();
	open_engine_bench(&b);
	for (uint64_t i = 0; i < 3; i++)
		call_fake_engine(&b, i + 1, "/", 0, 0);
	for (int i = 0; i < 3; i++)
		fds[i] = answer_as_engine(&b, -1, OK("0", ""));
	CHECK_INT(b.engine.idle_count, 3);
	for (int i = 0; i < 3; i++)
		close(fds[i]);
	b.told[0] = '\0';
	call_fake_engine(&b, 4, "/four", 0, 0);
	fds[0] = answer_as_engine(&b, -1, OK("1", "x"));
	CHECK(fds[0] >= 0);
	CHECK_STR(b.told, "4 200 x ;");
	CHECK_INT(b.engine.idle_count, 1);
	close(fds[0]);
	close_engine_bench(&b);
}

/* Podman closes a connection after 10 idle seconds, even if a request has just arrived. */
TEST(a_call_does_not_race_with_the_engines_idle_timeout)
{
	struct bench b;
	int old, fd;

	io_clock_stop();
	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/_ping", 0, 0);
	old = answer_as_engine(&b, -1, OK("2", "OK"));
	io_clock_advance(10000);
	turn_engine(&b);
	call_fake_engine(&b, 2, "/_ping", 0, 0);
	close(old);
	fd = answer_as_engine(&b, -1, OK("2", "OK"));
	CHECK_STR(b.told, "1 200 OK ;2 200 OK ;");
	close(fd);
	close_engine_bench(&b);
}

TEST(only_some_idle_connections_are_kept)
{
	struct bench b;
	int fds[CALLS];

	open_engine_bench(&b);
	for (uint64_t i = 0; i < CALLS; i++)
		call_fake_engine(&b, i + 1, "/", 0, 0);
	for (int i = 0; i < CALLS; i++)
		fds[i] = answer_as_engine(&b, -1, OK("0", ""));
	CHECK_INT(b.engine.idle_count, ENGINE_IDLE_MAX);
	for (int i = 0; i < CALLS; i++)
		close(fds[i]);
	turn_engine(&b);
	CHECK_INT(b.engine.idle_count, 0);
	close_engine_bench(&b);
}

TEST(a_stream_comes_in_pieces)
{
	struct bench b;
	int fd;

	io_clock_stop();
	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/events", 1, 0);
	fd = answer_as_engine(&b, -1, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n"
			      "ab\r\n1");
	CHECK_STR(b.told, "1+ab;");
	io_clock_advance(1);
	answer_as_engine(&b, fd, "\r\nc\r\n");
	CHECK_STR(b.told, "1+ab;1+c;");
	io_clock_advance(1);
	answer_as_engine(&b, fd, "0\r\n\r\n");
	CHECK_STR(b.told, "1+ab;1+c;1 200  ;");
	CHECK_INT(b.engine.idle_count, 1);
	close(fd);
	close_engine_bench(&b);
}

/* A stream's error arrives as a whole, like an ordinary answer. */
TEST(an_error_of_a_stream_comes_with_its_body)
{
	struct bench b;
	int fd;

	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/logs", 1, 0);
	fd = answer_as_engine(&b, -1, "HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n"
			      "2\r\nno\r\n");
	CHECK_STR(b.told, "");
	answer_as_engine(&b, fd, "5\r\n such\r\n0\r\n\r\n");
	CHECK_STR(b.told, "1 404 no such ;");
	b.told[0] = '\0';
	call_fake_engine(&b, 2, "/logs", 1, 0);
	answer_as_engine(&b, fd, "HTTP/1.1 409 Conflict\r\nContent-Length: 4\r\n\r\nwh");
	answer_as_engine(&b, fd, "y?");
	CHECK_STR(b.told, "2 409 why? ;");
	/* The next call starts with a clean state. */
	call_fake_engine(&b, 3, "/logs", 1, 0);
	answer_as_engine(&b, fd, "HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n");
	CHECK_STR(b.told, "2 409 why? ;3 500  ;");
	close(fd);
	close_engine_bench(&b);
}

TEST(a_call_has_its_time)
{
	struct bench b;
	int fd;

	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/slow", 0, 20);
	turn_engine(&b);
	fd = sock_accept(b.listener);
	for (int i = 0; i < 100 && !b.told[0]; i++)
		loop_turn(&b.loop, 50, NULL);
	CHECK_STR(b.told, "1 0  no answer in time;");
	CHECK_INT(b.engine.calls.count + b.engine.idle_count, 0);
	close(fd);
	close_engine_bench(&b);
}

TEST(a_cancelled_call_gets_no_more_events)
{
	struct bench b;
	char byte;
	int fd;

	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/wait", 0, 1000);
	turn_engine(&b);
	fd = sock_accept(b.listener);
	engine_client_cancel(&b.engine, 1);
	engine_client_cancel(&b.engine, 77);
	turn_engine(&b);
	while (recv(fd, &byte, 1, 0) == 1)
		;
	CHECK_INT(recv(fd, &byte, 1, 0), 0);
	close(fd);
	/* Cancelled during its own data: drops the end that the same read has. */
	b.cancel = 2;
	call_fake_engine(&b, 2, "/events", 1, 0);
	fd = answer_as_engine(&b, -1, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
			      "1\r\na\r\n1\r\nb\r\n0\r\n\r\n");
	CHECK_STR(b.told, "2+ab;");
	CHECK_INT(b.loop.timer_count + b.engine.calls.count + b.engine.idle_count, 0);
	close(fd);
	close_engine_bench(&b);
}

TEST(a_missing_engine_is_reported_later)
{
	char expected[2 * SCRATCH_PATH];
	struct bench b;

	open_engine_bench(&b);
	close(b.listener);
	call_fake_engine(&b, 1, "/", 0, 1000);
	call_fake_engine(&b, 2, "/", 1, 0);
	engine_client_cancel(&b.engine, 2);
	CHECK_STR(b.told, "");
	turn_engine(&b);
	snprintf(expected, sizeof(expected), "1 0  %s: connection refused;", b.path);
	CHECK_STR(b.told, expected);
	unlink(b.path);
	b.listener = sock_listen_unix(b.path, 0600, NULL);
	CHECK(b.listener >= 0);
	close_engine_bench(&b);
}

TEST(an_incomplete_answer_is_an_error)
{
	static const char lost[] = "the server closed the connection before its answer was "
				   "complete;";
	static const char *const parts[] = { "", "HTTP/1.1 200", OK("5", "abc") };
	char expected[256];
	struct bench b;
	int fd;

	open_engine_bench(&b);
	for (size_t i = 0; i < sizeof(parts) / sizeof(parts[0]); i++) {
		b.told[0] = '\0';
		call_fake_engine(&b, i + 1, "/", 0, 0);
		fd = answer_as_engine(&b, -1, parts[i]);
		CHECK_STR(b.told, "");
		close(fd);
		turn_engine(&b);
		snprintf(expected, sizeof(expected), "%d 0  %s", (int)i + 1, lost);
		CHECK_STR(b.told, expected);
	}
	b.told[0] = '\0';
	call_fake_engine(&b, 9, "/", 0, 0);
	fd = answer_as_engine(&b, -1, "SSH-2.0-OpenSSH\r\n\r\n");
	CHECK_STR(b.told, "9 0  the answer is not HTTP;");
	close(fd);
	close_engine_bench(&b);
}

/* The engine refuses a long request after its head and disconnects: its answer counts. */
TEST(an_answer_that_comes_before_the_request_is_sent_counts)
{
	static const char refusal[] = "HTTP/1.1 400 Bad\r\nContent-Length: 3\r\n\r\nno!";
	size_t n = 4 << 20;
	char *body = memset(mem_new(n + 1), 'x', n);
	struct engine_client_request r = {
		.id = 1, .method = SLICE("POST"), .target = SLICE("/load"), .body = { body, n }
	};
	struct bench b;
	int fd;

	open_engine_bench(&b);
	engine_client_call(&b.engine, &r);
	turn_engine(&b);
	fd = sock_accept(b.listener);
	CHECK(send(fd, refusal, sizeof(refusal) - 1, MSG_NOSIGNAL) > 0);
	close(fd);
	turn_engine(&b);
	CHECK_STR(b.told, "1 400 no! ;");
	CHECK_INT(b.engine.calls.count + b.engine.idle_count, 0);
	mem_free(body);
	close_engine_bench(&b);
}

TEST(a_long_request_goes_out_as_the_engine_takes_it)
{
	static char heard[HEARD_MAX];
	size_t n = 2 << 20, got = 0;
	char *body = memset(mem_new(n + 1), 'x', n);
	struct engine_client_request r = {
		.id = 1, .method = SLICE("POST"), .target = SLICE("/load"), .body = { body, n }
	};
	struct bench b;
	ssize_t some;
	int fd;

	open_engine_bench(&b);
	engine_client_call(&b.engine, &r);
	turn_engine(&b);
	fd = sock_accept(b.listener);
	for (int i = 0; i < 200 && got < n; i++) {
		while ((some = recv(fd, heard, sizeof(heard), 0)) > 0)
			got += (size_t)some;
		turn_engine(&b);
	}
	CHECK(got > n);
	answer_as_engine(&b, fd, OK("0", ""));
	CHECK_STR(b.told, "1 200  ;");
	CHECK_INT(b.engine.idle_count, 1);
	close(fd);
	mem_free(body);
	close_engine_bench(&b);
}

TEST(it_ends_with_calls_under_way)
{
	struct bench b;
	int fd;

	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/", 0, 0);
	fd = answer_as_engine(&b, -1, OK("0", ""));
	call_fake_engine(&b, 2, "/", 0, 1000);
	call_fake_engine(&b, 3, "/events", 1, 0);
	b.told[0] = '\0';
	close_engine_bench(&b);
	CHECK_STR(b.told, "");
	close(fd);
}

#define CHUNKED "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"

static void flow_engine(struct bench *b, int pauses)
{
	engine_client_flow(&b->engine, &(struct engine_client_flow){ .id = 1, .pauses = pauses });
	turn_engine(b);
}

TEST(one_read_gives_one_piece_and_a_paused_call_none_even_at_its_end)
{
	struct bench b;
	int fd;

	io_clock_stop();
	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/logs", 1, 0);
	fd = answer_as_engine(&b, -1, CHUNKED "1\r\na\r\n1\r\nb\r\n");
	CHECK_STR(b.told, "1+ab;");
	flow_engine(&b, 1);
	io_clock_advance(1);
	close(answer_as_engine(&b, fd, "1\r\nc\r\n0\r\n\r\n"));
	turn_engine(&b);
	CHECK_STR(b.told, "1+ab;");
	flow_engine(&b, 0);
	CHECK_STR(b.told, "1+ab;1+c;1 200  ;");
	close_engine_bench(&b);
}

TEST(the_lines_of_one_millisecond_come_as_one_piece_but_not_during_a_pause)
{
	struct bench b;

	io_clock_stop();
	open_engine_bench(&b);
	call_fake_engine(&b, 1, "/logs", 1, 0);
	const int fd = answer_as_engine(&b, -1, CHUNKED "1\r\na\r\n");

	answer_as_engine(&b, fd, "1\r\nb\r\n");
	answer_as_engine(&b, fd, "1\r\nc\r\n");
	CHECK_STR(b.told, "1+a;");
	io_clock_advance(1);
	turn_engine(&b);
	CHECK_STR(b.told, "1+a;1+bc;");
	answer_as_engine(&b, fd, "1\r\nd\r\n");
	flow_engine(&b, 1);
	io_clock_advance(1);
	turn_engine(&b);
	CHECK_STR(b.told, "1+a;1+bc;");
	flow_engine(&b, 0);
	CHECK_STR(b.told, "1+a;1+bc;1+d;");
	answer_as_engine(&b, fd, "1\r\ne\r\n");
	answer_as_engine(&b, fd, "0\r\n\r\n");
	io_clock_advance(1);
	turn_engine(&b);
	CHECK_STR(b.told, "1+a;1+bc;1+d;1+e;1 200  ;");
	CHECK_INT(b.loop.timer_count, 0);
	close(fd);
	close_engine_bench(&b);
}

static void tell_bytes(void *context, uint64_t id, struct slice piece)
{
	(void)id;
	for (size_t i = 0; i < piece.len; i++) {
		const char c = piece.data[i];

		tell_story(context, (char[]){ (char)(c < ' ' ? '0' + c : c), '\0' });
	}
}

TEST(a_chunk_becomes_one_frame_also_if_it_takes_two_reads)
{
	struct bench b;
	int fd;

	io_clock_stop();
	open_engine_bench(&b);
	b.handler.data = tell_bytes;
	engine_client_call(&b.engine, &(struct engine_client_request){
		1, SLICE("GET"), SLICE("/logs"), .pieces = 1, .frames_chunks = 1 });
	fd = answer_as_engine(&b, -1, CHUNKED "1\r\na\r\n3\r\nb");
	io_clock_advance(1);
	close(answer_as_engine(&b, fd, "cd\r\n1\r\ne\r\n"));
	CHECK_STR(b.told, "10000001a" "10000003bcd" "10000001e");
	close_engine_bench(&b);
}

TEST(an_error_in_a_terminals_log_is_no_line_and_a_refusal_gets_no_frame)
{
	const struct engine_client_request r = {
		1, SLICE("GET"), SLICE("/logs"), .pieces = 1, .frames_chunks = 1 };
	struct bench b;
	int fd;

	io_clock_stop();
	open_engine_bench(&b);
	b.handler.data = tell_bytes;
	engine_client_call(&b.engine, &r);
	fd = answer_as_engine(&b, -1, CHUNKED "16\r\nError grabbing logs: x\r\n0\r\n\r\n");
	engine_client_call(&b.engine, &r);
	close(answer_as_engine(&b, fd, "HTTP/1.1 501 No\r\nContent-Length: 2\r\n\r\n{}"));
	CHECK_STR(b.told, "3000000FError grabbing logs: x" "1 200  ;" "1 501 {} ;");
	close_engine_bench(&b);
}
