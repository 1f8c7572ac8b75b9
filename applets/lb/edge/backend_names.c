/*
 * Resolves backends that are given by host name. A thread asks the C library for their addresses,
 * one name after the other, while the loop serves clients. The library reports no TTL, so each name
 * is resolved at a fixed interval. The thread must start before lb enters its sandbox: see
 * signer.c.
 */
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include "applets/lb/edge/main.h"
#include "base/mem.h"
#include "io/background.h"
#include "io/log.h"
#include "io/sock.h"

enum { LOOKUP_EVERY_MS = 5000, LOOKUP_AGAIN_MS = 1000 }; /* AGAIN applies after a failure */

struct lb_finder {
	struct background thread;
	struct loop_timer timer;
	struct lb_app *app;
	int must_confine;
	char name[ROUTE_HOST_MAX + 1]; /* this and the next two fields belong to the thread */
	struct ip addresses[ROUTER_ADDRESSES_MAX];
	uint32_t count;
};

/* A host with IPv4 and IPv6 addresses is a single backend. Prefers IPv4, which works more often,
 * unless only IPv6 has a route. */
static enum ip_family family_of_backend(const struct addrinfo *found)
{
	int rank[IP_FAMILIES] = { 0 }; /* 1: it has an address; 2: with a route */

	for (; found; found = found->ai_next) {
		const struct ip address = sock_address_ip(found->ai_addr);

		if (rank[ip_family(address)] < 2)
			rank[ip_family(address)] = ip_is_set(sock_own_address(address)) ? 2 : 1;
	}
	return rank[IP_V6] > rank[IP_V4] ? IP_V6 : IP_V4;
}

/* Returns the result of getaddrinfo. */
static int look_up_backend(void *context)
{
	struct addrinfo want = { .ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM }, *found;
	struct lb_finder *f = context;
	enum ip_family family;
	int err;

	if (f->must_confine)
		sandbox_confine(SANDBOX_SERVE);
	f->count = 0;
	if (!f->name[0])
		return 0;
	/* tidy: banned: this thread does nothing else while it waits */
	err = getaddrinfo(f->name, NULL, &want, &found);
	if (err)
		return err;
	family = family_of_backend(found);
	for (const struct addrinfo *a = found; a; a = a->ai_next) {
		const struct ip address = sock_address_ip(a->ai_addr);

		if (ip_family(address) == family && f->count < ROUTER_ADDRESSES_MAX)
			f->addresses[f->count++] = address;
	}
	freeaddrinfo(found);
	return 0;
}

/* Stores the result of a lookup, and schedules the next lookup. A name keeps its old addresses
 * while no DNS server answers. */
static void take_looked_up(struct lb_finder *f, int error, uint64_t now_ms)
{
	struct lb_router *router = &f->app->lb.router;
	struct lb_name *n = map_get(&router->names, slice_of(f->name));
	int is_silent = error == EAI_AGAIN || error == EAI_SYSTEM || error == EAI_FAIL;

	if (!n)
		return;
	if (error && !n->has_failed)
		log_printf(LOG_WARNING, "lb: backend %s: %s", f->name,
			   is_silent ? "no DNS server answers: check /etc/resolv.conf" :
				       "the name has no address: check it, or start the server");
	n->has_failed = error != 0;
	n->due_ms = now_ms + (error ? LOOKUP_AGAIN_MS : LOOKUP_EVERY_MS);
	if (!is_silent)
		router_set_addresses(router, n, f->addresses, f->count);
}

static void on_looked_up(void *context, int error)
{
	struct lb_finder *f = context;

	take_looked_up(f, error, loop_now_ms(&f->app->loop));
	lb_wake_by(f->app, &f->app->check, 0);
	lb_wake_by(f->app, &f->timer, 0);
}

static void look_up_next_name(struct loop_timer *t)
{
	struct lb_finder *f = t->context;
	const struct map_entry *next = NULL;
	uint64_t due_ms = UINT64_MAX;

	for (struct map_entry *e = map_first(&f->app->lb.router.names); e; e = map_next(e)) {
		if (((struct lb_name *)e->value)->due_ms < due_ms) {
			due_ms = ((struct lb_name *)e->value)->due_ms;
			next = e;
		}
	}
	if (!next || f->thread.busy)
		return;
	if (due_ms > loop_now_ms(&f->app->loop)) {
		loop_timer_set(&f->app->loop, t, due_ms);
		return;
	}
	snprintf(f->name, sizeof(f->name), "%s", next->key.data);
	if (background_begin(&f->thread) < 0)
		log_printf(LOG_WARNING, "lb: backend %s: no thread to look it up again", f->name);
}

void lb_find_names(struct lb_app *app)
{
	struct lb_finder f = { .app = app };

	if (app->finder) {
		lb_wake_by(app, &app->finder->timer, 0);
		return;
	}
	for (struct map_entry *e = map_first(&app->lb.router.names); e; e = map_next(e)) {
		snprintf(f.name, sizeof(f.name), "%s", e->key.data);
		take_looked_up(&f, look_up_backend(&f), loop_now_ms(&app->loop));
	}
}

static void run_finder_once(struct lb_finder *f)
{
	if (background_begin(&f->thread) == 0)
		background_wait(&f->thread);
}

void lb_start_finder(struct lb_app *app)
{
	struct lb_finder *f = app->finder = mem_new(sizeof(*f));

	f->app = app;
	f->timer = (struct loop_timer){ .call = look_up_next_name, .context = f };
	background_init(&f->thread, &app->loop, look_up_backend, on_looked_up, f);
	f->thread.is_apart = 1;
	run_finder_once(f);
}

void lb_confine_finder(struct lb_app *app)
{
	if (!app->finder)
		return;
	app->finder->must_confine = 1;
	run_finder_once(app->finder);
	app->finder->must_confine = 0;
}
