/* Sends questions to the host's DNS servers. Each attempt has its own connected socket, so that the
 * kernel chooses a random port and drops packets from other addresses. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "base/mem.h"
#include "codec/dns_message.h"
#include "io/entropy.h"
#include "io/helper_problems.h"
#include "io/log.h"
#include "io/sock.h"

struct dns_socket {
	struct loop_watch watch;
	struct loop_timer limit;
	struct dns_app *app;
	struct forward_question *question;
	struct buf in;		/* TCP: the answer, after its length */
	int has_waited;		/* a server has not answered in time */
	int has_reply;		/* a server has answered, perhaps with an error */
};

static void next_try(struct dns_socket *s);

static void forget_silence(struct dns_app *app)
{
	if (app->silent_count >= DNS_SILENT_MAX)
		(void)helper_problem_clear(PROBLEM_DNS_SERVERS, NULL);
	app->silent_count = 0;
}

static void end_silence(struct loop_timer *t)
{
	forget_silence(t->context);
}

/* Only time-outs count. A host without any way out fails at once, and its users expect that. */
static void note_silence(struct dns_app *app)
{
	app->silent_count += app->silent_count < DNS_SILENT_MAX;
	if (app->silent_count == DNS_SILENT_MAX)
		(void)helper_problem_set(PROBLEM_DNS_SERVERS, app->servers_source, NULL);
	app->silence.call = end_silence;
	app->silence.context = app;
	loop_timer_set(&app->loop, &app->silence, loop_now_ms(&app->loop) + DNS_SILENT_MS);
}

void dns_read_servers(struct dns_app *app)
{
	uint64_t now_ms = loop_now_ms(&app->loop);
	struct errmsg msg = { { 0 } };
	char path[HELPER_PATH_MAX];
	struct buf text;

	if (app->servers_read_ms && app->servers_read_ms + DNS_SERVERS_MS > now_ms)
		return;
	app->servers_read_ms = now_ms;
	buf_init(&text, RESOLV_CONF_MAX);
	snprintf(path, sizeof(path), "%s" HELPER_ENGINE_DNS, app->netmap.path);
	app->servers_source = "the engine's daemon.json";
	if (app->has_own_servers || file_read(path, text.max, &text, NULL) < 0 ||
	    !slice_has_prefix(buf_slice(&text), "nameserver ")) {
		buf_reset(&text);
		app->servers_source = app->servers_path;
		(void)file_read(app->servers_path, text.max, &text, &msg);
	}
	if (*msg.text) {
		log_printf(LOG_WARNING, "dns: %s", msg.text);
	} else if (forward_read_servers(&app->forward, buf_slice(&text))) {
		cache_done(&app->cache);	/* other servers may have other answers */
		cache_init(&app->cache, app->forward.seed);
		forget_silence(app);
	}
	buf_done(&text);
}

/* Sends this answer, or a failure if it is empty, to all waiting clients, and ends the question. */
static void answer_waiters(struct dns_socket *s, struct slice message)
{
	struct dns_app *app = s->app;
	struct forward_waiter *w = forward_take_waiter(&app->forward, s->question);

	for (; w; w = forward_take_waiter(&app->forward, s->question)) {
		struct dns_writer to = { .data = app->answer + 2 };

		if (message.len) {
			to.len = dns_relay(to.data, &w->query, message, 0);
		} else {
			dns_begin(&to, &w->query, names_code_without_servers(&w->query));
			dns_end(&to);
		}
		dns_deliver(app, w, to.len);
		mem_free(w);
	}
	forward_end(&app->forward, s->question);
	loop_timer_clear(&app->loop, &s->limit);
	if (s->watch.events)
		loop_close(&app->loop, &s->watch);
	buf_done(&s->in);
	mem_free(s);
}

/* Returns a socket that connects, or ERR_*. The sandbox has no call that gives an interface's
 * number. */
static int connect_in_zone(const struct forward_server *server, int type)
{
	union sock_address to = sock_address_of(server->address, server->port);
	int fd = sock_open(IP_V6, type);
	uint64_t number = 0;

	if (fd < 0)
		return ERR_LIMIT;
	/* After an error here, connect fails. */
	if (slice_to_u64(slice_of(server->zone), UINT32_MAX, &number) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, server->zone,
				 sizeof(server->zone));
	to.v6.sin6_scope_id = (uint32_t)number;
	if (connect(fd, &to.any, sock_address_size(&to)) == 0 || errno == EINPROGRESS)
		return fd;
	close(fd);
	return ERR_UNAVAILABLE;
}

static int connect_server(struct dns_socket *s)
{
	const struct forward_question *q = s->question;
	const int type = q->by_tcp ? SOCK_STREAM : SOCK_DGRAM;
	int fd = *q->server.zone ? connect_in_zone(&q->server, type) :
		q->by_tcp ? sock_connect_tcp(q->server.address, q->server.port, NULL) :
		sock_connect_udp(q->server.address, q->server.port, NULL);

	if (fd < 0)
		return fd;
	if (loop_watch(&s->app->loop, &s->watch, fd, q->by_tcp ? EPOLLOUT : EPOLLIN) < 0) {
		close(fd);
		return ERR_LIMIT;
	}
	if (!q->by_tcp && send(fd, q->asked, q->asked_len, MSG_NOSIGNAL) < 0) {
		loop_close(&s->app->loop, &s->watch);
		return ERR_UNAVAILABLE;
	}
	return 0;
}

/* Repeats the question to the same server over TCP. */
static void change_to_tcp(struct dns_socket *s)
{
	uint16_t id;

	entropy_fill(&id, sizeof(id));
	loop_close(&s->app->loop, &s->watch);
	forward_by_tcp(s->question, id);
	buf_reset(&s->in);
	loop_timer_set(&s->app->loop, &s->limit, loop_now_ms(&s->app->loop) + FORWARD_TRY_MS);
	if (connect_server(s) < 0)
		next_try(s);
}

static void take_server_answer(struct dns_socket *s, struct slice message)
{
	struct forward_question *q = s->question;
	struct dns_reply reply;
	int err = dns_check_reply(message.data, message.len, q->asked, q->asked_len, &reply);

	s->has_reply = 1;
	forget_silence(s->app);
	if (err < 0)
		dns_count(s->app, err == ERR_STALE ? DNS_EVENT_GUESSED : DNS_EVENT_BAD_ANSWER);
	if (!q->by_tcp && (err == ERR_STALE || (err == 0 && reply.truncated))) {
		change_to_tcp(s);
		return;
	}
	/* Another server may have an answer. */
	if (err < 0 || reply.truncated || reply.code == DNS_FAILED || reply.code == DNS_REFUSED) {
		next_try(s);
		return;
	}
	forward_answered(&s->app->forward, q);
	cache_add(&s->app->cache, &q->query, message.data, &reply, loop_now_ms(&s->app->loop));
	answer_waiters(s, (struct slice){ message.data, reply.len });
}

static void read_datagram(struct dns_socket *s)
{
	char message[DNS_UDP_MAX + 1];
	ssize_t n = recv(s->watch.fd, message, sizeof(message), 0);

	if (n >= 0)
		take_server_answer(s, (struct slice){ message, (size_t)n });
	else if (errno != EAGAIN)	/* the server refused the datagram */
		next_try(s);
}

static void read_stream(struct dns_socket *s)
{
	char *to = buf_reserve(&s->in, DNS_UDP_MAX);
	ssize_t n = to ? recv(s->watch.fd, to, DNS_UDP_MAX, 0) : -1;
	size_t len;

	if (n <= 0) {
		if (n == 0 || errno != EAGAIN)
			next_try(s);
		return;
	}
	s->in.len += (size_t)n;
	if (s->in.len < 2)
		return;
	len = (size_t)(uint8_t)s->in.data[0] << 8 | (uint8_t)s->in.data[1];
	if (s->in.len >= 2 + len)
		take_server_answer(s, (struct slice){ s->in.data + 2, len });
}

static void send_by_stream(struct dns_socket *s)
{
	const struct forward_question *q = s->question;
	uint8_t message[2 + DNS_QUERY_MAX];

	message[0] = (uint8_t)(q->asked_len >> 8);
	message[1] = (uint8_t)q->asked_len;
	memcpy(message + 2, q->asked, q->asked_len);
	/* The socket is new, so its buffer accepts everything. */
	if (send(s->watch.fd, message, 2U + q->asked_len, MSG_NOSIGNAL) != 2 + q->asked_len ||
	    loop_rewatch(&s->app->loop, &s->watch, EPOLLIN) < 0)
		next_try(s);
}

static void on_socket(struct loop_watch *w, uint32_t events)
{
	struct dns_socket *s = w->context;

	(void)events;
	if (!s->question->by_tcp)
		read_datagram(s);
	else if (w->events & EPOLLOUT)
		send_by_stream(s);
	else
		read_stream(s);
}

static void give_up(struct loop_timer *t)
{
	struct dns_socket *s = t->context;

	/* Many servers refuse names without a dot. */
	if (s->has_waited || names_code_without_servers(&s->question->query) == DNS_FAILED)
		dns_count(s->app, DNS_EVENT_SILENT);
	if (s->has_waited && !s->has_reply && !s->question->is_ending)
		note_silence(s->app);
	answer_waiters(s, (struct slice){ NULL, 0 });
}

static void on_limit(struct loop_timer *t)
{
	struct dns_socket *s = t->context;

	s->has_waited = 1;
	next_try(s);
}

/* Sends the next attempt, or ends the question if none is left. Clients are informed from the loop,
 * because the first of them may still be in the middle of its question. */
static void next_try(struct dns_socket *s)
{
	struct dns_app *app = s->app;
	uint64_t random[2];
	uint32_t wait_ms;

	if (s->watch.events)
		loop_close(&app->loop, &s->watch);
	buf_reset(&s->in);
	do {
		entropy_fill(random, sizeof(random));
		wait_ms = forward_try(&app->forward, s->question, random);
	} while (wait_ms && connect_server(s) < 0);
	s->limit.call = wait_ms ? on_limit : give_up;
	loop_timer_set(&app->loop, &s->limit, loop_now_ms(&app->loop) + wait_ms);
}

void dns_ask_outside(struct dns_app *app, struct forward_question *question)
{
	struct dns_socket *s = mem_new(sizeof(*s));

	s->app = app;
	s->question = question;
	question->socket = s;
	s->watch.call = on_socket;
	s->watch.context = s;
	s->limit.context = s;
	buf_init(&s->in, 2 + DNS_MESSAGE_MAX + DNS_UDP_MAX);
	next_try(s);
}

void dns_give_up_soon(struct dns_app *app, struct forward_question *question)
{
	struct dns_socket *s = question->socket;

	dns_count(app, DNS_EVENT_FULL);
	s->limit.call = give_up;
	loop_timer_set(&app->loop, &s->limit, loop_now_ms(&app->loop));
}
