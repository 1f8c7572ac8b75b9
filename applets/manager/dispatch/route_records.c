/* Implements route_records.h. Routes depend on other services, and on the swarm's settings and
 * configs. Resolving their conflicts compares the names of all routes, so it is skipped for scaling
 * and rollouts. */
#include "applets/manager/dispatch/route_records.h"
#include "applets/manager/dispatch/stopped_service.h"
#include "applets/manager/state/claims.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/legacy.h"
#include "applets/lib/routes/traefik/labels.h"
#include "base/timefmt.h"
#include "applets/lib/net/netmap.h"
#include "http/parse.h"
#include "applets/lib/model/run.h"
#include "applets/lib/model/settings.h"

enum { PARSED_PER_STEP = 100 }; /* services, at about 20 us each */

void route_records_init(struct route_records *r)
{
	*r = (struct route_records){ .is_due = 1, .is_shared_due = 1, .are_claims_due = 1 };
	arena_init(&r->shared_arena);
	arena_init(&r->claims_arena);
}

void route_records_done(struct route_records *r)
{
	route_cache_done(&r->cache);
	arena_done(&r->shared_arena);
	arena_done(&r->claims_arena);
}

static bool is_apart_from_routes(const struct service *s)
{
	return !s || !labelled_affects_routes(&s->spec);
}

static bool may_change_claims(const struct service *old, const struct service *new)
{
	if ((old || new) && is_apart_from_routes(old) && is_apart_from_routes(new))
		return false;
	if (!old || !new)
		return true;
	return old->claim_turn != new->claim_turn ||
	       !traefik_labels_equal(&old->claims, &new->claims) ||
	       !route_cache_is_same_version(old, new);
}

void route_records_note(struct route_records *r, const struct change *change)
{
	/* The cache points into the stored service, so every change of a service must replace its
	 * entry. */
	if (change->kind == OBJECT_SERVICE && change->old)
		route_cache_replace(&r->cache, change->old, change->object);
	else if (change->kind == OBJECT_SERVICE)
		route_cache_replace(&r->cache, &(struct service){ .meta.id = change->id }, NULL);
	r->is_shared_due |= change->kind == OBJECT_SERVICE || change->kind == OBJECT_CLUSTER ||
			    change->kind == OBJECT_CONFIG;
	r->is_due |= r->is_shared_due;
	r->are_claims_due |=
		change->kind == OBJECT_CLUSTER ||
		(change->kind == OBJECT_SERVICE && may_change_claims(change->old, change->object));
}

static bool has_claimed_port(const struct claims *all, const struct service *s)
{
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		if (claims_has_port(&all->ports,
				    LIST_AT(&s->endpoint.ports, struct port_config, i)))
			return true;
	return false;
}

static void renew_all_claims(struct route_records *r, const struct state *s, struct map *due)
{
	struct route_records old = *r;

	arena_init(&r->claims_arena);
	r->claims = claims_settle(&r->claims_arena, s, r->shared, &r->cache, NULL);
	r->defaults = NULL;
	/* The API has validated the route defaults, so parsing them cannot fail. */
	if (state_cluster(s))
		(void)defaults_parse(&r->claims_arena,
				     settings_of_swarm(&state_cluster(s)->spec).route_defaults,
				     &r->defaults, NULL);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e && old.claims; e = map_next(e))
		if (!slice_equal(slice_of(old.defaults), slice_of(r->defaults)) ||
		    !strings_equal(&claims_find(old.claims, e->key.data)->served,
				   &claims_find(r->claims, e->key.data)->served) ||
		    has_claimed_port(old.claims, state_entry(e)) ||
		    has_claimed_port(r->claims, state_entry(e)))
			map_set(due, e->key, NULL);
	arena_done(&old.claims_arena);
}

/* Returns r->shared itself if the new result equals it, because the route cache detects a change by
 * comparing this pointer. */
const struct traefik_shared *route_records_shared(const struct route_records *r, struct arena *a,
						  const struct state *s)
{
	if (r && r->state == s && !r->is_shared_due)
		return r->shared;
	const struct traefik_shared *fresh = routing_shared(a, s, NULL);

	return r && r->shared && routing_is_same(r->shared, fresh) ? r->shared : fresh;
}

const struct claims *route_records_claims(const struct route_records *r, struct arena *a,
					  const struct state *s)
{
	if (r && r->state == s && !r->is_shared_due && !r->are_claims_due)
		return r->claims;
	return claims_settle(a, s, route_records_shared(r, a, s), r ? &r->cache : NULL, NULL);
}

static void renew_shared(struct route_records *r, const struct state *s)
{
	struct arena a;

	arena_init(&a);
	const struct traefik_shared *shared = route_records_shared(r, &a, s);

	r->state = s;
	r->is_shared_due = 0;
	if (shared == r->shared) {
		arena_done(&a);
		return;
	}
	arena_done(&r->shared_arena);
	r->shared_arena = a;
	r->shared = shared;
	r->are_claims_due = 1;
	route_cache_share(&r->cache, shared);
}

/* Parses the routes of up to PARSED_PER_STEP services that are not cached yet. Returns the number
 * of these services. */
static uint32_t parse_some_routes(struct route_records *r, const struct state *s)
{
	uint32_t count = 0;

	for (struct map_entry *e = state_first_routed(s); e && count < PARSED_PER_STEP;
	     e = map_next(e))
		count += route_cache_add(&r->cache, state_entry(e));
	return count;
}

void route_records_renew(struct route_records *r, const struct state *s, struct map *due)
{
	renew_shared(r, s);
	if (!r->are_claims_due) {
		r->is_due = 0;
		return;
	}
	/* In a large swarm, parse the routes and resolve their conflicts in separate steps, so that
	 * each step stays short. */
	const bool is_large = state_is_large(s);

	if (parse_some_routes(r, s) >= (is_large ? PARSED_PER_STEP / 4 : PARSED_PER_STEP))
		return;
	renew_all_claims(r, s, due);
	r->are_claims_due = 0;
	r->is_due = is_large;
}

static bool is_awaited_route(const struct lb_route *route)
{
	return !route_port(route, LB_UDP) && route->set.weight.value;
}

/* Lists the ports at which a new task must listen. Skips services with another runtime, such as
 * gVisor, whose sockets the host's kernel may not see. */
static void fill_awaited_ports(const struct route_records *r, const struct service *s,
			       struct arena *a, struct netmap *map)
{
	const struct strings *routes = &claims_find(r->claims, map->id)->served;
	const struct settings set = settings_of_service(&s->spec);
	const struct container_spec *c = s->spec.task_template.container_spec;
	const char *ports = "";
	struct lb_route *route;

	if (set.is_unprobed || s->job_status || !c || settings_of_container(c).is_one_off ||
	    run_get(a, &c->labels, RUN_RUNTIME).count)
		return;
	for (uint32_t i = 0; i < routes->count; i++) {
		if (route_cache_parse(&r->cache, map->id, routes->items[i], &route) < 0)
			break;
		const char *port = arena_printf(a, "%u", (unsigned)route->set.port.value);

		if (is_awaited_route(route) && !http_list_has(slice_of(ports), port) &&
		    strlen(ports) + 1 + strlen(port) < NETMAP_AWAITED_MAX)
			ports = arena_printf(a, "%s%s%s", ports, *ports ? "," : "", port);
		route_free(route);
	}
	if (!*ports)
		return;
	map->awaited_ports = ports;
	map->excused_ports = s->excused_ports ? s->excused_ports : ports;
	map->deadline_s = (uint64_t)(set.deadline_ns / SECOND_NS);
}

/* Returns the names of the routes that a version of the service has, each with its tasks' port. */
static struct labels list_route_ports(const struct route_records *r, struct arena *a,
				      struct service s, const struct service_spec *version)
{
	struct labels ports = { 0 };
	struct lb_route *route;

	s.spec = *version;
	const struct labelled all = route_cache_served(&r->cache, a, &s, r->shared);

	for (uint32_t i = 0; i < all.texts.count; i++) {
		if (route_cache_parse(&r->cache, s.meta.id, all.texts.items[i], &route) < 0)
			break;
		ports = labels_with(a, &ports, arena_str(a, slice_of(route->set.name)),
				    arena_printf(a, "%u", (unsigned)route->set.port.value));
		route_free(route);
	}
	return ports;
}

/* Returns "PORT ROUTE" for each route whose target port in the spec `former` differs from the
 * current one. This is former_ports of struct netmap_task. */
static struct strings list_former_ports(const struct route_records *r, struct arena *a,
					const struct service *s, const struct service_spec *former)
{
	const struct labels had = list_route_ports(r, a, *s, former);
	const struct labels has = list_route_ports(r, a, *s, &s->spec);
	struct strings changed = { 0 };

	for (uint32_t i = 0; i < had.count; i++) {
		const char *name = had.items[i].key, *port = had.items[i].value;

		if (labels_get(&has, name) && strcmp(labels_get(&has, name), port) != 0)
			changed = strings_with(a, &changed, arena_printf(a, "%s %s", port, name));
	}
	return changed;
}

/* Routes requests for the tasks of the service's last working version to that version's ports,
 * until the update has replaced these tasks. */
static void fill_former_ports(const struct route_records *r, const struct state *state,
			      struct arena *a, struct netmap *map)
{
	const struct service *s = state_service(state, map->id);
	const struct service_spec *former = s->good_spec ? s->good_spec : s->previous_spec;
	struct netmap_service *in = NULL;

	for (uint32_t i = 0; i < map->network_count; i++)
		if (map->networks[i].ingress && map->networks[i].service_count)
			in = map->networks[i].services;
	if (!in || !former || (s->update_status && s->update_status->completed_at) ||
	    model_equal(&task_spec_table, &former->task_template, &s->spec.task_template))
		return;
	const struct strings ports = list_former_ports(r, a, s, former);

	for (uint32_t i = 0; i < in->task_count && ports.count; i++) {
		if (!model_equal(&task_spec_table, &former->task_template,
				 &state_task(state, in->tasks[i].id)->spec))
			continue;
		in->tasks[i].former_ports = ports.items;
		in->tasks[i].former_port_count = ports.count;
	}
}

void route_records_fill(const struct route_records *r, const struct state *s, struct arena *a,
			struct netmap *map)
{
	const struct strings texts = claims_find(r->claims, map->id)->served;
	struct strings held = { 0 };
	struct state_tasks it;

	map->routes = (const char **)arena_array(a, texts.count, sizeof(*map->routes));
	map->route_count = texts.count;
	for (uint32_t i = 0; i < texts.count; i++)
		map->routes[i] = legacy_route_text(a, texts.items[i]);
	if (texts.count) {
		map->route_defaults = legacy_route_text(a, r->defaults);
		map->is_stopped = stopped_service_is(s, state_service(s, map->id));
		fill_awaited_ports(r, state_service(s, map->id), a, map);
		fill_former_ports(r, s, a, map);
	}
	for (const struct task *t = state_service_tasks(s, map->id, &it);
	     t && r->claims->ports.count; t = state_tasks_next(&it))
		for (uint32_t i = 0; i < t->ports.count && claims_is_holding(t); i++) {
			const struct port_config *p = LIST_AT(&t->ports, struct port_config, i);
			struct ip address = IP_ANY_V4;
			char text[IP_TEXT_MAX];

			if (!claims_has_port(&r->claims->ports, p))
				continue;
			/* without a host IP, the port is held on all addresses */
			(void)ip_parse(slice_of(p->host_ip), &address);
			held = strings_with(
				a, &held,
				arena_printf(a, "%s %s %s", t->node_id,
					     p->protocol == PROTOCOL_UDP ? "udp" : "tcp",
					     ip_format_port(address, (uint16_t)p->published_port,
							    text)));
		}
	map->held_ports = held.items;
	map->held_port_count = held.count;
}
