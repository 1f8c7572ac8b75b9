/* The HTTP server on real sockets: requests, replies, disconnecting clients, the TCP port. */
#include <netinet/in.h>
#include <sys/socket.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/clock.h"
#include "io/sock.h"
#include "server_bench.h"
#include "unit.h"
#include "unit_text.h"

TEST(a_request_waits_for_its_reply)
{
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/a"));
	CHECK_STR(b.asked, "GET /a ;");
	CHECK_STR(server_bench_hear(&b, fd, NULL), "");
	server_bench_reply(&b, b.id, "hello", 0);
	CHECK_STR(server_bench_hear(&b, fd, NULL), "HTTP/1.1 200 OK\r\nApi: 1\r\nContent-Type: "
						   "text/plain\r\nContent-Length: 5\r\n\r\nhello");
	server_bench_reply(&b, b.id, "again", 0);
	CHECK_STR(server_bench_hear(&b, fd, NULL), "");
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 0);
	CHECK_INT(b.server.count, 0);
	server_bench_close(&b);
}

TEST(a_request_may_come_byte_by_byte)
{
	static const char text[] =
		"POST /b HTTP/1.1\r\nHost: d\r\nContent-Length: 4\r\n\r\nbody"
		"POST /c HTTP/1.1\r\nHost: d\r\nTransfer-Encoding: chunked\r\n\r\n"
		"3\r\nabc\r\n1\r\nd\r\n0\r\n\r\n";
	char one[2] = "";
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	b.answer = "x";
	b.answer_len = 1;
	fd = server_bench_connect(&b, NULL);
	for (size_t i = 0; i < sizeof(text) - 1; i++) {
		one[0] = text[i];
		server_bench_send(&b, fd, one);
	}
	CHECK_STR(b.asked, "POST /b body;POST /c abcd;");
	CHECK_INT(unit_count(server_bench_hear(&b, fd, NULL), "200 OK"), 2);
	close(fd);
	server_bench_close(&b);
}

TEST(pipelined_requests_are_handed_over_one_by_one)
{
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/1") GET("/2") GET("/3"));
	CHECK_STR(b.asked, "GET /1 ;");
	server_bench_reply(&b, b.id, "one", 0);
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;");
	b.answer = "late";
	b.answer_len = 4;
	server_bench_reply(&b, b.id, "two", 0);
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;GET /3 ;");
	CHECK_INT(unit_count(server_bench_hear(&b, fd, NULL), "200 OK"), 3);
	CHECK_INT(b.server.requests.count, 0);
	close(fd);
	server_bench_close(&b);
}

TEST(a_server_that_stops_answers_what_was_sent_and_closes)
{
	struct server_bench b;
	int idle, waiting, sent, end;

	server_bench_open(&b);
	idle = server_bench_connect(&b, NULL);
	waiting = server_bench_connect(&b, GET("/1"));
	sent = server_bench_connect(&b, NULL);
	if (send(sent, GET("/2"), strlen(GET("/2")), 0) <= 0)
		abort();
	api_server_stop(&b.server);
	CHECK_INT(sock_connect_unix(b.path, NULL) < 0, 1);
	server_bench_turn(&b);
	CHECK_INT(b.server.count, 3);
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;");
	server_bench_reply(&b, b.id, "two", 0);
	server_bench_reply(&b, b.id - 1, "one", 0);
	CHECK_INT(unit_count(server_bench_hear(&b, waiting, &end), "Connection: close\r\n"), 1);
	CHECK_INT(end, 1);
	CHECK_INT(unit_count(server_bench_hear(&b, sent, &end), "\r\n\r\ntwo"), 1);
	CHECK_INT(end, 1);
	CHECK_INT(b.server.count, 1); /* the idle connection's request was on its way */
	if (send(idle, GET("/3"), strlen(GET("/3")), 0) <= 0)
		abort();
	(void)server_bench_hear(&b, idle, &end);
	server_bench_reply(&b, b.id, "three", 0);
	CHECK_INT(unit_count(server_bench_hear(&b, idle, &end), "Connection: close\r\n"), 1);
	CHECK_INT(end, 1);
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.gone, 0);
	close(idle);
	close(waiting);
	close(sent);
	server_bench_close(&b);
}

TEST(a_reply_may_go_to_another_while_a_request_is_handed_over)
{
	struct server_bench b;
	int one, two;

	server_bench_open(&b);
	one = server_bench_connect(&b, GET("/1") GET("/3"));
	b.also = b.id;
	two = server_bench_connect(&b, GET("/2"));
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;GET /3 ;");
	CHECK_INT(unit_count(server_bench_hear(&b, one, NULL), "late"), 1);
	CHECK_STR(server_bench_hear(&b, two, NULL), "");
	close(one);
	close(two);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 2);
	server_bench_close(&b);
}

/* A client that has closed its sending side still gets its answers. */
TEST(a_half_closed_client_is_answered)
{
	struct server_bench b;
	int fd, end;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/1"));
	server_bench_send(&b, fd, GET("/2"));
	shutdown(fd, SHUT_WR);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 0);
	server_bench_reply(&b, b.id, "one", 0);
	server_bench_turn(&b);
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;");
	CHECK_STR(strstr(server_bench_hear(&b, fd, &end), "\r\n\r\n"), "\r\n\r\none");
	CHECK_INT(end, 0);
	server_bench_reply(&b, b.id, "two", 0);
	CHECK_STR(strstr(server_bench_hear(&b, fd, &end), "\r\n\r\n"), "\r\n\r\ntwo");
	CHECK_INT(end, 1);
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.gone, 0);
	close(fd);
	server_bench_close(&b);
}

TEST(a_reply_may_come_in_pieces)
{
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/1"));
	server_bench_reply(&b, b.id, "ab", 1);
	CHECK_STR(strstr(server_bench_hear(&b, fd, NULL), "\r\n\r\n"), "\r\n\r\n2\r\nab\r\n");
	api_server_piece(&b.server, b.id, SLICE("cde"), 1);
	CHECK_STR(server_bench_hear(&b, fd, NULL), "3\r\ncde\r\n");
	api_server_piece(&b.server, b.id, (struct slice){ NULL, 0 }, 0);
	CHECK_STR(server_bench_hear(&b, fd, NULL), "0\r\n\r\n");
	server_bench_send(&b, fd, "HEAD /2 HTTP/1.1\r\nHost: d\r\n\r\n");
	server_bench_reply(&b, b.id, "12345", 0);
	CHECK_STR(strstr(server_bench_hear(&b, fd, NULL), "Content-Length"),
		  "Content-Length: 5\r\n\r\n");
	close(fd);
	server_bench_close(&b);
}

/* So that only one piece is in memory. */
TEST(the_owner_hears_when_a_piece_is_with_the_client)
{
	struct server_bench b;
	int fd, end;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/1"));
	CHECK_INT(b.sent, 0);
	server_bench_reply(&b, b.id, "one", 1);
	CHECK_INT(b.sent, 1);
	server_bench_turn(&b);
	CHECK_INT(b.sent, 1);
	api_server_piece(&b.server, b.id, SLICE("two"), 1);
	CHECK_INT(b.sent, 2);
	api_server_break(&b.server, b.id);
	CHECK(strstr(server_bench_hear(&b, fd, &end), "two") != NULL);
	CHECK(end);
	CHECK_INT(b.gone, 1);
	CHECK_INT(b.sent, 2);
	close(fd);
	server_bench_close(&b);
}

TEST(a_disconnected_client_is_reported_once)
{
	struct server_bench b;
	int fd;

	server_bench_open(&b);
	fd = server_bench_connect(&b, GET("/1"));
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 1);
	CHECK_INT(b.gone_id == b.id, 1);
	server_bench_reply(&b, b.id, "late", 0);
	CHECK_INT(b.server.count, 0);
	/* In the middle of a stream: the next piece detects it. */
	fd = server_bench_connect(&b, GET("/2"));
	server_bench_reply(&b, b.id, "a", 1);
	close(fd);
	api_server_piece(&b.server, b.id, SLICE("b"), 1);
	CHECK_INT(b.gone, 2);
	api_server_piece(&b.server, b.id, SLICE("c"), 1);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 2);
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.loop.timer_count, 0);
	server_bench_close(&b);
}

TEST(a_bad_request_is_refused_and_the_connection_closed)
{
	struct server_bench b;
	int fd, end;

	server_bench_open(&b);
	fd = server_bench_connect(&b, "POST / HTTP/1.1\r\nHost: d\r\nContent-Length: 5\r\n"
				      "Transfer-Encoding: chunked\r\n\r\n");
	CHECK_INT(unit_count(server_bench_hear(&b, fd, &end), "HTTP/1.1 400 "), 1);
	CHECK_INT(end, 1);
	CHECK_INT(b.requests, 0);
	close(fd);
	server_bench_close(&b);
}

TEST(flushing_does_not_wait_for_clients_that_do_not_read)
{
	char *text = memset(mem_new((4 << 20) + 1), 'x', 4 << 20);
	static char drained[8 << 20];
	struct server_bench b;
	int reads, sleeps;

	server_bench_open(&b);
	reads = server_bench_connect(&b, GET("/1"));
	server_bench_reply(&b, b.id, text, 0);
	sleeps = server_bench_connect(&b, GET("/2"));
	server_bench_reply(&b, b.id, text, 0);
	while (recv(reads, drained, sizeof(drained), 0) > 0)
		;
	api_server_flush(&b.server, 30);	/* returns, although one client never reads */
	CHECK(recv(reads, drained, sizeof(drained), 0) > 0);
	close(reads);
	close(sleeps);
	mem_free(text);
	server_bench_close(&b);
}

TEST(it_ends_in_the_middle_of_everything)
{
	struct server_bench b;
	int fds[4];

	server_bench_open(&b);
	fds[0] = server_bench_connect(&b, NULL);
	fds[1] = server_bench_connect(&b, GET("/1"));
	fds[2] = server_bench_connect(&b, GET("/engine/x"));
	fds[3] = server_bench_connect(&b, GET("/2"));
	server_bench_reply(&b, b.id, "piece", 1);
	server_bench_close(&b);
	CHECK_INT(b.gone, 0);
	for (int i = 0; i < 4; i++)
		close(fds[i]);
}

/* ---- TCP ------------------------------------------------------------------------------- */

static uint16_t open_tcp(struct server_bench *b)
{
	struct sockaddr_in self = { 0 };
	socklen_t n = sizeof(self);

	server_bench_open(b);
	if (api_server_listen_tcp(&b->server, IP_LOOPBACK_V4, 0, NULL) < 0 ||
	    getsockname(b->server.listeners[SERVER_TCP].fd, (struct sockaddr *)&self, &n) < 0)
		abort();
	return ntohs(self.sin_port);
}

static int tcp_client(struct server_bench *b, uint16_t port, const char *text)
{
	int fd = sock_connect_tcp(ip_of_v4(0x7f000001), port, NULL);

	if (fd < 0)
		abort();
	server_bench_turn(b);
	server_bench_send(b, fd, text);
	return fd;
}

TEST(it_listens_at_a_port_and_at_its_socket)
{
	struct server_bench b;
	uint16_t port = open_tcp(&b);
	int tcp = tcp_client(&b, port, GET("/1")), unix_one;

	server_bench_reply(&b, b.id, "one", 0);
	unix_one = server_bench_connect(&b, GET("/2"));
	server_bench_reply(&b, b.id, "two", 0);
	CHECK_INT(unit_count(server_bench_hear(&b, tcp, NULL), "one"), 1);
	CHECK_INT(unit_count(server_bench_hear(&b, unix_one, NULL), "two"), 1);
	close(tcp);
	close(unix_one);
	server_bench_turn(&b);
	CHECK_INT(b.server.count, 0);
	server_bench_close(&b);
}

/* Neither we nor the engine answer web pages on TCP; requests over the Unix socket are not
 * checked. */
TEST(a_web_page_is_refused_at_a_port)
{
	static const char *const paths[] = { "/1", "/engine/x" };
	struct server_bench b;
	uint16_t port = open_tcp(&b);
	char text[256];
	int fd;

	for (int i = 0; i < 4; i++) {
		snprintf(text, sizeof(text),
			 "POST %s HTTP/1.1\r\nHost: %s\r\n%s"
			 "Content-Length: 2\r\n\r\n{}",
			 paths[i & 1], i < 2 ? "rebound.example:2375" : "127.0.0.1:2375",
			 i < 2 ? "" : "Origin: https://page.example\r\n");
		fd = tcp_client(&b, port, text);
		CHECK(slice_has_prefix(slice_of(server_bench_hear(&b, fd, NULL)),
				       "HTTP/1.1 403 Forbidden"));
		close(fd);
		server_bench_turn(&b);
	}
	CHECK_INT(b.requests, 0);
	CHECK_INT(server_bench_accept(&b), ERR_MORE);
	fd = server_bench_connect(&b, "GET /1 HTTP/1.1\r\nHost: d\r\n\r\n");
	CHECK_INT(b.requests, 1);
	close(fd);
	server_bench_turn(&b);
	server_bench_close(&b);
}

TEST(an_invalid_or_used_port_is_reported)
{
	struct errmsg msg = { { 0 } };
	char address[32];
	struct server_bench b, second;

	server_bench_open(&second);
	uint16_t port = open_tcp(&b);

	snprintf(address, sizeof(address), "127.0.0.1:%u", port);
	CHECK_INT(api_server_listen_tcp(&second.server, IP_LOOPBACK_V4, port, &msg), ERR_IN_USE);
	CHECK(strstr(msg.text, address) != NULL);
	CHECK_INT(api_server_listen_tcp(&second.server, ADDRESS_ANYWHERE, port, &msg), ERR_INVALID);
	server_bench_close(&second);
	server_bench_close(&b);
}

/* On TCP, a closed client and a half-closed one look the same until the time limit. */
TEST(a_half_closed_tcp_client_has_some_time_for_each_answer)
{
	struct server_bench b;
	uint16_t port = open_tcp(&b);
	int fd = tcp_client(&b, port, GET("/1") GET("/2")), end;

	shutdown(fd, SHUT_WR);
	server_bench_turn(&b);
	CHECK_INT(b.loop.timer_count, 1);
	CHECK(b.loop.heap[0]->deadline_ms <= loop_now_ms(&b.loop) + SERVER_HALF_MS);
	server_bench_reply(&b, b.id, "one", 0);
	server_bench_turn(&b);
	CHECK_STR(b.asked, "GET /1 ;GET /2 ;");
	CHECK_INT(b.loop.timer_count, 1);
	server_bench_reply(&b, b.id, "two", 0);
	CHECK_STR(strstr(server_bench_hear(&b, fd, &end), "\r\n\r\n") + 4 + 3,
		  "HTTP/1.1 200 OK\r\nApi: 1\r\n"
		  "Content-Type: text/plain\r\nContent-Length: 3\r\n\r\ntwo");
	CHECK_INT(end, 1);
	CHECK_INT(b.gone, 0);
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.loop.timer_count, 0);
	close(fd);
	server_bench_close(&b);
}

TEST(a_tcp_client_that_waits_and_leaves_is_noticed)
{
	struct server_bench b;
	uint16_t port = open_tcp(&b);
	int fd;

	b.server.half_ms = 0;
	fd = tcp_client(&b, port, GET("/1"));
	CHECK_INT(b.loop.timer_count, 0);
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 1);
	CHECK_INT(b.server.count, 0);
	CHECK_INT(b.loop.timer_count, 0);
	/* A reset is detected at once. */
	b.server.half_ms = SERVER_HALF_MS;
	fd = tcp_client(&b, port, GET("/2"));
	sock_reset_on_close(fd);
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 2);
	/* So is a closed client of a stream, at the next write. */
	fd = tcp_client(&b, port, GET("/3"));
	server_bench_reply(&b, b.id, "a", 1);
	CHECK(*server_bench_hear(&b, fd, NULL));
	close(fd);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 2);
	api_server_piece(&b.server, b.id, SLICE("b"), 1);
	server_bench_turn(&b);
	CHECK_INT(b.gone, 3);
	CHECK_INT(b.server.count, 0);
	server_bench_close(&b);
}
