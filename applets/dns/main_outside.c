/* Sends questions to the host's DNS servers. Each attempt has its own connected socket, so that the
 * kernel chooses a random port and drops packets from other addresses. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "applets/dns/attempts.h"
#include "applets/dns/main.h"
#include "base/mem.h"
#include "codec/dns_message.h"
#include "io/entropy.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"

/* A question at one server. */
struct dns_socket {
	struct loop_watch watch;
	struct dns_lookup *lookup;
	uint32_t server;
	int by_tcp;
	uint8_t asked[DNS_QUERY_MAX];
	uint16_t asked_len;
	struct buf in;		/* TCP: the answer, after its length */
};

struct dns_lookup {
	struct dns_app *app;
	struct forward_question *question;
	struct attempts attempts;
	struct dns_socket sockets[FORWARD_SERVERS_MAX];
	struct loop_timer limit;
	int has_waited;		/* a server has not answered in time */
	int has_reply;		/* a server has answered, perhaps with an error */
	int is_outdated;	/* its sockets lead to the servers of an earlier resolv.conf */
};

static void advance_lookup(struct dns_lookup *l);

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

/* Open questions begin again from the loop, because one of them may be delivering its answer. */
static void leave_former_servers(struct dns_app *app)
{
	for (uint32_t i = 0; i < FORWARD_SERVERS_MAX; i++)
		dns_end_probe(app, i);
	for (unsigned i = 0; i < FORWARD_BUCKETS; i++)
		for (struct forward_question *q = app->forward.questions[i]; q; q = q->next) {
			struct dns_lookup *l = q->lookup;

			l->is_outdated = 1;
			loop_timer_set(&app->loop, &l->limit, loop_now_ms(&app->loop));
		}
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
		leave_former_servers(app);
	}
	buf_done(&text);
}

static void close_server_socket(struct dns_socket *s)
{
	if (s->watch.events)
		loop_close(&s->lookup->app->loop, &s->watch);
	buf_done(&s->in);
}

/* Sends this answer, or a failure if it is empty, to all waiting clients, and ends the question. */
static void answer_waiters(struct dns_lookup *l, struct slice message)
{
	struct dns_app *app = l->app;
	struct forward_waiter *w = forward_take_waiter(&app->forward, l->question);

	for (; w; w = forward_take_waiter(&app->forward, l->question)) {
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
	forward_end(&app->forward, l->question);
	loop_timer_clear(&app->loop, &l->limit);
	for (uint32_t i = 0; i < FORWARD_SERVERS_MAX; i++)
		close_server_socket(&l->sockets[i]);
	mem_free(l);
}

static void fail_attempt(struct dns_socket *s)
{
	close_server_socket(s);
	attempts_failed(&s->lookup->attempts, s->server);
}

static void next_try(struct dns_socket *s)
{
	fail_attempt(s);
	advance_lookup(s->lookup);
}

static void send_by_datagram(struct dns_socket *s)
{
	if (!s->by_tcp && send(s->watch.fd, s->asked, s->asked_len, MSG_NOSIGNAL) < 0)
		fail_attempt(s);
}

/* Over TCP, the name is in lower case, because some servers answer so. */
static void ask_server(struct dns_socket *s, int by_tcp)
{
	uint64_t random[2];

	entropy_fill(random, sizeof(random));
	close_server_socket(s);
	buf_init(&s->in, 2 + DNS_MESSAGE_MAX + DNS_UDP_MAX);
	s->by_tcp = by_tcp;
	s->asked_len = (uint16_t)dns_build_query(s->asked, &s->lookup->question->query,
						 (uint16_t)random[0], by_tcp ? 0 : random[1]);
	if (dns_connect_server(s->lookup->app, s->server, by_tcp, &s->watch) < 0)
		fail_attempt(s);
	else
		send_by_datagram(s);
}

static void take_server_answer(struct dns_socket *s, struct slice message)
{
	struct dns_lookup *l = s->lookup;
	struct dns_app *app = l->app;
	const uint64_t now_ms = loop_now_ms(&app->loop);
	struct dns_reply reply;
	int err = dns_check_reply(message.data, message.len, s->asked, s->asked_len, &reply);

	l->has_reply = 1;
	forget_silence(app);
	attempts_heard(&app->forward, s->server, now_ms);
	dns_end_probe(app, s->server);
	if (err < 0)
		dns_count(app, err == ERR_STALE ? DNS_EVENT_GUESSED : DNS_EVENT_BAD_ANSWER);
	if (!s->by_tcp && (err == ERR_STALE || (err == 0 && reply.truncated))) {
		attempts_prolong(&l->attempts, s->server, now_ms);
		ask_server(s, 1);
		advance_lookup(l);
		return;
	}
	/* Another server may have an answer. */
	if (err < 0 || reply.truncated || reply.code == DNS_FAILED || reply.code == DNS_REFUSED ||
	    (reply.is_unable && s->server + 1U < app->forward.server_count)) {
		next_try(s);
		return;
	}
	reply.ttl = attempts_ttl_s(&app->forward, s->server, &reply);
	cache_add(&app->cache, &l->question->query, message.data, &reply, now_ms);
	answer_waiters(l, (struct slice){ message.data, reply.len });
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
	uint8_t message[2 + DNS_QUERY_MAX];

	message[0] = (uint8_t)(s->asked_len >> 8);
	message[1] = (uint8_t)s->asked_len;
	memcpy(message + 2, s->asked, s->asked_len);
	/* The socket is new, so its buffer accepts everything. */
	if (send(s->watch.fd, message, 2U + s->asked_len, MSG_NOSIGNAL) != 2 + s->asked_len ||
	    loop_rewatch(&s->lookup->app->loop, &s->watch, EPOLLIN) < 0)
		next_try(s);
}

static void on_socket(struct loop_watch *w, uint32_t events)
{
	struct dns_socket *s = w->context;

	(void)events;
	if (s->lookup->is_outdated)
		advance_lookup(s->lookup);
	else if (!s->by_tcp)
		read_datagram(s);
	else if (w->events & EPOLLOUT)
		send_by_stream(s);
	else
		read_stream(s);
}

static void give_up(struct loop_timer *t)
{
	struct dns_lookup *l = t->context;

	/* Many servers refuse names without a dot. */
	if (l->has_waited || names_code_without_servers(&l->question->query) == DNS_FAILED)
		dns_count(l->app, DNS_EVENT_SILENT);
	if (l->has_waited && !l->has_reply && !l->question->is_ending)
		note_silence(l->app);
	answer_waiters(l, (struct slice){ NULL, 0 });
}

static void on_limit(struct loop_timer *t)
{
	struct dns_lookup *l = t->context;

	l->has_waited = !l->is_outdated;
	advance_lookup(l);
}

/* Sends what is due, or ends the question. Clients are informed from the loop, because the first of
 * them may still be in the middle of its question. */
static void advance_lookup(struct dns_lookup *l)
{
	struct dns_app *app = l->app;
	const uint64_t now_ms = loop_now_ms(&app->loop);

	if (l->is_outdated) {
		for (uint32_t i = 0; i < FORWARD_SERVERS_MAX; i++)
			close_server_socket(&l->sockets[i]);
		l->attempts = (struct attempts){ 0 };
		l->is_outdated = 0;
	}
	while (!l->question->is_ending) {
		struct attempts_order order = attempts_step(&l->attempts, &app->forward, now_ms);
		struct dns_socket *s = &l->sockets[order.server];

		switch (order.action) {
		case ATTEMPTS_ASK:
			ask_server(s, 0);
			break;
		case ATTEMPTS_REPEAT:
			dns_probe_server(app, s->server, (struct slice){ NULL, 0 });
			send_by_datagram(s);
			break;
		case ATTEMPTS_WATCH:
			dns_probe_server(app, s->server,
					 (struct slice){ (const char *)s->asked, s->asked_len });
			break;
		case ATTEMPTS_WAIT:
			l->limit.call = on_limit;
			loop_timer_set(&app->loop, &l->limit, order.until_ms);
			return;
		case ATTEMPTS_GIVE_UP:
			l->limit.call = give_up;
			loop_timer_set(&app->loop, &l->limit, now_ms);
			return;
		}
	}
}

void dns_ask_outside(struct dns_app *app, struct forward_question *question)
{
	struct dns_lookup *l = mem_new(sizeof(*l));

	l->app = app;
	l->question = question;
	l->limit.context = l;
	question->lookup = l;
	for (uint32_t i = 0; i < FORWARD_SERVERS_MAX; i++) {
		struct dns_socket *s = &l->sockets[i];

		s->watch = (struct loop_watch){ .call = on_socket, .context = s };
		s->lookup = l;
		s->server = i;
	}
	advance_lookup(l);
}

void dns_give_up_soon(struct dns_app *app, struct forward_question *question)
{
	struct dns_lookup *l = question->lookup;

	dns_count(app, DNS_EVENT_FULL);
	l->limit.call = give_up;
	loop_timer_set(&app->loop, &l->limit, loop_now_ms(&app->loop));
}
