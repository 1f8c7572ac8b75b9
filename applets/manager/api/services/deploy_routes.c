/* Implements deploy_routes.h. An answer has room for few warnings, so refusals come first. */
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/guards.h"
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/api/warnings.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/pass/confinement.h"
#include "applets/manager/state/auth_server.h"
#include "applets/manager/state/claims.h"
#include "applets/manager/state/draft.h"
#include "applets/manager/state/error_pages.h"
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/subjects.h"
#include "applets/lib/routes/traefik/labels.h"
#include "http/parse.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"
#include "applets/manager/backups/coverage.h"

const struct route_records *deploy_routes_records(const struct api_context *context)
{
	return context->dispatch ? &context->dispatch->netmap.routes : NULL;
}

static const struct route_cache *find_route_cache(const struct call *c)
{
	return deploy_routes_records(c->turn) ? &deploy_routes_records(c->turn)->cache : NULL;
}

const struct traefik_shared *deploy_routes_shared(struct call *c)
{
	if (!c->shared)
		c->shared = route_records_shared(deploy_routes_records(c->turn), c->turn->arena,
						 c->turn->state);
	return c->shared;
}

const struct claims *deploy_routes_claims(struct call *c)
{
	if (!c->claims)
		c->claims = route_records_claims(deploy_routes_records(c->turn), c->turn->arena,
						 c->turn->state);
	return c->claims;
}

/* Returns why lb cannot read all of Traefik's labels in this spec, or NULL. */
static const char *find_routing_obstacle(const struct state *s, const struct service_spec *spec)
{
	const struct list *targets = &spec->task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const char *name = LIST_AT(targets, struct network_target, i)->target;

		if (network_is_engines(name) && strcmp(name, "bridge") != 0)
			return "its tasks cannot join the ingress network from host or none";
	}
	return ingress_network(s) ? NULL : "the swarm has no ingress network";
}

/* Returns one pair for each route: its match conditions as the key, and its name and first host as
 * the value. */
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

/* Warns of the routes that appear or disappear because this deploy sets has_joined_labels. */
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
					     "service %s: all its labels are now read together, so "
					     "lb %s serves the route %s",
					     s->spec.name, is_new ? "now" : "no longer",
					     sets[is_new].items[i].value);
}

/* Warns of the settings that a running service's routes begin to inherit with this deploy. */
static void warn_of_inheriting(struct call *c, const struct service *s,
			       const struct labelled *routes)
{
	const struct service *stored = state_service(c->turn->state, s->meta.id);
	struct labelled before;

	if (!stored || !routes->inherited.count)
		return;
	labelled_served(c->turn->arena, stored, deploy_routes_shared(c), &before);
	for (uint32_t i = 0; i < routes->inherited.count; i++)
		if (!strings_have(&before.inherited, routes->inherited.items[i]))
			warnings_add(c, "service %s: %s" LABELLED_HOW_TO_DROP, s->spec.name,
				     routes->inherited.items[i]);
}

/* Warns of the settings that any service's routes begin to inherit from other services. */
static void warn_of_closing(struct call *c, const struct claims *after)
{
	for (uint32_t i = 0; i < after->count; i++) {
		const struct claimant *by = &after->items[i];

		for (uint32_t k = 0; k < by->inherited.count; k++)
			if (!strings_have(&claims_find(deploy_routes_claims(c), by->id)->inherited,
					  by->inherited.items[k]))
				warnings_add(c, "%s", by->inherited.items[k]);
	}
}

/* A service, and the routes that its labels define. */
struct asked_routes {
	const struct service *service;
	struct labelled routes;
};

static struct asked_routes read_asked_routes(struct call *c, const struct service *s,
					     const struct traefik_shared *shared)
{
	return (struct asked_routes){ s, route_cache_served(find_route_cache(c), c->turn->arena, s,
							    shared) };
}

/* Returns the routes that the service's labels define. Takes them from `all`, which has already
 * parsed the labels. */
static struct asked_routes find_asked_routes(const struct claims *all, const struct service *s)
{
	const struct claimant *by = claims_find(all, s->meta.id);
	struct asked_routes asked = { s, by->routes };

	asked.routes.texts = by->asked;
	return asked;
}

/* Adds the warnings about one service's routes. is_left: the load balancer ignores Traefik's
 * labels, and leaves them to Traefik. */
static void warn_of_routes(struct call *c, const struct state *after, struct asked_routes asked,
			   const struct traefik_shared *shared, int is_left, struct strings *notes)
{
	const struct service *s = asked.service;
	const char *obstacle = find_routing_obstacle(after, &s->spec);
	struct arena *a = c->turn->arena;
	struct errmsg why = { "" };
	const struct labelled routes = asked.routes;
	const char *idle = labelled_find_idle_guard(a, &s->spec, is_left ? NULL : shared, &routes);
	const char *stranger = auth_server_find_stranger(a, after, &s->spec);

	if (stranger && !is_left)
		warnings_add(c,
			     "service %s: forward-auth uses service %s, but they share no network: "
			     "if you mean that service, add both to one network",
			     s->spec.name, stranger);
	if (idle)
		warnings_add(c, "service %s: %s", s->spec.name, idle);
	if (s->has_joined_labels && labelled_routes(a, &s->spec, &(struct strings){ 0 }, &why) < 0)
		warnings_add(c, "service %s: %s", s->spec.name, why.text);
	warn_of_joining(c, s, shared, &routes);
	warn_of_inheriting(c, s, &routes);
	if (inherited_guards_find_empty(a, &s->spec))
		warnings_add(c, "service %s: %s", s->spec.name,
			     inherited_guards_find_empty(a, &s->spec));
	for (uint32_t i = 0; i < routes.own_notes.count; i++)
		warnings_add(c, "service %s: %s", s->spec.name, routes.own_notes.items[i]);
	if (is_left || !traefik_labels_has(&s->spec, "traefik.") ||
	    (obstacle && !traefik_labels_need_ingress(&s->spec)))
		return;
	if (obstacle && !s->has_traefik_routes)
		warnings_add(c, "service %s: lb serves none of Traefik's routers: %s", s->spec.name,
			     obstacle);
	else if (routes.refusal.text[0])
		warnings_add(c, "service %s: a route is not served: %s", s->spec.name,
			     routes.refusal.text);
	for (uint32_t i = 0; i < routes.notes.count && notes->count < WARNINGS_BYTES / 32; i++)
		*notes = strings_with(
			a, notes,
			arena_printf(a, "service %s: %s", s->spec.name, routes.notes.items[i]));
}

/* Warns if a service outside the request loses its routes, because middlewares that it uses
 * change. */
static void warn_of_lost_routes(struct call *c, const struct service *s,
				const struct traefik_shared *shared)
{
	struct labelled before;
	struct arena scratch;

	arena_init(&scratch);
	const struct labelled after = route_cache_served(find_route_cache(c), &scratch, s, shared);

	if (after.refusal.text[0]) {
		labelled_served(&scratch, s, deploy_routes_shared(c), &before);
		if (before.texts.count > after.texts.count)
			warnings_add(c, "service %s loses its routes: %s", s->spec.name,
				     after.refusal.text);
	}
	arena_done(&scratch);
}

static void warn_of_held_ports(struct call *c, const struct claims_ports *ports,
			       const struct service *holder)
{
	for (uint32_t i = 0; i < holder->endpoint.ports.count; i++) {
		const struct port_config *p =
			LIST_AT(&holder->endpoint.ports, struct port_config, i);

		if (claims_has_port(ports, p))
			warnings_add(c,
				     "service %s publishes port %ju/%s, "
				     "so lb serves no route at that port%s",
				     holder->spec.name, p->published_port,
				     p->protocol == PROTOCOL_UDP ? "udp" : "tcp",
				     p->publish_mode == PUBLISH_HOST ?
					     " on the nodes of its tasks" :
					     "");
	}
}

/* Returns true if the current batch of requests has created or changed s, a service of `after`. */
static bool is_of_batch(const struct call *c, const struct state *after, const struct service *s)
{
	return after != c->turn->state && s != state_service(c->turn->state, s->meta.id);
}

/* Warns of the routes that lose a host or a port by this deploy. */
static const struct claims *warn_of_claims(struct call *c, const struct state *after,
					   const struct traefik_shared *shared,
					   const struct service *changed)
{
	const struct claims_deploy deploy = { c->turn->state, deploy_routes_shared(c), changed };
	const struct claims *all =
		claims_settle(c->turn->arena, after, shared, find_route_cache(c), &deploy);

	for (const struct claimant *by = all->items; all->count && by < all->items + all->count;
	     by++)
		for (const struct claims_finding *f = by->findings; f; f = f->next)
			if (f->is_news)
				warnings_add(c, "%s", f->text);
	warn_of_closing(c, all);
	if (changed)
		warn_of_held_ports(c, &all->ports, changed);
	if (!(changed ? all->deployed_ports.count : all->ports.count))
		return all;
	for (struct map_entry *e = state_first(after, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (s->endpoint.ports.count && (!changed || !slice_is(e->key, changed->meta.id)))
			warn_of_held_ports(
				c, is_of_batch(c, after, s) ? &all->ports : &all->deployed_ports,
				s);
	}
	return all;
}

static void warn_of_missing_secret(struct call *c, const struct state *after,
				   const struct service *s, const char *name)
{
	if (name && !state_find_name(after, OBJECT_SECRET, name))
		warnings_add(c,
			     "service %s: a route needs the secret %s: "
			     "create it, or use its full name from 'swarmbox secret ls'",
			     s->spec.name, name);
}

/* Warns of the secrets and the error page that a route lacks, and of hosts that no request
 * matches. */
static void warn_of_dead_route(struct call *c, const struct state *after, const struct service *s,
			       const char *text)
{
	struct lb_route *r;

	if (route_cache_parse(find_route_cache(c), s->meta.id, text, &r) < 0)
		return;
	for (uint32_t i = 0; i < r->set.host.count; i++)
		if (slice_is(slice_of(strrchr(r->set.host.items[i], '.')), "."))
			warnings_add(c,
				     "service %s: no request matches \"%s\": remove its last dot",
				     s->spec.name, r->set.host.items[i]);
	if (r->subjects.count)
		warn_of_missing_secret(c, after, s, subjects_dns_secret(&r->set));
	const struct labels lacking = route_faults_of_secrets(&r->arena, after, r, 1);

	for (uint32_t i = 0; i < lacking.count; i++)
		warn_of_missing_secret(c, after, s, lacking.items[i].key);
	const char *page_fault = error_pages_find_fault(&r->arena, after, r->error_page);

	if (page_fault)
		warnings_add(c, "service %s: %s", s->spec.name, page_fault);
	route_free(r);
}

/* Stores in s the hosts and ports that its routes have been granted. If the deploy changes nothing
 * else, the service keeps its old claim_turn, so that it gets no new version. */
static void take_settled_claims(const struct call *c, const struct claims *all, struct service *s)
{
	const struct service *stored = state_service(c->turn->state, s->meta.id);
	const struct claimant *by = claims_find(all, s->meta.id);

	if (!by->is_deployed)
		return;
	s->claims = by->claims;
	struct service same = *s;

	same.claim_turn = stored ? stored->claim_turn : 0;
	if (same.claim_turn && model_equal(&service_table, stored, &same))
		*s = same;
}

/* Advises the user to let the load balancer serve Traefik's labels, if a deployed service needs
 * that. Adds at most one such warning for all deployed services. */
static void advise_following(struct call *c, const struct state *after, const struct claims *all)
{
	const char *advice = NULL;

	for (uint32_t i = 0; i < all->count && !advice; i++)
		if (all->items[i].is_deployed)
			advice = routing_advise_following(c->turn->arena, after,
							  &all->items[i].service->spec);
	if (advice)
		warnings_add(c, "%s", advice);
}

static bool decrypts_https(const struct claimant *by)
{
	for (uint32_t i = 0; i < by->served.count; i++)
		if (strstr(by->served.items[i], "\ncertificate=") ||
		    slice_has_prefix(slice_of(by->served.items[i]), "certificate="))
			return true;
	return false;
}

/* Returns the host names of the workers that get no TLS keys. Omits workers on which the operator
 * has set TLS_LABEL to either value. */
static struct strings list_keyless_workers(struct arena *a, const struct state *s)
{
	struct strings names = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		if (n->spec.role != ROLE_MANAGER && n->description.hostname &&
		    !labels_get(&n->spec.labels, TLS_LABEL))
			names = strings_with(a, &names, n->description.hostname);
	}
	return names;
}

/* Warns of workers without TLS keys. Such a worker still redirects to HTTPS, so that a client of a
 * name with several addresses reaches a node that serves it. Only the operator knows which nodes
 * the name points to. */
static void warn_of_keyless_workers(struct call *c, const struct claims *all)
{
	bool begins_https = false;

	for (uint32_t i = 0; i < all->count && !begins_https; i++) {
		const struct claimant *by = &all->items[i];

		begins_https = by->is_deployed && decrypts_https(by) &&
			       !decrypts_https(claims_find(deploy_routes_claims(c), by->id));
	}
	if (!begins_https)
		return;
	const struct strings workers = list_keyless_workers(c->turn->arena, c->turn->state);

	if (workers.count)
		warnings_add(c,
			     "%s%.64s redirects to HTTPS but does not serve it: point the host "
			     "names to a manager, or give the keys to a worker with 'swarmbox node "
			     "update --label-add " TLS_LABEL "=true NODE'",
			     workers.count > 1 ? "a worker such as " : "worker ", workers.items[0]);
}

/* Adds a deploy's warnings about routes, and returns which service gets which host and port.
 * changed: the request's service, which the state `after` lacks; NULL for a batch. */
static const struct claims *warn_of_deploy(struct call *c, const struct state *after,
					   const struct service *changed)
{
	const struct traefik_shared *shared = routing_shared(c->turn->arena, after, changed);

	if (routing_is_same(shared, deploy_routes_shared(c)))
		shared = deploy_routes_shared(c); /* the route cache is keyed by this pointer */
	const struct claims *all = warn_of_claims(c, after, shared, changed);
	int is_left = !routing_follows_traefik(after);
	int affects_others = !is_left && shared != deploy_routes_shared(c);
	struct strings notes = { 0 };

	advise_following(c, after, all);
	if (changed)
		warn_of_routes(c, after, read_asked_routes(c, changed, shared), shared, is_left,
			       &notes);
	for (struct map_entry *e = state_first_routed(after); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (is_of_batch(c, after, s))
			warn_of_routes(c, after, find_asked_routes(all, s), shared, is_left,
				       &notes);
		else if (affects_others && s->has_traefik_routes &&
			 !(changed && slice_is(e->key, changed->meta.id)))
			warn_of_lost_routes(c, s, shared);
	}
	for (uint32_t i = 0; i < all->count; i++) {
		const struct claimant *by = &all->items[i];

		for (uint32_t k = 0; by->is_deployed && k < by->served.count; k++)
			warn_of_dead_route(c, after, by->service, by->served.items[k]);
	}
	warn_of_keyless_workers(c, all);
	warnings_add_all(c, NULL, &notes);
	return all;
}

/* Checks the default error page only if the request changes it, so that a broken page blocks no
 * other change. Returns 0, or -1 after replying with an error. */
static int check_default_page(struct call *c, const struct cluster_spec *swarm)
{
	struct arena *a = c->turn->arena;
	const char *name = error_pages_default(a, swarm);
	const char *before = error_pages_default(a, &state_cluster(c->turn->state)->spec);
	const char *fault = error_pages_find_fault(a, c->turn->state, name);

	if (!fault || slice_is(slice_of(before), name))
		return 0;
	fail(c, 400, INVALID_ARGUMENT "--route-defaults: %s", fault);
	return -1;
}

int deploy_routes_check_configs(struct call *c, const struct cluster_spec *swarm,
				const struct payload_spec *config)
{
	if (swarm && check_default_page(c, swarm) < 0)
		return -1;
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
	for (struct map_entry *e = routing_follows_traefik(s) ? state_first_routed(s) : NULL; e;
	     e = map_next(e))
		if (((const struct service *)state_entry(e))->has_traefik_routes)
			warn_of_lost_routes(c, state_entry(e), shared);
	warnings_add_all(c, NULL, &draft.notes);
	return 0;
}

/* Adds the warnings about routers that the service's deploy omitted while lb ignored Traefik's
 * labels. */
static void warn_of_followed(struct call *c, const struct service *s,
			     const struct traefik_shared *shared, struct strings *notes)
{
	const struct state *state = c->turn->state;

	if (!traefik_labels_has(&s->spec, "traefik."))
		return;
	if (s->has_traefik_routes || find_routing_obstacle(state, &s->spec))
		warn_of_routes(c, state, read_asked_routes(c, s, shared), shared, 0, notes);
	else if (traefik_labels_need_ingress(&s->spec))
		warnings_add(c,
			     "service %s: lb has not read its labels for Traefik: deploy the "
			     "service again",
			     s->spec.name);
}

void deploy_routes_choose_traefik(struct call *c, struct cluster_spec *swarm)
{
	const struct state *state = c->turn->state;
	const char *stored = labels_get(&state_cluster(state)->spec.labels, TRAEFIK_LABELS_LABEL);
	struct arena *a = c->turn->arena;
	struct strings notes = { 0 };

	/* A client that replaces all labels must not undo the choice by omission. */
	if (stored && *stored && !routing_has_traefik_choice(swarm))
		swarm->labels = labels_with(a, &swarm->labels, TRAEFIK_LABELS_LABEL, stored);
	if (routing_follows_traefik(state) ||
	    settings_of_swarm(swarm).traefik_labels != TRAEFIK_LABELS_FOLLOW)
		return;
	const struct traefik_shared *shared =
		routing_drafted(a, state, &(struct routing_draft){ .swarm = swarm });

	for (struct map_entry *e = state_first_routed(state); e; e = map_next(e))
		warn_of_followed(c, state_entry(e), shared, &notes);
	warnings_add_all(c, NULL, &notes);
}

void deploy_routes_keep_routers(const struct service_spec *stored, struct service_spec *spec)
{
	static const struct list none;
	const struct list *had = stored->endpoint_spec ? &stored->endpoint_spec->ports : &none;
	const struct list *has = spec->endpoint_spec ? &spec->endpoint_spec->ports : &none;

	if (model_equal_lists(&port_config_table, had, has) &&
	    traefik_labels_equal(labelled_first_place(stored), labelled_first_place(spec)))
		spec->stored_routers = stored->stored_routers;
}

bool deploy_routes_is_only_scaled(const struct service_spec *before,
				  const struct service_spec *after)
{
	struct service_spec unscaled = *after;

	unscaled.mode = before->mode;
	return !model_equal(&service_mode_table, &before->mode, &after->mode) &&
	       model_equal(&service_spec_table, before, &unscaled);
}

/* Stores in the service which hosts and ports its routes get, and adds the warnings. Returns these
 * claims for all services, or NULL in a batch, which computes them after its last request. */
static const struct claims *claim_and_warn(struct call *c, struct service *service)
{
	if (labelled_has_routes(&service->spec)) {
		service->claim_turn = c->before ? c->claim_turn : claims_next_turn(c->turn->state);
		service->inherits_guards |=
			state_level(c->turn->state) >= LABELLED_INHERITANCE_LEVEL;
	}
	if (c->before)
		return NULL;
	const struct claims *all = warn_of_deploy(c, c->turn->state, service);

	take_settled_claims(c, all, service);
	return all;
}

void deploy_routes_of_rollback(struct call *c, struct service *service)
{
	if (labelled_has_routes(&service->spec))
		/* conflicts between routes never stop a rollback */
		(void)claim_and_warn(c, service);
}

/* Returns true if the task refuses connections for another reason than a slow start. While the port
 * is still awaited, this is certain only for a new service that has never served, and whose program
 * listens on another address. */
static bool is_lasting_refusal(const struct call *c, const struct service *s, const struct task *t)
{
	if (condition_of_port(t) != REFUSAL_AWAITED)
		return condition_of_port(t) != REFUSAL_NONE;
	if (s->update_status || (t->status.run && t->status.run->restarts))
		return false;
	return slice_of(t->status.refusal->listeners).len &&
	       c->turn->wall_ns - CONDITION_PORT_S * SECOND_NS < s->meta.created_at;
}

/* Returns the ports of the list at which the task refuses connections, or "none". */
static const char *keep_refused_ports(struct arena *a, const char *ports, const struct task *t)
{
	const char *kept = NULL;

	for (struct slice rest = slice_of(ports); rest.len && t->status.refusal;) {
		const char *port = arena_str(a, slice_cut(&rest, ','));

		if (http_list_has(slice_of(t->status.refusal->ports), port))
			kept = kept ? arena_printf(a, "%s,%s", kept, port) : port;
	}
	return kept ? kept : "none";
}

/* An excused port is one at which the service's tasks already refuse connections. No port is added
 * while the previous update is incomplete, and a port is dropped once a task serves it. */
const char *deploy_routes_excused_ports(const struct call *c, const struct service *before,
					const struct service_spec *spec)
{
	const struct state *state = c->before ? c->before : c->turn->state;
	const char *ports = before && before->excused_ports ? before->excused_ports : "none";
	struct state_tasks it;

	if (!labelled_has_routes(spec))
		return NULL;
	if (!before)
		return ports;
	const int is_rolled_out = !before->update_status || before->update_status->completed_at;

	for (const struct task *t = state_service_tasks(state, before->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (is_rolled_out && is_lasting_refusal(c, before, t))
			ports = t->status.refusal->ports;
	for (const struct task *t = state_service_tasks(state, before->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (condition_of_task(t) == SLOT_READY)
			ports = keep_refused_ports(c->turn->arena, ports, t);
	return ports;
}

static bool has_ingress_port(const struct endpoint *e)
{
	for (uint32_t i = 0; i < e->ports.count; i++)
		if (LIST_AT(&e->ports, struct port_config, i)->publish_mode == PUBLISH_INGRESS)
			return true;
	return false;
}

static bool has_any_worker(const struct state *state)
{
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e))
		if (((const struct node *)state_entry(e))->spec.role != ROLE_MANAGER)
			return true;
	return false;
}

static void warn_of_limited_networks(struct call *c, const struct service *service)
{
	const struct list *targets = &service->spec.task_template.networks;

	for (uint32_t i = 0; i < targets->count; i++) {
		const struct network *n = state_network(
			c->turn->state, LIST_AT(targets, struct network_target, i)->target);

		if (n && n->spec.attachable && confinement_limits(service, n))
			warnings_add(c,
				     "this deploy closes network %s to 'docker run' on unrelated "
				     "workers; 'attachable: true' keeps it open",
				     n->spec.name);
	}
}

/* Warns of the network access that an existing service loses when this deploy begins to enforce its
 * network restrictions (is_confined). */
static void warn_of_confining(struct call *c, const struct service *before,
			      const struct service *service)
{
	const struct state *state = c->turn->state;
	const struct strings hosts = confinement_sparing_hosts(state, c->turn->arena);

	if (service_has_ingress(before) &&
	    confinement_is_internal(state, service, &service->spec.task_template))
		warnings_add(c, "from this deploy on, it can no longer connect out of its internal "
				"networks");
	if (has_any_worker(state))
		warn_of_limited_networks(c, service);
	if (hosts.count && has_ingress_port(&service->endpoint))
		warnings_add(c,
			     "from this deploy on, the host's firewall can block its ports on "
			     "%.64s%s, because the engine does not manage the firewall there",
			     hosts.items[0],
			     hosts.count > 1 ?
				     arena_printf(c->turn->arena, " and %u more", hosts.count - 1) :
				     "");
}

static void confine_service(struct call *c, const struct service *stored, struct service *service)
{
	if (service->is_confined)
		return;
	if (stored && deploy_routes_is_only_scaled(&stored->spec, &service->spec))
		return;
	service->is_confined = 1;
	/* A batch has already released the stored service's ports, so use the state before the
	 * batch. */
	const struct service *before =
		state_service(c->before ? c->before : c->turn->state, service->meta.id);

	if (before)
		warn_of_confining(c, before, service);
}

static void confine_ipv6_clients(struct call *c, const struct service *stored,
				 struct service *service)
{
	const struct state *state = c->turn->state;

	if (service->obeys_ipv6_firewall || state_level(state) < CONFINEMENT_IPV6_LEVEL)
		return;
	if (stored && deploy_routes_is_only_scaled(&stored->spec, &service->spec))
		return;
	service->obeys_ipv6_firewall = 1;
	/* A batch has already released the stored service's ports, so use the state before the
	 * batch. */
	const struct service *before =
		state_service(c->before ? c->before : state, service->meta.id);

	if (before && has_ingress_port(&before->endpoint) &&
	    confinement_has_ipv6_network(state, before))
		warnings_add(c, "from this deploy on, the host's firewall filters its IPv6 clients "
				"wherever it would under Compose, as with Docker before 27: allow "
				"its ports there");
}

static void require_whole_backup(const struct state *state, const struct service *stored,
				 struct service *service)
{
	if (state_level(state) < COVERAGE_WHOLE_LEVEL)
		return;
	if (!stored || !deploy_routes_is_only_scaled(&stored->spec, &service->spec))
		service->needs_whole_backup = 1;
}

/* Until the operator chooses, services with Traefik routers join the ingress network, so that a
 * later choice needs no further deploy. */
static bool may_follow_traefik(const struct state *s)
{
	return routing_follows_traefik(s) || !routing_has_traefik_choice(&state_cluster(s)->spec);
}

int deploy_routes_of_service(struct call *c, const struct service *stored, struct service *service)
{
	const struct state *state = c->turn->state;
	int has_traefik = traefik_labels_has(&service->spec, "traefik.") ||
			  (stored && traefik_labels_has(&stored->spec, "traefik."));

	if (!stored)
		service->excused_ports = deploy_routes_excused_ports(c, NULL, &service->spec);
	confine_service(c, stored, service);
	confine_ipv6_clients(c, stored, service);
	require_whole_backup(state, stored, service);
	service->may_reverse_copies = settings_of_service(&service->spec).copy_every_ns != 0;
	int concerns_routers = has_traefik || labelled_runs_traefik(&service->spec);

	if ((!concerns_routers && !labelled_has_routes(&service->spec) &&
	     !service->endpoint.ports.count) ||
	    (stored && deploy_routes_is_only_scaled(&stored->spec, &service->spec)))
		return 0;
	if (has_traefik)
		service->has_new_nodes = 1;
	service->has_joined_labels |= labelled_needs_joining(&service->spec);
	service->has_near_auth = auth_server_is_near(c->turn->arena, state, &service->spec);
	if (has_traefik && find_routing_obstacle(state, &service->spec))
		service->has_traefik_routes = 0;
	else if (has_traefik && may_follow_traefik(state))
		service->has_traefik_routes = 1;
	const struct claims *all = claim_and_warn(c, service);

	return all ? guards_check_claims(c, all) : 0;
}

/* Returns -1 after replying with an error if the service publishes a port of these routes. */
static int refuse_held_port(struct call *c, const struct claims_ports *ports,
			    const struct service *holder)
{
	for (uint32_t i = 0; i < holder->endpoint.ports.count; i++) {
		const struct port_config *p =
			LIST_AT(&holder->endpoint.ports, struct port_config, i);

		if (!claims_has_port(ports, p))
			continue;
		fail(c, 409, "a route needs port %ju, which service %s publishes",
		     p->published_port, holder->spec.name);
		return -1;
	}
	return 0;
}

int deploy_routes_require_free(struct call *c, const struct draft *draft)
{
	const struct claims *all = warn_of_deploy(c, &draft->state, NULL);

	for (uint32_t i = 0; i < all->count; i++) {
		for (const struct claims_finding *f = all->items[i].findings; f; f = f->next) {
			if (!all->items[i].is_deployed || f->weight != CLAIMS_WARNING)
				continue;
			fail(c, 409, "a route is taken: %s", f->text);
			return -1;
		}
	}
	for (struct map_entry *e = state_first(&draft->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);
		const bool is_deployed = is_of_batch(c, &draft->state, s);

		if (refuse_held_port(c, is_deployed ? &all->ports : &all->deployed_ports, s) < 0)
			return -1;
	}
	return 0;
}

int deploy_routes_of_batch(struct call *c, struct draft *draft)
{
	const struct claims *all = warn_of_deploy(c, &draft->state, NULL);

	if (guards_check_claims(c, all) < 0)
		return -1;
	for (uint32_t i = 0; i < all->count; i++)
		if (all->items[i].is_deployed) {
			struct service s = *state_service(&draft->state, all->items[i].id);

			take_settled_claims(c, all, &s);
			draft_put(draft, OBJECT_SERVICE, &s);
		}
	return 0;
}
