/* Opens and closes the DNS sockets at the gateway addresses of the node's networks, which the
 * netmap (the leader's routing table) lists. dns binds port 53 only while the kernel lacks the
 * rules that redirect that port to NETMAP_DNS_PORT. */
#include <stdio.h>
#include <unistd.h>

#include "applets/dns/main.h"
#include "base/mem.h"
#include "applets/lib/io/helper_problems.h"
#include "io/log.h"
#include "io/sock.h"

enum { LISTENER_NAME_MAX = sizeof("255.255.255.255:65535") };

static void name_listener(uint32_t address, uint16_t port, char name[LISTENER_NAME_MAX])
{
	char text[16];

	ipv4_format(address, text);
	(void)snprintf(name, LISTENER_NAME_MAX, "%s:%u", text, port); /* it fits */
}

static void close_listener(struct dns_listener *l, const char *name)
{
	dns_drop_connections(l);
	forward_forget(&l->app->forward, l);
	if (l->udp.events)
		loop_close(&l->app->loop, &l->udp);
	if (l->tcp.events)
		loop_close(&l->app->loop, &l->tcp);
	(void)helper_problem_clear(PROBLEM_DNS_PORT, name);
}

/* Opens one socket. 0 or its error. */
static int open_dns_socket(struct dns_listener *l, struct loop_watch *w, struct errmsg *msg)
{
	struct dns_app *app = l->app;
	int fd, err;

	if (w->events)
		return 0;
	/* Share the port unless this process is the only one: other dns worker processes bind the
	 * same addresses, and so does the process that replaces this one. */
	if (app->alone && app->workers == 1)
		fd = w == &l->tcp ? sock_listen_tcp(ip_of_v4(l->address), l->port, msg) :
				    sock_bind_udp(ip_of_v4(l->address), l->port, msg);
	else
		fd = sock_bind_shared(ip_of_v4(l->address), l->port, w == &l->tcp, msg);
	if (fd < 0)
		return errmsg_prefix(msg, fd, w == &l->tcp ? "tcp" : "udp");
	err = loop_watch(&app->loop, w, fd, EPOLLIN);
	if (err < 0) {
		close(fd);
		return errmsg_set(msg, err, "no descriptor is free");
	}
	return 0;
}

/* Reports why names do not resolve on that address, and what to do; once for each reason. */
static void tell_closed(const struct dns_listener *l, const char *name, int err,
			const struct errmsg *why)
{
	struct errmsg advice = { "" };

	/* A network's address appears when the engine has created the bridge, which may wait for an
	 * image. If the engine cannot create it, the tasks report that. */
	if (err == ERR_INVALID && !l->app->alone) {
		(void)helper_problem_clear(PROBLEM_DNS_PORT, name);
		return;
	}
	if (!helper_problem_set(PROBLEM_DNS_PORT, name, why->text))
		return;
	if (err == ERR_IN_USE)
		errmsg_set(&advice, 0,
			   ". Another server listens there or on all addresses: limit it to its "
			   "own (ss -lnptu 'sport = %u' shows it)",
			   l->port);
	else if (err == ERR_INVALID)
		errmsg_set(&advice, 0, ". This host does not have the address");
	else if (err == ERR_DENIED)
		errmsg_set(&advice, 0, ". Ports below 1024 need root or CAP_NET_BIND_SERVICE");
	log_printf(LOG_ERROR, "dns: cannot listen at %s: %s%s", name, why->text, advice.text);
}

/* Returns true if the listener needs another attempt. */
static bool open_listener(struct dns_listener *l, const char *name)
{
	struct errmsg why = { { 0 } };
	int err;

	if (l->udp.events && l->tcp.events)
		return false;
	if (loop_now_ms(&l->app->loop) < l->not_before_ms)
		return true;
	err = open_dns_socket(l, &l->udp, &why);
	if (err == 0)
		err = open_dns_socket(l, &l->tcp, &why);
	if (err == 0) {
		log_printf(LOG_INFO, "dns: listens at %s", name);
		(void)helper_problem_clear(PROBLEM_DNS_PORT, name);
		return false;
	}
	tell_closed(l, name, err, &why);
	return true;
}

void dns_open_listeners(struct dns_app *app)
{
	int waits = 0;

	for (struct map_entry *e = map_first(&app->listeners); e; e = map_next(e)) {
		struct dns_listener *l = e->value;

		/* The redirect rules are added after the bridge, so the wait for them starts only
		 * when the address exists. */
		if (l->not_before_ms && !l->udp.events && !sock_is_local(ip_of_v4(l->address)))
			l->not_before_ms = loop_now_ms(&app->loop) + DNS_RULES_MS;
		waits |= open_listener(l, e->key.data);
	}
	if (waits)
		loop_timer_set(&app->loop, &app->retry, loop_now_ms(&app->loop) + DNS_RETRY_MS);
}

static void want_listener(struct dns_app *app, uint32_t address, uint16_t port, uint32_t network)
{
	char name[LISTENER_NAME_MAX];
	struct dns_listener *l;

	name_listener(address, port, name);
	l = map_get(&app->listeners, slice_of(name));
	if (!l) {
		l = mem_new(sizeof(*l));
		l->app = app;
		l->address = address;
		l->port = port;
		l->udp.call = dns_datagram;
		l->tcp.call = dns_accept;
		l->udp.context = l->tcp.context = l;
		/* Wait before binding port 53: the redirect rules usually appear in a moment, and a
		 * task may need the port meanwhile. At the start, as after an upgrade, bind it at
		 * once, because running containers depend on it. */
		if (port == DNS_PORT && app->has_listened && !app->alone)
			l->not_before_ms = loop_now_ms(&app->loop) + DNS_RULES_MS;
		map_set(&app->listeners, slice_of(name), l);
	}
	if (app->names.no_vips)
		l->not_before_ms = 0;
	l->network = network;
	l->wanted = 1;
}

void dns_update_listeners(struct dns_app *app)
{
	struct map_entry *next;

	for (struct map_entry *e = map_first(&app->listeners); e; e = map_next(e))
		((struct dns_listener *)e->value)->wanted = 0;
	if (app->alone)
		want_listener(app, app->listen_address, app->port, NAMES_ALL);
	for (uint32_t i = 0; !app->alone && i < names_count(&app->names); i++) {
		uint32_t gateway = names_gateway(&app->names, i);

		if (gateway)
			want_listener(app, gateway, NETMAP_DNS_PORT, i);
		if (gateway && !app->names.has_dns_rules)
			want_listener(app, gateway, DNS_PORT, i);
	}
	for (struct map_entry *e = map_first(&app->listeners); e; e = next) {
		struct dns_listener *l = e->value;

		next = map_next(e);
		if (l->wanted)
			continue;
		close_listener(l, e->key.data);
		map_remove(&app->listeners, e->key);
		mem_free(l);
	}
	app->has_listened = 1;
	dns_open_listeners(app);
}
