/*
 * Implements api_client.h. Sockets are non-blocking, and waiting is one poll with a deadline.
 * The server may close a kept connection just when we use it: then a GET is sent
 * again on a new connection. Other requests are not repeated, because the server may have executed
 * them.
 */
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/channel.h"
#include "crypt/channel_build.h"
#include "http/url.h"
#include "io/api_client.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/sock.h"

enum { STATUS_UPGRADED = 101, WIRE_BYTES = 16 << 10 };

struct api_client_tls {
	struct tls_channel *channel;
	struct buf out;		/* records to send */
	struct slice unread;	/* in text */
	char text[WIRE_BYTES + CHANNEL_RECORD_MAX];
};

void api_client_init(struct api_client *c, const char *host)
{
	api_client_init_web(c, host, NULL);
}

void api_client_init_web(struct api_client *c, const char *host, const struct api_client_web *web)
{
	c->host = host;
	c->web = web;
	c->tls = NULL;
	c->fd = -1;
	c->body_max = CLIENT_BODY_MAX;
}

static void hang_up(struct api_client *c)
{
	if (c->fd < 0)
		return;
	if (c->tls) {
		channel_free(c->tls->channel);
		buf_done(&c->tls->out);
		mem_wipe(c->tls, sizeof(*c->tls));
		mem_free(c->tls);
		c->tls = NULL;
	}
	http_fetch_done(&c->fetch);
	close(c->fd);
	c->fd = -1;
}

void api_client_done(struct api_client *c)
{
	hang_up(c);
}

/* Waits until the socket is ready for events. 0, ERR_TIMEOUT, ERR_IO. */
static int wait_for(int fd, short events, uint64_t deadline_ms)
{
	for (;;) {
		struct pollfd p = { .fd = fd, .events = events };
		uint64_t now = clock_now_ms();
		int left = -1, n;

		if (deadline_ms) {
			if (now >= deadline_ms)
				return ERR_TIMEOUT;
			left = (int)(deadline_ms - now > 60000 ? 60000 : deadline_ms - now);
		}
		n = poll(&p, 1, left);
		if (n > 0)
			return 0;
		if (n < 0 && errno != EINTR)
			return ERR_IO;
	}
}

/* Waits for a socket that connects. fd: the socket, or the error of creating it. */
static int await_connection(int fd, uint64_t timeout_ms, struct errmsg *msg)
{
	int err;

	if (fd < 0)
		return fd;
	err = wait_for(fd, POLLOUT, clock_now_ms() + timeout_ms);
	if (err == 0)
		err = sock_connected(fd, msg);
	else
		errmsg_set(msg, err, "%s", err_text(err));
	if (err == 0)
		return fd;
	close(fd);
	return err;
}

int api_client_connect(const char *name, uint16_t port, uint64_t timeout_ms, struct errmsg *msg)
{
	struct addrinfo want = { .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM }, *found;
	/* tidy: banned: this program does nothing else while it waits */
	int err = getaddrinfo(name, NULL, &want, &found), fd = ERR_NOT_FOUND;

	if (err)
		return errmsg_set(msg, err == EAI_AGAIN ? ERR_UNAVAILABLE : ERR_NOT_FOUND,
			err == EAI_AGAIN ? "no DNS server answers" : "the name does not exist");
	/* Many hosts have no way out by IPv6, and some none by IPv4. IPv4 comes first; of the
	 * errors, that of an address with a route counts. */
	for (enum ip_family family = IP_V4; family < IP_FAMILIES; family++) {
		for (struct addrinfo *a = found; a && fd < 0; a = a->ai_next) {
			const struct ip to = sock_address_ip(a->ai_addr);

			if (ip_family(to) != family ||
			    (fd != ERR_NOT_FOUND && !ip_is_set(sock_own_address(to))))
				continue;
			fd = await_connection(sock_connect_tcp(to, port, msg), timeout_ms, msg);
		}
	}
	freeaddrinfo(found);
	return fd;
}

static int connect_tcp(const struct http_address *to, struct errmsg *msg)
{
	struct ip address = IP_LOOPBACK_V4;

	if (!slice_is(to->host, "localhost") && ip_parse(to->host, &address) < 0)
		return errmsg_set(msg, ERR_UNSUPPORTED, "the host must be an IP address");
	return await_connection(sock_connect_tcp(address, to->port, msg), CLIENT_CONNECT_MS, msg);
}

static int connect_unix(const struct http_address *to, struct errmsg *msg)
{
	char path[SOCK_PATH_MAX + 1];
	int fd;

	if (to->path.len > SOCK_PATH_MAX)
		return errmsg_set(msg, ERR_LIMIT, "a socket's path has at most %d bytes",
			SOCK_PATH_MAX);
	memcpy(path, to->path.data, to->path.len);
	path[to->path.len] = '\0';
	fd = sock_connect_unix(path, msg);
	/* The address already names the path. */
	if (fd == ERR_NOT_FOUND)
		errmsg_set(msg, fd, "no such file");
	else if (fd == ERR_DENIED)
		errmsg_set(msg, fd, "permission denied");
	else if (fd == ERR_UNAVAILABLE)
		errmsg_set(msg, fd, "no program answers");
	return fd;
}

static int start_tls(struct api_client *c, struct errmsg *msg)
{
	struct web_config config = {
		.trust = c->web->trust, .host = c->web->name, .cert = c->web->cert,
		.key = c->web->key, .now_s = clock_wall_ns() / SECOND_NS,
	};
	int err;

	c->tls = mem_new(sizeof(*c->tls));
	entropy_fill(config.seed, sizeof(config.seed));
	buf_init(&c->tls->out, 2 * WEB_DER_MAX);
	err = channel_connect(&config, &c->tls->out, &c->tls->channel, msg);
	mem_wipe(config.seed, sizeof(config.seed));
	if (err < 0) {
		mem_free(c->tls);
		c->tls = NULL;
	}
	return err;
}

static int open_tunnel(struct api_client *c, uint64_t deadline_ms, struct errmsg *msg);

static int dial_api(struct api_client *c, uint64_t deadline_ms, struct errmsg *msg)
{
	struct http_address to;
	int fd, err;

	if (c->web && c->web->proxy) {
		fd = open_tunnel(c, deadline_ms, msg);
	} else if (c->web) {
		fd = api_client_connect(c->web->name, c->web->port, CLIENT_CONNECT_MS, msg);
	} else {
		fd = http_address_parse(slice_of(c->host), &to, msg);
		if (fd < 0)
			return fd;
		fd = to.kind == HTTP_ADDRESS_UNIX ? connect_unix(&to, msg) : connect_tcp(&to, msg);
	}
	if (fd < 0)
		return errmsg_prefix(msg, fd, "%s", c->host);
	err = c->web && c->web->trust ? start_tls(c, msg) : 0;
	if (err < 0) {
		close(fd);
		return errmsg_prefix(msg, err, "%s", c->host);
	}
	c->fd = fd;
	http_fetch_init(&c->fetch, c->body_max);
	return 0;
}

static int explain_broken(struct api_client *c, struct errmsg *msg, int err)
{
	return errmsg_set(msg, err, "%s: %s", c->host,
		err == ERR_TIMEOUT ? "no answer in time" : "the connection broke");
}

/* Sends some bytes. Returns their number, or an error. */
static int send_some(struct api_client *c, struct slice bytes, uint64_t deadline_ms)
{
	for (;;) {
		ssize_t n = send(c->fd, bytes.data, bytes.len, MSG_NOSIGNAL);
		int err;

		if (n >= 0)
			return (int)n;
		if (errno != EAGAIN && errno != EINTR)
			return ERR_IO;
		err = errno == EAGAIN ? wait_for(c->fd, POLLOUT, deadline_ms) : 0;
		if (err < 0)
			return err;
	}
}

/* Receives some bytes. Returns their number, 0 at the end of the connection, or an error. */
static int receive_some(struct api_client *c, char *bytes, size_t size, uint64_t deadline_ms)
{
	for (;;) {
		ssize_t n = read(c->fd, bytes, size);
		int err;

		if (n >= 0)
			return (int)n;
		if (errno != EAGAIN && errno != EINTR)
			return ERR_IO;
		err = errno == EAGAIN ? wait_for(c->fd, POLLIN, deadline_ms) : 0;
		if (err < 0)
			return err;
	}
}

/* Sends the request for a tunnel on c->fd, and returns the answer's status. The server says
 * nothing before our first TLS record, so no byte that is read here can be one of its own. */
static int ask_for_tunnel(struct api_client *c, uint64_t deadline_ms)
{
	struct slice request = c->web->tunnel;
	char bytes[HTTP_HEAD_MAX];
	struct http_head head;
	size_t len = 0;
	int n;

	for (; request.len; request = slice_skip(request, (size_t)n)) {
		n = send_some(c, request, deadline_ms);
		if (n < 0)
			return n;
	}
	do {
		n = receive_some(c, bytes + len, sizeof(bytes) - len, deadline_ms);
		if (n <= 0)
			return n < 0 ? n : ERR_IO;
		len += (size_t)n;
		n = http_parse_response((struct slice){ bytes, len }, 0, &head);
	} while (n == ERR_MORE && len < sizeof(bytes));
	return n < 0 ? ERR_CORRUPT : head.status;
}

/* Connects to the proxy, and for TLS through it (RFC 9110, 9.3.6). Returns the descriptor. After an
 * error the request has certainly not arrived. */
static int open_tunnel(struct api_client *c, uint64_t deadline_ms, struct errmsg *msg)
{
	const struct proxy *p = c->web->proxy;
	int status, fd = api_client_connect(p->name, p->port, CLIENT_CONNECT_MS, msg);

	if (fd < 0)
		return errmsg_prefix(msg, ERR_UNAVAILABLE, "%s", p->shown);
	if (!c->web->trust)
		return fd;
	c->fd = fd;
	status = ask_for_tunnel(c, deadline_ms);
	c->fd = -1;
	if (status / 100 == 2)
		return fd;
	close(fd);
	return proxy_explain(p, status, msg);
}

static int send_records(struct api_client *c, uint64_t deadline_ms)
{
	int n = 0;

	for (struct slice rest = buf_slice(&c->tls->out); rest.len && n >= 0;) {
		n = send_some(c, rest, deadline_ms);
		rest = slice_skip(rest, n < 0 ? 0 : (size_t)n);
	}
	buf_reset(&c->tls->out);
	return n < 0 ? n : 0;
}

/* Sends what waits, and receives once; no text may be unread. 0, or an error with msg;
 * ERR_UNAVAILABLE: the server closed the connection in good order. */
static int move_tls(struct api_client *c, uint64_t deadline_ms, struct errmsg *msg)
{
	struct api_client_tls *s = c->tls;
	char wire[WIRE_BYTES];
	int n = send_records(c, deadline_ms);

	if (channel_phase(s->channel) == CHANNEL_FAILED)
		return errmsg_set(msg, channel_error(s->channel), "%s: %s", c->host,
				  channel_fault(s->channel));
	if (channel_phase(s->channel) == CHANNEL_ENDED)
		return explain_broken(c, msg, ERR_UNAVAILABLE);
	/* A server that stops reading may have sent an alert that says why. */
	if (n != ERR_TIMEOUT)
		n = receive_some(c, wire, sizeof(wire), deadline_ms);
	if ((n == 0 || n == ERR_IO) && channel_phase(s->channel) == CHANNEL_HANDSHAKE)
		return errmsg_set(msg, ERR_IO, "%s: the connection broke during the TLS handshake: "
			"the server may not accept TLS 1.2%s, or a firewall interferes", c->host,
			channel_has_openssl() ? " or 1.3" : "");
	if (n <= 0)
		return explain_broken(c, msg, n < 0 ? n : ERR_IO);
	s->unread = (struct slice){ s->text,
		channel_decrypt(s->channel, wire, (size_t)n, s->text, &s->out) };
	mem_wipe(wire, (size_t)n);
	return 0;
}

static int send_tls(struct api_client *c, struct slice bytes, uint64_t deadline_ms,
		    struct errmsg *msg)
{
	struct api_client_tls *s = c->tls;
	int err = 0;

	while (err == 0 && channel_phase(s->channel) != CHANNEL_OPEN)
		err = move_tls(c, deadline_ms, msg);
	while (err == 0 && bytes.len) {
		size_t n = bytes.len < CHANNEL_TEXT_MAX ? bytes.len : CHANNEL_TEXT_MAX;

		err = channel_encrypt(s->channel, (struct slice){ bytes.data, n }, 0, &s->out);
		if (err == 0)
			err = send_records(c, deadline_ms);
		if (err < 0)
			return explain_broken(c, msg, err);
		bytes = slice_skip(bytes, n);
	}
	/* ERR_UNAVAILABLE must mean that the request has certainly not arrived. */
	return err == ERR_UNAVAILABLE ? ERR_IO : err;
}

static int send_all(struct api_client *c, struct slice bytes, uint64_t deadline_ms,
		    struct errmsg *msg)
{
	if (c->tls)
		return send_tls(c, bytes, deadline_ms, msg);
	while (bytes.len) {
		int n = send_some(c, bytes, deadline_ms);

		if (n < 0)
			return explain_broken(c, msg, n);
		bytes = slice_skip(bytes, (size_t)n);
	}
	return 0;
}

int api_client_send(struct api_client *c, struct slice bytes)
{
	if (!bytes.len)
		return shutdown(c->fd, SHUT_WR) < 0 ? ERR_IO : 0;
	return send_all(c, bytes, 0, NULL);
}

void api_client_end_upload(struct api_client *c, uint64_t timeout_ms)
{
	const uint64_t deadline_ms = clock_now_ms() + timeout_ms;
	char byte;

	if (send_all(c, SLICE("0\r\n\r\n"), deadline_ms, NULL) == 0)
		(void)receive_some(c, &byte, 1, deadline_ms); /* any answer will do */
}

/* Sends the body in chunks. A server that stops reading may have answered why, so a failure to
 * send is left to receive_answer. */
static int send_upload(struct api_client *c, struct api_client_exchange *x, uint64_t deadline_ms,
		       struct errmsg *msg)
{
	struct buf piece, chunk;
	int more = 1, err = 0;

	buf_init(&piece, CLIENT_BODY_MAX);
	buf_init(&chunk, 2 * (size_t)CLIENT_BODY_MAX);
	while (more > 0 && err == 0) {
		buf_reset(&piece);
		buf_reset(&chunk);
		more = x->upload(x->context, &piece, msg);
		http_chunk_add(&chunk, buf_slice(&piece));
		if (more == 0)
			http_chunk_end(&chunk);
		if (more >= 0)
			err = send_all(c, buf_slice(&chunk), deadline_ms, msg);
	}
	buf_done(&piece);
	buf_done(&chunk);
	return more < 0 ? more : 0;
}

/* Receives like receive_some, with msg. */
static int receive_text(struct api_client *c, char *bytes, size_t size, uint64_t deadline_ms,
			struct errmsg *msg)
{
	int n;

	if (!c->tls) {
		n = receive_some(c, bytes, size, deadline_ms);
		return n < 0 ? explain_broken(c, msg, n) : n;
	}
	for (;;) {
		struct slice text = c->tls->unread;

		if (text.len) {
			size_t some = text.len < size ? text.len : size;

			memcpy(bytes, text.data, some);
			c->tls->unread = slice_skip(text, some);
			return (int)some;
		}
		n = move_tls(c, deadline_ms, msg);
		if (n < 0)
			return n == ERR_UNAVAILABLE ? 0 : n;
	}
}

/* Returns the seconds in a Retry-After header; 0 for a date. */
static uint32_t read_retry(const struct http_head *head)
{
	uint64_t seconds;

	return slice_to_u64(http_head_find(head, "Retry-After"), UINT32_MAX, &seconds) < 0 ? 0 :
		(uint32_t)seconds;
}

/* Handles an event. 1 at the end, 0 to continue, or an error. */
static int take_answer_event(struct api_client *c, struct api_client_exchange *x,
			     const struct http_fetch_event *ev, struct errmsg *msg)
{
	switch (ev->kind) {
	case HTTP_FETCH_HEAD:
		x->status = ev->head.status;
		x->retry_after_s = read_retry(&ev->head);
		for (unsigned i = 0; x->headers && i < ev->head.header_count; i++)
			buf_printf(x->headers, "%.*s:%.*s\n", SLICE_ARGS(ev->head.headers[i].name),
				   SLICE_ARGS(ev->head.headers[i].value));
		/* Podman 4 answers an upgrade with 200, and a body until it closes. */
		return x->request->upgrade.len && x->status == 200 &&
		       x->piece(x->context, SLICE(""));
	case HTTP_FETCH_PIECE:
		if (x->piece && x->status / 100 == 2)
			return x->piece(x->context, ev->body) ? 1 : 0;
		if (x->body->len + ev->body.len > CLIENT_BODY_MAX)
			return errmsg_set(msg, ERR_LIMIT, "%s: the answer is too long", c->host);
		buf_add_slice(x->body, ev->body);
		return 0;
	case HTTP_FETCH_DONE:
		if (x->piece)
			return 1;
		x->status = ev->head.status;
		buf_add_slice(x->body, ev->body);
		return 1;
	case HTTP_FETCH_ERROR:
		if (ev->err == ERR_IO)
			return explain_broken(c, msg, ERR_IO);
		return errmsg_set(msg, ev->err == ERR_LIMIT ? ERR_LIMIT : ERR_CORRUPT, "%s: %s",
			c->host, ev->why);
	case HTTP_FETCH_RAW:
		x->status = STATUS_UPGRADED;
		return x->piece(x->context, SLICE("")) ||
		       (ev->body.len && x->piece(x->context, ev->body));
	case HTTP_FETCH_NONE:
		break;
	}
	return 0;
}

static int receive_answer(struct api_client *c, struct api_client_exchange *x, uint64_t deadline_ms,
			  struct errmsg *msg)
{
	char bytes[HTTP_FETCH_READ_MAX];

	for (;;) {
		struct http_fetch_event ev;
		uint64_t until_ms = x->idle_ms ? clock_now_ms() + x->idle_ms : deadline_ms;
		int n = receive_text(c, bytes, sizeof(bytes), until_ms, msg), r = 0;

		if (n == ERR_TIMEOUT && x->idle_ms) {
			if (x->status && x->piece(x->context, (struct slice){ NULL, 0 }))
				return 0;
			continue;
		}
		if (n < 0)
			return n;
		if (x->status == STATUS_UPGRADED) {
			if (n == 0 || x->piece(x->context, (struct slice){ bytes, (size_t)n }))
				return 0;
			continue;
		}
		if (n == 0)
			http_fetch_eof(&c->fetch);
		else
			http_fetch_feed(&c->fetch, (struct slice){ bytes, (size_t)n });
		while (r == 0 && http_fetch_next(&c->fetch, &ev) != HTTP_FETCH_NONE)
			r = take_answer_event(c, x, &ev, msg);
		if (r != 0)
			return r < 0 ? r : 0;
		if (n == 0)
			return explain_broken(c, msg, ERR_IO);
	}
}

/* The first answer is complete, so an error only ends the connection. */
static void receive_followers(struct api_client *c, uint64_t deadline_ms)
{
	char bytes[HTTP_FETCH_READ_MAX];
	struct http_fetch_event ev;

	while (http_fetch_next(&c->fetch, &ev) == HTTP_FETCH_NONE &&
	       http_fetch_is_followed(&c->fetch)) {
		int n = receive_text(c, bytes, sizeof(bytes), deadline_ms, NULL);

		if (n <= 0)
			return;
		http_fetch_feed(&c->fetch, (struct slice){ bytes, (size_t)n });
	}
}

static int send_fetched_request(struct api_client *c, uint64_t deadline_ms, struct errmsg *msg)
{
	const int err = send_all(c, http_fetch_out(&c->fetch), deadline_ms, msg);

	http_fetch_sent(&c->fetch, http_fetch_out(&c->fetch).len);
	return err;
}

static int exchange_in_turn(struct api_client *c, struct api_client_exchange *x,
			    uint64_t deadline_ms, struct errmsg *msg)
{
	int err;

	/* The server has closed an idle connection that is readable. */
	if (c->fd >= 0 && (poll(&(struct pollfd){ .fd = c->fd, .events = POLLIN }, 1, 0) > 0 ||
			   (c->tls && channel_phase(c->tls->channel) != CHANNEL_OPEN)))
		hang_up(c);
	/* A retry goes alone (RFC 9112, 9.3.2). */
	for (struct http_followers *followers = x->is_parallel ? NULL : x->followers;;
	     followers = NULL) {
		int again = c->fd >= 0;

		err = again ? 0 : dial_api(c, deadline_ms, msg);
		if (err < 0)
			return err;
		x->status = 0;
		x->retry_after_s = 0;
		http_fetch_start(&c->fetch, x->request,
			x->piece ? HTTP_FETCH_PIECES : HTTP_FETCH_WHOLE);
		if (followers)
			http_fetch_follow(&c->fetch, followers);
		err = send_fetched_request(c, deadline_ms, msg);
		if (err == 0 && x->upload)
			err = send_upload(c, x, deadline_ms, msg);
		if (err == 0)
			err = receive_answer(c, x, deadline_ms, msg);
		if (err == 0 && followers)
			receive_followers(c, deadline_ms);
		if (err < 0 || !http_fetch_reusable(&c->fetch))
			hang_up(c);
		if (err != ERR_IO || !again || x->status || !slice_is(x->request->method, "GET"))
			break;
	}
	if (err == 0 && x->body && x->body->failed)
		return errmsg_set(msg, ERR_LIMIT, "%s: the answer is too long", c->host);
	return err;
}

/* Leaves the client without a connection if that fails. */
static void send_parallel_read(struct api_client *c, const struct http_request *request,
			       uint64_t deadline_ms)
{
	struct errmsg ignored = { "" }; /* the caller learns the cause if it asks again */

	if (dial_api(c, deadline_ms, &ignored) < 0)
		return;
	http_fetch_start(&c->fetch, request, HTTP_FETCH_WHOLE);
	if (send_fetched_request(c, deadline_ms, &ignored) < 0)
		hang_up(c);
}

/* A server's error may come from the many requests at once, so it counts as no answer. */
static void receive_parallel_read(struct api_client *c, struct http_follower *one, struct arena *a,
				  uint64_t deadline_ms)
{
	struct errmsg ignored = { "" }; /* as above */
	struct buf body;
	struct api_client_exchange x = { .request = &(struct http_request){}, .body = &body };

	buf_init(&body, CLIENT_BODY_MAX);
	if (c->fd >= 0 && receive_answer(c, &x, deadline_ms, &ignored) == 0 && x.status < 500) {
		one->status = x.status;
		one->body = arena_copy(a, buf_slice(&body));
	}
	buf_done(&body);
	hang_up(c);
}

/* Sends the followers that lack an answer, each on a connection of its own. */
static void send_parallel_reads(const struct api_client *c, struct api_client *others,
				const struct http_followers *all, uint64_t deadline_ms)
{
	for (uint32_t i = 0; i < all->count; i++) {
		const struct http_request request = {
			.method = SLICE("GET"), .target = all->items[i].target,
			.headers = all->headers,
		};

		api_client_init_web(&others[i], c->host, c->web);
		if (!all->items[i].status)
			send_parallel_read(&others[i], &request, deadline_ms);
	}
}

/* Returns how many followers have an answer now. */
static uint32_t receive_parallel_reads(struct api_client *others, struct http_followers *all,
				       uint64_t deadline_ms)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < all->count; i++) {
		receive_parallel_read(&others[i], &all->items[i], all->arena, deadline_ms);
		count += all->items[i].status != 0;
	}
	return count;
}

/* A server refuses the requests beyond a client's quota, and the first request may be among them.
 * So all failed requests go again, together, for as long as a round brings a new answer. */
static int exchange_in_parallel(struct api_client *c, struct api_client_exchange *x,
				uint64_t deadline_ms, struct errmsg *msg)
{
	struct http_followers *all = x->followers;
	struct api_client *others = arena_array(all->arena, all->count, sizeof(*others));
	uint32_t answers = 0, before;
	int err = 0, has_first = 0;

	do {
		before = answers;
		send_parallel_reads(c, others, all, deadline_ms);
		if (!has_first) {
			buf_reset(x->body);
			err = exchange_in_turn(c, x, deadline_ms, msg);
			has_first = err == 0 && x->status < 500;
		}
		answers = receive_parallel_reads(others, all, deadline_ms) + (uint32_t)has_first;
	} while (answers > before && answers <= all->count &&
		 (!deadline_ms || clock_now_ms() < deadline_ms));
	all->answered = all->count;
	return err;
}

int api_client_exchange(struct api_client *c, struct api_client_exchange *x, struct errmsg *msg)
{
	const uint64_t deadline_ms = x->timeout_ms ? clock_now_ms() + x->timeout_ms : 0;

	c->body_max = x->body_max ? x->body_max : CLIENT_BODY_MAX;
	return x->is_parallel ? exchange_in_parallel(c, x, deadline_ms, msg) :
		exchange_in_turn(c, x, deadline_ms, msg);
}
