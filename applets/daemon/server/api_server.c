/*
 * Implements api_server.h with http/serve.h.
 *
 * A connection is in one of three states: it reads or answers (watch), it waits for the owner's
 * reply (id != 0), or it is relayed to the engine (relay), and then the relay owns the descriptor.
 *
 * On a unix socket, EPOLLHUP reports a client that has disconnected, even if we do not ask for it;
 * a client that only closed its sending side still waits for its answer. On TCP both look the same,
 * EPOLLRDHUP, until we send something. So a TCP client that stopped sending has SERVER_HALF_MS to
 * get its answer, and is then considered gone. If it is gone already, its reset arrives as soon as
 * we send.
 */
#include "applets/daemon/server/api_server.h"
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>
#include "applets/daemon/server/read_only_api.h"
#include "base/mem.h"
#include "codec/json.h"
#include "applets/lib/net/netmap.h"
#include "http/page.h"
#include "http/relayed.h"
#include "http/url.h"
#include "io/clock.h"
#include "io/sock.h"

enum {
	FLUSH_STEP_MS = 10,
	ANSWER_SOON_MS = 1500,	/* a request that stays open for longer is a stream or a wait */
	SERVER_TAKEN = SERVER_LISTENERS,
};

struct server_connection {
	struct api_server *server;
	struct server_connection *next, *previous;
	struct loop_watch watch;
	struct loop_timer timer;
	struct http_serve http;
	struct asker asker;
	struct splice *relay;	/* set while the connection is relayed to the engine */
	uint64_t id;		/* the request that waits for its reply; 0: none */
	uint64_t asked_ms;	/* when its last request came */
	size_t bytes;		/* this connection's part of api_server.bytes */
	uint64_t gone_ms;	/* when this half-closed connection is considered gone; 0: it is not
				 * half-closed */
	int origin;		/* its listener, or SERVER_TAKEN */
	int ahead;		/* the client sent more before its answer: do not wait for input */
	int settling;		/* settle_connection is running, and will continue by itself */
	int passes;		/* the engine is to answer the request that waits for its reply */
	int streams;		/* a piece of the reply was written: call `sent` later */
};

static void rewatch_listeners(struct api_server *s, uint32_t events)
{
	for (int i = 0; i < SERVER_LISTENERS; i++) {
		if (s->listeners[i].events)
			(void)loop_rewatch(s->loop, &s->listeners[i], events);
	}
}

/* Stops accepting for a while: otherwise epoll would report the listener continuously. */
static void pause_accepting(struct api_server *s)
{
	s->paused = 1;
	rewatch_listeners(s, EPOLLPRI);		/* never occurs */
	loop_timer_set(s->loop, &s->accept_timer, loop_now_ms(s->loop) + SERVER_ACCEPT_AGAIN_MS);
}

static void resume_accepting(struct api_server *s)
{
	if (!s->paused)
		return;
	s->paused = 0;
	loop_timer_clear(s->loop, &s->accept_timer);
	rewatch_listeners(s, EPOLLIN);
}

static void count_bytes(struct server_connection *c, size_t bytes)
{
	c->server->bytes += bytes - c->bytes;
	c->bytes = bytes;
}

/* Counts the bytes added to c's request or reply. Over the limit, the connection with the most
 * bytes loses them. Its timer then settles it from the loop; c itself is settled by the caller. */
static void share_memory(struct server_connection *c)
{
	struct api_server *s = c->server;

	count_bytes(c, http_serve_bytes(&c->http));
	while (s->bytes > s->bytes_max) {
		struct server_connection *most = c;

		for (struct server_connection *other = s->connections; other; other = other->next) {
			if (other->bytes > most->bytes)
				most = other;
		}
		http_serve_shed(&most->http, loop_now_ms(s->loop));
		count_bytes(most, 0);
		if (most != c)
			loop_timer_set(s->loop, &most->timer, 0);
	}
}

/* Frees the connection, whose descriptor is already closed. */
static void drop_connection(struct server_connection *c)
{
	struct api_server *s = c->server;

	count_bytes(c, 0);

	if (c->previous)
		c->previous->next = c->next;
	else
		s->connections = c->next;
	if (c->next)
		c->next->previous = c->previous;
	loop_timer_clear(s->loop, &c->timer);
	http_serve_done(&c->http);
	mem_free(c->relay);
	mem_free(c);
	s->count--;
	resume_accepting(s);
}

static void close_connection(struct server_connection *c)
{
	struct api_server *s = c->server;
	uint64_t id = c->id;

	if (c->relay)
		splice_stop(c->relay);
	else
		loop_close(s->loop, &c->watch);
	if (id)
		(void)map_remove(&s->requests, map_id_key(&id));
	drop_connection(c);
	if (id)
		s->handler->gone(s->handler->context, id);
}

static void on_api_relay_end(struct splice *r, int err)
{
	struct server_connection *c = r->context;

	(void)err;	/* both ends have noticed it */
	c->server->answered_ms = clock_now_ms();
	drop_connection(c);
}

static void refuse_head(struct server_connection *c, int status, const struct errmsg *msg)
{
	struct http_reply reply = { .status = status, .content_type = SLICE("application/json") };
	struct json_writer w;
	struct buf text;

	buf_init(&text, 8 * ERRMSG_MAX);
	json_begin(&w, &text);
	json_printf(&w, "{'message':%s}", msg->text);
	buf_add_char(&text, '\n');
	reply.body = buf_slice(&text);
	(void)http_serve_reply(&c->http, &reply, loop_now_ms(c->server->loop));
	buf_done(&text);
}

void api_server_engine_versions(struct api_server *s, int lowest, int highest)
{
	s->engine_lowest = lowest;
	s->engine_highest = highest;
}

void api_server_fit_target(const struct api_server *s, struct slice target, struct buf *out)
{
	if (s->engine_highest)
		http_version_limit(target, s->engine_lowest, s->engine_highest, out);
	else
		buf_add_slice(out, target);
}

static const struct server_connection *find_asking(const struct api_server *s, uint64_t id)
{
	if (s->offered && id == s->offered_id)
		return s->offered;
	return map_get(&s->requests, map_id_key(&id));
}

int api_server_head(const struct api_server *s, uint64_t id, struct http_head *head)
{
	const struct server_connection *c = find_asking(s, id);

	if (c)
		http_serve_head(&c->http, head);
	return c ? 0 : ERR_NOT_FOUND;
}

/* Normalises the path, so that the engine sees what `serves` decided on. 0 or ERR_INVALID. */
static int settle_target(struct arena *a, struct http_head *head)
{
	struct http_url url;
	struct slice path;

	if (http_url_split(head->target, &url) < 0 || http_path_normal(a, url.path, &path) < 0)
		return ERR_INVALID;
	head->target = path;
	if (url.query.len)
		head->target = slice_of(arena_printf(a, "%.*s?%.*s", SLICE_ARGS(path),
						     SLICE_ARGS(url.query)));
	return 0;
}

/* Starts relaying to the engine. Returns 1 if the relay owns the connection now. */
static int pass_through(struct server_connection *c, const struct http_head *head, int other)
{
	struct api_server *s = c->server;
	struct errmsg msg = { { 0 } };
	int engine = other >= 0 ? other : sock_connect_unix(s->engine_path, &msg);
	struct http_head changed = *head;
	struct buf out, target;
	int err, fd = c->watch.fd;

	if (engine < 0) {
		errmsg_prefix(&msg, engine, "the container engine cannot be reached");
		refuse_head(c, 502, &msg);
		return 0;
	}
	buf_init(&out, HTTP_SERVE_HIJACK_MAX + s->config.body_max);
	buf_init(&target, HTTP_SERVE_HIJACK_MAX);
	api_server_fit_target(s, head->target, &target);
	changed.target = buf_slice(&target);
	http_serve_hijack(&c->http, &changed, &out);
	buf_done(&target);
	if (other >= 0)
		relayed_allow_one_request(&out);
	c->relay = mem_new(sizeof(*c->relay));
	c->relay->done = on_api_relay_end;
	c->relay->context = c;
	splice_init(c->relay, &s->relays);
	count_bytes(c, 0);
	loop_unwatch(s->loop, &c->watch);
	loop_timer_clear(s->loop, &c->timer);
	assert(http_serve_out(&c->http).len == 0);
	err = splice_give(c->relay, 0, buf_slice(&out));
	buf_done(&out);
	if (err == 0)
		err = splice_start(c->relay, fd, engine);
	if (err == 0)
		return 1;
	if (!c->relay->side[0].watch.events)
		close(fd);
	if (!c->relay->side[1].watch.events)
		close(engine);
	splice_stop(c->relay);
	drop_connection(c);
	return 1;
}

uint64_t api_server_draw(struct api_server *s)
{
	return ++s->last_id;
}

uint64_t api_server_busy_ms(const struct api_server *s)
{
	const uint64_t now_ms = loop_now_ms(s->loop);

	for (const struct server_connection *c = s->connections; c; c = c->next) {
		if ((c->id || c->relay) && now_ms < c->asked_ms + ANSWER_SOON_MS)
			return now_ms;
	}
	return s->answered_ms;
}

static void hand_over_request(struct server_connection *c, struct http_serve_event *ev)
{
	struct api_server *s = c->server;

	if (c->origin == SERVER_READING)
		ev->head.target = read_only_api_target(ev->head.target);
	c->id = api_server_draw(s);
	map_set(&s->requests, map_id_key(&c->id), c);
	s->handler->request(s->handler->context, c->id, &ev->head, ev->body);
}

static int write_replies(struct server_connection *c)
{
	struct slice out;

	while ((out = http_serve_out(&c->http)).len) {
		ssize_t n = send(c->watch.fd, out.data, out.len, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR ? 0 : ERR_IO;
		http_serve_sent(&c->http, (size_t)n, loop_now_ms(c->server->loop));
	}
	return 0;
}

static void set_client_timer(struct server_connection *c)
{
	uint64_t deadline = http_serve_deadline(&c->http);

	if (c->gone_ms && (deadline == 0 || c->gone_ms < deadline))
		deadline = c->gone_ms;
	if (deadline == 0)
		loop_timer_clear(c->server->loop, &c->timer);
	else if (!c->timer.place || c->timer.deadline_ms != deadline)
		loop_timer_set(c->server->loop, &c->timer, deadline);
}

/* Returns 1 if the next request may be read: when all earlier answers are sent. So a client that
 * sends requests without reading the answers is stopped. */
static int is_free(const struct server_connection *c)
{
	return !c->id && http_serve_out(&c->http).len == 0;
}

enum taken { NOTHING, SOMETHING, PASSED_ON };

static void refuse_target(struct server_connection *c)
{
	refuse_head(c, 400, &(struct errmsg){ HTTP_URL_MALFORMED });
}

static enum taken pass_head(struct server_connection *c, struct http_head *head)
{
	enum taken taken = SOMETHING;
	struct arena arena;

	arena_init(&arena);
	if (settle_target(&arena, head) < 0)
		refuse_target(c);
	else if (pass_through(c, head, -1))
		taken = PASSED_ON;
	arena_done(&arena);
	return taken;
}

/* The request was collected before it turned out that the engine must answer it. */
static enum taken pass_request(struct server_connection *c)
{
	struct http_head head;

	c->passes = 0;
	http_serve_head(&c->http, &head);
	return pass_head(c, &head);
}

/* Idle connections do not count: they are closed when another client needs room. */
static int is_over_ration(const struct server_connection *c)
{
	const struct api_server *s = c->server;
	struct quota ration = { .asker = c->asker };

	if (s->count <= s->connections_max / 4 * 3)
		return 0;
	for (const struct server_connection *o = s->connections; o; o = o->next) {
		if (o->id || o->relay)
			quota_count(&ration, o->asker);
	}
	return ration.by_group && !quota_has_room(&ration, s->connections_max);
}

/* Returns 1 if the owner holds the request. */
static int offer_request(struct server_connection *c, const struct http_head *head)
{
	struct api_server *s = c->server;
	int is_held;

	if (!s->handler->holds)
		return 0;
	s->offered = c;
	s->offered_id = api_server_draw(s);
	is_held = s->handler->holds(s->handler->context, s->offered_id, head);
	s->offered = NULL;
	return is_held;
}

/* Decides who answers a request, from its head. */
static enum taken route_head(struct server_connection *c, struct http_head *head)
{
	struct errmsg msg = { { 0 } };
	struct api_server *s = c->server;
	struct http_url url;
	int place;

	c->asked_ms = loop_now_ms(s->loop);
	/* A handler would take a parameter that it cannot decode for a missing one. */
	if (http_url_split(head->target, &url) < 0) {
		refuse_target(c);
		return SOMETHING;
	}
	if ((c->origin == SERVER_TCP && http_check_page(head, &msg) < 0) ||
	    (c->origin == SERVER_READING && read_only_api_check(head, &msg) < 0)) {
		refuse_head(c, 403, &msg);
		return SOMETHING;
	}
	if (is_over_ration(c)) {
		errmsg_set(&msg, ERR_LIMIT, "this client has too many open requests: close some of "
			"them");
		refuse_head(c, 503, &msg);
		return SOMETHING;
	}
	if (offer_request(c, head)) {
		c->id = s->offered_id;
		map_set(&s->requests, map_id_key(&c->id), c);
		return NOTHING;
	}
	place = s->handler->serves(head->method, head->target);
	if (place == 0)
		return pass_head(c, head);
	if (place < 0) {
		errmsg_set(&msg, place, "page not found");
		refuse_head(c, 404, &msg);
	}
	return SOMETHING;
}

/* Handles the next event. PASSED_ON: the relay owns the connection now. */
static enum taken take_request_event(struct server_connection *c, struct http_serve_event *ev)
{
	struct api_server *s = c->server;

	if (c->passes && http_serve_out(&c->http).len == 0 && !http_serve_finished(&c->http))
		return pass_request(c);
	if (!is_free(c) || !http_serve_next(&c->http, loop_now_ms(s->loop), ev))
		return NOTHING;
	if (ev->kind == HTTP_SERVE_HEAD)
		return route_head(c, &ev->head);
	if (ev->kind == HTTP_SERVE_REQUEST)
		hand_over_request(c, ev);
	return SOMETHING;
}

/* Updates the events to wait for. While a client waits for its answer, EPOLLIN stays on until the
 * client sends something, which is rare: that saves two system calls for each request. */
static void wait_for_client(struct server_connection *c)
{
	uint32_t events = 0;

	count_bytes(c, http_serve_bytes(&c->http));
	if (is_free(c))
		c->ahead = 0;
	if (!c->ahead && (c->id || http_serve_wants(&c->http)))
		events |= EPOLLIN;
	if (http_serve_out(&c->http).len)
		events |= EPOLLOUT;
	/* Without a reaction, epoll would report it continuously. */
	if (c->origin >= SERVER_TCP && !c->gone_ms && (c->id || is_free(c)))
		events |= EPOLLRDHUP;
	/* An empty mask would mean "not registered". */
	if (loop_rewatch(c->server->loop, &c->watch, events ? events : EPOLLPRI) < 0)
		close_connection(c);
	else
		set_client_timer(c);
}

/* Returns 1 if the socket has bytes that the loop has not reported yet. */
static int has_input(const struct server_connection *c)
{
	char byte;

	return recv(c->watch.fd, &byte, 1, MSG_PEEK | MSG_DONTWAIT) > 0;
}

/* Closes the connection that has been idle for longest, to make room for a new one. Returns 0 if
 * none is idle, or if that one has just sent something. */
static int close_idle(struct api_server *s)
{
	struct server_connection *oldest = NULL;

	/* The list begins with the newest connections. */
	for (struct server_connection *c = s->connections; c; c = c->next) {
		if (!c->relay && http_serve_idle(&c->http) &&
		    (!oldest || c->timer.deadline_ms <= oldest->timer.deadline_ms))
			oldest = c;
	}
	if (!oldest || has_input(oldest))
		return 0;
	close_connection(oldest);
	return 1;
}

/* Handles all events, writes all output, and waits for the next event. May free the connection. */
static void settle_connection(struct server_connection *c)
{
	struct http_serve_event ev;
	enum taken taken;

	c->settling = 1;
	do {
		if (write_replies(c) < 0) {
			close_connection(c);
			return;
		}
		taken = take_request_event(c, &ev);
	} while (taken == SOMETHING);
	if (taken == PASSED_ON)
		return;
	if (http_serve_finished(&c->http)) {
		shutdown(c->watch.fd, SHUT_WR);
		close_connection(c);
		return;
	}
	if (c->streams && http_serve_out(&c->http).len == 0) {
		c->streams = 0;
		c->server->handler->sent(c->server->handler->context, c->id);
	}
	c->settling = 0;
	if (http_serve_idle(&c->http))
		resume_accepting(c->server);
	wait_for_client(c);
}

/* Reads from the client. 0, or ERR_IO. */
static int read_client(struct server_connection *c)
{
	static char bytes[HTTP_SERVE_READ_MAX];
	ssize_t n = recv(c->watch.fd, bytes, sizeof(bytes), MSG_DONTWAIT);

	if (n < 0)
		return errno == EAGAIN || errno == EINTR ? 0 : ERR_IO;
	if (n == 0) {
		http_serve_eof(&c->http);
		return 0;
	}
	http_serve_feed(&c->http, (struct slice){ bytes, (size_t)n },
			loop_now_ms(c->server->loop));
	share_memory(c);
	return 0;
}

static void on_client_event(struct loop_watch *w, uint32_t events)
{
	struct server_connection *c = w->context;

	c->ahead |= (events & EPOLLIN) && !is_free(c);
	if ((events & EPOLLRDHUP) && c->id && !c->gone_ms)
		c->gone_ms = loop_now_ms(c->server->loop) + c->server->half_ms;
	if ((events & (EPOLLHUP | EPOLLERR)) ||
	    ((events & EPOLLIN) && is_free(c) && http_serve_wants(&c->http) && read_client(c) < 0))
		close_connection(c);
	else
		settle_connection(c);
}

static void on_client_deadline(struct loop_timer *t)
{
	struct server_connection *c = t->context;
	uint64_t now = loop_now_ms(c->server->loop);

	if (c->gone_ms && now >= c->gone_ms) {
		close_connection(c);
		return;
	}
	http_serve_expire(&c->http, now);
	settle_connection(c);
}

static void accept_client(struct api_server *s, int fd, int origin)
{
	struct server_connection *c = mem_new(sizeof(*c));

	if (origin == SERVER_TCP)
		sock_nodelay(fd);
	c->server = s;
	c->origin = origin;
	if (s->handler->identify)
		c->asker = s->handler->identify(s->handler->context, fd);
	c->next = s->connections;
	if (c->next)
		c->next->previous = c;
	s->connections = c;
	s->count++;
	http_serve_init(&c->http, &s->config, loop_now_ms(s->loop));
	c->watch.call = on_client_event;
	c->watch.context = c;
	c->timer.call = on_client_deadline;
	c->timer.context = c;
	if ((s->last_id >= SERVER_PUBLIC_IDS &&
	     loop_enter(s->loop, &c->watch, LANE_STRANGERS) < 0) ||
	    loop_watch(s->loop, &c->watch, fd, EPOLLIN) < 0) {
		close(fd);
		drop_connection(c);
		return;
	}
	set_client_timer(c);
}

void api_server_take(struct api_server *s, int fd)
{
	struct server_connection *oldest = NULL;

	accept_client(s, fd, SERVER_TAKEN);
	if (s->last_id < SERVER_PUBLIC_IDS || s->count <= SERVER_PUBLIC_MAX)
		return;
	for (struct server_connection *c = s->connections; c; c = c->next)
		oldest = c->id ? oldest : c;
	close_connection(oldest);	/* at worst the new one */
}

static void accept_some(struct loop_watch *w, uint32_t events)
{
	struct api_server *s = w->context;
	int fd = ERR_LIMIT;

	(void)events;
	if (s->count < s->connections_max || close_idle(s)) {
		do {
			fd = sock_accept(w->fd);
			if (fd >= 0)
				accept_client(s, fd, (int)(w - s->listeners));
		} while (fd >= 0 && s->count < s->connections_max);
	}
	if (fd == ERR_LIMIT || fd == ERR_IO)
		pause_accepting(s);
}

static void on_accept_pause_end(struct loop_timer *t)
{
	resume_accepting(t->context);
}

/* Returns the limit for connections: leaves enough descriptors for files, and for the engine's end
 * of relayed connections. */
static uint32_t count_connections(void)
{
	struct rlimit r;
	uint64_t n;

	if (getrlimit(RLIMIT_NOFILE, &r) < 0)
		return SERVER_CONNECTIONS_MAX;
	n = r.rlim_cur > 2 * SERVER_SPARE_FDS ? (r.rlim_cur - SERVER_SPARE_FDS) / 2 :
						r.rlim_cur / 4;
	return n < SERVER_CONNECTIONS_MAX ? (uint32_t)n : SERVER_CONNECTIONS_MAX;
}

void api_server_init(struct api_server *s, struct loop *l, const struct api_server_handler *handler,
		     struct slice headers, const char *engine_path)
{
	*s = (struct api_server){ .loop = l, .handler = handler, .engine_path = engine_path };
	s->config = (struct http_serve_config){
		.headers = headers, .body_max = SERVER_BODY_MAX, .out_max = SERVER_OUT_MAX,
		.takes_long_heads = 1,
	};
	s->bytes_max = SERVER_MEMORY_MAX;
	s->connections_max = count_connections();
	s->half_ms = SERVER_HALF_MS;
	s->accept_timer.call = on_accept_pause_end;
	s->accept_timer.context = s;
	map_init(&s->requests);
	splice_pool_init(&s->relays, l);
}

void api_server_init_public(struct api_server *s, struct loop *l,
			    const struct api_server_handler *handler, struct slice headers)
{
	api_server_init(s, l, handler, headers, "/");
	s->config.body_max = SERVER_PUBLIC_BODY_MAX;
	s->config.takes_long_heads = 0;
	s->bytes_max = SERVER_PUBLIC_BYTES;
	s->last_id = SERVER_PUBLIC_IDS;
	s->half_ms = 0;
}

void api_server_done(struct api_server *s)
{
	while (s->connections) {
		struct server_connection *c = s->connections;

		if (c->relay)
			splice_stop(c->relay);
		else
			loop_close(s->loop, &c->watch);
		drop_connection(c);
	}
	for (int i = 0; i < SERVER_LISTENERS; i++) {
		if (s->listeners[i].events)
			loop_close(s->loop, &s->listeners[i]);
	}
	loop_timer_clear(s->loop, &s->accept_timer);
	splice_pool_done(&s->relays);
	map_done(&s->requests);
}

static int watch_listener(struct api_server *s, int which, int fd, struct errmsg *msg)
{
	struct loop_watch *w = &s->listeners[which];

	w->call = accept_some;
	w->context = s;
	if (loop_watch(s->loop, w, fd, EPOLLIN) == 0)
		return 0;
	close(fd);
	return errmsg_set(msg, ERR_IO, "the listener cannot be watched");
}

int api_server_listen(struct api_server *s, const char *path, mode_t mode, struct errmsg *msg)
{
	int fd = sock_listen_unix(path, mode, msg);

	return fd < 0 ? fd : watch_listener(s, SERVER_UNIX, fd, msg);
}

void api_server_hold(struct api_server *s)
{
	s->config.closing = 1;
	/* Their clients notice, and send the next request to the next program. */
	while (close_idle(s))
		;
	resume_accepting(s);
	rewatch_listeners(s, EPOLLPRI);		/* never occurs */
}

int api_server_release(struct api_server *s, int which)
{
	struct loop_watch *w = &s->listeners[which];
	int fd = w->fd;

	if (!w->events)
		return -1;
	loop_unwatch(s->loop, w);
	if (fcntl(fd, F_SETFD, 0) == 0)
		return fd;
	close(fd);
	return -1;
}

int api_server_adopt(struct api_server *s, int which, int fd, struct errmsg *msg)
{
	socklen_t n = sizeof(int);
	int listens = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &listens, &n) < 0 || !listens ||
	    fcntl(fd, F_SETFD, FD_CLOEXEC) < 0)
		return errmsg_set(msg, ERR_INVALID, "the descriptor is not a listener");
	return watch_listener(s, which, fd, msg);
}

int api_server_listen_tcp(struct api_server *s, struct ip address, uint16_t port,
			  struct errmsg *msg)
{
	int fd = sock_listen_tcp(address, port, msg);
	char text[IP_TEXT_MAX];

	return fd < 0 ? errmsg_prefix(msg, fd, "tcp://%s", ip_format_port(address, port, text)) :
			watch_listener(s, SERVER_TCP, fd, msg);
}

/* Completes a call that wrote a reply or a piece of one. err < 0: more output than a client may
 * leave unread; settle_connection then closes the connection. */
static void finish_reply(struct server_connection *c, int err, int more)
{
	struct api_server *s = c->server;
	uint64_t id = c->id;

	if (err == 0)
		share_memory(c);
	if (err == 0 && http_serve_finished(&c->http))
		err = ERR_LIMIT;
	c->streams = err == 0 && more;
	if (err < 0 || !more) {
		(void)map_remove(&s->requests, map_id_key(&id));
		c->id = 0;
		c->gone_ms = 0;
		s->answered_ms = clock_now_ms();
	}
	if (!c->settling)
		settle_connection(c);
	if (err < 0 && more)
		s->handler->gone(s->handler->context, id);
}

int api_server_client(const struct api_server *s, uint64_t id)
{
	const struct server_connection *c = find_asking(s, id);

	return c ? c->watch.fd : -1;
}

void api_server_reply(struct api_server *s, uint64_t id, const struct http_reply *reply)
{
	struct server_connection *c = map_get(&s->requests, map_id_key(&id));

	if (c)
		finish_reply(c, http_serve_reply(&c->http, reply, loop_now_ms(s->loop)),
			     reply->more);
}

void api_server_piece(struct api_server *s, uint64_t id, struct slice piece, int more)
{
	struct server_connection *c = map_get(&s->requests, map_id_key(&id));

	if (c)
		finish_reply(c, http_serve_chunk(&c->http, piece, more, loop_now_ms(s->loop)),
			     more);
}

void api_server_pass(struct api_server *s, uint64_t id)
{
	struct server_connection *c = map_remove(&s->requests, map_id_key(&id));

	if (!c)
		return;
	c->id = 0;
	c->gone_ms = 0;
	c->passes = 1;
	if (!c->settling)
		settle_connection(c);
}

void api_server_pass_to(struct api_server *s, uint64_t id, struct slice target, int engine)
{
	struct server_connection *c = map_remove(&s->requests, map_id_key(&id));
	struct http_head head;

	if (!c) {
		close(engine);
		return;
	}
	c->id = c->gone_ms = 0;
	http_serve_head(&c->http, &head);
	head.target = target;
	if (!pass_through(c, &head, engine))
		settle_connection(c);
}

void api_server_break(struct api_server *s, uint64_t id)
{
	struct server_connection *c = map_get(&s->requests, map_id_key(&id));

	if (!c)
		return;
	c->gone_ms = loop_now_ms(s->loop);	/* close it from the loop: our callers may still use
						 * it */
	set_client_timer(c);
}

void api_server_stop(struct api_server *s)
{
	s->config.closing = 1;
	resume_accepting(s);
	for (int i = 0; i < SERVER_LISTENERS; i++) {
		int fd = api_server_release(s, i);	/* another process may have it, too */

		if (fd >= 0)
			close(fd);
	}
}

void api_server_flush(struct api_server *s, int timeout_ms)
{
	uint64_t end = clock_now_ms() + (uint64_t)timeout_ms;

	for (;;) {
		struct pollfd waits = { .fd = -1, .events = POLLOUT };

		for (struct server_connection *c = s->connections; c; c = c->next) {
			if (!c->relay && write_replies(c) == 0 && http_serve_out(&c->http).len)
				waits.fd = c->watch.fd;
		}
		if (waits.fd < 0 || clock_now_ms() >= end)
			return;
		/* Other connections may become ready first, so wait only briefly. */
		(void)poll(&waits, 1, FLUSH_STEP_MS);
	}
}
