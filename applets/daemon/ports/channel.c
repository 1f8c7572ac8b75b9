/*
 * Implements channel.h.
 *
 * An accepted connection gets a TLS engine only when its first bytes have arrived and look like
 * TLS. Until then it costs only its struct.
 *
 * The engine encrypts one record at a time, and a worker's records have only 4 KB. Each `send` is a
 * packet, whose way through the kernel's packet rules costs more than its encryption: so records
 * are gathered. Received bytes are fed completely: the engine refuses them only while received text
 * is unread (it is read at once), or while its own answer waits to be sent, which always fits into
 * the socket during a handshake and does not happen afterwards.
 */
#include "applets/daemon/ports/channel.h"
#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "base/mem.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/sock.h"

enum { TLS_HANDSHAKE_RECORD = 0x16 };	/* RFC 5246, 6.2.1: the first byte of a connection */

struct channel_secret {
	struct tls tls;
	char buffer[];
};

static void on_socket_event(struct loop_watch *w, uint32_t events);
static void on_channel_deadline(struct loop_timer *t);

void channel_init(struct channel *c, struct loop *l, const struct channel_config *config,
		  uint32_t frame_max)
{
	c->stage = CHANNEL_CONNECTING;
	c->loop = l;
	c->config = config;
	c->watch = (struct loop_watch){ .call = on_socket_event, .context = c, .fd = -1 };
	c->timer = (struct loop_timer){ .call = on_channel_deadline, .context = c };
	c->secret = NULL;
	c->parked = NULL;
	frames_init(&c->frames, frame_max);
	c->memory = NULL;
	buf_init(&c->out, CHANNEL_OUT_MAX);
	c->out_at = 0;
	buf_init(&c->unsent, CHANNEL_WRITE_BYTES);
	c->kept = 0;
	c->is_silent = 0;
	c->failed = 0;
	c->why.text[0] = '\0';
}

static void leave_memory(struct channel *c)
{
	if (!c->memory)
		return;
	c->memory->bytes -= c->counted_bytes;
	*c->at = c->next;
	if (c->next)
		c->next->at = c->at;
	mem_free(c->memory->spare);
	c->memory->spare = NULL;
	c->memory = NULL;
}

static void release_memory(struct channel *c)
{
	leave_memory(c);
	if (c->watch.events) {
		/* A child that saves a snapshot may have the socket too: then close would neither
		 * inform the other end nor remove the socket from epoll. */
		loop_unwatch(c->loop, &c->watch);
		shutdown(c->watch.fd, SHUT_RDWR);
		close(c->watch.fd);
	}
	loop_timer_clear(c->loop, &c->timer);
	if (c->secret)
		tls_done(&c->secret->tls);
	mem_free(c->secret);
	c->secret = NULL;
	if (c->parked)
		mem_wipe(c->parked, sizeof(*c->parked));
	mem_free(c->parked);
	c->parked = NULL;
	frames_done(&c->frames);
	buf_done(&c->out);
	buf_done(&c->unsent);
}

void channel_close(struct channel *c)
{
	release_memory(c);
}

struct tls *channel_detach(struct channel *c, int *fd)
{
	char peeked[GREETING_MAX];

	*fd = c->watch.fd;
	loop_unwatch(c->loop, &c->watch);
	c->watch.fd = -1;
	/* The other end waits for an answer, so the socket has only what read_some has peeked. */
	(void)!recv(*fd, peeked, sizeof(peeked), MSG_DONTWAIT);
	return &c->secret->tls;
}

/* Marks the channel as failed; the loop then calls `ended`. */
static void fail_channel(struct channel *c, int err)
{
	if (c->failed)
		return;
	c->failed = err;
	loop_timer_set(c->loop, &c->timer, 0);
}

/* Calls `ended`, from the loop. Do not use c afterwards. */
static void report_end(struct channel *c)
{
	struct errmsg why = c->why;
	int err = c->failed;

	release_memory(c);
	c->ended(c, err, &why);
}

static void watch_socket(struct channel *c, int fd, uint32_t events)
{
	if (loop_watch(c->loop, &c->watch, fd, events) == 0)
		return;
	close(fd);
	fail_channel(c, errmsg_set(&c->why, ERR_LIMIT, "the socket cannot be watched"));
}

void channel_enter(struct channel *c, enum lane lane)
{
	int fd = c->watch.fd;

	if (loop_enter(c->loop, &c->watch, lane) == 0)
		return;
	close(fd);
	fail_channel(c, errmsg_set(&c->why, ERR_LIMIT, "the socket cannot be watched"));
}

void channel_share(struct channel *c, struct channel_memory *m)
{
	assert(!c->memory && c->stage == CHANNEL_OPEN);
	c->memory = m;
	c->counted_bytes = 0;
	c->next = m->first;
	c->at = &m->first;
	if (c->next)
		c->next->at = &c->next;
	m->first = c;
}

/* Updates the shared memory count after c has read. */
static void count_memory(struct channel *c)
{
	struct channel_memory *m = c->memory;
	struct channel *longest = c;

	if (!m)
		return;
	frames_trim(&c->frames);
	m->bytes += c->frames.held.capacity - c->counted_bytes;
	c->counted_bytes = c->frames.held.capacity;
	if (m->bytes <= CHANNEL_UNFINISHED_MAX)
		return;
	for (struct channel *other = m->first; other; other = other->next) {
		if (other->counted_bytes > longest->counted_bytes)
			longest = other;
	}
	fail_channel(longest,
		     errmsg_set(&longest->why, ERR_LIMIT, "not enough memory for its message"));
	frames_done(&longest->frames);
	m->bytes -= longest->counted_bytes;
	longest->counted_bytes = 0;
}

void channel_limit(struct channel *c, uint64_t limit_ms)
{
	c->patience_ms = 0;
	if (!c->failed)
		loop_timer_set(c->loop, &c->timer, loop_now_ms(c->loop) + limit_ms);
}

void channel_expect(struct channel *c, uint64_t limit_ms)
{
	channel_limit(c, limit_ms);
	c->patience_ms = limit_ms;
}

void channel_relax(struct channel *c, uint32_t period_ms)
{
	const uint32_t limit_ms = period_ms < CHANNEL_RELAXED_MS ? period_ms : CHANNEL_RELAXED_MS;

	sock_end_when_silent(c->watch.fd, period_ms ? limit_ms : CHANNEL_SILENT_MS);
	if (period_ms)
		sock_probe_after(c->watch.fd, (int)((period_ms + limit_ms) / 1000));
}

void channel_dial(struct channel *c, struct ip address, uint16_t port)
{
	int fd = sock_connect_tcp(address, port, &c->why);

	if (fd < 0) {
		fail_channel(c, fd);
		return;
	}
	watch_socket(c, fd, EPOLLOUT);
	channel_limit(c, CHANNEL_CONNECT_MS);
}

void channel_take(struct channel *c, int fd)
{
	sock_nodelay(fd);
	sock_end_when_silent(fd, CHANNEL_SILENT_MS);
	c->stage = CHANNEL_SILENT;
	watch_socket(c, fd, EPOLLIN);
	channel_limit(c, CHANNEL_SHAKE_MS);
}

void channel_keep(struct channel *c, uint32_t frame_max)
{
	c->kept = 1;
	frames_set_max(&c->frames, frame_max);
	if (!c->failed)
		loop_timer_clear(c->loop, &c->timer);
}

const char *channel_peer_name(const struct channel *c)
{
	return c->peer_name;
}

const char *channel_peer_unit(const struct channel *c)
{
	return c->peer_unit;
}

struct ip channel_peer_address(const struct channel *c)
{
	return sock_peer_address(c->watch.fd);
}

uint64_t channel_peer_number(const struct channel *c)
{
	return c->peer_number;
}

static void begin_handshake(struct channel *c, int dialed)
{
	size_t size = dialed && c->config->small ? TLS_BUFFER_SMALL : TLS_BUFFER_FULL;
	struct tls_config config = {
		.identity = c->config->identity,
		.anchors = c->config->anchors,
		.anchor_count = c->config->anchor_count,
		.pin = c->config->pin,
		.strangers = c->config->strangers,
		.now_s = clock_wall_ns() / 1000000000,
	};

	entropy_fill(config.seed, sizeof(config.seed));
	c->stage = CHANNEL_SHAKING;
	c->secret = mem_new(sizeof(*c->secret) + size);
	if (dialed)
		tls_init_client(&c->secret->tls, &config, c->secret->buffer, size);
	else
		tls_init_server(&c->secret->tls, &config, c->secret->buffer, size);
	mem_wipe(config.seed, sizeof(config.seed));
}

/* error: an errno, or 0 at the end of the stream. */
static int explain_end(struct channel *c, int error)
{
	const char *what = "the other end closed the connection";

	if (error == ETIMEDOUT || error == EHOSTUNREACH || error == ENETUNREACH) {
		/* A connection also times out if only the other process does not read. */
		c->is_silent = sock_silent_ms(c->watch.fd) >= CHANNEL_SILENT_MS * 9 / 10;
		what = "the other host no longer answers";
	} else if (c->stage != CHANNEL_OPEN) {
		what = "the other end closed the connection during the handshake";
	}
	return errmsg_set(&c->why, ERR_UNAVAILABLE, "%s", what);
}

/* ---- idle channels ---- */

/* Gives the buffers of a shared channel back, if they are empty. They are not while `frame` runs:
 * its text counts as unread. */
static void park_channel(struct channel *c)
{
	if (!c->memory || c->out.len || c->unsent.len || !tls_is_idle(&c->secret->tls))
		return;
	if (!c->parked)
		c->parked = mem_new(sizeof(*c->parked));
	tls_park(&c->secret->tls, c->parked);
	mem_free(c->memory->spare);
	c->memory->spare = c->secret;
	c->secret = NULL;
	buf_done(&c->out);
}

static void resume_channel(struct channel *c)
{
	if (c->secret || !c->parked)
		return;
	c->secret = c->memory->spare ? c->memory->spare : mem_new(CHANNEL_MEMORY);
	c->memory->spare = NULL;
	tls_resume(&c->secret->tls, c->parked, c->secret->buffer);
}

/* ---- writing ---- */

static void drop_sent(struct channel *c)
{
	if (c->out_at < c->out.len)
		return;
	if (c->out.len > CHANNEL_OUT_KEEP)
		buf_done(&c->out);
	else
		buf_reset(&c->out);
	c->out_at = 0;
}

/* Moves text into the engine. Returns 0 if the engine accepts no text, or if no text is left. */
static size_t seal_some(struct channel *c)
{
	struct slice rest = { c->out.data + c->out_at, c->out.len - c->out_at };
	size_t n = rest.len ? tls_write(&c->secret->tls, rest) : 0;

	c->out_at += n;
	if (n > 0 && n == rest.len) {
		tls_flush(&c->secret->tls);
		drop_sent(c);
	}
	return n;
}

/* Returns the next bytes of records, which are valid until the next call. */
static struct slice gather_records(struct channel *c)
{
	static char bytes[CHANNEL_WRITE_BYTES];
	size_t len = 0;

	while (len < sizeof(bytes)) {
		const struct slice out = tls_out(&c->secret->tls);
		const size_t n = out.len < sizeof(bytes) - len ? out.len : sizeof(bytes) - len;

		if (n == 0 && seal_some(c) == 0)
			break;
		if (n > 0)
			memcpy(bytes + len, out.data, n);
		tls_sent(&c->secret->tls, n);
		len += n;
	}
	return (struct slice){ bytes, len };
}

/* Writes until the socket is full or everything is written. 0, or an error. */
static int write_tls_records(struct channel *c)
{
	for (;;) {
		const struct slice out = c->unsent.len ? buf_slice(&c->unsent) : gather_records(c);

		if (out.len == 0)
			return 0;
		const ssize_t n = send(c->watch.fd, out.data, out.len, MSG_NOSIGNAL | MSG_DONTWAIT |
				       (c->out_at < c->out.len ? MSG_MORE : 0));
		const size_t sent = n < 0 ? 0 : (size_t)n;

		if (n < 0 && errno != EAGAIN && errno != EINTR)
			return explain_end(c, errno);
		if (c->unsent.len)
			buf_consume(&c->unsent, sent);
		else
			buf_add_slice(&c->unsent, slice_skip(out, sent));
		if (c->unsent.len)
			return 0;
		buf_done(&c->unsent);
	}
}

/* Returns 1 if received text waits because the lane had no time left. */
static int has_text(const struct channel *c)
{
	return c->stage == CHANNEL_OPEN && tls_read(&c->secret->tls).len > 0;
}

static void wait_for_socket(struct channel *c)
{
	/* The kernel does not know about that text, but EPOLLOUT soon causes an event. */
	int waits = c->unsent.len > 0 || tls_out(&c->secret->tls).len > 0 || has_text(c);

	if (loop_rewatch(c->loop, &c->watch, waits ? EPOLLIN | EPOLLOUT : EPOLLIN) < 0)
		fail_channel(c, errmsg_set(&c->why, ERR_LIMIT, "the socket cannot be watched"));
	park_channel(c);
}

static void gather_frame(struct channel *c, struct slice head, struct slice body)
{
	if (c->failed)
		return;
	assert(c->stage == CHANNEL_OPEN);
	/* Bytes that are already sent do not count towards the limit, but moving the rest must stay
	 * rare. */
	if (c->out_at > CHANNEL_OUT_MAX / 2) {
		buf_consume(&c->out, c->out_at);
		c->out_at = 0;
	}
	frames_add_two(&c->out, head, body);
	if (c->out.failed)
		fail_channel(c, errmsg_set(&c->why, ERR_LIMIT, "the other end reads too slowly: "
					   "%zu bytes wait", c->out.len - c->out_at));
}

void channel_send(struct channel *c, struct slice body)
{
	gather_frame(c, (struct slice){ NULL, 0 }, body);
}

void channel_send_kind(struct channel *c, char kind, struct slice body)
{
	gather_frame(c, (struct slice){ &kind, 1 }, body);
}

void channel_flush(struct channel *c)
{
	int err;

	if (c->failed || c->out.len == 0)
		return;
	/* The socket is full; an event will report that it accepts more. */
	if (c->watch.events & EPOLLOUT)
		return;
	resume_channel(c);
	err = write_tls_records(c);
	if (err < 0)
		fail_channel(c, err);
	else
		wait_for_socket(c);
}

/* ---- reading ---- */

/* A third result of the functions for reading, beside 0 and errors: the lane has no time left. */
enum { LATER = 1 };

static int deliver_frames(struct channel *c, struct slice *text)
{
	struct slice body;
	int err, got;

	while ((got = frames_next(&c->frames, text, &body)) == 1) {
		err = c->frame(c, body);
		if (err == 0)
			err = c->failed;
		if (err < 0)
			return err;
		if (loop_is_over(c->loop, c->watch.lane))
			return LATER;
	}
	return got < 0 ? errmsg_set(&c->why, got, "a message is too long") : 0;
}

static int check_handshake(struct channel *c)
{
	if (c->stage == CHANNEL_SHAKING && tls_is_open(&c->secret->tls)) {
		const struct tls *t = &c->secret->tls;

		snprintf(c->peer_name, sizeof(c->peer_name), "%s", tls_peer_name(t));
		snprintf(c->peer_unit, sizeof(c->peer_unit), "%s", tls_peer_unit(t));
		if (slice_to_u64(slice_of(tls_peer_serial_number(t)), UINT64_MAX,
				 &c->peer_number) < 0)
			c->peer_number = 0;
		c->stage = CHANNEL_OPEN;
		c->ready(c);
	}
	return c->failed;
}

static int read_text(struct channel *c)
{
	struct slice text;

	while ((text = tls_read(&c->secret->tls)).len) {
		struct slice rest = text;
		int err = deliver_frames(c, &rest);

		if (err < 0)
			return err;
		tls_taken(&c->secret->tls, text.len - rest.len);
		if (err == LATER)
			return LATER;
	}
	return 0;
}

/* Decrypts bytes; *in is then the part that was not consumed. */
static int feed_tls(struct channel *c, struct slice *in)
{
	while (in->len) {
		size_t n = tls_feed(&c->secret->tls, *in);
		int err;

		in->data += n;
		in->len -= n;
		if (c->stage == CHANNEL_SHAKING) {
			err = write_tls_records(c);
			if (err < 0)
				return err;
		}
		err = check_handshake(c);
		if (err == 0)
			err = read_text(c);
		if (err == 0)
			err = tls_error(&c->secret->tls, &c->why);
		if (err != 0)
			return err;
		if (n == 0)
			return errmsg_set(&c->why, ERR_LIMIT, "the handshake got stuck");
	}
	return 0;
}

/* Reads the socket once. In a lane, only consumed bytes are removed from the socket. LATER: read
 * the rest in the next iteration. */
static int read_some(struct channel *c)
{
	static char bytes[CHANNEL_READ_BYTES];
	int peek = c->watch.lane == LANE_NONE ? 0 : MSG_PEEK;
	size_t size = c->stage == CHANNEL_OPEN ? sizeof(bytes) : CHANNEL_SHAKE_BYTES;
	ssize_t n = recv(c->watch.fd, bytes, size, MSG_DONTWAIT | peek);
	struct slice in = { bytes, (size_t)n };
	int err;

	if (n < 0 && (errno == EAGAIN || errno == EINTR))
		return LATER;
	if (n <= 0)
		return explain_end(c, n < 0 ? errno : 0);
	if (c->stage == CHANNEL_SILENT) {
		if (bytes[0] != TLS_HANDSHAKE_RECORD)
			return errmsg_set(&c->why, ERR_CORRUPT, "the other end does not use TLS");
		begin_handshake(c, 0);
	}
	err = feed_tls(c, &in);
	if (err < 0)
		in.len = 0;	/* consume everything: if we close a socket with unread bytes, the
				 * kernel drops our last message */
	if (peek && in.len < (size_t)n)	/* MSG_TRUNC: without a second copy, see tcp(7) */
		(void)!recv(c->watch.fd, bytes, (size_t)n - in.len, MSG_DONTWAIT | MSG_TRUNC);
	return err == 0 && n < (ssize_t)sizeof(bytes) ? LATER : err;
}

/* Reads as much as one iteration allows. 0, or an error. */
static int read_socket(struct channel *c)
{
	int err = has_text(c) ? read_text(c) : 0;

	for (int i = 0; i < CHANNEL_READ_TURNS && err == 0; i++)
		err = read_some(c);
	if (err >= 0)
		count_memory(c);
	return err == LATER ? 0 : err;
}

static int begin_connected(struct channel *c)
{
	int err = sock_connected(c->watch.fd, &c->why);

	if (err < 0)
		return err;
	sock_end_when_silent(c->watch.fd, CHANNEL_SILENT_MS);
	channel_limit(c, CHANNEL_SHAKE_MS);
	begin_handshake(c, 1);
	return write_tls_records(c);
}

static void on_socket_event(struct loop_watch *w, uint32_t events)
{
	struct channel *c = w->context;
	int err = c->failed;

	resume_channel(c);
	if (err == 0 && c->stage == CHANNEL_CONNECTING) {
		err = begin_connected(c);
	} else if (err == 0) {
		/* First read what the other end sent before it closed the connection. */
		if ((events & ~(uint32_t)EPOLLOUT) || has_text(c))
			err = read_socket(c);
		/* After channel_keep, answers wait for channel_flush. */
		if (err == 0 && c->secret && (!c->kept || (events & EPOLLOUT)))
			err = write_tls_records(c);
	}
	if (err == 0 && c->secret)
		wait_for_socket(c);
	if (err < 0 && !c->failed)
		c->failed = err;
	if (c->failed)
		report_end(c);
}

static void on_channel_deadline(struct loop_timer *t)
{
	struct channel *c = t->context;

	if (!c->failed && c->patience_ms &&
	    recv(c->watch.fd, &(char){ 0 }, 1, MSG_DONTWAIT | MSG_PEEK) > 0) {
		channel_expect(c, c->patience_ms);
		return;
	}
	if (!c->failed)
		c->failed = errmsg_set(&c->why, ERR_TIMEOUT, "%s",
				       c->stage == CHANNEL_CONNECTING ? "no answer" :
				       c->stage == CHANNEL_OPEN ? "it sent nothing in time" :
				       "the handshake took too long");
	report_end(c);
}
