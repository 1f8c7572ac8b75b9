/* The command line's HTTP client, with a server that sends prepared answers. */
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "io/api_client.h"
#include "io/sock.h"
#include "scratch.h"
#include "unit.h"

enum { CLOSE = 1, HANG };	/* what the server does after the answer */

struct line {
	const char *answer;	/* NULL = closes the connection without an answer */
	int then;
};

struct api_server {
	char folder[SCRATCH_PATH];
	char host[SCRATCH_PATH + 16];
	pid_t pid;
};

static void wait_readable(int fd)
{
	struct pollfd p = { .fd = fd, .events = POLLIN };

	poll(&p, 1, 60000);
}

/* Answers one request for each line; requests end with an empty line, bodies are not read. */
static void serve_lines(int listener, const struct line *lines)
{
	int fd = -1;

	for (; lines->answer || lines->then; lines++) {
		char request[4096];

		if (fd < 0) {
			wait_readable(listener);
			fd = sock_accept(listener);
		}
		wait_readable(fd);
		if (read(fd, request, sizeof(request)) <= 0)
			break;
		if (lines->answer && write(fd, lines->answer, strlen(lines->answer)) < 0)
			break;
		if (lines->then == HANG)
			wait_readable(fd);
		if (lines->then) {
			close(fd);
			fd = -1;
		}
	}
	_exit(0);
}

static void start_server(struct api_server *s, const struct line *lines)
{
	struct errmsg msg = { { 0 } };
	const char *path;
	int fd;

	scratch_make(s->folder);
	path = scratch_file(s->folder, "s");
	snprintf(s->host, sizeof(s->host), "unix://%s", path);
	fd = sock_listen_unix(path, 0600, &msg);
	CHECK(fd >= 0);
	s->pid = fork();
	if (s->pid == 0)
		serve_lines(fd, lines);
	close(fd);
}

static void stop_server(struct api_server *s)
{
	waitpid(s->pid, NULL, 0);
	scratch_remove(s->folder);
}

static const struct http_request get = { .method = { "GET", 3 }, .target = { "/x", 2 } };
static const struct http_request post = { .method = { "POST", 4 }, .target = { "/x", 2 } };

/* Makes one exchange; the answer's body is in `body`. */
static int ask_server(struct api_client *c, const struct http_request *request, struct buf *body,
		      struct errmsg *msg)
{
	struct api_client_exchange x = { .request = request, .timeout_ms = 60000, .body = body };
	int err;

	buf_reset(body);
	err = api_client_exchange(c, &x, msg);
	return err < 0 ? err : x.status;
}

TEST(one_connection_serves_several_requests)
{
	static const struct line lines[] = {
		{ "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi", 0 },
		{ "HTTP/1.1 404 Not Found\r\nTransfer-Encoding: chunked\r\n\r\n"
		  "3\r\nno!\r\n0\r\n\r\n", CLOSE },
		{ "HTTP/1.1 204 No Content\r\nConnection: close\r\n\r\n", CLOSE },
		{ NULL, 0 },
	};
	struct errmsg msg = { { 0 } };
	struct api_server s;
	struct api_client c;
	struct buf body;

	start_server(&s, lines);
	buf_init(&body, 1000);
	api_client_init(&c, s.host);
	CHECK_INT(ask_server(&c, &get, &body, &msg), 200);
	CHECK_STR(buf_str(&body), "hi");
	CHECK_INT(ask_server(&c, &post, &body, &msg), 404);
	CHECK_STR(buf_str(&body), "no!");
	/* The server has closed the idle connection: the client repeats a GET. */
	CHECK_INT(ask_server(&c, &get, &body, &msg), 204);
	api_client_done(&c);
	buf_done(&body);
	stop_server(&s);
}

TEST(only_a_get_is_sent_again)
{
	static const struct line lines[] = {
		{ "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n", 0 },
		{ NULL, CLOSE },
		{ NULL, 0 },
	};
	struct errmsg msg = { { 0 } };
	struct api_server s;
	struct api_client c;
	struct buf body;

	start_server(&s, lines);
	buf_init(&body, 1000);
	api_client_init(&c, s.host);
	CHECK_INT(ask_server(&c, &get, &body, &msg), 200);
	CHECK_INT(ask_server(&c, &post, &body, &msg), ERR_IO);
	waitpid(s.pid, NULL, 0);
	CHECK(strstr(msg.text, ": the connection broke"));
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_UNAVAILABLE);
	CHECK(strstr(msg.text, "/s: no program answers"));
	api_client_done(&c);
	buf_done(&body);
	scratch_remove(s.folder);
}

static int collect_piece(void *context, struct slice bytes)
{
	buf_add_slice(context, bytes);
	return ((struct buf *)context)->len >= 6;
}

TEST(a_stream_comes_in_pieces_until_it_has_enough)
{
	static const struct line lines[] = {
		{ "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n3\r\ndef\r\n",
		  HANG },
		{ "HTTP/1.1 500 No\r\nContent-Length: 3\r\n\r\nwhy", CLOSE },
		{ NULL, 0 },
	};
	struct api_client_exchange x = { .request = &get, .piece = collect_piece };
	struct errmsg msg = { { 0 } };
	struct buf body, pieces;
	struct api_server s;
	struct api_client c;

	start_server(&s, lines);
	buf_init(&body, 1000);
	buf_init(&pieces, 1000);
	x.context = &pieces;
	x.body = &body;
	api_client_init(&c, s.host);
	CHECK_INT(api_client_exchange(&c, &x, &msg), 0);
	CHECK_STR(buf_str(&pieces), "abcdef");
	/* An error's body is not part of the stream. */
	CHECK_INT(api_client_exchange(&c, &x, &msg), 0);
	CHECK_INT(x.status, 500);
	CHECK_STR(buf_str(&body), "why");
	CHECK_STR(buf_str(&pieces), "abcdef");
	api_client_done(&c);
	buf_done(&pieces);
	buf_done(&body);
	stop_server(&s);
}

TEST(malformed_answers_are_errors)
{
	static const struct line lines[] = {
		{ "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nshort", CLOSE },
		{ "SSH-2.0-OpenSSH\r\n\r\n", CLOSE },
		{ "HTTP/1.1 200 OK\r\nContent-Length: 99999999999\r\n\r\n", CLOSE },
		{ "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\nab", HANG },
		{ NULL, 0 },
	};
	struct api_client_exchange x = { .request = &get, .timeout_ms = 30 };
	struct errmsg msg = { { 0 } };
	struct api_server s;
	struct api_client c;
	struct buf body;

	start_server(&s, lines);
	buf_init(&body, 1000);
	api_client_init(&c, s.host);
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_IO);
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_CORRUPT);
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_LIMIT);
	x.body = &body;
	CHECK_INT(api_client_exchange(&c, &x, &msg), ERR_TIMEOUT);
	CHECK(strstr(msg.text, ": no answer in time"));
	api_client_done(&c);
	buf_done(&body);
	stop_server(&s);
}

TEST(an_address_that_leads_nowhere)
{
	struct errmsg msg = { { 0 } };
	struct api_client c;
	struct buf body;

	buf_init(&body, 1000);
	api_client_init(&c, "unix:///nowhere/at/all.sock");
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_NOT_FOUND);
	CHECK_STR(msg.text, "unix:///nowhere/at/all.sock: no such file");
	api_client_init(&c, "ssh://me");
	CHECK(ask_server(&c, &get, &body, &msg) < 0);
	api_client_init(&c, "tcp://name:1");
	CHECK_INT(ask_server(&c, &get, &body, &msg), ERR_UNSUPPORTED);
	buf_done(&body);
}

/* Answers only when all three requests are there: the first with 503, the others with 200. */
static void serve_at_once(int listener)
{
	char request[4096];
	int fds[3];

	for (int i = 0; i < 3; i++) {
		wait_readable(listener);
		fds[i] = sock_accept(listener);
		wait_readable(fds[i]);
		if (read(fds[i], request, sizeof(request)) <= 0)
			_exit(1);
	}
	for (int i = 2; i >= 0; i--)
		dprintf(fds[i], "HTTP/1.1 %d X\r\nContent-Length: 1\r\n\r\n%d", i ? 200 : 503, i);
	_exit(0);
}

TEST(parallel_reads_are_under_way_at_once_and_a_failed_one_has_no_answer)
{
	struct http_follower items[] = { { .target = SLICE("/a") }, { .target = SLICE("/b") } };
	struct errmsg msg = { "" };
	struct api_server s;
	struct api_client c;
	struct arena a;
	struct buf body;
	struct http_followers all = { items, 2, .arena = &a };
	struct api_client_exchange x = { .request = &get, .timeout_ms = 60000, .body = &body,
					 .followers = &all, .is_parallel = true };

	scratch_make(s.folder);
	snprintf(s.host, sizeof(s.host), "unix://%s", scratch_file(s.folder, "s"));
	const int listener = sock_listen_unix(s.host + strlen("unix://"), 0600, &msg);

	s.pid = fork();
	if (s.pid == 0)
		serve_at_once(listener);
	close(listener);
	arena_init(&a);
	buf_init(&body, 100);
	api_client_init(&c, s.host);
	CHECK_INT(api_client_exchange(&c, &x, &msg), 0);
	CHECK_STR(buf_str(&body), "2");
	CHECK_INT(all.answered, 2);
	CHECK_INT(items[0].status, 0);
	CHECK_INT(items[1].status, 200);
	CHECK(slice_is(items[1].body, "1"));
	api_client_done(&c);
	buf_done(&body);
	arena_done(&a);
	stop_server(&s);
}

/* Takes all open requests, and admits only two of them in each round. Its answer is the round. */
static void serve_two_at_once(int listener)
{
	char request[4096];
	int fds[5];

	for (int round = 1, open = 5; open > 0; round++, open -= 2) {
		for (int i = 0; i < open; i++) {
			wait_readable(listener);
			fds[i] = sock_accept(listener);
			wait_readable(fds[i]);
			if (read(fds[i], request, sizeof(request)) <= 0)
				_exit(1);
		}
		for (int i = 0; i < open; i++)
			dprintf(fds[i], "HTTP/1.1 %d X\r\nConnection: close\r\n"
				"Content-Length: 1\r\n\r\n%d", i < 2 ? 200 : 503, round);
	}
	_exit(0);
}

TEST(parallel_reads_beyond_a_quota_go_again_together)
{
	struct http_follower items[] = { { .target = SLICE("/a") }, { .target = SLICE("/b") },
					 { .target = SLICE("/c") }, { .target = SLICE("/d") } };
	struct errmsg msg = { "" };
	struct api_server s;
	struct api_client c;
	struct arena a;
	struct buf body;
	struct http_followers all = { items, 4, .arena = &a };
	struct api_client_exchange x = { .request = &get, .timeout_ms = 60000, .body = &body,
					 .followers = &all, .is_parallel = true };

	scratch_make(s.folder);
	snprintf(s.host, sizeof(s.host), "unix://%s", scratch_file(s.folder, "s"));
	const int listener = sock_listen_unix(s.host + strlen("unix://"), 0600, &msg);

	s.pid = fork();
	if (s.pid == 0)
		serve_two_at_once(listener);
	close(listener);
	arena_init(&a);
	buf_init(&body, 100);
	api_client_init(&c, s.host);
	CHECK_INT(api_client_exchange(&c, &x, &msg), 0);
	CHECK_INT(x.status, 200);
	CHECK_STR(buf_str(&body), "3");
	for (int i = 0; i < 4; i++) {
		CHECK_INT(items[i].status, 200);
		CHECK(slice_is(items[i].body, i < 2 ? "1" : "2"));
	}
	api_client_done(&c);
	buf_done(&body);
	arena_done(&a);
	stop_server(&s);
}
