/* The HTTP server forwards requests to the local engine. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/sock.h"
#include "server_bench.h"
#include "unit.h"
#include "unit_text.h"

TEST(other_requests_go_to_the_engine)
{
	struct server_bench b;
	int fd, engine, end;

	server_bench_open(&b);
	fd = server_bench_connect(&b,
				  "GET /engine/x HTTP/1.1\r\nHost: d\r\nConnection: keep-alive\r\n"
				  "\r\n");
	engine = server_bench_accept(&b);
	CHECK(engine >= 0);
	CHECK_STR(server_bench_hear(&b, engine, NULL), "GET /engine/x HTTP/1.1\r\nHost: d\r\n"
						       "Connection: close\r\n\r\n");
	server_bench_send(&b, engine, "HTTP/1.1 204 No Content\r\n\r\n");
	close(engine);
	CHECK_STR(server_bench_hear(&b, fd, &end), "HTTP/1.1 204 No Content\r\n\r\n");
	CHECK_INT(end, 1);
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.requests, 0);
	CHECK_INT(b.server.count, 0);
	server_bench_close(&b);
}

/* Docker 20.10 accepts versions up to 1.41, Docker 29 only from 1.44 on. */
TEST(the_engine_is_asked_in_a_version_that_it_takes)
{
	struct server_bench b;
	int fd, engine;

	server_bench_open(&b);
	api_server_engine_versions(&b.server, 112, 141);
	fd = server_bench_connect(&b,
				  "POST /v1.44/engine/attach HTTP/1.1\r\nHost: d\r\nConnection: "
				  "Upgrade\r\nUpgrade: tcp\r\n\r\nearly");
	engine = server_bench_accept(&b);
	CHECK_STR(server_bench_hear(&b, engine, NULL),
		  "POST /v1.41/engine/attach HTTP/1.1\r\nHost: d\r\n"
		  "Connection: Upgrade\r\nUpgrade: tcp\r\n\r\nearly");
	close(engine);
	close(fd);
	server_bench_turn(&b);
	api_server_engine_versions(&b.server, 144, 152);
	fd = server_bench_connect(&b, "GET /v1.41/engine/x HTTP/1.1\r\nHost: d\r\n\r\n");
	engine = server_bench_accept(&b);
	CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, engine, NULL)),
			       "GET /v1.44/engine/x HTTP/1.1"));
	close(engine);
	close(fd);
	server_bench_turn(&b);
	server_bench_close(&b);
}

TEST(an_upgraded_connection_carries_bytes_both_ways)
{
	struct server_bench b;
	int fd, engine, end;

	server_bench_open(&b);
	fd = server_bench_connect(
		&b, "POST /engine/attach HTTP/1.1\r\nHost: d\r\nConnection: Upgrade\r\n"
		    "Upgrade: tcp\r\nContent-Length: 0\r\n\r\nearly");
	engine = server_bench_accept(&b);
	CHECK_STR(strstr(server_bench_hear(&b, engine, NULL), "\r\n\r\n"), "\r\n\r\nearly");
	server_bench_send(&b, engine,
			  "HTTP/1.1 101 UPGRADED\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n"
			  "hi");
	CHECK_STR(strstr(server_bench_hear(&b, fd, NULL), "\r\n\r\n"), "\r\n\r\nhi");
	server_bench_send(&b, fd, "GET /1 is no request now\r\n\r\n");
	CHECK_STR(server_bench_hear(&b, engine, NULL), "GET /1 is no request now\r\n\r\n");
	shutdown(fd, SHUT_WR);
	CHECK_STR(server_bench_hear(&b, engine, &end), "");
	CHECK_INT(end, 1);
	server_bench_send(&b, engine, "last words");
	close(engine);
	CHECK_STR(server_bench_hear(&b, fd, &end), "last words");
	CHECK_INT(end, 1);
	CHECK_INT(b.server.count, 0);
	close(fd);
	server_bench_close(&b);
}

TEST(an_upload_of_any_size_goes_through)
{
	size_t total = 3 << 20, sent = 0, len;
	char *body = mem_new(total + 1);
	struct server_bench b;
	const char *heard;
	int fd, engine;

	for (size_t i = 0; i < total; i++)
		body[i] = (char)('a' + (i * 2654435761u >> 16) % 26);
	server_bench_open(&b);
	fd = server_bench_connect(&b, "POST /engine/load HTTP/1.1\r\nHost: d\r\nContent-Length: "
				      "3145728\r\n\r\n");
	engine = server_bench_accept(&b);
	CHECK(strstr(server_bench_hear(&b, engine, NULL), "\r\n\r\n") != NULL);
	while (sent < total) {
		size_t before = sent;

		for (ssize_t n;
		     sent < total && (n = send(fd, body + sent, total - sent, MSG_NOSIGNAL)) > 0;)
			sent += (size_t)n;
		heard = server_bench_hear(&b, engine, NULL);
		len = strlen(heard);
		CHECK(len > 0 && before + len <= total);
		CHECK(memcmp(heard, body + before, len) == 0);
		CHECK(before + len == sent);
	}
	close(engine);
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.server.count, 0);
	mem_free(body);
	server_bench_close(&b);
}

/* The engine gets the same normalized path that decided where the request goes. */
TEST(the_engine_gets_a_path_in_normal_form)
{
	struct server_bench b;
	int fd, engine;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/engine/%2e%2E//engine/./%73warm%2Finit?a=%2e%2e//b"));
	engine = server_bench_accept(&b);
	CHECK(engine >= 0);
	CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, engine, NULL)),
			       "GET /engine/swarm/init?a=%2e%2e//b HTTP/1.1\r\n"));
	close(engine);
	close(fd);
	fd = server_bench_connect(&b, GET("/engine/%zz"));
	CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, fd, NULL)), "HTTP/1.1 400 "));
	close(fd);
	fd = server_bench_connect(&b, GET("/unanswered"));
	CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, fd, NULL)), "HTTP/1.1 404 "));
	CHECK_INT(server_bench_accept(&b), ERR_MORE);
	CHECK_INT(b.requests, 0);
	close(fd);
	server_bench_turn(&b);
	server_bench_close(&b);
}

TEST(a_query_that_cannot_be_decoded_reaches_neither_the_owner_nor_the_engine)
{
	static const char *const requests[] = { GET("/now?service=web%00x"), GET("/now?a=%&b=c"),
						GET("/engine/x?a=%00") };
	struct server_bench b;

	server_bench_open(&b);
	for (size_t i = 0; i < sizeof(requests) / sizeof(requests[0]); i++) {
		int fd = server_bench_connect(&b, requests[i]);

		CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, fd, NULL)), "HTTP/1.1 400 "));
		close(fd);
	}
	CHECK_INT(server_bench_accept(&b), ERR_MORE);
	CHECK_INT(b.requests, 0);
	server_bench_turn(&b);
	server_bench_close(&b);
}

/* Our answer is sent completely before the engine's begins, however long it is. */
TEST(a_request_for_the_engine_waits_for_the_answers_before_it)
{
	struct server_bench b;
	int fd, engine;

	server_bench_open(&b);
	b.answer_len = 1 << 20;
	b.answer = memset(mem_new(b.answer_len + 1), 'x', b.answer_len);
	fd = server_bench_connect(&b, GET("/1") GET("/engine/x"));
	CHECK_INT(server_bench_accept(&b), ERR_MORE);
	CHECK(strlen(server_bench_hear(&b, fd, NULL)) > b.answer_len);
	engine = server_bench_accept(&b);
	CHECK(engine >= 0);
	CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, engine, NULL)), "GET /engine/x"));
	mem_free((void *)(uintptr_t)b.answer);
	close(fd);
	close(engine);
	server_bench_close(&b);
}

/* Sometimes only the request's body shows that it is for the engine. */
TEST(a_request_that_was_collected_can_be_passed_on)
{
	static const char *const sent[] = {
		"POST /1 HTTP/1.1\r\nHost: d\r\nContent-Length: 4\r\n\r\nbody",
		"POST /1 HTTP/1.1\r\nHost: d\r\nTransfer-Encoding: chunked\r\n\r\n"
		"2\r\nbo\r\n2\r\ndy\r\n0\r\n\r\n",
	};
	static const char *const passed[] = { "\r\n\r\nbody", "\r\n\r\n4\r\nbody\r\n0\r\n\r\n" };
	struct server_bench b;
	int fd, engine;

	server_bench_open(&b);
	for (size_t i = 0; i < 2; i++) {
		fd = server_bench_connect(&b, sent[i]);
		CHECK_INT(server_bench_accept(&b), ERR_MORE);
		api_server_pass(&b.server, b.id);
		server_bench_reply(&b, b.id, "not delivered", 0);
		engine = server_bench_accept(&b);
		CHECK(engine >= 0);
		CHECK_STR(strstr(server_bench_hear(&b, engine, NULL), "\r\n\r\n"), passed[i]);
		server_bench_send(&b, engine, "HTTP/1.1 200 OK\r\n\r\nhi");
		close(engine);
		CHECK_STR(server_bench_hear(&b, fd, NULL), "HTTP/1.1 200 OK\r\n\r\nhi");
		close(fd);
		server_bench_turn(&b);
	}
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.gone, 0);
	server_bench_close(&b);
}

/* Sends `before`, that many letters, and `after`. */
static void send_letters(struct server_bench *b, int fd, const char *before, size_t count,
			 const char *after)
{
	static char piece[(16 << 10) + 1];
	const size_t whole = sizeof(piece) - 1;

	memset(piece, 'x', whole);
	server_bench_send(b, fd, before);
	for (; count > whole; count -= whole)
		server_bench_send(b, fd, piece);
	server_bench_send(b, fd, piece + whole - count);
	if (*after)
		server_bench_send(b, fd, after);
}

static size_t count_letters(struct server_bench *b, int fd)
{
	char piece[16 << 10];
	size_t count = 0;

	for (ssize_t n = 1; n > 0; server_bench_turn(b)) {
		n = recv(fd, piece, sizeof(piece), MSG_DONTWAIT);
		for (ssize_t i = 0; i < n; i++)
			count += piece[i] == 'x';
	}
	return count;
}

TEST(the_longest_head_and_body_reach_the_engine)
{
	const size_t query = HTTP_SERVE_LONG_HEAD_MAX - 100;
	struct server_bench b;
	int fd, engine;

	server_bench_open(&b);
	fd = server_bench_connect(&b, NULL);
	send_letters(&b, fd, "POST /1?", query, " HTTP/1.1\r\nHost: d\r\n");
	send_letters(&b, fd, "Content-Length: 2097152\r\n\r\n", SERVER_BODY_MAX, "");
	CHECK_INT(b.requests, 1);
	api_server_pass(&b.server, b.id);
	engine = server_bench_accept(&b);
	CHECK_INT(count_letters(&b, engine), query + SERVER_BODY_MAX);
	close(engine);
	close(fd);
	fd = server_bench_connect(&b, NULL);
	send_letters(&b, fd, "GET /?", HTTP_SERVE_LONG_HEAD_MAX - strlen("GET /?"), "");
	CHECK_INT(unit_count(server_bench_hear(&b, fd, NULL), "HTTP/1.1 414 "), 1);
	close(fd);
	server_bench_close(&b);
}

TEST(without_an_engine_the_client_gets_the_reason)
{
	char expected[2 * SCRATCH_PATH];
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	close(b.engine);
	unlink(b.engine_path);
	fd = server_bench_connect(&b, GET("/engine/x"));
	snprintf(expected, sizeof(expected),
		 "\r\n\r\n{\"message\":\"the container engine "
		 "cannot be reached: %s: no such file or directory\"}\n",
		 b.engine_path);
	CHECK_STR(strstr(server_bench_hear(&b, fd, NULL), "\r\n\r\n"), expected);
	server_bench_send(&b, fd, GET("/1"));
	CHECK_STR(b.asked, "GET /1 ;");
	b.engine = sock_listen_unix(b.engine_path, 0600, NULL);
	close(fd);
	server_bench_close(&b);
}
