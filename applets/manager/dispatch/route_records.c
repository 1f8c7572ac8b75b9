/* Implements route_records.h. Routes depend on other services, and on the swarm's settings and
 * configs. Settling them reads the labels of all routes, so scaling and roll-outs avoid it. */
#include "applets/manager/dispatch/route_records.h"
#include "applets/manager/state/claims.h"
#include "applets/routes/defaults.h"
#include "codec/netmap.h"
#include "model/settings.h"

void route_records_init(struct route_records *r)
{
	*r = (struct route_records){ .is_due = 1, .are_claims_due = 1 };
	arena_init(&r->shared_arena);
	arena_init(&r->claims_arena);
}

void route_records_done(struct route_records *r)
{
	arena_done(&r->shared_arena);
	arena_done(&r->claims_arena);
}

static int is_apart_from_routes(const struct service *s)
{
	return !s || !labelled_affects_routes(&s->spec);
}

static int may_change_claims(const struct service *old, const struct service *new)
{
	if ((old || new) && is_apart_from_routes(old) && is_apart_from_routes(new))
		return 0;
	if (!old || !new)
		return 1;
	struct service_spec unscaled = new->spec;

	unscaled.mode = old->spec.mode;
	return old->claim_turn != new->claim_turn || old->has_new_nodes != new->has_new_nodes ||
	       old->has_traefik_routes != new->has_traefik_routes ||
	       routing_is_traefik(old) != routing_is_traefik(new) ||
	       !model_equal(&service_spec_table, &old->spec, &unscaled);
}

void route_records_note(struct route_records *r, const struct change *change)
{
	r->is_due |= change->kind == OBJECT_SERVICE || change->kind == OBJECT_CLUSTER ||
		     change->kind == OBJECT_CONFIG;
	r->are_claims_due |=
		change->kind == OBJECT_CLUSTER ||
		(change->kind == OBJECT_SERVICE && may_change_claims(change->old, change->object));
}

static int has_claimed_port(const struct claims *all, const struct service *s)
{
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		if (claims_has_port(&all->ports,
				    LIST_AT(&s->endpoint.ports, struct port_config, i)))
			return 1;
	return 0;
}

static void renew_all_claims(struct route_records *r, const struct state *s, struct map *due)
{
	struct route_records old = *r;

	arena_init(&r->claims_arena);
	r->claims = claims_settle(&r->claims_arena, s, r->shared, NULL);
	r->defaults = NULL;
	if (state_cluster(s)) /* the API has checked the text */
		(void)defaults_parse(&r->claims_arena,
				     settings_of_swarm(&state_cluster(s)->spec).route_defaults,
				     &r->defaults, NULL);
	for (struct map_entry *e = state_first(s, OBJECT_SERVICE); e && old.claims; e = map_next(e))
		if (!slice_equal(slice_of(old.defaults), slice_of(r->defaults)) ||
		    !strings_equal(&claims_find(old.claims, e->key.data)->routes.texts,
				   &claims_find(r->claims, e->key.data)->routes.texts) ||
		    has_claimed_port(old.claims, state_entry(e)) ||
		    has_claimed_port(r->claims, state_entry(e)))
			map_set(due, e->key, NULL);
	arena_done(&old.claims_arena);
}

void route_records_renew(struct route_records *r, const struct state *s, struct map *due)
{
	struct arena old_arena = r->shared_arena;
	const struct traefik_shared *old = r->shared;

	arena_init(&r->shared_arena);
	r->shared = routing_shared(&r->shared_arena, s, NULL);
	if (r->are_claims_due || !routing_is_same(old, r->shared))
		renew_all_claims(r, s, due);
	r->is_due = r->are_claims_due = 0;
	arena_done(&old_arena);
}

void route_records_fill(const struct route_records *r, const struct state *s, struct arena *a,
			struct netmap *map)
{
	const struct strings *settled = &claims_find(r->claims, map->id)->routes.texts;
	struct strings texts = { 0 }, held = { 0 };
	struct state_tasks it;

	for (uint32_t i = 0; i < settled->count; i++)
		texts = strings_with(a, &texts, settled->items[i]);
	route_tie_levels(a, &texts);
	map->routes = texts.items;
	map->route_count = texts.count;
	map->route_defaults = texts.count ? r->defaults : NULL;
	for (const struct task *t = state_service_tasks(s, map->id, &it);
	     t && r->claims->ports.count; t = state_tasks_next(&it))
		for (uint32_t i = 0; i < t->ports.count && claims_is_holding(t); i++) {
			const struct port_config *p = LIST_AT(&t->ports, struct port_config, i);
			struct ip address = IP_ANY_V4;
			char text[IP_TEXT_MAX];

			if (!claims_has_port(&r->claims->ports, p))
				continue;
			(void)ip_parse(slice_of(p->host_ip), &address); /* or all addresses */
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
