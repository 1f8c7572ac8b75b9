/* Connects to the host's DNS servers, and sends test queries (probes) to those that are slow or
 * silent (attempts.h). A probe's answer reaches no client, so one socket may be reused for many
 * probes. */
#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "applets/dns/attempts.h"
#include "applets/dns/main.h"
#include "io/sock.h"

enum {
	PROBE_EVERY_MS = 1000,
	/* how long to probe after the last query, so that an idle node sends nothing */
	PROBE_FOR_MS = 300000,
	/* A probe socket's lifetime. A socket keeps its source address, which the host may lose. */
	PROBE_SOCKET_MS = 60000,
};

/* Returns a socket that connects to a server with an IPv6 zone, or ERR_*. It binds to the device by
 * name, because the sandbox allows no call that returns an interface's index. */
static int connect_in_zone(const struct forward_server *server, int type)
{
	union sock_address to = sock_address_of(server->address, server->port);
	int fd = sock_open(IP_V6, type);
	uint64_t number = 0;

	if (fd < 0)
		return ERR_LIMIT;
	/* If setsockopt fails, connect fails too. */
	if (slice_to_u64(slice_of(server->zone), UINT32_MAX, &number) < 0)
		(void)setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, server->zone,
				 sizeof(server->zone));
	to.v6.sin6_scope_id = (uint32_t)number;
	if (connect(fd, &to.any, sock_address_size(&to)) == 0 || errno == EINPROGRESS)
		return fd;
	close(fd);
	return ERR_UNAVAILABLE;
}

int dns_connect_server(struct dns_app *app, uint32_t index, int by_tcp, struct loop_watch *w)
{
	const struct forward_server *server = &app->forward.servers[index];
	int fd;

	if (*server->zone)
		fd = connect_in_zone(server, by_tcp ? SOCK_STREAM : SOCK_DGRAM);
	else if (by_tcp)
		fd = sock_connect_tcp(server->address, server->port, NULL);
	else
		fd = sock_connect_udp(server->address, server->port, NULL);
	if (fd < 0)
		return fd;
	if (loop_watch(&app->loop, w, fd, by_tcp ? EPOLLOUT : EPOLLIN) < 0) {
		close(fd);
		return ERR_LIMIT;
	}
	return 0;
}

void dns_end_probe(struct dns_app *app, uint32_t index)
{
	struct dns_probe *p = &app->probes[index];

	loop_timer_clear(&app->loop, &p->again);
	if (p->watch.events)
		loop_close(&app->loop, &p->watch);
}

static void take_probe_reply(struct loop_watch *w, uint32_t events)
{
	const struct dns_probe *p = w->context;
	char byte;

	(void)events;
	if (recv(w->fd, &byte, 1, 0) < 0)
		return;
	attempts_heard(&p->app->forward, p->server, loop_now_ms(&p->app->loop));
	dns_end_probe(p->app, p->server);
}

/* Servers answer for "localhost" without asking others (RFC 6761, 6.3). */
static void send_server_probe(struct loop_timer *t)
{
	static const char question[] = "\0\1\1\0\0\1\0\0\0\0\0\0\11localhost\0\0\1\0\1";
	struct dns_probe *p = t->context;
	const uint64_t now_ms = loop_now_ms(&p->app->loop);

	if (now_ms >= p->until_ms || now_ms >= p->opened_ms + PROBE_SOCKET_MS)
		dns_end_probe(p->app, p->server);
	if (now_ms >= p->until_ms)
		return;
	if (!p->watch.events && dns_connect_server(p->app, p->server, 0, &p->watch) == 0)
		p->opened_ms = now_ms;
	if (p->watch.events) /* an error is ignored: another probe follows */
		(void)send(p->watch.fd, question, sizeof(question) - 1, MSG_NOSIGNAL);
	loop_timer_set(&p->app->loop, t, now_ms + PROBE_EVERY_MS);
}

void dns_probe_server(struct dns_app *app, uint32_t index, struct slice question)
{
	struct dns_probe *p = &app->probes[index];

	if (!p->app)
		*p = (struct dns_probe){ .app = app,
					 .server = index,
					 .watch = { .call = take_probe_reply, .context = p },
					 .again = { .call = send_server_probe, .context = p } };
	p->until_ms = loop_now_ms(&app->loop) + PROBE_FOR_MS;
	if (!p->again.place)
		send_server_probe(&p->again);
	if (p->watch.events && question.len) /* an error is ignored: the probes continue */
		(void)send(p->watch.fd, question.data, question.len, MSG_NOSIGNAL);
}
