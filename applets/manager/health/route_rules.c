/* Implements route_rules.h. */
#include "applets/manager/health/route_rules.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/api/services/route_faults.h"
#include "applets/manager/health/error_rule.h"
#include "applets/manager/network/allocate.h"
#include "applets/manager/state/error_pages.h"
#include "applets/lib/routes/defaults.h"
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/traefik/labels.h"
#include "applets/manager/health/clear_text.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/version.h"

/* Returns the next step for a missing or bad secret. lb creates the secrets of automatic
 * certificates itself. */
static const char *advise_on_secret(const struct state *state, struct lb_route *route,
				    const char *name)
{
	if (slice_has_prefix(slice_of(name), "acme-"))
		return "If that lasts, see 'swarmbox logs' on the managers";
	return arena_printf(&route->arena, "Run 'swarmbox secret %s %s FILE'",
			    state_find_name(state, OBJECT_SECRET, name) ? "rotate" : "create",
			    name);
}

/* Sets `why` if the route lacks a secret. */
static void find_route_problem(const struct state *state, struct lb_route *route,
			       struct errmsg *why)
{
	struct strings spare = route_certificates_spare_secrets(state, route);
	const struct labels lacking = route_faults_of_secrets(&route->arena, state, route, 0);

	for (uint32_t i = 0; i < lacking.count && !why->text[0]; i++)
		if (!strings_have(&spare, lacking.items[i].key) ||
		    state_find_name(state, OBJECT_SECRET, lacking.items[i].key))
			errmsg_set(why, 0, "%s. %s", lacking.items[i].value,
				   advise_on_secret(state, route, lacking.items[i].key));
}

static const char *find_page_fault(const struct volume_rules *r, const struct lb_route *route)
{
	const struct state *state = r->api_context->state;
	const char *name = route->error_page;

	if (!name && route->set.mode.value == LB_HTTP)
		name = error_pages_default(r->api_context->arena, &state_cluster(state)->spec);
	return error_pages_find_fault(r->api_context->arena, state, name);
}

/* Reports the nodes on which the service's tasks occupy a port that routes need. */
static void judge_held_port(const struct volume_rules *r, const struct service *s,
			    const struct port_config *p, const struct claims *all)
{
	const struct state *state = r->api_context->state;
	struct strings nodes = { 0 };
	struct state_tasks it;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it))
		if (claims_is_holding(t) && state_node(state, t->node_id) &&
		    !strings_have(&nodes, t->node_id))
			nodes = strings_with(r->api_context->arena, &nodes, t->node_id);
	for (uint32_t i = 0; nodes.count && i < all->count; i++)
		if (claims_has_port(&all->items[i].ports, p))
			*r->also = strings_with(r->api_context->arena, r->also, all->items[i].id);
	if (nodes.count)
		r->found(r->context,
			 nodes.count < state->objects[OBJECT_NODE].count ? SEVERITY_NOTICE :
									   SEVERITY_WARNING,
			 RULE_ROUTE_PORT,
			 arena_printf(
				 r->api_context->arena,
				 "service %s publishes port %ju on %s%s, so routes on that port do "
				 "not work there. Publish another port",
				 s->spec.name, p->published_port,
				 monitor_node_name(state_node(state, nodes.items[0])),
				 nodes.count > 1 ? " and other nodes" : ""));
}

/* Reports the access restrictions that a service deployed by 0.8 lacks until its next deploy. */
static void judge_inheritance(const struct volume_rules *r, const struct service *s,
			      const struct claimant *by)
{
	struct arena *a = r->api_context->arena;
	const char *empty = inherited_guards_find_empty(a, &s->spec);
	const bool is_held = state_level(r->api_context->state) < LABELLED_INHERITANCE_LEVEL;

	if (by->lacking.count)
		r->found(r->context, SEVERITY_WARNING, RULE_GUARD,
			 arena_printf(a, "service %s: %s: %s", s->spec.name, by->lacking.items[0],
				      is_held ? "repeat that in its labels" :
						"deploy the service again to inherit that, or "
						"set the label to \"off\""));
	/* Below LABELLED_INHERITANCE_LEVEL, an empty label value is the only way to drop an access
	 * restriction, so it is not reported. */
	if (empty && !is_held)
		r->found(r->context, SEVERITY_NOTICE, RULE_GUARD,
			 arena_printf(a, "service %s: %s", s->spec.name, empty));
}

/* Reports the problems of the service's routes. shared is NULL while lb ignores Traefik's
 * labels. */
static void judge_routes(const struct volume_rules *r, const struct service *s,
			 const struct claimant *by, const struct traefik_shared *shared)
{
	struct errmsg why = shared ? by->routes.refusal : (struct errmsg){ "" };
	struct arena *a = r->api_context->arena;
	const char *page_fault = NULL;
	struct lb_route *route;

	for (uint32_t i = 0;
	     i < by->served.count && claims_parse_route(by, by->served.items[i], &route) == 0;
	     i++) {
		find_route_problem(r->api_context->state, route, &why);
		page_fault = page_fault ? page_fault : find_page_fault(r, route);
		route_free(route);
	}
	if (page_fault)
		r->found(r->context, SEVERITY_WARNING, RULE_ROUTE,
			 arena_printf(a, "service %s: %s", s->spec.name, page_fault));
	for (uint32_t i = 0; i < by->ports.count; i++) {
		const char *taken =
			route_faults_of_port(a, r->api_context->state, by->ports.items[i], 0);

		if (taken)
			errmsg_set(&why, 0, "%s. Give one of them another port", taken);
	}
	if (why.text[0])
		r->found(r->context, SEVERITY_WARNING, RULE_ROUTE,
			 arena_printf(a, "a route of service %s does not work: %s", s->spec.name,
				      why.text));
	for (const struct claims_finding *f = by->findings; f; f = f->next)
		if (f->weight != CLAIMS_NOTE)
			r->found(r->context,
				 f->weight == CLAIMS_NOTICE ? SEVERITY_NOTICE : SEVERITY_WARNING,
				 RULE_ROUTE_HOST, f->text);
	const char *idle = labelled_find_idle_guard(a, &s->spec, shared, &by->routes);

	/* A service without routes may define middlewares for services that are deployed later, so
	 * an unused access rule is only a notice there. */
	if (idle)
		r->found(r->context,
			 by->routes.texts.count || by->routes.unguarded ? SEVERITY_WARNING :
									  SEVERITY_NOTICE,
			 RULE_GUARD, arena_printf(a, "service %s: %s", s->spec.name, idle));
	judge_inheritance(r, s, by);
}

/* ---- Traefik's provider `docker`, which sees only the containers of its own host ---- */

/* Returns true if an argument of the service begins with `option`, or an environment variable with
 * `variable`. Ignores case. */
static bool has_traefik_setting(const struct service *s, const char *option, const char *variable)
{
	const struct container_spec *c = s->spec.task_template.container_spec;
	const struct strings *lists[] = { &c->command, &c->args, &c->env };

	for (size_t i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		const char *start = lists[i] == &c->env ? variable : option;

		for (uint32_t k = 0; k < lists[i]->count; k++)
			if (strlen(lists[i]->items[k]) >= strlen(start) &&
			    slice_same_nocase(lists[i]->items[k], start, strlen(start)))
				return true;
	}
	return false;
}

/* Returns true if Traefik may use its provider `docker`. If its arguments and variables name no
 * provider, they must be in a file that we cannot see. */
static bool may_read_containers(const struct service *traefik)
{
	return has_traefik_setting(traefik, "--providers.docker", "TRAEFIK_PROVIDERS_DOCKER") ||
	       !has_traefik_setting(traefik, "--providers.", "TRAEFIK_PROVIDERS_");
}

/* Returns true if only the service's containers have Traefik labels. Traefik's provider `swarm`
 * would read the service's own labels instead. */
static bool has_container_routers(const struct service *s)
{
	const struct service_spec inner = { .task_template = s->spec.task_template };
	const struct service_spec outer = { .labels = s->spec.labels };
	const struct container_spec *c = inner.task_template.container_spec;
	const char *enabled = c ? labels_get(&c->labels, "traefik.enable") : NULL;

	return traefik_labels_has(&inner, "traefik.") && !traefik_labels_has(&outer, "traefik.") &&
	       (!enabled || traefik_labels_bool(enabled) == 1);
}

/* Returns a node that runs a task of s but no task of `without`, or NULL. `without` may be NULL. */
static const struct node *find_node_of(const struct state *state, const struct service *s,
				       const struct service *without)
{
	struct state_tasks it, beside;

	for (const struct task *t = state_service_tasks(state, s->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!task_is_active(t) || !task_occupies_node(t) || in_place_is_at_rest(t))
			continue;
		const struct task *o =
			without ? state_service_tasks(state, without->meta.id, &beside) : NULL;

		while (o && !(task_is_active(o) && slice_is(slice_of(o->node_id), t->node_id)))
			o = state_tasks_next(&beside);
		if (!o)
			return state_node(state, t->node_id);
	}
	return NULL;
}

/* Warns if Traefik cannot see the service's containers. `traefiks` holds the ids of the Traefik
 * services. It is enough that one of them runs only on hosts that also run the service. */
static void judge_unseen_service(const struct volume_rules *r, const struct service *s,
				 const struct strings *traefiks)
{
	const struct state *state = r->api_context->state;
	const struct service *blind = NULL;

	if (!traefiks->count || !has_container_routers(s) || !find_node_of(state, s, NULL))
		return;
	for (uint32_t i = 0; i < traefiks->count; i++) {
		const struct service *traefik = state_service(state, traefiks->items[i]);

		if (!may_read_containers(traefik) || !find_node_of(state, traefik, NULL))
			continue;
		if (!find_node_of(state, traefik, s))
			return;
		blind = traefik;
	}
	if (!blind)
		return;
	const char *host = monitor_node_name(find_node_of(state, blind, s));

	r->found(
		r->context, SEVERITY_WARNING, RULE_TRAEFIK_HOST,
		arena_printf(r->api_context->arena,
			     "Traefik (%s) sees only the containers of %s, and %s runs on %s: "
			     "give both services deploy.placement.constraints: [node.hostname==%s]",
			     blind->spec.name, host, s->spec.name,
			     monitor_node_name(find_node_of(state, s, NULL)), host));
}

struct strings route_rules_list_traefiks(struct arena *a, const struct state *state)
{
	struct strings ids = { 0 };

	for (struct map_entry *e = state_first(state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (labelled_runs_traefik(&s->spec))
			ids = strings_with(a, &ids, s->meta.id);
	}
	return ids;
}

/* ---- the swarm ---- */

static void judge_clear_text(struct call *c, const struct volume_rules *r)
{
	const struct clear_text found = clear_text_find(c->turn->arena, c->turn->state);

	if (!found.is_sent)
		return;
	*r->also = found.service_ids;
	r->found(r->context, SEVERITY_WARNING, RULE_CLEAR_TEXT, CLEAR_TEXT_WARNING);
}

static void judge_route_errors(struct call *c, const struct volume_rules *r, const char **object)
{
	const struct list found = error_rule_find(c, &c->api->monitor->failing);

	for (uint32_t i = 0; i < found.count; i++) {
		const struct error_finding *f = LIST_AT(&found, struct error_finding, i);

		*object = f->service_id;
		r->found(r->context, f->is_late ? SEVERITY_WARNING : SEVERITY_NOTICE,
			 RULE_ROUTE_ERRORS, f->text);
	}
}

void route_rules_judge_service(struct call *c, const struct volume_rules *r,
			       const struct service *s, const struct strings *traefiks)
{
	const struct state *state = c->turn->state;
	const struct claims *all = deploy_routes_claims(c);
	const struct port_config *p = s->endpoint.ports.items;
	const char *advice =
		traefiks->count ? NULL : routing_advise_following(c->turn->arena, state, &s->spec);

	judge_routes(r, s, claims_find(all, s->meta.id),
		     routing_follows_traefik(state) ? deploy_routes_shared(c) : NULL);
	judge_unseen_service(r, s, traefiks);
	for (uint32_t i = 0; i < s->endpoint.ports.count; i++)
		if (p[i].publish_mode == PUBLISH_HOST && claims_has_port(&all->ports, &p[i]))
			judge_held_port(r, s, &p[i], all);
	if (advice)
		r->found(r->context, SEVERITY_NOTICE, RULE_TRAEFIK, advice);
}

void route_rules_judge_swarm(struct call *c, const struct volume_rules *r, const char **object)
{
	judge_route_errors(c, r, object);
	*object = state_cluster(c->turn->state)->meta.id;
	judge_clear_text(c, r);
}
