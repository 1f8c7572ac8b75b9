/* Implements lb.h. The ports of routes form one more record beside those of the netmap. */
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "applets/lb/routing/lb.h"
#include "base/mem.h"
#include "codec/json.h"

#define ROUTES SLICE("/routes")	/* id of that record */

/* The ports of one record of the netmap. */
struct lb_record {
	const struct map_entry *entry;	/* of this record */
	struct lb_port *ports;		/* by protocol, then port */
};

void lb_init(struct lb *lb)
{
	*lb = (struct lb){ 0 };
	map_init(&lb->records);
	map_init(&lb->held);
	router_init(&lb->router);
}

struct lb_port *lb_next(const struct lb *lb, const struct lb_port *p)
{
	const struct map_entry *e = p ? map_next(p->record->entry) : map_first(&lb->records);

	if (p && p->next)
		return p->next;
	return e ? ((const struct lb_record *)e->value)->ports : NULL;
}

struct lb_port *lb_next_due(const struct lb *lb, const struct lb_port *p)
{
	return p ? p->next_due : lb->due;
}

static void mark_port_due(struct lb *lb, struct lb_port *p)
{
	if (p->is_due)
		return;
	p->is_due = 1;
	p->next_due = lb->due;
	lb->due = p;
}

/* Frees the port, and its record with the last one. */
static void free_port(struct lb *lb, struct lb_port *p)
{
	struct lb_record *r = p->record;
	struct lb_port **at = &r->ports;

	while (*at != p)
		at = &(*at)->next;
	*at = p->next;
	pool_release(p->pool);
	mem_free(p);
	if (r->ports)
		return;
	map_remove(&lb->records, r->entry->key);
	mem_free(r);
}

void lb_done(struct lb *lb)
{
	struct lb_port *p;

	while ((p = lb_next(lb, NULL)) != NULL)
		free_port(lb, p);
	lb->due = NULL;
	map_done_with_values(&lb->held);
	router_done(&lb->router);
}

/* Returns 1 if a connection to a task on another node goes through the lb there. Otherwise the
 * task's network carries it. */
static int goes_through_lb(const struct lb *lb, const struct netmap *map,
	const struct netmap_port *port, const struct netmap_backend *b)
{
	const struct netmap_network *network = netmap_network_with(map, b->address);

	/* The way from lb to lb is clear text. */
	if (network && network->encrypted)
		return 0;
	/* The other lb may not listen for us. */
	if (ip_is_set(port->address) || port->only)
		return 0;
	/* Its host's firewall would decide, although the client has come to this node. */
	if (map->shuns_other_lbs)
		return 0;
	if (ip_family(netmap_path(&lb->self, b->node)) == IP_V4)
		return 1;
	/* In IPv6, that firewall may decide although no engine stays out of it. */
	return lb->is_ipv6_open && !map->obeys_ipv6_firewall;
}

static void update_backends(const struct lb *lb, struct lb_port *p, const struct netmap *map,
	const struct netmap_port *from)
{
	const struct netmap_node *own = netmap_find_node(map, map->node);
	struct lb_target *list = mem_new(from->backend_count * sizeof(*list));
	uint32_t count = 0;

	for (uint32_t i = 0; i < from->backend_count; i++) {
		const struct netmap_backend *b = &from->backends[i];
		uint8_t elsewhere = b->node && b->node != own;
		const struct ip path = elsewhere ? netmap_path(&lb->self, b->node) : IP_ANY_V4;

		if (elsewhere && (!ip_is_set(path) || b->closed))
			continue;
		/* Without our rules, a forwarded task has only its own address. */
		const uint32_t direct = elsewhere ? 0 : netmap_forwarded_address(map, b->task);

		elsewhere = elsewhere && goes_through_lb(lb, map, from, b);
		list[count++] = (struct lb_target){ .task = b->task, .weight = 1,
			.address = elsewhere ? path : ip_of_v4(direct ? direct : b->address),
			.port = elsewhere ? from->published : b->port,
			.elsewhere = elsewhere };
	}
	pool_set(p->pool, list, count);
	mem_free(list);
}

static int compare_listens(const struct lb_listen *a, const struct lb_listen *b)
{
	if (a->kind != b->kind || a->port != b->port)
		return a->kind != b->kind ? (int)a->kind - (int)b->kind : a->port - b->port;
	if (a->only != b->only)
		return (int)a->only - (int)b->only;
	return memcmp(a->address.bytes, b->address.bytes, sizeof(a->address.bytes));
}

/* Reads the record of the nodes. */
static void note_own_node(struct lb *lb, const struct netmap *map, const struct netmap_node *own)
{
	if (own)
		lb->self = (struct netmap_node){ .address = own->address, .ipv6 = own->ipv6,
						 .second_ipv4 = own->second_ipv4 };
	if (lb->is_ipv6_open == map->is_ipv6_open)
		return;
	lb->is_ipv6_open = map->is_ipv6_open;
	for (struct lb_port *p = NULL; (p = lb_next(lb, p)) != NULL;)
		mark_port_due(lb, p);
}

enum ipv6_reach lb_reach(const struct lb *lb, const struct lb_port *p)
{
	return lb->is_ipv6_open || p->at.wants_ipv6 ? IPV6_OPEN : IPV6_LOOPBACK;
}

void lb_twin_opened(struct lb_port *p, int is_open)
{
	p->told &= p->has_open_twin == is_open || !p->wanted;
	p->has_open_twin = is_open;
}

void lb_begin(struct lb *lb)
{
	for (struct lb_port *p = NULL; (p = lb_next(lb, p)) != NULL;) {
		p->wanted = 0;
		mark_port_due(lb, p);
	}
	map_done_with_values(&lb->held);
	router_begin(&lb->router);
}

/* Returns the record's port, added if necessary. after: an earlier port of the record, or NULL. */
static struct lb_port *want_lb_port(struct lb *lb, struct slice id, struct lb_port *after,
	struct lb_listen where)
{
	struct lb_record *r = map_get(&lb->records, id);
	struct lb_port **at, *p;

	if (!r) {
		r = mem_new(sizeof(*r));
		map_set(&lb->records, id, r);
		r->entry = map_find(&lb->records, id);
	}
	at = after ? &after->next : &r->ports;
	while (*at && compare_listens(&(*at)->at, &where) < 0)
		at = &(*at)->next;
	if (!*at || compare_listens(&(*at)->at, &where) != 0) {
		p = mem_new(sizeof(*p));
		*p = (struct lb_port){ .next = *at, .record = r, .at = where, .pool = pool_new() };
		*at = p;
		mark_port_due(lb, p);
	}
	(*at)->at.wants_ipv6 = where.wants_ipv6 || ((*at)->wanted && (*at)->at.wants_ipv6);
	(*at)->wanted = 1;
	return *at;
}

static struct lb_port *ports_of_record(const struct lb *lb, struct slice id)
{
	const struct lb_record *r = map_get(&lb->records, id);

	return r ? r->ports : NULL;
}

/* Keeps the record's held_ports of this node, as an array that ends with the port 0. */
static void note_held_ports(struct lb *lb, const struct netmap *map)
{
	struct lb_listen *ports = map_remove(&lb->held, slice_of(map->id));

	lb->router.has_changed |= ports || map->held_port_count;
	mem_free(ports);
	if (!map->held_port_count)
		return;
	ports = mem_new((map->held_port_count + 1) * sizeof(*ports));
	map_set(&lb->held, slice_of(map->id), ports);
	for (uint32_t i = 0; i < map->held_port_count; i++) {
		struct slice rest = slice_of(map->held_ports[i]), node = slice_cut(&rest, ' ');

		ports->kind = slice_is(slice_cut(&rest, ' '), "udp") ? LB_UDP : LB_TCP;
		if (slice_equal(node, slice_of(map->node)) && route_address(rest, ports) == 0)
			ports++;
	}
}

static int is_held_port(const struct lb *lb, struct lb_listen at)
{
	for (struct map_entry *e = map_first(&lb->held); e; e = map_next(e))
		for (const struct lb_listen *held = e->value; held->port; held++)
			if (route_is_same_socket(*held, at))
				return 1;
	return 0;
}

void lb_update(struct lb *lb, const struct netmap *map)
{
	const struct netmap_node *own = netmap_find_node(map, map->node);
	struct slice id = slice_of(map->id);
	struct lb_port *p;

	if (!id.len)
		note_own_node(lb, map, own);
	router_update(&lb->router, map);
	note_held_ports(lb, map);
	for (p = ports_of_record(lb, id); p; p = p->next)
		p->wanted = 0;
	for (uint32_t i = 0; i < map->port_count; i++) {
		const struct netmap_port *from = &map->ports[i];
		const int is_in_order = !ip_is_set(from->address) && !from->only;

		p = want_lb_port(lb, id, is_in_order ? p : NULL, (struct lb_listen){
			from->address, from->published,
			from->protocol == NETMAP_UDP ? LB_UDP : LB_TCP, 0, from->only });
		update_backends(lb, p, map, from);
	}
	for (p = ports_of_record(lb, id); p; p = p->next) {
		if (!p->wanted)
			mark_port_due(lb, p);
	}
}

static int is_service_port(const struct lb_port *p)
{
	return !slice_equal(p->record->entry->key, ROUTES);
}

static int has_port_settings(const struct lb_settings *s)
{
	return s->accept_proxy.count || s->client_limit.given || s->header_timeout.given ||
	       s->http2;
}

static void want_route_ports(struct lb *lb, struct lb_pool *pool)
{
	for (uint32_t i = 0; i < pool->route->listen_count; i++) {
		struct lb_port *p = want_lb_port(lb, ROUTES, NULL, pool->route->listens[i]);

		p->has_passthrough |= pool->route->set.passthrough > 0;
		if (p->pool->members && !has_port_settings(&pool->route->set))
			continue;
		pool->holds++;
		pool_release(p->pool);
		p->pool = pool;
	}
}

/* Returns the published port that has this address, or NULL. */
static struct lb_port *find_published_port(const struct lb *lb, struct lb_listen at)
{
	for (struct lb_port *p = NULL; (p = lb_next(lb, p)) != NULL;)
		if (p->wanted && route_is_same_socket(p->at, at) && is_service_port(p))
			return p;
	return NULL;
}

/* Takes from the routes the ports that services publish, and names each new conflict in msg. */
static void yield_published_ports(struct lb *lb, struct errmsg *msg)
{
	lb->round++;
	for (struct lb_port *p = ports_of_record(lb, ROUTES); p; p = p->next) {
		struct lb_port *owner = p->wanted ? find_published_port(lb, p->at) : NULL;

		p->wanted &= !is_held_port(lb, p->at);
		if (!owner)
			continue;
		p->wanted = 0;
		if (msg && owner->known_until < lb->round) {
			struct errmsg before = *msg;

			errmsg_set(msg, 0, "%s%sroute %s is not served at port %u: a service "
				   "publishes that port", before.text, before.text[0] ? "; " : "",
				   p->pool->route->set.name, p->at.port);
		}
		owner->known_until = lb->round + 1;
	}
}

int lb_settle(struct lb *lb, struct errmsg *msg)
{
	int has_changed = router_settle(&lb->router);

	if (!has_changed && !lb->due)
		return 0;
	for (struct lb_port *p = ports_of_record(lb, ROUTES); p; p = p->next) {
		p->wanted = p->has_passthrough = 0;
		pool_release(p->pool);
		p->pool = pool_new();
		mark_port_due(lb, p);
	}
	for (struct map_entry *e = map_first(&lb->router.pools); e; e = map_next(e))
		want_route_ports(lb, e->value);
	if (lb->metrics.port)
		want_lb_port(lb, ROUTES, NULL, lb->metrics);
	yield_published_ports(lb, msg);
	return has_changed;
}

int lb_explain(struct lb_port *p, const char *error)
{
	if (strncmp(p->error, error, sizeof(p->error) - 1) == 0)
		return 0;
	snprintf(p->error, sizeof(p->error), "%.*s", (int)sizeof(p->error) - 1, error);
	p->told = 0;
	return 1;
}

void lb_sweep(struct lb *lb)
{
	struct lb_port *next = lb->due;

	lb->due = NULL;
	while (next) {
		struct lb_port *p = next;

		next = p->next_due;
		p->is_due = 0;
		if (p->wanted && p->listener && !p->lacks_twin)
			continue;
		if (!p->wanted && is_service_port(p))
			pool_set(p->pool, NULL, 0);
		if (p->wanted || p->listener || p->users > 0)
			mark_port_due(lb, p);
		else
			free_port(lb, p);
	}
}

uint8_t lb_mark(uint32_t passes)
{
	assert(passes <= LB_PASSES_MAX);
	return passes ? (uint8_t)(4 * passes - 1) : 0;
}

uint32_t lb_passes(uint8_t dscp)
{
	uint32_t passes = (dscp + 1u) >> 2;

	return passes <= LB_PASSES_MAX && lb_mark(passes) == dscp ? passes : 0;
}

struct lb_port *lb_fullest(const struct lb *lb, int is_udp)
{
	struct lb_port *fullest = NULL;

	for (struct lb_port *p = NULL; (p = lb_next(lb, p)) != NULL;)
		if ((p->at.kind == LB_UDP) == is_udp && p->users > (fullest ? fullest->users : 0))
			fullest = p;
	return fullest;
}

static int by_source(const void *left, const void *right)
{
	const struct lb_user *a = left, *b = right;

	if (a->source != b->source)
		return a->source < b->source ? -1 : 1;
	if (a->weight != b->weight)
		return a->weight < b->weight ? -1 : 1;
	return (a->idle_ms > b->idle_ms) - (a->idle_ms < b->idle_ms);
}

static int by_place(const void *left, const void *right)
{
	const struct lb_user *a = left, *b = right;

	if (a->place != b->place)
		return a->place > b->place ? -1 : 1;
	return (a->idle_ms < b->idle_ms) - (a->idle_ms > b->idle_ms);
}

uint32_t lb_choose_leavers(struct lb_user *users, uint32_t count, uint32_t most, uint32_t newcomer)
{
	uint32_t n = 0;

	/* Place of a connection: the number of busier ones from the same source, and weights. */
	qsort(users, count, sizeof(*users), by_source);
	for (uint32_t i = 0; i < count; i++)
		users[i].place = users[i].weight +
			(i > 0 && users[i].source == users[i - 1].source ?
			 users[i - 1].place + 1 : 0);
	qsort(users, count, sizeof(*users), by_place);
	for (uint32_t i = 0; i < count && n < most; i++)
		if (users[i].source != newcomer || users[i].idle_ms >= LB_BUSY_MS)
			users[n++] = users[i];
	return n;
}

static void write_port_status(struct lb_port *p, struct buf *out)
{
	char text[IP_TEXT_MAX];
	struct json_writer w;

	if (!is_service_port(p))
		return;
	json_begin(&w, out);
	json_open_object(&w);
	json_put_str(&w, "protocol", p->at.kind == LB_TCP ? "tcp" : "udp");
	json_put_u64(&w, "published", p->at.port);
	if (ip_is_set(p->at.address))
		json_put_str(&w, "address", ip_format(p->at.address, text));
	if (p->at.only)
		json_put_u64(&w, "family", p->at.only == IP_ONLY_V4 ? 4 : 6);
	if (p->has_open_twin)
		json_put_bool(&w, "ipv6", 1);
	json_put_str(&w, "service", p->record->entry->key.data);
	if (!p->wanted)
		json_put_bool(&w, "closed", 1);
	else if (p->error[0])
		json_put_str(&w, "error", p->error);
	json_close_object(&w);
	buf_add_char(out, '\n');
	p->told = p->wanted;
}

void lb_status(struct lb *lb, int whole, struct buf *out)
{
	struct lb_port *p = NULL;

	while (whole && (p = lb_next(lb, p)) != NULL)
		if (p->wanted)
			write_port_status(p, out);
	/* First the removed ones: another service may have the same port now. */
	while (!whole && (p = lb_next_due(lb, p)) != NULL)
		if (!p->wanted && p->told)
			write_port_status(p, out);
	while (!whole && (p = lb_next_due(lb, p)) != NULL)
		if (p->wanted && !p->told)
			write_port_status(p, out);
}
