#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/mem.h"
#include "io/splice.h"
#include "io/sock.h"

/* The result of one step in one direction. */
enum outcome {
	GO_ON,		/* bytes were moved, more may follow */
	WAIT,		/* continue at the next event */
	OVER,		/* the relay has ended and may be freed: do not use it */
};

void splice_pool_init(struct splice_pool *p, struct loop *l)
{
	memset(p, 0, sizeof(*p));
	p->loop = l;
	p->pipes_max = RELAY_PIPES;
	p->buffer = mem_resize(NULL, RELAY_BUFFER);
}

void splice_pool_done(struct splice_pool *p)
{
	assert(p->pipe_count == p->idle_count && p->held == 0);
	for (uint32_t i = 0; i < p->idle_count; i++) {
		close(p->idle[i][0]);
		close(p->idle[i][1]);
	}
	mem_free(p->buffer);
	memset(p, 0, sizeof(*p));
}

/* Takes a pipe for a stream. Returns 0 if none is available. */
static int take_pipe(struct splice_pool *p, struct splice_side *s)
{
	if (s->pipe[0] >= 0)
		return 1;
	if (p->idle_count > 0) {
		p->idle_count--;
		memcpy(s->pipe, p->idle[p->idle_count], sizeof(s->pipe));
		return 1;
	}
	if (p->pipe_count >= p->pipes_max || pipe2(s->pipe, O_NONBLOCK | O_CLOEXEC) < 0) {
		s->pipe[0] = -1;
		return 0;
	}
	p->pipe_count++;
	return 1;
}

/* Returns the pipe to the pool; closes it if it still contains bytes. */
static void leave_pipe(struct splice_pool *p, struct splice_side *s)
{
	if (s->pipe[0] < 0)
		return;
	if (s->piped == 0 && p->idle_count < RELAY_PIPES_IDLE) {
		memcpy(p->idle[p->idle_count++], s->pipe, sizeof(s->pipe));
	} else {
		close(s->pipe[0]);
		close(s->pipe[1]);
		p->pipe_count--;
	}
	s->pipe[0] = -1;
	s->piped = 0;
}

static void drop_held(struct splice_pool *p, struct splice_side *s)
{
	if (!s->held)
		return;
	p->held -= s->held_len;
	mem_free(s->held);
	s->held = NULL;
	s->held_at = 0;
	s->held_len = 0;
}

void splice_stop(struct splice *r)
{
	loop_timer_clear(r->pool->loop, &r->again);
	for (int i = 0; i < 2; i++) {
		leave_pipe(r->pool, &r->side[i]);
		drop_held(r->pool, &r->side[i]);
		loop_close(r->pool->loop, &r->side[i].watch);
	}
}

static enum outcome finish_relay(struct splice *r, int err)
{
	if (err < 0) {
		sock_reset_on_close(r->side[0].watch.fd);
		sock_reset_on_close(r->side[1].watch.fd);
	}
	splice_stop(r);
	r->done(r, err);
	return OVER;
}

/* Stops writing to a side that accepts no more. Bytes that it sent before are still delivered;
 * bytes for it are read and discarded, so that a peer that only writes begins to read. */
static enum outcome stop_writing_to(struct splice *r, struct splice_side *from,
				    struct splice_side *to)
{
	r->err = ERR_IO;
	from->passed = 1;
	from->streaming = 0;
	leave_pipe(r->pool, from);
	drop_held(r->pool, from);
	if (to->passed)
		return finish_relay(r, ERR_IO);
	return GO_ON;
}

static int failed_for_good(void)
{
	return errno != EAGAIN && errno != EINTR;
}

/* Waits for EPOLLOUT: the other side accepts no more at the moment. */
static enum outcome wait_for_room(struct splice *r, struct splice_side *to)
{
	if (loop_rewatch(r->pool->loop, &to->watch, RELAY_EVENTS) < 0)
		return finish_relay(r, ERR_IO);
	return WAIT;
}

static int hold_bytes_back(struct splice_pool *p, struct splice_side *from, const char *data,
			   uint32_t n)
{
	if (n > RELAY_HELD_MAX - p->held)
		return ERR_LIMIT;
	from->held = mem_resize(NULL, n);
	memcpy(from->held, data, n);
	from->held_at = 0;
	from->held_len = n;
	p->held += n;
	return 0;
}

/* Delivers held bytes. Returns GO_ON when all are delivered. */
static enum outcome flush_held(struct splice *r, struct splice_side *from, struct splice_side *to)
{
	while (from->held) {
		ssize_t n = send(to->watch.fd, from->held + from->held_at,
			from->held_len - from->held_at, MSG_NOSIGNAL);

		if (n < 0 && failed_for_good())
			return stop_writing_to(r, from, to);
		if (n < 0)
			return wait_for_room(r, to);
		from->held_at += (uint32_t)n;
		if (from->held_at == from->held_len)
			drop_held(r->pool, from);
	}
	while (from->piped > 0) {
		ssize_t n = splice(from->pipe[0], NULL, to->watch.fd, NULL, from->piped,
			SPLICE_F_MOVE | SPLICE_F_NONBLOCK);

		if (n < 0 && failed_for_good())
			return stop_writing_to(r, from, to);
		if (n <= 0)
			return wait_for_room(r, to);
		from->piped -= (uint32_t)n;
	}
	return GO_ON;
}

static enum outcome relay_bytes(struct splice *r, struct splice_side *from, struct splice_side *to)
{
	char *data = r->pool->buffer;
	ssize_t room = r->pool->held < RELAY_HELD_MAX / 2 ? RELAY_BUFFER : RELAY_TIGHT;
	ssize_t sent, n = recv(from->watch.fd, data, (size_t)room, 0);
	int err;

	if (n < 0 && failed_for_good())
		return finish_relay(r, ERR_IO);
	if (n <= 0) {
		from->ended = n == 0;
		from->readable = 0;
		return WAIT;
	}
	from->bytes += (uint64_t)n;
	r->moved_ms = loop_now_ms(r->pool->loop);
	/* A short read: the socket is drained, and later bytes cause a new event. But an end that
	 * was reported in the same event as the bytes does not. */
	from->readable = n == room || from->hangup;
	if (from->passed)
		return GO_ON;
	from->streaming = n >= RELAY_STREAM;
	sent = send(to->watch.fd, data, (size_t)n, MSG_NOSIGNAL);
	if (sent == n)
		return GO_ON;
	if (sent < 0 && failed_for_good())
		return stop_writing_to(r, from, to);
	if (sent < 0)
		sent = 0;
	err = hold_bytes_back(r->pool, from, data + sent, (uint32_t)(n - sent));
	if (err < 0)
		return finish_relay(r, err);
	return wait_for_room(r, to);
}

static enum outcome splice_bytes(struct splice *r, struct splice_side *from, struct splice_side *to)
{
	ssize_t n;

	if (!take_pipe(r->pool, from)) {
		from->streaming = 0;
		return relay_bytes(r, from, to);
	}
	n = splice(from->watch.fd, NULL, from->pipe[1], NULL, RELAY_BUFFER,
		SPLICE_F_MOVE | SPLICE_F_NONBLOCK);
	if (n < 0 && failed_for_good())
		return finish_relay(r, ERR_IO);
	if (n <= 0) {
		from->ended = n == 0;
		from->readable = 0;
		from->streaming = from->burst >= RELAY_STREAM;
		from->burst = 0;
		leave_pipe(r->pool, from);
		return WAIT;
	}
	from->bytes += (uint64_t)n;
	r->moved_ms = loop_now_ms(r->pool->loop);
	from->piped = (uint32_t)n;
	from->burst = from->burst < RELAY_STREAM ? from->burst + (uint32_t)n : RELAY_STREAM;
	return flush_held(r, from, to);
}

/* Forwards the end, after all bytes are delivered. */
static enum outcome pass_end(struct splice *r, struct splice_side *from, struct splice_side *to)
{
	from->passed = 1;
	if (to->passed)
		return finish_relay(r, r->err);
	/* If the connection is broken, this fails, and an event reports it too. */
	shutdown(to->watch.fd, SHUT_WR);
	return WAIT;
}

/* Moves all available bytes from one side to the other. */
static enum outcome pump_side(struct splice *r, struct splice_side *from, struct splice_side *to)
{
	enum outcome o = flush_held(r, from, to);

	for (int turn = 0; o == GO_ON && from->readable; turn++) {
		if (turn == RELAY_TURN) {
			loop_timer_set(r->pool->loop, &r->again, loop_now_ms(r->pool->loop));
			return WAIT;
		}
		o = from->streaming ? splice_bytes(r, from, to) : relay_bytes(r, from, to);
	}
	if (o != OVER && from->ended && !from->passed && !from->held && !from->piped)
		return pass_end(r, from, to);
	return o;
}

static void side_ready(struct splice *r, struct splice_side *s, struct splice_side *other,
		       uint32_t events)
{
	if (events & (EPOLLRDHUP | EPOLLHUP | EPOLLERR))
		s->hangup = 1;
	if (!s->ended && (events & (EPOLLIN | EPOLLRDHUP | EPOLLHUP | EPOLLERR))) {
		s->readable = 1;
		if (pump_side(r, s, other) == OVER)
			return;
	} else if ((events & EPOLLERR) && !other->passed) {
		/* That side is read to its end, so no later read would find the error. */
		if (stop_writing_to(r, other, s) != OVER)
			pump_side(r, other, s);
		return;
	}
	if ((events & EPOLLOUT) && (other->held || other->piped))
		pump_side(r, other, s);
}

static void first_side_ready(struct loop_watch *w, uint32_t events)
{
	struct splice *r = w->context;

	side_ready(r, &r->side[0], &r->side[1], events);
}

static void second_side_ready(struct loop_watch *w, uint32_t events)
{
	struct splice *r = w->context;

	side_ready(r, &r->side[1], &r->side[0], events);
}

static void go_on(struct loop_timer *t)
{
	struct splice *r = t->context;

	if (pump_side(r, &r->side[0], &r->side[1]) != OVER)
		pump_side(r, &r->side[1], &r->side[0]);
}

void splice_init(struct splice *r, struct splice_pool *p)
{
	r->pool = p;
	r->moved_ms = loop_now_ms(p->loop);
	r->side[0].pipe[0] = -1;
	r->side[1].pipe[0] = -1;
	r->again.call = go_on;
	r->again.context = r;
}

int splice_give(struct splice *r, int from, struct slice bytes)
{
	struct splice_side *s = &r->side[from];

	assert(!s->held);
	if (bytes.len == 0)
		return 0;
	if (bytes.len > RELAY_HELD_MAX)
		return ERR_LIMIT;
	return hold_bytes_back(r->pool, s, bytes.data, (uint32_t)bytes.len);
}

int splice_start(struct splice *r, int fd0, int fd1)
{
	static void (*const calls[2])(struct loop_watch *, uint32_t) = { first_side_ready,
									 second_side_ready };
	int fds[2] = { fd0, fd1 };
	int err = 0;

	assert(r->done);
	for (int i = 0; i < 2; i++) {
		struct loop_watch *w = &r->side[i].watch;

		w->call = calls[i];
		w->context = r;
		/* Without EPOLLOUT, which would be reported at once, although most sides never
		 * block. */
		if (w->events == 0 && err == 0)
			err = loop_watch(r->pool->loop, w, fds[i],
				RELAY_EVENTS & ~(uint32_t)EPOLLOUT);
	}
	if (err == 0 && (r->side[0].held || r->side[1].held))
		loop_timer_set(r->pool->loop, &r->again, loop_now_ms(r->pool->loop));
	return err;
}
