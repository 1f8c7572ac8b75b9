/* Implements router.h. A change of tasks touches only their pool; a change of settings rebuilds the
 * index of hosts. */
#include "applets/lb/routing/router.h"
#include "applets/lib/routes/subjects.h"
#include <stdio.h>
#include <stdlib.h>
#include "applets/lb/routing/normal_path.h"
#include "applets/lb/routing/auth_servers.h"
#include "applets/lb/routing/queue.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/restrictions.h"
#include "base/mem.h"

struct host_entry {
	struct lb_pool *pool;
	struct host_entry *next;
};

void router_init(struct lb_router *r)
{
	*r = (struct lb_router){ 0 };
	map_init(&r->names);
	map_init(&r->members);
	map_init(&r->pools);
	map_init(&r->traefiks);
	map_init(&r->hosts);
	map_init(&r->auth_servers);
	arena_init(&r->arena);
}

void router_done(struct lb_router *r)
{
	router_begin(r);
	router_settle(r);
}

/* Counts the settings that concern a whole pool; a certificate outweighs all others. */
static int count_pool_settings(const struct lb_settings *s)
{
	int n = s->certificate.count ? 100 : 0;

	for (const struct option *o = route_options; o->name; o++)
		n += route_is_given(s, o) &&
		     !http_list_has(SLICE("mode,backend,port,weight,backup,backend-protocol,"
					  "backend-ca,backend-name,backend-verify"), o->name);
	return n;
}

/* Returns the number of a route's backends, and writes them unless `to` is NULL. */
static uint32_t list_route_targets(const struct lb_router *r, const struct lb_route *route,
				   struct lb_target *to)
{
	uint32_t n = 0;

	for (uint32_t i = 0; i < route->target_count; i++) {
		struct lb_target t = route->targets[i];
		const struct lb_name *name =
			t.is_named ? map_get(&r->names, slice_of(t.task)) : NULL;

		for (uint32_t k = 0; k < (name ? name->count : !t.is_named); k++, n++) {
			t.address = name ? name->addresses[k] : t.address;
			if (to)
				to[n] = t;
		}
	}
	return n;
}

/* Sets what decides whether the pool's requests are held. */
static void note_pool_prospects(struct lb_pool *p)
{
	const char *protection = p->guard ? p->guard->route->rules.protection : NULL;

	p->admission = p->route->stack_hash * 31 + route_hash(slice_of(protection));
	p->hold_ms = 0;
	p->is_stopped = true;
	for (const struct lb_member *m = p->members; m; m = m->next) {
		p->is_stopped &= m->route->is_stopped;
		if (!m->route->is_stopped && m->route->set.weight.value)
			p->hold_ms = (uint32_t)p->route->set.hold.value;
	}
}

/* Gives the pool the settings and the backends of its members. */
static void refill_pool(const struct lb_router *r, struct lb_pool *p)
{
	struct lb_target *all;
	uint32_t n = 0;

	p->route = p->members ? p->members->route : &route_default;
	p->guard = p->rival = NULL;
	p->has_guests = 0;
	for (struct lb_member *m = p->members; m; m = m->next) {
		n += list_route_targets(r, m->route, NULL);
		p->has_guests |= m->route->guest_rank != p->route->guest_rank;
		if (m->route->guest_rank < p->route->guest_rank)
			p->route = m->route;
	}
	for (struct lb_member *m = p->members; m; m = m->next) {
		const char *protection = m->route->rules.protection;

		if (m->route->guest_rank != p->route->guest_rank)
			continue;
		if (protection && !p->guard)
			p->guard = m;
		else if (protection && strcmp(protection, p->guard->route->rules.protection) != 0)
			p->rival = m;
		if (count_pool_settings(&m->route->set) > count_pool_settings(&p->route->set))
			p->route = m->route;
	}
	note_pool_prospects(p);
	all = mem_new(n * sizeof(*all));
	n = 0;
	for (struct lb_member *m = p->members; m; m = m->next)
		n += list_route_targets(r, m->route, all + n);
	pool_set(p, all, n);
	mem_free(all);
	n = 0;
	for (struct lb_member *m = p->members; m; m = m->next)
		for (uint32_t i = list_route_targets(r, m->route, NULL); i; i--)
			p->backends[n++]->member = m;
}

static int by_address(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct ip));
}

void router_set_addresses(struct lb_router *r, struct lb_name *name, struct ip *addresses,
			  uint32_t count)
{
	uint32_t n = 0;

	qsort(addresses, count, sizeof(*addresses), by_address);
	for (uint32_t i = 0; i < count; i++)
		if (ip_is_set(addresses[i]) && (!n || !ip_equal(addresses[i], addresses[n - 1])))
			addresses[n++] = addresses[i];
	if (n == name->count && memcmp(addresses, name->addresses, n * sizeof(*addresses)) == 0)
		return;
	memcpy(name->addresses, addresses, n * sizeof(*addresses));
	name->count = n;
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e))
		refill_pool(r, e->value);
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e))
		if (((struct lb_member *)e->value)->gate)
			refill_pool(r, ((struct lb_member *)e->value)->gate->pool);
}

static void collect_route_names(struct lb_router *r, const struct lb_route *route)
{
	for (uint32_t i = 0; i < route->target_count; i++) {
		struct slice key = slice_of(route->targets[i].task);

		if (!route->targets[i].is_named)
			continue;
		if (!map_find(&r->names, key))
			map_set(&r->names, key, mem_new(sizeof(struct lb_name)));
		((struct lb_name *)map_get(&r->names, key))->is_stale = 0;
	}
}

/* Makes r->names list the names that the routes have now. */
static void collect_backend_names(struct lb_router *r)
{
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e)) {
		const struct lb_member *m = e->value;

		collect_route_names(r, m->route);
		if (m->gate)
			collect_route_names(r, m->gate->route);
	}
	for (struct map_entry *e = map_first(&r->names), *next; e; e = next) {
		next = map_next(e);
		if (((struct lb_name *)e->value)->is_stale++)
			mem_free(map_remove(&r->names, e->key));
	}
}

static void leave_pool(struct lb_router *r, struct lb_member *m)
{
	struct lb_member **at;

	if (!m->pool)
		return;
	for (at = &m->pool->members; *at != m;)
		at = &(*at)->next;
	*at = m->next;
	refill_pool(r, m->pool);
	if (!m->pool->members)
		pool_release(map_remove(&r->pools, slice_of(m->route->match)));
	m->pool = NULL;
}

static void join_pool(struct lb_router *r, struct lb_member *m)
{
	struct lb_member **at;

	m->pool = map_get(&r->pools, slice_of(m->route->match));
	if (!m->pool) {
		m->pool = pool_new();
		map_set(&r->pools, slice_of(m->route->match), m->pool);
	}
	for (at = &m->pool->members; *at && strcmp((*at)->route->set.name, m->route->set.name) < 0;)
		at = &(*at)->next;
	m->next = *at;
	*at = m;
	refill_pool(r, m->pool);
}

/* Marks the members whose key begins with the prefix, and returns their number. */
static uint32_t mark_members_stale(struct lb_router *r, const char *prefix)
{
	uint32_t n = 0;

	for (struct map_entry *e = map_from(&r->members, slice_of(prefix));
	     e && slice_has_prefix(e->key, prefix); e = map_next(e), n++)
		((struct lb_member *)e->value)->is_stale = 1;
	return n;
}

void router_begin(struct lb_router *r)
{
	mark_members_stale(r, "");
	map_done(&r->traefiks);
	auth_servers_done(&r->auth_servers);
	r->has_changed = 1;
}

/* Lets a route with new conditions keep its pool, and so its held requests, unless it shares the
 * old or the new conditions with another route. Returns false if it must leave the pool. */
static bool rename_member_pool(struct lb_router *r, struct lb_member *m,
			       const struct lb_route *route)
{
	if (!m->pool || m->pool->members != m || m->next)
		return false;
	if (map_find(&r->pools, slice_of(route->match)) ||
	    route->set.mode.value != m->route->set.mode.value ||
	    route->set.passthrough != m->route->set.passthrough)
		return false;
	map_set(&r->pools, slice_of(route->match),
		map_remove(&r->pools, slice_of(m->route->match)));
	return true;
}

void router_add(struct lb_router *r, const char *service, struct lb_route *route)
{
	struct slice key = slice_of(arena_printf(&route->arena, "%s %s", service, route->set.name));
	struct lb_member *m = map_get(&r->members, key);
	struct lb_route *old = m ? m->route : NULL;

	if (!m) {
		m = mem_new(sizeof(*m));
		snprintf(m->service, sizeof(m->service), "%s", service);
		map_set(&r->members, key, m);
	}
	r->has_changed |= !old || !route->text || !slice_is(slice_of(old->text), route->text);
	/* The swarm's defaults are not in the text. */
	r->has_changed |= old &&
			  !slice_equal(slice_of(old->error_page), slice_of(route->error_page));
	if (old && strcmp(old->match, route->match) != 0 && !rename_member_pool(r, m, route))
		leave_pool(r, m);
	m->route = route;
	m->is_stale = 0;
	if (m->pool)
		refill_pool(r, m->pool);
	route_free(old);
}

/* ---- the servers of forward-auth ---- */

/* Returns a route with the server as its backend, and with the time limits of `from`; or NULL. */
static struct lb_route *new_gate_route(const struct lb_route *from)
{
	const struct lb_settings *s = &from->set;
	const char *host = from->rules.forward.host;
	struct lb_route *route = NULL;
	struct ip address;
	struct buf text;

	buf_init(&text, ROUTE_TEXT_MAX);
	buf_printf(&text, "name=%s\nport=%u\nbackend=%s\n", s->name, from->rules.forward.port,
		   host);
	if (from->rules.forward.is_secure)
		buf_add_str(&text, "backend-protocol=https\n");
	if (from->rules.forward.is_secure && ip_parse(slice_of(host), &address) < 0)
		buf_printf(&text, "backend-name=%s\n", host);
	if (s->forward_auth_ca)
		buf_printf(&text, "backend-ca=%s\n", s->forward_auth_ca);
	if (s->forward_auth_verify == OPTION_NO)
		buf_add_str(&text, "backend-verify=false\n");
	if (route_parse(buf_str(&text), &route, NULL) == 0) {
		route->set.connect_timeout = s->connect_timeout;
		route->set.response_timeout = s->response_timeout;
	}
	buf_done(&text);
	return route;
}

/* Takes the route over; NULL removes the gate. Backends that stay keep their connections. */
static void set_member_gate(const struct lb_router *r, struct lb_member *m, struct lb_route *route)
{
	struct lb_route *old = m->gate ? m->gate->route : NULL;

	if (!m->gate && !route)
		return;
	if (!m->gate) {
		m->gate = mem_new(sizeof(*m->gate));
		m->gate->pool = pool_new();
	}
	m->gate->route = route;
	m->gate->pool->members = route ? m->gate : NULL;
	refill_pool(r, m->gate->pool);
	route_free(old);
	if (route)
		return;
	pool_release(m->gate->pool);
	mem_free(m->gate);
	m->gate = NULL;
}

/* Returns 1 for an address that only the node may reach: its loopback, its links, and the metadata
 * servers of clouds. In IPv6 these are not link-local; the list has those of Amazon, Google,
 * Scaleway, Akamai, Oracle and Alibaba. */
static int is_only_for_node(struct ip address)
{
	static const char *const subnets[] = { "169.254.0.0/16", "fd00:ec2::/32", "fd20:ce::/64",
					       "fd00:42::42", "fd00:a9fe:a9fe::1",
					       "fd00:c1::a9fe:a9fe", "fd00:100::100:200" };
	struct ip_subnet subnet;

	if (ip_family(ip_client(address)) == IP_V4)	/* it may be behind a translator */
		address = ip_client(address);
	for (size_t i = 0; i < sizeof(subnets) / sizeof(*subnets); i++)
		if (ip_parse_subnet(slice_of(subnets[i]), &subnet) == 0 &&
		    ip_in_subnet(address, &subnet))
			return 1;
	return ip_is_loopback(address) || ip_is_link_local(address);
}

/* In a swarm, lb asks no DNS server, and a label must not reach what only the node may reach. */
static void settle_member_gate(const struct lb_router *r, struct lb_member *m)
{
	struct lb_route *route = m->route->set.forward_auth ? new_gate_route(m->route) : NULL;
	struct slice host = slice_of(m->route->rules.forward.host);

	m->gate_kind = route ? GATE_POOL : GATE_MISSING;
	if (route && m->service[0] &&
	    (!ip_is_set(route->targets->address) || is_only_for_node(route->targets->address))) {
		const struct lb_auth_server *peer = auth_servers_find(
			&r->auth_servers, m->route->asker ? m->route->asker : m->service, host);

		auth_servers_target(route, peer);
		route->is_stopped = !peer || peer->is_stopped;
		route->set.hold = m->route->set.hold;
		if (!peer)
			m->gate_kind = map_find(&r->hosts, host) ? GATE_ROUTE : GATE_MISSING;
	}
	set_member_gate(r, m, route);
}

static void settle_gates(struct lb_router *r)
{
	r->have_servers_changed = 0;
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e))
		settle_member_gate(r, e->value);
}

/* ---- changes ---- */

void router_update(struct lb_router *r, const struct netmap *record)
{
	struct slice id = slice_of(record->id);
	const struct lb_auth_server *peer;
	struct lb_route *route, *defaults = NULL;
	uint32_t missing;

	for (uint32_t i = 0; !id.len && i < record->node_count; i++)
		if (slice_is(slice_of(record->node), record->nodes[i].id))
			r->zone = route_hash(slice_of(record->nodes[i].zone));
	if (!id.len)
		return;
	r->has_changed |= record->is_traefik ? !map_set(&r->traefiks, id, r) :
		map_remove(&r->traefiks, id) != NULL;
	r->have_servers_changed |= map_find(&r->auth_servers, id) != NULL;
	peer = auth_servers_update(&r->auth_servers, record);
	r->have_servers_changed |= peer != NULL;
	missing = mark_members_stale(r, record->id);
	if (record->route_defaults)
		(void)route_parse(record->route_defaults, &defaults, NULL);	/* or no defaults */
	for (uint32_t i = 0; i < record->route_count; i++) {
		if (route_parse(record->routes[i], &route, NULL) < 0)
			continue;	/* from a newer manager, with a setting that we lack */
		if (peer)
			auth_servers_target(route, peer);
		route->is_stopped = record->is_stopped;
		route->stack_hash = route_hash(slice_of(record->stack));
		if (record->request_log)
			route->request_log =
				arena_str(&route->arena, slice_of(record->request_log));
		if (!route->set.hold.given)
			route->set.hold.value = ROUTE_HOLD_MS;
		if (defaults)
			defaults_apply(route, defaults);
		router_add(r, record->id, route);
		missing--;
	}
	route_free(defaults);
	r->has_changed |= missing != 0;
}

static void index_pool(struct lb_router *r, struct lb_pool *p, const char *host)
{
	struct host_entry *entry = arena_new(&r->arena, sizeof(*entry));

	entry->pool = p;
	entry->next = map_set(&r->hosts, slice_of(host + (*host == '*')), entry);
}

static int has_route_limit(const struct lb_route *route)
{
	return route->rules.limit_count || route->set.client_rate.given;
}

static bool is_member_served(const struct lb_router *r, const struct map_entry *e)
{
	return !((const struct lb_member *)e->value)->is_stale &&
	       !(r->traefiks.count && strstr(e->key.data, LABELLED_TRAEFIK));
}

int router_settle(struct lb_router *r)
{
	if (!r->has_changed && r->have_servers_changed && r->has_guards)
		settle_gates(r);
	if (!r->has_changed)
		return 0;
	r->has_changed = 0;
	/* Members join first, so that a pool and its held requests outlast a renamed service. */
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e))
		if (!((struct lb_member *)e->value)->pool && is_member_served(r, e))
			join_pool(r, e->value);
	for (struct map_entry *e = map_first(&r->members), *next; e; e = next) {
		struct lb_member *m = e->value;

		next = map_next(e);
		if (!is_member_served(r, e))
			leave_pool(r, m);
		if (m->is_stale) {
			set_member_gate(r, m, NULL);
			route_free(m->route);
			mem_free(map_remove(&r->members, e->key));
		}
	}
	r->has_passthrough = r->has_guards = r->has_limits = r->has_priorities = 0;
	map_done(&r->hosts);
	arena_done(&r->arena);
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e)) {
		const struct lb_pool *p = e->value;
		const struct strings *hosts = &p->route->set.host;

		r->has_passthrough |= p->route->set.passthrough > 0;
		r->has_guards |= p->guard != NULL;
		r->has_limits |= has_route_limit(p->route);
		r->has_priorities |= p->route->set.priority.given;
		if (!hosts->count)
			index_pool(r, e->value, "");
		for (uint32_t i = 0; i < hosts->count; i++)
			index_pool(r, e->value, hosts->items[i]);
	}
	settle_gates(r);
	collect_backend_names(r);
	return 1;
}

void router_review_queues(struct lb_router *r, uint64_t now_ms)
{
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e)) {
		const struct lb_member *m = e->value;

		if (m->pool)
			queue_review(m->pool, now_ms);
		if (m->gate)
			queue_review(m->gate->pool, now_ms);
	}
}

/* ---- requests ---- */

enum { HOST_KEYS = 3 };	/* a host, its domain, and no host */

/* A pool that takes a request. */
struct candidate {
	struct lb_pool *pool;	/* NULL: it does not */
	int64_t score;		/* how specific it is */
	size_t prefix_len;
	int key;
};

static const struct host_entry *find_host_entries(const struct lb_router *r, struct slice host,
						  int key)
{
	if (key == HOST_KEYS - 1)
		return map_get(&r->hosts, SLICE(""));
	host = slice_skip(host, key ? slice_find(host, '.') : 0);
	return host.len ? map_get(&r->hosts, host) : NULL;
}

static struct candidate judge_pool(struct lb_pool *p, int key, struct lb_question *q,
				   enum match_reading reading)
{
	struct candidate c = { .key = key };

	c.score = match_route(p->route, q, reading, &c.prefix_len);
	if (c.score >= 0) {
		c.pool = p;
		c.score |= (int64_t)(HOST_KEYS - key) << 40 | (p->guard != NULL);
	}
	return c;
}

/* A router and a service's own route have no common priorities. So between them, only a longer path
 * makes an exception from protection. An own route for all other hosts covers no router. */
static int is_covered_by_guard(const struct candidate *open, const struct candidate *closed)
{
	return closed->pool->guard && !open->pool->guard &&
	       closed->pool->route->is_router != open->pool->route->is_router &&
	       (closed->pool->route->is_router || closed->key <= open->key ||
		closed->prefix_len > 1) &&
	       (open->prefix_len <= 1 || open->prefix_len <= closed->prefix_len) &&
	       strcmp(closed->pool->guard->service, open->pool->members->service) == 0;
}

static int is_better_candidate(const struct candidate *a, const struct candidate *b)
{
	const struct option_number *own, *other;

	if (!a->pool || !b->pool)
		return a->pool != NULL;
	if (is_covered_by_guard(a, b) || is_covered_by_guard(b, a))
		return a->pool->guard != NULL;
	own = &a->pool->route->set.priority;
	other = &b->pool->route->set.priority;
	if (own->given && other->given && own->value != other->value)
		return own->value > other->value;
	return a->score > b->score;
}

/* Returns 1 if a server may read the request as one for a pool with another protection, unless the
 * chosen pool is an exception from that pool, and is meant in every reading. real: NULL, or the
 * request's port if q->at is another; then only pools without that port count. */
static int is_ambiguous_request(const struct lb_router *r, struct lb_question *q,
				const struct candidate *chosen, const struct lb_listen *real)
{
	const struct lb_member *guard = chosen->pool->guard;

	for (int key = 0; key < HOST_KEYS; key++)
		for (const struct host_entry *e = find_host_entries(r, q->host, key); e;
		     e = e->next) {
			struct candidate other, sure;

			if (!e->pool->guard || (guard && strcmp(guard->route->rules.protection,
					e->pool->guard->route->rules.protection) == 0))
				continue;
			if (real && match_port(e->pool->route, *real))
				continue;
			other = judge_pool(e->pool, key, q, MATCH_POSSIBLY);
			if (!other.pool)
				continue;
			sure = judge_pool(chosen->pool, chosen->key, q, MATCH_SURELY);
			if (is_better_candidate(&other, &sure))
				return 1;
		}
	return 0;
}

static struct candidate find_best_candidate(const struct lb_router *r, struct lb_question *q,
					    enum match_reading reading)
{
	struct candidate best[2] = { 0 };	/* without a priority, and with it */

	for (int key = 0; key < HOST_KEYS && (!best->pool || r->has_priorities); key++)
		for (const struct host_entry *e = find_host_entries(r, q->host, key); e;
		     e = e->next) {
			struct candidate c = judge_pool(e->pool, key, q, reading);
			struct candidate *other = &best[e->pool->route->set.priority.given != 0];

			if (is_better_candidate(&c, other))
				*other = c;
		}
	return best[is_better_candidate(&best[1], best)];
}

/*
 * Looks at the chosen route's other ports. If a protected route takes the request from it there,
 * then that route only lacks this port, as when it has no certificate. It gets the request, unless
 * passwords would travel without TLS, or another reading leads elsewhere.
 */
static void protect_at_all_ports(const struct lb_router *r, struct lb_question *q,
				 struct candidate *chosen)
{
	const struct lb_route *route = chosen->pool->route;
	struct lb_listen at = q->at;

	for (uint32_t i = 0; i < route->listen_count; i++) {
		struct candidate other;

		q->at = route->listens[i];
		if (!is_ambiguous_request(r, q, chosen, &at))
			continue;
		other = find_best_candidate(r, q, MATCH_USUALLY);
		q->is_ambiguous = !other.pool || !other.pool->guard ||
			other.pool == chosen->pool || is_ambiguous_request(r, q, &other, NULL) ||
			(at.kind != LB_HTTPS && (!route_port(other.pool->route, LB_HTTPS) ||
						 other.pool->route->set.redirect == OPTION_NO));
		if (!q->is_ambiguous)
			*chosen = other;
		break;
	}
	q->at = at;
}

/* Returns 1 if another reading of the path leads to another pool with a rate limit. */
static int is_limit_evaded(const struct lb_router *r, struct lb_question *q,
			   const struct candidate *chosen)
{
	for (int key = 0; key < HOST_KEYS; key++)
		for (const struct host_entry *e = find_host_entries(r, q->host, key); e;
		     e = e->next) {
			if (e->pool == chosen->pool || !has_route_limit(e->pool->route) ||
			    judge_pool(e->pool, key, q, MATCH_USUALLY).pool)
				continue;
			struct candidate other = judge_pool(e->pool, key, q, MATCH_POSSIBLY);

			if (is_better_candidate(&other, chosen))
				return 1;
		}
	return 0;
}

/* Returns 1 if Traefik may read the path in another way: there "%2F" is no slash. */
static int is_odd_for_traefik(struct slice path)
{
	return path.len && (slice_find(path, '%') < path.len || path.data[path.len - 1] == '.');
}

/* Returns 1 if Traefik may give the request to another router, or to none. chosen: may be NULL. */
static int is_other_for_traefik(const struct lb_router *r, struct lb_question *q,
				const struct lb_pool *chosen)
{
	int is_router = chosen && chosen->route->is_router;

	if (is_router && normal_is_disputed(q->path))
		return 1;
	const struct lb_pool *other = find_best_candidate(r, q, MATCH_AS_TRAEFIK).pool;

	return other != chosen && (is_router || (other && other->route->is_router));
}

/* ---- own routes beside the routers of their service ---- */

static int has_all_lines(const struct strings *own, const struct strings *wanted)
{
	for (uint32_t i = 0; i < wanted->count; i++)
		if (!strings_have(own, wanted->items[i]))
			return 0;
	return 1;
}

/* Returns 1 if a pool has the protection and the limits of another. */
static int has_guards_of(const struct lb_pool *p, const struct lb_pool *other)
{
	if (!restrictions_are_kept(&p->route->set, &other->route->set, RESTRICTION_LIMITS))
		return 0;
	if (!p->guard || !other->guard)
		return !other->guard;
	return restrictions_are_kept(&p->guard->route->set, &other->guard->route->set,
				     RESTRICTION_PROTECTS);
}

static int have_common_service(const struct lb_pool *a, const struct lb_pool *b)
{
	for (const struct lb_member *m = a->members; m; m = m->next)
		for (const struct lb_member *other = b->members; other; other = other->next)
			if (strcmp(m->service, other->service) == 0)
				return 1;
	return 0;
}

/* Asks the routers of the chosen route's service. If the best has a guard that the route lacks, it
 * takes the request; no pool does if each lacks a guard of the other, or if the routers' conditions
 * turn it away. Returns 1 if a router has the request's host and path. */
static int yield_at_port(const struct lb_router *r, struct lb_question *q,
			 enum match_reading reading, struct candidate *chosen)
{
	const struct lb_pool *own = chosen->pool;
	struct candidate best = { 0 };
	int is_claimed = 0;

	for (int key = 0; key < HOST_KEYS; key++)
		for (const struct host_entry *e = find_host_entries(r, q->host, key); e;
		     e = e->next) {
			if (!e->pool->route->is_router || !have_common_service(e->pool, own) ||
			    !match_place(e->pool->route, q, reading))
				continue;
			struct candidate c = judge_pool(e->pool, key, q, reading);

			is_claimed = 1;
			if (is_better_candidate(&c, &best))
				best = c;
		}
	if (!best.pool) {
		chosen->pool = is_claimed ? NULL : chosen->pool;
		return is_claimed;
	}
	const struct lb_route *router = best.pool->route;

	q->is_ambiguous |= normal_is_disputed(q->path) || match_may_exclude(router, q);
	if (!router->set.weight.value && !router->set.redirect_scheme)
		*chosen = best;	/* it has no backend */
	else if (!has_guards_of(own, best.pool) ||
		 !has_all_lines(&own->route->set.redirect_regex, &router->set.redirect_regex))
		*chosen = has_guards_of(best.pool, own) ? best : (struct candidate){ 0 };
	return 1;
}

/* An own route opens nothing that its service's routers deny, also not at another port of their
 * host. A route with its own port and no host is like a published port. */
static struct candidate yield_to_routers(const struct lb_router *r, struct lb_question *q,
					 enum match_reading reading, struct candidate chosen)
{
	const struct lb_pool *own = chosen.pool;
	struct lb_listen at = q->at;
	int is_claimed = yield_at_port(r, q, reading, &chosen);

	if (!own->route->set.host.count && at.port != 80 && at.port != 443)
		return chosen;
	q->at = (struct lb_listen){ .port = 443, .kind = LB_HTTPS };
	if (chosen.pool == own)
		is_claimed |= yield_at_port(r, q, reading, &chosen);
	q->at = (struct lb_listen){ .port = 80, .kind = LB_HTTP };
	if (!is_claimed)
		(void)yield_at_port(r, q, reading, &chosen);
	q->at = at;
	return chosen;
}

struct lb_pool *router_find(const struct lb_router *r, struct lb_question *q)
{
	struct candidate best = find_best_candidate(r, q, MATCH_USUALLY);
	int is_odd = r->has_priorities && is_odd_for_traefik(q->path);

	if (is_odd)
		q->traefik_path = normal_path(&q->arena, q->path, NORMAL_RESERVED);
	q->is_ambiguous = is_odd && is_other_for_traefik(r, q, best.pool);
	q->is_ambiguous |= best.pool && r->has_guards && is_ambiguous_request(r, q, &best, NULL);
	q->is_ambiguous |= best.pool && r->has_limits && is_limit_evaded(r, q, &best);
	q->is_ambiguous |= best.pool && match_may_exclude(best.pool->route, q);
	if (best.pool && r->has_guards && !q->is_ambiguous && best.pool->route->listen_count > 1)
		protect_at_all_ports(r, q, &best);
	if (best.pool && r->has_priorities && !best.pool->route->is_router) {
		struct candidate own = best;

		best = yield_to_routers(r, q, MATCH_USUALLY, own);
		if (is_odd && yield_to_routers(r, q, MATCH_AS_TRAEFIK, own).pool != best.pool)
			q->is_ambiguous = 1;
	}
	q->prefix_len = best.prefix_len;
	match_done(q);
	return best.pool;
}

struct lb_pool *router_find_gate(const struct lb_router *r, const struct lb_member *guard,
				 const struct http_message *question)
{
	const struct lb_rules *rules = &guard->route->rules;
	struct slice target = slice_of(rules->forward.target);
	struct lb_question q = { .request = question, .host = slice_of(rules->forward.host),
		.path = slice_cut(&target, '?'),
		.at = { .port = rules->forward.port,
			.kind = rules->forward.is_secure ? LB_HTTPS : LB_HTTP } };
	struct lb_pool *p;

	if (guard->gate_kind != GATE_ROUTE)
		return guard->gate_kind == GATE_POOL ? guard->gate->pool : NULL;
	p = router_find(r, &q);
	/* The protected backends, or those of a wildcard, might answer 200 to all. */
	return p && p != guard->pool && strings_have(&p->route->set.host, rules->forward.host) ?
		p : NULL;
}

const struct lb_networks *router_trusted(const struct lb_pool *p)
{
	return p->guard && p->guard->route->set.trust.count ? &p->guard->route->trust :
		&p->route->trust;
}

struct lb_pool *router_find_passthrough(const struct lb_router *r, struct slice host,
					struct lb_listen at)
{
	struct slice keys[] = { host, slice_skip(host, slice_find(host, '.')), SLICE("") };
	int is_decrypted = !r->has_passthrough;

	for (int i = 0; i < 3 && !is_decrypted; i++)
		for (const struct host_entry *e = keys[i].len || i == 2 ?
		     map_get(&r->hosts, keys[i]) : NULL; e; e = e->next) {
			if (!match_port(e->pool->route, at))
				continue;
			if (e->pool->route->set.passthrough > 0)
				return e->pool;
			is_decrypted = 1;
		}
	return NULL;
}

int router_has_acme(const struct lb_router *r, struct slice host)
{
	for (const struct host_entry *e = map_get(&r->hosts, host); e; e = e->next)
		if (subjects_need_http(&e->pool->route->set))
			return 1;
	return 0;
}

struct lb_member *router_count(struct lb_pool *p, const struct lb_backend *b, int status,
			       bool is_served, uint64_t duration_ms)
{
	struct lb_member *m = b && b->member ? b->member : p->members;

	if (!m)
		return NULL;
	m->requests++;
	m->duration_ms += duration_ms;
	if (!status)
		return m;
	m->responses[status < 600 ? status / 100 - 1 : 4]++;
	m->unserved += !is_served && status < 500;
	return m;
}
