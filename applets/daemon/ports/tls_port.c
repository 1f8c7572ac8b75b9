/*
 * Implements tls_port.h.
 *
 * Easy to get wrong: BearSSL answers a close_notify by closing both directions. So this file
 * follows the records' headers (RFC 5246, 6.2.1), and keeps an alert from the library. A forged
 * alert achieves no more than a forged TCP FIN.
 */
#include "applets/daemon/ports/tls_port.h"
#include <errno.h>
#include <unistd.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/sock.h"
#include "applets/daemon/ports/dual_stack.h"

enum {
	RECORD_HEAD = 5, RECORD_ALERT = 21,
	ROUNDS_MAX = 16,	/* of one connection in an iteration of the loop */
	ACCEPT_AGAIN_MS = 100,
	PIECE = 8192,
};

#define EDGES (EPOLLIN | EPOLLOUT | (uint32_t)EPOLLET)

struct half {
	struct loop_watch watch;
	struct slice rest;	/* of bytes: read from the socket, and not yet passed on */
	int ended;
	char bytes[PIECE];
};

struct tls_client {
	struct tls_client *next;
	struct tls_port *port;
	struct tls *tls;
	struct loop_timer timer;	/* ends a handshake; later continues after ROUNDS_MAX */
	struct ip address;	/* its ip_client */
	size_t received;
	int owners_fd;	/* -1 after a later client has got that number */
	unsigned head_len, record_left;	/* of the incoming record */
	int is_open, is_half_closed;
	int is_dismissed;	/* the owner has closed its socket, and the client reads slowly */
	struct half wire, plain;
};

static void close_tls_client(struct tls_client *c)
{
	struct tls_port *p = c->port;
	struct tls_client **at = &p->clients;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->is_open ? p->open-- : p->strangers--;
	/* Unread bytes, such as the alert, would reset the connection and cut the answer. */
	if (c->wire.watch.events)
		(void)!read(c->wire.watch.fd, c->wire.bytes, PIECE);
	loop_close(p->loop, &c->wire.watch);
	loop_close(p->loop, &c->plain.watch);
	loop_timer_clear(p->loop, &c->timer);
	site_free(c->tls);
	mem_wipe(c, sizeof(*c));
	mem_free(c);
}

/* Reads more if all bytes are passed on. Returns 1 at the end of the input, once. */
static int fill_half(struct half *h)
{
	ssize_t n;

	if (h->rest.len || h->ended)
		return 0;
	n = read(h->watch.fd, h->bytes, PIECE);
	h->rest = (struct slice){ h->bytes, n > 0 ? (size_t)n : 0 };
	h->ended = n == 0 || (n < 0 && errno != EAGAIN);
	return h->ended;
}

/* Returns the number of bytes sent, or -1 if the socket will never take any. */
static ssize_t send_to_half(const struct half *h, struct slice bytes)
{
	ssize_t n = bytes.len ? send(h->watch.fd, bytes.data, bytes.len, MSG_NOSIGNAL) : 0;

	return n < 0 && errno == EAGAIN ? 0 : n;
}

/* Returns 1 if the library took bytes. */
static int feed_record(struct tls_client *c)
{
	struct slice part = c->wire.rest;
	size_t most = c->head_len < RECORD_HEAD ? 1 : c->record_left, n;

	if (part.len && c->head_len == 0 && part.data[0] == RECORD_ALERT) {
		c->wire.ended = 1;
		return 0;
	}
	n = tls_feed(c->tls, (struct slice){ part.data, part.len < most ? part.len : most });
	if (n == 0)
		return 0;
	c->wire.rest = slice_skip(part, n);
	c->received += n;
	if (c->head_len == RECORD_HEAD)
		c->record_left -= (unsigned)n;
	else if (++c->head_len > RECORD_HEAD - 2)
		c->record_left = c->record_left << 8 | (uint8_t)part.data[0];
	if (c->head_len == RECORD_HEAD && c->record_left == 0)
		c->head_len = 0;
	return 1;
}

static struct asker asker_of_client(const struct tls_client *c)
{
	uint32_t hash = 0;

	for (size_t i = 0; i < sizeof(c->address.bytes); i++)
		hash = hash * 257 + c->address.bytes[i];
	return (struct asker){ .group = hash | 1u << 31 };	/* above all process ids */
}

static const struct tls_client *find_tls_client(const struct tls_port *p, int fd)
{
	const struct tls_client *c = p->clients;

	while (c && !(c->is_open && c->owners_fd == fd))
		c = c->next;
	return c;
}

struct asker tls_port_asker(const struct tls_port *p, int fd)
{
	const struct tls_client *c = find_tls_client(p, fd);

	return c ? asker_of_client(c) : (struct asker){ 0, 0 };
}

const char *tls_port_client_name(const struct tls_port *p, int fd)
{
	const struct tls_client *c = find_tls_client(p, fd);

	return c ? site_client_name(c->tls) : NULL;
}

static int open_plain(struct tls_client *c)
{
	struct tls_port *p = c->port;
	int fd = c->wire.watch.fd, pair[2];
	struct quota share = { .asker = asker_of_client(c) };

	if (loop_enter(p->loop, &c->wire.watch, LANE_NONE) < 0) {
		close(fd);
		return ERR_IO;
	}
	for (struct tls_client *next, *o = p->clients; o && p->open == TLS_PORT_OPEN_MAX;
	     o = next) {
		next = o->next;
		if (o->is_dismissed)
			close_tls_client(o);
	}
	for (const struct tls_client *o = p->clients; o; o = o->next) {
		if (o->is_open && !o->is_dismissed)
			quota_count(&share, asker_of_client(o));
	}
	if (!quota_has_room(&share, TLS_PORT_OPEN_MAX) ||
	    socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) < 0)
		return ERR_LIMIT;
	for (struct tls_client *o = p->clients; o; o = o->next)
		o->owners_fd = o->owners_fd == pair[1] ? -1 : o->owners_fd;
	c->owners_fd = pair[1];
	c->is_open = 1;
	p->strangers--;
	p->open++;
	loop_timer_clear(p->loop, &c->timer);
	p->accepted(p->context, pair[1]);
	if (loop_watch(p->loop, &c->plain.watch, pair[0], EDGES) == 0)
		return 1;
	close(pair[0]);
	return ERR_IO;
}

/* Returns 1 if bytes have moved between the library and the owner. */
static int move_plain(struct tls_client *c)
{
	struct slice text = tls_read(c->tls);
	ssize_t sent = send_to_half(&c->plain, text);
	size_t n;

	tls_taken(c->tls, sent < 0 ? text.len : (size_t)sent);	/* an answer may still follow */
	if (c->wire.ended && !c->is_half_closed && !text.len) {
		shutdown(c->plain.watch.fd, SHUT_WR);
		c->is_half_closed = 1;
	}
	if (tls_out(c->tls).len)
		return sent != 0;
	if (fill_half(&c->plain)) {
		tls_close(c->tls);
		return 1;
	}
	n = tls_write(c->tls, c->plain.rest);
	c->plain.rest = slice_skip(c->plain.rest, n);
	tls_flush(c->tls);
	return sent || n;
}

/* Returns 1 if bytes have moved, 0 if the connection waits, < 0 if it is over. */
static int move_tls_bytes(struct tls_client *c)
{
	ssize_t sent = send_to_half(&c->wire, tls_out(c->tls));
	int moved = sent > 0;

	if (sent < 0)
		return ERR_IO;
	tls_sent(c->tls, (size_t)sent);
	if (tls_error(c->tls, NULL) < 0 || (c->plain.ended && !tls_out(c->tls).len))
		return ERR_UNAVAILABLE;
	(void)fill_half(&c->wire);	/* sets `ended` */
	while (!c->wire.ended && feed_record(c))
		moved = 1;
	if (c->is_open)
		return move_plain(c) || moved;
	if (tls_is_open(c->tls))
		return open_plain(c);
	return c->wire.ended || c->received > TLS_PORT_HANDSHAKE_BYTES ? ERR_DENIED : moved;
}

static void on_tls_event(struct loop_watch *w, uint32_t events)
{
	struct tls_client *c = w->context;
	int moved = w == &c->wire.watch && (events & EPOLLERR) ? ERR_IO : 1;

	c->is_dismissed |= w == &c->plain.watch && (events & EPOLLHUP);
	for (int i = 0; moved > 0 && (i < ROUNDS_MAX || !c->is_open); i++)
		moved = move_tls_bytes(c);
	if (moved < 0)
		close_tls_client(c);
	else if (moved)
		loop_timer_set(c->port->loop, &c->timer, loop_now_ms(c->port->loop));
}

static void on_tls_timer(struct loop_timer *t)
{
	struct tls_client *c = t->context;

	if (c->is_open)
		on_tls_event(&c->wire.watch, 0);
	else
		close_tls_client(c);
}

static void drop_a_stranger(struct tls_port *p)
{
	struct tls_client *worst = NULL;
	int most = 0;

	for (struct tls_client *a = p->clients; a; a = a->next) {
		int n = 0;

		for (struct tls_client *b = p->clients; b && !a->is_open; b = b->next)
			n += !b->is_open && ip_equal(b->address, a->address);
		if (n >= most) {
			most = n;
			worst = a;
		}
	}
	close_tls_client(worst);
}

static void accept_tls_client(struct loop_watch *w, uint32_t events)
{
	struct tls_port *p = w->context;
	struct tls_client *c;
	struct ip address;
	int fd = sock_accept_from(w->fd, &address);

	(void)events;
	if (fd < 0 && fd != ERR_MORE) {
		dual_stack_rewatch(p->loop, &p->listener, &p->twin, EPOLLPRI);	/* never occurs */
		loop_timer_set(p->loop, &p->again, loop_now_ms(p->loop) + ACCEPT_AGAIN_MS);
	}
	if (fd < 0)
		return;
	if (p->strangers == TLS_PORT_STRANGERS_MAX)
		drop_a_stranger(p);
	entropy_fill(p->site.seed, sizeof(p->site.seed));
	p->site.now_s = clock_wall_ns() / SECOND_NS;
	c = mem_new(sizeof(*c));
	c->next = p->clients;
	c->port = p;
	c->tls = site_new(&p->site);
	c->address = ip_client(address);
	c->timer = (struct loop_timer){ .call = on_tls_timer, .context = c };
	c->wire.watch = c->plain.watch = (struct loop_watch){ .call = on_tls_event, .context = c };
	mem_wipe(p->site.seed, sizeof(p->site.seed));
	p->clients = c;
	p->strangers++;
	loop_timer_set(p->loop, &c->timer, loop_now_ms(p->loop) + TLS_PORT_HANDSHAKE_MS);
	if (loop_enter(p->loop, &c->wire.watch, LANE_STRANGERS) < 0 ||
	    loop_watch(p->loop, &c->wire.watch, fd, EDGES) < 0) {
		close(fd);
		close_tls_client(c);
	}
}

static void accept_tls_again(struct loop_timer *t)
{
	struct tls_port *p = t->context;

	dual_stack_rewatch(p->loop, &p->listener, &p->twin, EPOLLIN);
}

int tls_port_start(struct tls_port *p, struct loop *l, int listener)
{
	int err;

	p->loop = l;
	p->listener = (struct loop_watch){ .call = accept_tls_client, .context = p };
	p->again = (struct loop_timer){ .call = accept_tls_again, .context = p };
	sock_nodelay(listener);
	sock_keepalive(listener);
	err = loop_enter(l, &p->listener, LANE_STRANGERS);
	return err < 0 ? err : loop_watch(l, &p->listener, listener, EPOLLIN);
}

int tls_port_reach(struct tls_port *p, enum ipv6_reach reach, struct errmsg *msg)
{
	return dual_stack_follow(p->loop, &p->listener, &p->twin, reach, msg);
}

int tls_port_stop(struct tls_port *p)
{
	int fd = p->listener.fd;

	if (!p->listener.events)
		return -1;
	while (p->clients) {
		for (int i = 0; i < ROUNDS_MAX && p->clients->is_open; i++)
			(void)move_tls_bytes(p->clients);	/* it is closed anyway */
		close_tls_client(p->clients);
	}
	loop_timer_clear(p->loop, &p->again);
	loop_unwatch(p->loop, &p->listener);
	(void)tls_port_reach(p, IPV6_CLOSED, NULL);	/* closing cannot fail */
	return fd;
}
