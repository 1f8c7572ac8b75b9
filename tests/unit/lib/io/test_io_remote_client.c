/* Requests by URL, with a server on the loopback interface that echoes them. */
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "applets/lib/io/remote_client.h"
#include "io/sock.h"
#include "scratch.h"
#include "unit.h"

enum { PATIENCE_MS = 60000, TEXT_MAX = 1024 };

struct asked {
	int err, status;
	uint32_t retry_after_s;
	char body[TEXT_MAX], headers[TEXT_MAX];
	struct errmsg msg;
};

static struct asked ask_remote(const struct remote_request *r)
{
	struct remote_answer answer = { .body = SLICE(""), .headers = SLICE("") };
	struct remote_client client;
	struct asked got = { 0 };
	struct arena a;

	arena_init(&a);
	remote_client_init(&client, &a);
	got.err = remote_client_exchange(&client, r, &a, &answer, &got.msg);
	got.status = answer.status;
	got.retry_after_s = answer.retry_after_s;
	snprintf(got.body, TEXT_MAX, "%.*s", SLICE_ARGS(answer.body));
	snprintf(got.headers, TEXT_MAX, "%.*s", SLICE_ARGS(answer.headers));
	arena_done(&a);
	return got;
}

static struct asked get_url(const char *url)
{
	return ask_remote(&(struct remote_request){ .method = "GET", .url = url });
}

/* Answers one request, which ends with `end`, with the status 429 and the request as its body. */
static _Noreturn void echo_request(int listener, const char *end)
{
	struct pollfd p = { .fd = listener, .events = POLLIN };
	char request[TEXT_MAX] = "";
	size_t len = 0;

	poll(&p, 1, PATIENCE_MS);
	p.fd = sock_accept(listener);
	while (!strstr(request, end) && poll(&p, 1, PATIENCE_MS) > 0) {
		ssize_t n = read(p.fd, request + len, sizeof(request) - 1 - len);

		if (n <= 0)
			_exit(1);
		len += (size_t)n;
	}
	dprintf(p.fd, "HTTP/1.1 429 Slow\r\nRetry-After: 7\r\nContent-Length: %zu\r\n\r\n%s", len,
		request);
	_exit(0);
}

/* Sends the request to an echo server. `host` receives the server's address and port. */
static struct asked ask_echo(struct remote_request r, const char *target, char host[32])
{
	int listener = sock_listen_tcp(ip_of_v4(INADDR_LOOPBACK), 0, NULL);
	struct sockaddr_in own = { 0 };
	socklen_t size = sizeof(own);
	struct asked got = { .err = ERR_IO };
	char url[TEXT_MAX];
	pid_t server;

	if (listener < 0 || getsockname(listener, (struct sockaddr *)&own, &size) < 0)
		return got;
	snprintf(host, 32, "127.0.0.1:%u", ntohs(own.sin_port));
	snprintf(url, sizeof(url), "http://%s%s", host, target);
	server = fork();
	if (server == 0)
		echo_request(listener, r.body.len ? r.body.data : "\r\n\r\n");
	close(listener);
	r.url = url;
	got = ask_remote(&r);
	waitpid(server, NULL, 0);
	return got;
}

TEST(a_request_goes_to_the_port_and_the_target_of_its_url)
{
	const struct remote_request post = {
		.method = "POST",
		.headers = "X-Mine: 1\r\n",
		.body = SLICE("{\"a\":1}"),
	};
	char host[32], line[64];
	struct asked got = ask_echo(post, "/v2/x?y=z", host);

	CHECK_INT(got.err, 0);
	CHECK(slice_has_prefix(slice_of(got.body), "POST /v2/x?y=z HTTP/1.1\r\n"));
	snprintf(line, sizeof(line), "\r\nHost: %s\r\n", host);
	CHECK(strstr(got.body, line));
	CHECK(strstr(got.body, "\r\nUser-Agent: swarmbox/"));
	CHECK(strstr(got.body, "\r\nX-Mine: 1\r\n"));
	CHECK(strstr(got.body, "\r\nContent-Type: application/json\r\n"));
	CHECK(strstr(got.body, "\r\n\r\n{\"a\":1}"));
}

TEST(an_answer_with_any_status_arrives_with_its_headers)
{
	char host[32];
	struct asked got = ask_echo((struct remote_request){ .method = "GET" }, "", host);

	CHECK_INT(got.err, 0);
	CHECK_INT(got.status, 429);
	CHECK_INT(got.retry_after_s, 7);
	CHECK(strstr(got.headers, "Retry-After:7\n"));
	CHECK(slice_has_prefix(slice_of(got.body), "GET / HTTP/1.1\r\n"));
}

TEST(a_wrong_url_is_refused_before_any_connection)
{
	static const char *const invalid[] = {
		"http://127.0.0.1:1/a b",  "http://127.0.0.1:1/a\r\nX: y",
		"http://127.0.0.1:1/\xe4", "http:///x",
		"http://127.0.0.1:0/",	   "http://127.0.0.1:65536/",
		"https://127.0.0.1:x/",
	};

	for (size_t i = 0; i < sizeof(invalid) / sizeof(*invalid); i++)
		CHECK_INT(get_url(invalid[i]).err, ERR_INVALID);
	CHECK_INT(get_url("ftp://127.0.0.1:1/").err, ERR_UNSUPPORTED);
}

TEST(a_trust_store_that_is_missing_or_empty_is_named)
{
	struct asked missing, useless;
	char folder[SCRATCH_PATH];

	scratch_make(folder);
	unsetenv("SSL_CERT_DIR");
	setenv("SSL_CERT_FILE", scratch_file(folder, "ca.pem"), 1);
	missing = get_url("https://127.0.0.1:1/");
	scratch_write(scratch_file(folder, "ca.pem"), "text\n", 5);
	useless = get_url("https://127.0.0.1:1/");
	unsetenv("SSL_CERT_FILE");
	scratch_remove(folder);
	CHECK_INT(missing.err, ERR_NOT_FOUND);
	CHECK_INT(useless.err, ERR_INVALID);
	CHECK(strstr(missing.msg.text, "$SSL_CERT_FILE: ") && strstr(missing.msg.text, "/ca.pem"));
	CHECK(strstr(useless.msg.text, "/ca.pem has no certificate"));
}

/* Sends a request through a proxy that answers with this text and closes. If `text` is NULL, no
 * proxy listens. The server's name is never resolved. */
static struct asked ask_through_proxy(const char *text)
{
	const struct remote_trust trust = { .authority = "" };
	int listener = sock_listen_tcp(ip_of_v4(INADDR_LOOPBACK), 0, NULL);
	struct sockaddr_in own = { 0 };
	socklen_t size = sizeof(own);
	struct asked got = { .err = ERR_IO };
	char line[TEXT_MAX];
	pid_t proxy;

	if (listener < 0 || getsockname(listener, (struct sockaddr *)&own, &size) < 0)
		return got;
	proxy = text ? fork() : -1;
	if (proxy == 0) {
		struct pollfd p = { .fd = listener, .events = POLLIN };

		poll(&p, 1, PATIENCE_MS);
		p.fd = sock_accept(listener);
		poll(&p, 1, PATIENCE_MS);
		_exit(read(p.fd, line, sizeof(line)) < 0 || dprintf(p.fd, "%s", text) < 0);
	}
	close(listener);
	snprintf(line, sizeof(line), "127.0.0.1:%u", ntohs(own.sin_port));
	setenv("HTTPS_PROXY", line, 1);
	setenv("NO_PROXY", "other.invalid", 1);
	got = ask_remote(&(struct remote_request){
		.method = "POST", .url = "https://api.invalid/", .trust = &trust });
	unsetenv("HTTPS_PROXY");
	unsetenv("NO_PROXY");
	if (proxy > 0)
		waitpid(proxy, NULL, 0);
	return got;
}

TEST(a_proxy_that_fails_is_named_and_the_request_counts_as_not_sent)
{
	static const struct {
		const char *answer, *said;
		int err;
	} cases[] = {
		{ NULL, "of $HTTPS_PROXY: ", ERR_UNAVAILABLE },
		{ "HTTP/1.1 200 O", "has closed the connection", ERR_UNAVAILABLE },
		{ "HTTP/1.0 504 Late\r\n\r\n", "cannot reach it now", ERR_UNAVAILABLE },
		{ "HTTP/1.1 404 No\r\n\r\n", "refuses to connect", ERR_DENIED },
		{ "SSH-2.0-OpenSSH\r\n\r\n", "does not speak HTTP", ERR_DENIED },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct asked got = ask_through_proxy(cases[i].answer);

		CHECK(slice_has_prefix(slice_of(got.msg.text), "api.invalid: the proxy 127.0.0."));
		CHECK(strstr(got.msg.text, cases[i].said));
		CHECK_INT(got.err, cases[i].err);
	}
}
