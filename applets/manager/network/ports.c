/* Published ports: at each address, a port belongs to one service only. Implements allocate_ports
 * of allocate.h. */
#include "applets/manager/network/allocate.h"
#include <string.h>
#include "applets/lib/flags/ports.h"

enum { PORT_FIRST = 30000, PORT_LAST = 32767, PROTOCOLS = 3 };

/* The ports of one service while they are chosen. */
struct choice {
	const struct state *state;
	const struct service *old;	/* the service as stored; NULL: a new one */
	char *own;			/* for each protocol and port: 1 if the service has it */
	uint64_t next[PROTOCOLS];	/* the first dynamic port that may be free */
};

static int is_published(const struct port_config *p)
{
	return p->published_port > 0 && p->published_port <= PORT_NUMBER_MAX && p->protocol >= 0 &&
	       p->protocol < PROTOCOLS;
}

static char *own_port(const struct choice *c, const struct port_config *p)
{
	return &c->own[(size_t)p->protocol * (PORT_NUMBER_MAX + 1) + (size_t)p->published_port];
}

static int is_old_version(const struct choice *c, const struct service *s)
{
	return c->old && strcmp(s->meta.id, c->old->meta.id) == 0;
}

/* mode: enum publish_mode. */
static int has_port_in_mode(const struct service *service, const struct port_config *p, int mode)
{
	const struct list *ports = &service->endpoint.ports;

	for (uint32_t i = 0; i < ports->count; i++) {
		const struct port_config *q = LIST_AT(ports, struct port_config, i);

		if (ports_collide(p, q) && q->publish_mode == mode)
			return 1;
	}
	return 0;
}

/* Returns another service that publishes the port, or NULL. Prefers a service that publishes it on
 * every node. */
static const struct service *find_holder(const struct choice *c, const struct port_config *p)
{
	const struct map_entry *e = state_port_from(c->state, p->protocol, p->published_port);
	const struct service *holder = NULL;

	for (; state_port_of(e, p->protocol) == p->published_port; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_old_version(c, s))
			continue;
		if (has_port_in_mode(s, p, PUBLISH_INGRESS))
			return s;
		if (has_port_in_mode(s, p, PUBLISH_HOST))
			holder = s;
	}
	return holder;
}

/* Two services may use the same host port: the scheduler puts their tasks on different nodes. */
static int check_port_free(const struct choice *c, const struct port_config *p, struct errmsg *msg)
{
	const struct service *holder = find_holder(c, p);
	int ingress = holder && has_port_in_mode(holder, p, PUBLISH_INGRESS);

	if (!holder || (!ingress && p->publish_mode == PUBLISH_HOST))
		return 0;
	return errmsg_set(msg, ERR_IN_USE,
			  "port '%llu' is already in use by service '%s' (%s) as %s port",
			  (unsigned long long)p->published_port, holder->spec.name,
			  holder->meta.id, ingress ? "an ingress" : "a host-published");
}

/* Returns the port that the service had for the same target, if it was an ingress port. */
static uint64_t sticky_port(const struct service *old, const struct port_config *p)
{
	const struct list *ports = old ? &old->endpoint.ports : NULL;

	for (uint32_t i = 0; ports && i < ports->count; i++) {
		const struct port_config *had = LIST_AT(ports, struct port_config, i);

		if (had->protocol == p->protocol && had->target_port == p->target_port &&
		    had->publish_mode == PUBLISH_INGRESS)
			return had->published_port;
	}
	return 0;
}

static int choose_port(struct choice *c, struct port_config *p, struct errmsg *msg)
{
	uint64_t *next = &c->next[p->protocol];
	const struct map_entry *e = state_port_from(c->state, p->protocol, *next);

	p->published_port = sticky_port(c->old, p);
	if (is_published(p) && !*own_port(c, p) && !find_holder(c, p))
		return 0;
	for (p->published_port = *next; p->published_port <= PORT_LAST; p->published_port++) {
		int is_used = *own_port(c, p);

		for (; state_port_of(e, p->protocol) == p->published_port; e = map_next(e))
			is_used |= !is_old_version(c, state_entry(e));
		if (is_used)
			continue;
		*next = p->published_port + 1;
		return 0;
	}
	return errmsg_set(msg, ERR_LIMIT, "no dynamic port is left between %d and %d", PORT_FIRST,
			  PORT_LAST);
}

static int take_ports(struct choice *c, struct list *ports, struct errmsg *msg)
{
	int err = 0;

	for (uint32_t i = 0; i < ports->count && err == 0; i++) {
		const struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (!is_published(p))
			continue;
		err = check_port_free(c, p, msg);
		*own_port(c, p) = 1;
	}
	for (uint32_t i = 0; i < ports->count && err == 0; i++) {
		struct port_config *p = LIST_AT(ports, struct port_config, i);

		if (p->published_port || p->publish_mode != PUBLISH_INGRESS)
			continue;
		err = choose_port(c, p, msg);
		if (err == 0)
			*own_port(c, p) = 1;
	}
	return err;
}

int allocate_ports(const struct state *s, struct arena *a, const struct service *old,
		   const struct service_spec *spec, struct endpoint *endpoint,
		   struct errmsg *msg)
{
	struct choice c = { .state = s, .old = old,
			    .next = { PORT_FIRST, PORT_FIRST, PORT_FIRST } };
	struct endpoint result = { 0 };
	struct arena scratch;
	int err;

	if (spec->endpoint_spec)
		result.spec = *spec->endpoint_spec;
	if (old)
		result.virtual_ips = old->endpoint.virtual_ips;
	result.ports.count = result.spec.ports.count;
	if (result.ports.count == 0) {
		*endpoint = result;
		return 0;
	}
	result.ports.items = arena_array(a, result.ports.count, sizeof(struct port_config));
	memcpy(result.ports.items, result.spec.ports.items,
	       result.ports.count * sizeof(struct port_config));
	arena_init(&scratch);
	c.own = arena_new(&scratch, PROTOCOLS * (PORT_NUMBER_MAX + 1));
	err = take_ports(&c, &result.ports, msg);
	arena_done(&scratch);
	if (err == 0)
		*endpoint = result;
	return err;
}
