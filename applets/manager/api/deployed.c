/* Implements deployed.h. An answer has room for few warnings, so refusals come before notes. */
#include "applets/manager/api/deployed.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/state/auth_server.h"
#include "applets/manager/state/routing.h"
#include "applets/routes/route.h"
#include "applets/routes/traefik/labels.h"
#include "model/lineage.h"
#include "model/payload.h"
#include "model/settings.h"

const struct traefik_shared *deployed_shared(struct call *c)
{
	if (!c->shared)
		c->shared = routing_shared(c->turn->arena, c->turn->state, NULL);
	return c->shared;
}

/* Returns why lb cannot read all of Traefik's labels in this spec, or NULL. */
static const char *find_routing_obstacle(const struct state *s, const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;

	if (state_level(s) == LEVEL_FIRST)
		return "the swarm is at level 1";
	for (uint32_t i = 0; i < targets->count; i++) {
		const char *name = LIST_AT(targets, struct network_target, i)->target;

		if (network_is_engines(name) && strcmp(name, "bridge") != 0)
			return "its tasks cannot join the ingress network from host or none";
	}
	return ingress_network(s) ? NULL : "the swarm has no ingress network";
}

/* Returns the conditions of each route, with its name and its first host as the value. */
static struct labels describe_served_routes(struct arena *a, const struct labelled *routes)
{
	struct labels all = { 0 };
	struct lb_route *r;

	for (uint32_t i = 0;
	     i < routes->texts.count && route_parse(routes->texts.items[i], &r, NULL) == 0; i++) {
		const char *host = r->set.host.count ? r->set.host.items[0] : "all hosts";

		all = labels_with(a, &all, arena_printf(a, "%s\n%u", r->match, r->listen_count),
				  arena_printf(a, "%s (%s)", r->set.name, host));
		route_free(r);
	}
	return all;
}

/* Names the routes that come or go because this deploy joins the service's labels. */
static void warn_of_joining(struct call *c, const struct service *s,
			    const struct traefik_shared *shared, const struct labelled *routes)
{
	const struct service *stored = state_service(c->turn->state, s->meta.id);
	struct arena *a = c->turn->arena;
	struct labelled before;

	if (!stored || stored->has_joined_labels || !s->has_joined_labels)
		return;
	labelled_served(a, stored, shared, &before);
	struct labels sets[] = { describe_served_routes(a, &before),
				 describe_served_routes(a, routes) };

	for (int is_new = 0; is_new < 2; is_new++)
		for (uint32_t i = 0; i < sets[is_new].count; i++)
			if (!labels_get(&sets[!is_new], sets[is_new].items[i].key))
				warnings_add(c,
					     "service %s: all its labels count together, "
					     "so lb %s serves the route %s",
					     s->spec.name, is_new ? "now" : "no longer",
					     sets[is_new].items[i].value);
}

/* is_left: lb leaves Traefik's labels to Traefik. */
static void warn_of_routes(struct call *c, const struct state *after, const struct service *s,
			   const struct traefik_shared *shared, int is_left, struct strings *notes)
{
	const char *obstacle = find_routing_obstacle(after, &s->spec);
	struct arena *a = c->turn->arena;
	struct errmsg why = { "" };
	struct labelled routes;

	labelled_served(a, s, shared, &routes);
	const char *idle = labelled_find_idle_guard(a, &s->spec, is_left ? NULL : shared, &routes);
	const char *stranger = auth_server_find_stranger(a, after, &s->spec);

	if (stranger && !is_left)
		warnings_add(c,
			     "service %s: forward-auth names service %s, which is in none of "
			     "its networks: if that is meant, give them a common one",
			     s->spec.name, stranger);
	if (idle)
		warnings_add(c, "service %s: %s", s->spec.name, idle);
	if (s->has_joined_labels && labelled_routes(a, &s->spec, &(struct strings){ 0 }, &why) < 0)
		warnings_add(c, "service %s: %s", s->spec.name, why.text);
	warn_of_joining(c, s, shared, &routes);
	for (uint32_t i = 0; i < routes.own_notes.count; i++)
		warnings_add(c, "service %s: %s", s->spec.name, routes.own_notes.items[i]);
	if (is_left || !traefik_labels_has(&s->spec, "traefik.") ||
	    (obstacle && !traefik_labels_need_ingress(&s->spec)))
		return;
	if (obstacle && !s->has_traefik_routes)
		warnings_add(c, "service %s: lb serves %s of Traefik's routers: %s", s->spec.name,
			     state_level(after) == LEVEL_FIRST ? "only the simplest" : "none",
			     obstacle);
	else if (routes.refusal.text[0])
		warnings_add(c, "service %s: a route is not served: %s", s->spec.name,
			     routes.refusal.text);
	for (uint32_t i = 0; i < routes.notes.count && notes->count < WARNINGS_BYTES / 32; i++)
		*notes = strings_with(
			a, notes,
			arena_printf(a, "service %s: %s", s->spec.name, routes.notes.items[i]));
}

/* Warns if a service outside the request loses its routes with the middlewares that it uses. */
static void warn_of_lost_routes(struct call *c, const struct service *s,
				const struct traefik_shared *shared)
{
	struct labelled before, after;
	struct arena scratch;

	arena_init(&scratch);
	labelled_served(&scratch, s, shared, &after);
	if (after.refusal.text[0]) {
		labelled_served(&scratch, s, deployed_shared(c), &before);
		if (before.texts.count > after.texts.count)
			warnings_add(c, "service %s loses its routes: %s", s->spec.name,
				     after.refusal.text);
	}
	arena_done(&scratch);
}

/* changed: the request's service, which `after` lacks; NULL for a batch. */
static void warn_of_deploy(struct call *c, const struct state *after, const struct service *changed)
{
	const struct traefik_shared *shared = routing_shared(c->turn->arena, after, changed);
	int is_left = routing_is_left_to_traefik(after) || (changed && routing_is_traefik(changed));
	int affects_others = !is_left && !routing_is_same(shared, deployed_shared(c));
	struct strings notes = { 0 };

	if (changed)
		warn_of_routes(c, after, changed, shared, is_left, &notes);
	for (struct map_entry *e = state_first(after, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (s != state_service(c->turn->state, s->meta.id))
			warn_of_routes(c, after, s, shared, is_left, &notes);
		else if (affects_others && s->has_traefik_routes &&
			 !(changed && slice_is(e->key, changed->meta.id)))
			warn_of_lost_routes(c, s, shared);
	}
	warnings_add_all(c, NULL, &notes);
}

int deployed_check_configs(struct call *c, const struct cluster_spec *swarm,
			   const struct payload_spec *config)
{
	const struct state *s = c->turn->state;
	const char *before = settings_of_swarm(&state_cluster(s)->spec).traefik_configs;
	const char *names = swarm ? settings_of_swarm(swarm).traefik_configs : before;
	struct routing_draft draft = { .swarm = swarm, .config = config };

	if (swarm ? slice_is(slice_of(before), names ? names : "") :
		    !routing_names_config(s, config->name))
		return 0;
	const struct traefik_shared *shared = routing_drafted(c->turn->arena, s, &draft);

	if (shared->fault.text[0]) {
		fail(c, 400, INVALID_ARGUMENT "%s", shared->fault.text);
		return -1;
	}
	for (struct map_entry *e = routing_is_left_to_traefik(s) ? NULL :
								   state_first(s, OBJECT_SERVICE);
	     e; e = map_next(e))
		if (((const struct service *)state_entry(e))->has_traefik_routes)
			warn_of_lost_routes(c, state_entry(e), shared);
	warnings_add_all(c, NULL, &draft.notes);
	return 0;
}

int deployed_is_only_scaled(const struct service_spec *before, const struct service_spec *after)
{
	struct service_spec unscaled = *after;

	unscaled.mode = before->mode;
	return !model_equal(&service_mode_table, &before->mode, &after->mode) &&
	       model_equal(&service_spec_table, before, &unscaled);
}

void deployed_service(struct call *c, const struct service *stored, struct service *service)
{
	const struct state *state = c->turn->state;
	int has_traefik = traefik_labels_has(&service->spec, "traefik.") ||
			  (stored && traefik_labels_has(&stored->spec, "traefik."));

	service->may_reverse_copies = state_level(state) >= LINEAGE_LEVEL &&
				      settings_of_service(&service->spec).copy_every_ns;
	if ((!has_traefik && !labelled_has_routes(&service->spec)) ||
	    (stored && deployed_is_only_scaled(&stored->spec, &service->spec)))
		return;
	if (state_level(state) >= LABELLED_JOINED_LEVEL) {
		service->has_joined_labels |= labelled_needs_joining(&service->spec);
		service->has_near_auth = auth_server_is_near(c->turn->arena, state, &service->spec);
	}
	if (has_traefik && find_routing_obstacle(state, &service->spec))
		service->has_traefik_routes = 0;
	else if (has_traefik && settings_of_swarm(&state_cluster(state)->spec).traefik_labels ==
					TRAEFIK_LABELS_FOLLOW)
		service->has_traefik_routes = 1;
	if (!c->before)
		warn_of_deploy(c, state, service);
}

void deployed_batch(struct call *c, const struct state *after)
{
	warn_of_deploy(c, after, NULL);
}
