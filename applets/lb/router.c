/* Implements router.h. A change of tasks touches only their pool; a change of settings rebuilds the
 * index of hosts. */
#include "applets/lb/router.h"
#include <stdio.h>
#include <stdlib.h>
#include "applets/spec/labelled.h"
#include "base/mem.h"
#include "http/url.h"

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

/* Gives the pool the settings and the backends of its members. */
static void refill_pool(const struct lb_router *r, struct lb_pool *p)
{
	struct lb_target *all;
	uint32_t n = 0;

	p->route = p->members ? p->members->route : &route_default;
	for (struct lb_member *m = p->members; m; m = m->next) {
		n += list_route_targets(r, m->route, NULL);
		if (count_pool_settings(&m->route->set) > count_pool_settings(&p->route->set))
			p->route = m->route;
	}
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
	return (*(const uint32_t *)a > *(const uint32_t *)b) -
	       (*(const uint32_t *)a < *(const uint32_t *)b);
}

void router_set_addresses(struct lb_router *r, struct lb_name *name, uint32_t *addresses,
			  uint32_t count)
{
	uint32_t n = 0;

	qsort(addresses, count, sizeof(*addresses), by_address);
	for (uint32_t i = 0; i < count; i++)
		if (addresses[i] && (!n || addresses[i] != addresses[n - 1]))
			addresses[n++] = addresses[i];
	if (n == name->count && memcmp(addresses, name->addresses, n * sizeof(*addresses)) == 0)
		return;
	memcpy(name->addresses, addresses, n * sizeof(*addresses));
	name->count = n;
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e))
		refill_pool(r, e->value);
}

/* Makes r->names list the names that the routes have now. */
static void collect_backend_names(struct lb_router *r)
{
	for (struct map_entry *e = map_first(&r->members); e; e = map_next(e)) {
		const struct lb_route *route = ((struct lb_member *)e->value)->route;

		for (uint32_t i = 0; i < route->target_count; i++) {
			struct slice key = slice_of(route->targets[i].task);

			if (!route->targets[i].is_named)
				continue;
			if (!map_find(&r->names, key))
				map_set(&r->names, key, mem_new(sizeof(struct lb_name)));
			((struct lb_name *)map_get(&r->names, key))->is_stale = 0;
		}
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
	r->has_changed = 1;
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
	if (old && strcmp(old->match, route->match) != 0)
		leave_pool(r, m);
	m->route = route;
	m->is_stale = 0;
	if (m->pool)
		refill_pool(r, m->pool);
	route_free(old);
}

static void target_tasks(struct lb_route *route, const struct netmap_service *s)
{
	route->targets = arena_array(&route->arena, s->task_count, sizeof(*route->targets));
	route->target_count = 0;
	for (const struct netmap_task *t = s->tasks; t < s->tasks + s->task_count; t++) {
		if (t->closed)
			continue;
		route->targets[route->target_count++] = (struct lb_target){
			.task = arena_str(&route->arena, slice_of(t->id)), .address = t->address,
			.zone = route_hash(slice_of(t->node ? t->node->zone : NULL)),
			.port = (uint16_t)route->set.port.value, .backup = route->set.backup > 0,
			.weight = (uint16_t)route->set.weight.value };
	}
}

void router_update(struct lb_router *r, const struct netmap *record)
{
	struct slice id = slice_of(record->id);
	struct lb_route *route;
	uint32_t missing;

	for (uint32_t i = 0; !id.len && i < record->node_count; i++)
		if (slice_is(slice_of(record->node), record->nodes[i].id))
			r->zone = route_hash(slice_of(record->nodes[i].zone));
	if (!id.len)
		return;
	r->has_changed |= record->is_traefik ? !map_set(&r->traefiks, id, r) :
		map_remove(&r->traefiks, id) != NULL;
	missing = mark_members_stale(r, record->id);
	for (uint32_t i = 0; i < record->route_count; i++) {
		if (route_parse(record->routes[i], &route, NULL) < 0)
			continue;	/* from a newer manager, with a setting that we lack */
		for (uint32_t k = 0; k < record->network_count; k++)
			if (record->networks[k].ingress && record->networks[k].service_count)
				target_tasks(route, record->networks[k].services);
		router_add(r, record->id, route);
		missing--;
	}
	r->has_changed |= missing != 0;
}

static void index_pool(struct lb_router *r, struct lb_pool *p, const char *host)
{
	struct host_entry *entry = arena_new(&r->arena, sizeof(*entry));

	entry->pool = p;
	entry->next = map_set(&r->hosts, slice_of(host + (*host == '*')), entry);
}

int router_settle(struct lb_router *r)
{
	if (!r->has_changed)
		return 0;
	r->has_changed = 0;
	for (struct map_entry *e = map_first(&r->members), *next; e; e = next) {
		struct lb_member *m = e->value;

		next = map_next(e);
		if (m->is_stale || (r->traefiks.count && strstr(e->key.data, LABELLED_TRAEFIK)))
			leave_pool(r, m);
		else if (!m->pool)
			join_pool(r, m);
		if (m->is_stale) {
			route_free(m->route);
			mem_free(map_remove(&r->members, e->key));
		}
	}
	collect_backend_names(r);
	r->has_passthrough = 0;
	map_done(&r->hosts);
	arena_done(&r->arena);
	for (struct map_entry *e = map_first(&r->pools); e; e = map_next(e)) {
		const struct strings *hosts = &((struct lb_pool *)e->value)->route->set.host;

		r->has_passthrough |= ((struct lb_pool *)e->value)->route->set.passthrough > 0;
		if (!hosts->count)
			index_pool(r, e->value, "");
		for (uint32_t i = 0; i < hosts->count; i++)
			index_pool(r, e->value, hosts->items[i]);
	}
	return 1;
}

/* ---- requests ---- */

static int has_route_header(const struct http_message *request, struct slice value)
{
	struct slice name = slice_cut(&value, ':');

	for (struct http_field f = { 0 }; message_next(request, &f);)
		if (f.name.len == name.len && slice_same_nocase(f.name.data, name.data, name.len) &&
		    slice_equal(f.value, slice_trim(value)))
			return 1;
	return 0;
}

/* Removes a path's next character, as servers read it: "%61" is "a", "//" and "/./" are "/".
 * Returns '/' at the end. */
static int cut_path_char(struct slice *path)
{
	const char *at = path->data;
	int c = path->len ? (uint8_t)*at : '/';
	size_t n = path->len > 0;

	if (c == '%' && path->len > 2 && (http_hex_value(at[1]) | http_hex_value(at[2])) >= 0) {
		c = http_hex_value(at[1]) << 4 | http_hex_value(at[2]);
		n = 3;
	}
	while (c == '/' && n < path->len &&
	       (at[n] == '/' || slice_has_prefix(slice_skip(*path, n), "./")))
		n++;
	*path = slice_skip(*path, n);
	return c;
}

/* Returns how much of the path the longest prefix covers, up to a segment's end; or -1. */
static int match_route_path(const struct strings *prefixes, struct slice path)
{
	int best = prefixes->count ? -1 : 0;

	for (uint32_t i = 0; i < prefixes->count; i++) {
		struct slice prefix = slice_of(prefixes->items[i]), rest = path;
		int is_same = 1, n;

		prefix.len -= prefix.data[prefix.len - 1] == '/';
		while (is_same && prefix.len)
			is_same = cut_path_char(&prefix) == cut_path_char(&rest);
		n = (int)(path.len - rest.len);
		if (is_same && n > best && memchr("/;", cut_path_char(&rest), 2))
			best = n;
	}
	return best;
}

static int does_route_listen(const struct lb_route *route, struct lb_listen at)
{
	for (const struct lb_listen *l = route->listens; l < route->listens + route->listen_count;
	     l++)
		if (l->port == at.port && l->kind == at.kind && l->address == at.address)
			return 1;
	return 0;
}

/* Returns how specific the route is, with the prefix's length above bit 16; -1: no match. */
static int score_route(const struct lb_route *route, const struct lb_question *q)
{
	const struct lb_settings *s = &route->set;
	int prefix = match_route_path(&s->path, q->path), fits = !s->method.count;
	int listens = s->passthrough <= 0 && does_route_listen(route, q->at);

	for (uint32_t i = 0; i < s->method.count; i++)
		fits |= slice_is_nocase(message_part(q->request, HTTP_METHOD), s->method.items[i]);
	for (uint32_t i = 0; fits && i < s->header.count; i++)
		fits = has_route_header(q->request, slice_of(s->header.items[i]));
	return prefix < 0 || !listens || !fits ? -1 :
		prefix << 16 | ((int)s->header.count + !!s->method.count);
}

struct lb_pool *router_find(const struct lb_router *r, struct lb_question *q)
{
	struct slice keys[] = { q->host, slice_skip(q->host, slice_find(q->host, '.')), SLICE("") };
	struct lb_pool *best = NULL;
	int best_score = -1;

	for (int i = 0; i < 3 && !best; i++)
		for (const struct host_entry *e = map_get(&r->hosts, keys[i]); e; e = e->next) {
			int score = score_route(e->pool->route, q);

			if (score <= best_score)
				continue;
			best = e->pool;
			best_score = score;
			q->prefix_len = (size_t)score >> 16;
		}
	return best;
}

struct lb_pool *router_find_passthrough(const struct lb_router *r, struct slice host,
					struct lb_listen at)
{
	struct slice keys[] = { host, slice_skip(host, slice_find(host, '.')), SLICE("") };
	int is_decrypted = !r->has_passthrough;

	for (int i = 0; i < 3 && !is_decrypted; i++)
		for (const struct host_entry *e = keys[i].len || i == 2 ?
		     map_get(&r->hosts, keys[i]) : NULL; e; e = e->next) {
			if (!does_route_listen(e->pool->route, at))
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
		if (strings_have(&e->pool->route->set.certificate, ROUTE_ACME))
			return 1;
	return 0;
}

void router_count(struct lb_pool *p, const struct lb_backend *b, int status, uint64_t duration_ms)
{
	struct lb_member *m = b && b->member ? b->member : p->members;

	if (!m)
		return;
	m->requests++;
	m->duration_ms += duration_ms;
	if (status)
		m->responses[status < 600 ? status / 100 - 1 : 4]++;
}
