/* Implements engine_client.h with http/fetch.h. */
#include "io/engine_client.h"
#include <assert.h>
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "docker/logmux.h"
#include "http/fetch.h"
#include "io/sock.h"

struct engine_connection {
	struct engine_client *engine;
	struct engine_connection *next;	/* while idle */
	struct loop_watch watch;
	struct loop_timer timer;
	struct loop_timer rest;	/* ends is_resting */
	bool is_resting;	/* a streaming call is not read, so that its socket gathers lines */
	struct http_fetch http;
	uint64_t id;
	int busy;
	int used;		/* served an earlier call */
	uint64_t idle_ms;	/* since when it is idle */
	int pieces;
	int status;
	int hijacks, is_hijacked;
	int frames_chunks, is_in_chunk;
	int closes, pauses;	/* see struct engine_client_flow */
	struct buf input;	/* of a hijacked connection; emptied when all is written */
	size_t written;		/* of that input */
	struct buf error;	/* the body of a streaming call that failed */
	struct errmsg failed;	/* connecting failed: the timer reports it */
	int is_timeout;
};

static void free_engine_connection(struct engine_connection *c)
{
	struct engine_client *e = c->engine;

	if (c->watch.events)
		loop_close(e->loop, &c->watch);
	loop_timer_clear(e->loop, &c->timer);
	loop_timer_clear(e->loop, &c->rest);
	http_fetch_done(&c->http);
	buf_done(&c->error);
	buf_wipe(&c->input);
	mem_free(c);
}

static void leave_idle(struct engine_connection *c)
{
	struct engine_connection **at = &c->engine->idle;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->engine->idle_count--;
}

/* Keeps the connection for the next call, and frees the memory of this one. */
static void keep_idle(struct engine_connection *c)
{
	struct engine_client *e = c->engine;
	struct http_fetch_event ev;

	loop_timer_clear(e->loop, &c->timer);
	loop_timer_clear(e->loop, &c->rest);
	(void)http_fetch_next(&c->http, &ev);	/* returns no event, but frees the answer */
	buf_done(&c->error);
	c->busy = 0;
	c->used = 1;
	c->idle_ms = loop_now_ms(e->loop);
	c->next = e->idle;
	e->idle = c;
	e->idle_count++;
}

/* Ends a call. Stores the connection first, so that the handler can begin the next call on it. */
static void finish_call(struct engine_connection *c, int status, struct slice body, const char *why)
{
	struct engine_client *e = c->engine;
	uint64_t id = c->id;
	struct buf copy;
	struct errmsg text = { { 0 } };

	e->is_timeout = c->is_timeout;
	errmsg_set(&text, 0, "%s", why);
	buf_init(&copy, ENGINE_BODY_MAX);
	buf_add_slice(&copy, body);
	(void)map_remove(&e->calls, map_id_key(&id));
	if (status && !c->is_hijacked && http_fetch_reusable(&c->http) &&
	    e->idle_count < ENGINE_IDLE_MAX && loop_rewatch(e->loop, &c->watch, EPOLLIN) == 0)
		keep_idle(c);
	else
		free_engine_connection(c);
	e->handler->reply(e->handler->context, id, status, buf_slice(&copy), text.text);
	buf_done(&copy);
}

static int write_request(struct engine_connection *c)
{
	struct slice out;

	while ((out = http_fetch_out(&c->http)).len) {
		ssize_t n = send(c->watch.fd, out.data, out.len, MSG_NOSIGNAL | MSG_DONTWAIT);

		if (n < 0)
			return errno == EAGAIN || errno == EINTR ? 0 : ERR_IO;
		http_fetch_sent(&c->http, (size_t)n);
	}
	return 0;
}

/* Handles an event. Returns 1 if the call is over (and c may be freed). */
static int take_engine_event(struct engine_connection *c, struct http_fetch_event *ev)
{
	struct engine_client *e = c->engine;
	uint64_t id = c->id;

	switch (ev->kind) {
	case HTTP_FETCH_HEAD:
		c->status = ev->head.status;
		if (!c->hijacks || c->status != 200)
			return 0;
		ev->body.len = 0;	/* Podman 4 hijacks with 200 instead of 101 */
		/* fall through */
	case HTTP_FETCH_RAW:
	case HTTP_FETCH_PIECE:
		c->is_hijacked = c->hijacks && c->status < 300;
		if (c->status >= 300) {
			buf_add_slice(&c->error, ev->body);
			return 0;
		}
		e->handler->data(e->handler->context, id, ev->body);
		return map_get(&e->calls, map_id_key(&id)) != c;	/* the handler may have
									 * cancelled the call */
	case HTTP_FETCH_DONE:
		if (!c->pieces)
			finish_call(c, ev->head.status, ev->body, "");
		else
			finish_call(c, c->status, buf_slice(&c->error), "");
		return 1;
	case HTTP_FETCH_ERROR:
		finish_call(c, 0, (struct slice){ NULL, 0 }, ev->why);
		return 1;
	case HTTP_FETCH_NONE:
		break;
	}
	return 0;
}

/* epoll always reports a hang-up: while nothing is read, it must do so only once. */
static void watch_flow(struct engine_connection *c)
{
	const bool reads = !c->pauses && !c->is_resting;

	if (c->closes && !c->input.len)
		shutdown(c->watch.fd, SHUT_WR);
	(void)loop_rewatch(c->engine->loop, &c->watch, (reads ? EPOLLIN : (uint32_t)EPOLLET) |
			   (c->input.len ? EPOLLOUT : 0));
}

/* An engine writes each line of a log by itself. To wake this process for each line would slow the
 * engine by a third, and cost a step of the worker, a packet and a step of the leader. */
static void begin_rest(struct engine_connection *c)
{
	struct loop *loop = c->engine->loop;

	c->is_resting = true;
	loop_timer_set(loop, &c->rest, loop_now_ms(loop) + ENGINE_REST_MS);
	watch_flow(c);
}

static void on_rest_end(struct loop_timer *t)
{
	struct engine_connection *c = t->context;

	c->is_resting = false;
	watch_flow(c);
}

static void gather_piece(struct engine_connection *c, const struct http_fetch_event *ev,
			 struct buf *gathered)
{
	if (c->frames_chunks && c->status < 300 && !c->is_in_chunk)
		logmux_add_plain_head(gathered, ev->body,
				      (uint32_t)(ev->body.len + ev->chunk_left));
	c->is_in_chunk = ev->chunk_left > 0;
	buf_add_slice(gathered, ev->body);
}

/* Empties `gathered`. Returns true if the call is over (and c may be freed). */
static bool deliver_gathered(struct engine_connection *c, struct buf *gathered)
{
	struct http_fetch_event piece = { HTTP_FETCH_PIECE, .body = buf_slice(gathered) };
	const bool is_over = gathered->len && take_engine_event(c, &piece);

	buf_done(gathered);
	buf_init(gathered, ENGINE_BODY_MAX);
	return is_over;
}

/* Handles the events of one read. Its pieces go to the handler as one. */
static void take_engine_events(struct engine_connection *c)
{
	struct http_fetch_event ev;
	struct buf gathered;

	buf_init(&gathered, ENGINE_BODY_MAX);
	while (http_fetch_next(&c->http, &ev) != HTTP_FETCH_NONE) {
		if (ev.kind == HTTP_FETCH_PIECE)
			gather_piece(c, &ev, &gathered);
		else if (deliver_gathered(c, &gathered) || take_engine_event(c, &ev))
			return;
	}
	if (c->status < 300 && gathered.len && gathered.len < ENGINE_SMALL_BYTES)
		begin_rest(c);
	(void)deliver_gathered(c, &gathered);	/* nothing follows */
}

static void read_engine(struct engine_connection *c)
{
	static char bytes[HTTP_FETCH_READ_MAX];
	struct http_fetch_event ev;
	ssize_t n = recv(c->watch.fd, bytes, sizeof(bytes), MSG_DONTWAIT);

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return;
	if (c->is_hijacked) {
		ev = (struct http_fetch_event){ n > 0 ? HTTP_FETCH_RAW : HTTP_FETCH_DONE,
						.body = { bytes, n > 0 ? (size_t)n : 0 } };
		(void)take_engine_event(c, &ev);	/* the only event */
		return;
	}
	if (n > 0)
		http_fetch_feed(&c->http, (struct slice){ bytes, (size_t)n });
	else
		http_fetch_eof(&c->http);
	take_engine_events(c);
}

/* Discards input that the engine does not want. May free c. */
static void write_input(struct engine_connection *c)
{
	const struct engine_client_handler *handler = c->engine->handler;
	ssize_t n = send(c->watch.fd, c->input.data + c->written, c->input.len - c->written,
			 MSG_NOSIGNAL | MSG_DONTWAIT);

	if (n < 0 && errno == EAGAIN)
		return;
	c->written = n < 0 ? c->input.len : c->written + (size_t)n;
	if (c->written == c->input.len)
		c->input.len = c->written = 0;
	watch_flow(c);
	if (!c->input.len)
		handler->data(handler->context, c->id, SLICE(""));
}

void engine_client_flow(struct engine_client *e, const struct engine_client_flow *flow)
{
	struct engine_connection *c = map_get(&e->calls, map_id_key(&flow->id));

	if (!c || !c->status)
		return;
	if (c->is_hijacked) {
		buf_add_slice(&c->input, flow->input);
		c->closes = flow->closes;
	}
	c->pauses = flow->pauses;
	watch_flow(c);
}

static void on_engine_event(struct loop_watch *w, uint32_t events)
{
	struct engine_connection *c = w->context;

	if (!c->busy) {		/* data on an idle connection: the engine is closing it */
		leave_idle(c);
		free_engine_connection(c);
		return;
	}
	if (c->is_hijacked) {
		if (c->input.len && (events & EPOLLOUT))
			write_input(c);
		else if (!c->pauses)
			read_engine(c);
		return;
	}
	/* If the engine stopped reading, it may still have answered: read in any case. */
	if ((events & EPOLLOUT) && (write_request(c) < 0 || http_fetch_out(&c->http).len == 0))
		(void)loop_rewatch(c->engine->loop, w, EPOLLIN);
	if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) && !c->pauses)
		read_engine(c);
}

static void on_engine_deadline(struct loop_timer *t)
{
	struct engine_connection *c = t->context;

	c->is_timeout = !c->failed.text[0];
	finish_call(c, 0, (struct slice){ NULL, 0 },
		    c->is_timeout ? "no answer in time" : c->failed.text);
}

int engine_client_is_timeout(const struct engine_client *e)
{
	return e->is_timeout;
}

void engine_client_init(struct engine_client *e, struct loop *l,
			const struct engine_client_handler *handler, const char *path)
{
	*e = (struct engine_client){ .loop = l, .handler = handler, .path = path };
	map_init(&e->calls);
}

void engine_client_done(struct engine_client *e)
{
	for (struct map_entry *m = map_first(&e->calls); m; m = map_next(m))
		free_engine_connection(m->value);
	map_done(&e->calls);
	engine_client_close_idle(e);
}

void engine_client_close_idle(struct engine_client *e)
{
	while (e->idle) {
		struct engine_connection *c = e->idle;

		leave_idle(c);
		free_engine_connection(c);
	}
}

/* fd < 0: connects to the engine. */
static struct engine_connection *new_engine_connection(struct engine_client *e, int fd)
{
	struct engine_connection *c = mem_new(sizeof(*c));

	c->engine = e;
	c->watch.call = on_engine_event;
	c->watch.context = c;
	c->timer.call = on_engine_deadline;
	c->timer.context = c;
	c->rest = (struct loop_timer){ .call = on_rest_end, .context = c };
	http_fetch_init(&c->http, ENGINE_BODY_MAX);
	buf_init(&c->error, ENGINE_ERROR_MAX);
	buf_init(&c->input, ENGINE_BODY_MAX);
	if (fd < 0)
		fd = sock_connect_unix(e->path, &c->failed);
	if (fd >= 0 && loop_watch(e->loop, &c->watch, fd, EPOLLIN) < 0) {
		errmsg_set(&c->failed, ERR_LIMIT, "too many descriptors");
		close(fd);
	}
	return c;
}

/* Sends the request on an idle connection or a new one; `failed` is set after an error. If the
 * engine had closed an idle connection, writing fails at the first byte: no part of the request has
 * arrived, so try the next connection. */
static struct engine_connection *send_engine_request(struct engine_client *e,
						     const struct http_request *http,
						     enum http_fetch_mode mode)
{
	struct engine_connection *c;

	for (;;) {
		/* The first connection is the newest. */
		if (e->idle && loop_now_ms(e->loop) > e->idle->idle_ms + ENGINE_IDLE_MS)
			engine_client_close_idle(e);
		c = e->idle;
		if (c)
			leave_idle(c);
		else
			c = new_engine_connection(e, -1);
		if (c->failed.text[0])
			return c;
		http_fetch_start(&c->http, http, mode);
		/* On a new connection, reading will report the error, maybe after an answer. */
		if (write_request(c) == 0 || !c->used)
			break;
		free_engine_connection(c);
	}
	if (http_fetch_out(&c->http).len &&
	    loop_rewatch(e->loop, &c->watch, EPOLLIN | EPOLLOUT) < 0)
		errmsg_set(&c->failed, ERR_IO, "the connection cannot be watched");
	return c;
}

void engine_client_call(struct engine_client *e, const struct engine_client_request *request)
{
	struct http_request http = {
		.method = request->method, .target = request->target, .body = request->body,
		.headers = request->headers, .upgrade = slice_of(request->hijacks ? "tcp" : NULL),
	};
	struct engine_connection *c;

	if (request->body.len)
		http.content_type = SLICE("application/json");
	c = send_engine_request(e, &http, request->pieces ? HTTP_FETCH_PIECES : HTTP_FETCH_WHOLE);
	c->id = request->id;
	c->busy = 1;
	c->pieces = request->pieces;
	c->hijacks = request->hijacks;
	c->frames_chunks = request->frames_chunks;
	c->status = c->is_in_chunk = c->pauses = 0;
	c->is_resting = false;
	assert(!map_get(&e->calls, map_id_key(&c->id)));
	map_set(&e->calls, map_id_key(&c->id), c);
	if (c->failed.text[0])		/* report it by the timer, not from inside this function */
		loop_timer_set(e->loop, &c->timer, loop_now_ms(e->loop));
	else if (request->timeout_ms)
		loop_timer_set(e->loop, &c->timer, loop_now_ms(e->loop) + request->timeout_ms);
}

void engine_client_adopt(struct engine_client *e, uint64_t id, int fd)
{
	struct engine_connection *c = new_engine_connection(e, fd);

	c->id = id;
	c->busy = c->pieces = c->hijacks = 1;
	c->is_hijacked = !c->failed.text[0];
	c->status = 200;
	map_set(&e->calls, map_id_key(&c->id), c);
	if (c->failed.text[0])
		loop_timer_set(e->loop, &c->timer, loop_now_ms(e->loop));
}

void engine_client_cancel(struct engine_client *e, uint64_t id)
{
	struct engine_connection *c = map_remove(&e->calls, map_id_key(&id));

	if (c)
		free_engine_connection(c);
}
