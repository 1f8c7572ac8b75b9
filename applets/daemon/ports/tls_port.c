/* Implements tls_port.h. Each direction reads only when its earlier bytes are passed on. */
#include "applets/daemon/ports/tls_port.h"
#include <errno.h>
#include <unistd.h>
#include "base/mem.h"
#include "base/timefmt.h"
#include "crypt/channel.h"
#include "io/clock.h"
#include "io/entropy.h"
#include "io/sock.h"
#include "applets/daemon/ports/dual_stack.h"

enum {
	ROUNDS_MAX = 16,	/* of one connection in an iteration of the loop */
	ACCEPT_AGAIN_MS = 100,
	PIECE = CHANNEL_TEXT_MAX,
	WAITING_MAX = 256 << 10,	/* bytes for one socket: any chain of certificates fits */
};

#define EDGES (EPOLLIN | EPOLLOUT | (uint32_t)EPOLLET)

struct half {
	struct loop_watch watch;
	struct buf out;	/* not sent yet */
	bool has_ended;	/* its input */
};

struct tls_client {
	struct tls_client *next;
	struct tls_port *port;
	struct tls_channel *tls;
	struct loop_timer timer;	/* ends a handshake; later continues after ROUNDS_MAX */
	struct ip address;	/* its ip_client */
	size_t received;
	int owners_fd;	/* -1 after a later client has got that number */
	int is_open, is_half_closed;
	int is_dismissed;	/* the owner has closed its socket, and the client reads slowly */
	struct half wire, plain;
};

static void close_tls_client(struct tls_client *c)
{
	struct tls_port *p = c->port;
	struct tls_client **at = &p->clients;
	char unread[PIECE];

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	c->is_open ? p->open-- : p->strangers--;
	/* Unread bytes, such as the alert, would reset the connection and cut the answer. */
	if (c->wire.watch.events)
		(void)!read(c->wire.watch.fd, unread, sizeof(unread));
	loop_close(p->loop, &c->wire.watch);
	loop_close(p->loop, &c->plain.watch);
	loop_timer_clear(p->loop, &c->timer);
	channel_free(c->tls);
	buf_done(&c->wire.out);
	buf_wipe(&c->plain.out);
	mem_wipe(c, sizeof(*c));
	mem_free(c);
}

/* Reads up to PIECE bytes, and returns their number. Notes the end of the input. */
static size_t read_half(struct half *h, char *to)
{
	const ssize_t n = h->has_ended ? 0 : read(h->watch.fd, to, PIECE);

	h->has_ended = n == 0 || (n < 0 && errno != EAGAIN);
	return n > 0 ? (size_t)n : 0;
}

/* Returns 1 if it has sent bytes, else 0. ERR_IO: the socket will never take any, and the bytes are
 * dropped. */
static int flush_half(struct half *h)
{
	const ssize_t n = h->out.len ? send(h->watch.fd, h->out.data, h->out.len, MSG_NOSIGNAL) : 0;

	if (n == 0 || (n < 0 && errno == EAGAIN))
		return 0;
	buf_consume(&h->out, n < 0 ? h->out.len : (size_t)n);
	return n < 0 ? ERR_IO : 1;
}

/* Decrypts the client's next bytes, and answers its handshake. Returns true if it had any. */
static bool receive_records(struct tls_client *c)
{
	char text[CHANNEL_RECORD_MAX + PIECE], *records = text + CHANNEL_RECORD_MAX;
	const size_t n = c->plain.out.len ? 0 : read_half(&c->wire, records);

	if (n == 0)
		return false;
	size_t len = channel_decrypt(c->tls, records, n, text, &c->wire.out);

	if (channel_phase(c->tls) == CHANNEL_SIGNING) {
		channel_sign(c->tls);
		len += channel_decrypt(c->tls, records, 0, text + len, &c->wire.out);
	}
	buf_add(&c->plain.out, text, len);
	mem_wipe(text, len);
	mem_wipe(records, n);
	c->received += n;
	c->wire.has_ended |= channel_phase(c->tls) == CHANNEL_ENDED;
	return true;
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

	return c ? channel_client_name(c->tls) : NULL;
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

/* Passes text between the channel and the owner. Results as move_tls_bytes. */
static int move_plain(struct tls_client *c)
{
	/* If the owner takes no more, its answer may still follow. */
	const bool has_sent = flush_half(&c->plain) != 0;
	char text[PIECE];

	if (c->wire.has_ended && !c->is_half_closed && !c->plain.out.len) {
		shutdown(c->plain.watch.fd, SHUT_WR);
		c->is_half_closed = 1;
	}
	if (c->wire.out.len || c->plain.has_ended)
		return has_sent;
	const struct slice got = { text, read_half(&c->plain, text) };
	const int err = channel_encrypt(c->tls, got, c->plain.has_ended, &c->wire.out);

	mem_wipe(text, got.len);
	return err < 0 ? err : has_sent || c->wire.out.len;
}

/* Returns 1 if bytes have moved, 0 if the connection waits, < 0 if it is over. */
static int move_tls_bytes(struct tls_client *c)
{
	const bool has_received = receive_records(c);
	const int sent = flush_half(&c->wire);	/* also the alert of a failure */

	if (sent < 0 || c->wire.out.failed || channel_phase(c->tls) == CHANNEL_FAILED)
		return ERR_IO;
	if (c->plain.has_ended && !c->wire.out.len)
		return ERR_UNAVAILABLE;
	if (c->is_open) {
		const int moved = move_plain(c);

		return moved ? moved : sent || has_received;
	}
	if (channel_phase(c->tls) >= CHANNEL_OPEN)
		return open_plain(c);
	if (c->wire.has_ended || c->received > TLS_PORT_HANDSHAKE_BYTES)
		return ERR_DENIED;
	return sent || has_received;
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

static struct site_cert *choose_port_cert(void *context, const struct site_hello *hello)
{
	(void)hello;
	return ((struct tls_port *)context)->site.cert;
}

static struct tls_channel *accept_port_channel(struct tls_port *p)
{
	struct site_config config = { .choose = choose_port_cert, .context = p,
				      .clients = p->site.clients,
				      .now_s = clock_wall_ns() / SECOND_NS };

	entropy_fill(config.seed, sizeof(config.seed));
	struct tls_channel *channel = channel_accept(&config);

	mem_wipe(config.seed, sizeof(config.seed));
	return channel;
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
	c = mem_new(sizeof(*c));
	c->next = p->clients;
	c->port = p;
	c->tls = accept_port_channel(p);
	buf_init(&c->wire.out, WAITING_MAX);
	buf_init(&c->plain.out, WAITING_MAX);
	c->address = ip_client(address);
	c->timer = (struct loop_timer){ .call = on_tls_timer, .context = c };
	c->wire.watch = c->plain.watch = (struct loop_watch){ .call = on_tls_event, .context = c };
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
