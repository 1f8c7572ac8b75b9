/* Implements guards.h. */
#include "applets/manager/api/services/guards.h"
#include "applets/lib/model/level.h"
#include "applets/lib/routes/inherited_guards.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/service_labels.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/api/services/deploy_routes.h"
#include "applets/manager/state/claims.h"
#include "http/url.h"

/* Returns true if the request is `offsite restore` creating a service. Only that command sends both
 * the parameters `started` and `registryAuth` even if they are empty. */
static bool restores_service(const struct call *c)
{
	struct slice query = c->query, name, value;
	bool has_started = false, has_login = false;

	while (http_query_next(&query, c->turn->arena, &name, &value) > 0) {
		has_started |= slice_is(name, "started");
		has_login |= slice_is(name, "registryAuth");
	}
	return !c->ref && has_started && has_login;
}

/* Returns true if the request is a stack's rollback or a restore: no rule about routes stops it. */
static bool is_way_back(const struct call *c)
{
	return c->turn->rollback || restores_service(c);
}

/* Returns true if the spec's labels use Traefik middlewares. Its routers cannot be checked alone
 * then: they depend on other services, which the same deploy may still change. */
static bool names_middlewares(const struct service_spec *spec)
{
	for (uint32_t i = 0; service_labels_at(spec, i); i++)
		if (labelled_key_ends(service_labels_at(spec, i)->key, ".middlewares"))
			return true;
	return false;
}

/* Returns why an access rule of the spec does not apply to the spec's routes, or NULL. */
static const char *find_void_guard(struct arena *a, const struct service_spec *spec)
{
	if (!labelled_has_routes(spec) || names_middlewares(spec))
		return NULL;
	const struct labelled routes = labelled_expected(a, spec);

	return routes.texts.count ? routes.unguarded : NULL;
}

/* Returns true if the swarm's level lets routes inherit access rules. Below that level, a manager
 * of version 0.8 may become the leader again, and would serve such routes unprotected. */
static bool may_inherit_guards(const struct call *c)
{
	return state_level(c->turn->state) >= LABELLED_INHERITANCE_LEVEL;
}

static int refuse_below_level(struct call *c, const char *what)
{
	const struct level_need need = { LABELLED_INHERITANCE_LEVEL, what };

	fail(c, 400, FAILED_PRECONDITION "%s", level_rise_refusal(c->turn, &need));
	return -1;
}

static bool is_only_scaled_or_restarted(const struct service_spec *before,
					const struct service_spec *after)
{
	struct service_spec same = *after;

	same.mode = before->mode;
	same.task_template.force_update = before->task_template.force_update;
	return model_equal(&service_spec_table, before, &same) &&
	       !model_equal(&service_spec_table, before, after);
}

/* Returns true if the stored service already has the label l and may keep it unchecked: the request
 * only scales or restarts the service, or the swarm's level is too low for inherited access
 * rules. */
static bool keeps_stored_label(const struct call *c, const struct service *stored,
			       const struct service_spec *spec, const struct label *l)
{
	if (!stored || (may_inherit_guards(c) && !is_only_scaled_or_restarted(&stored->spec, spec)))
		return false;
	for (uint32_t i = 0; service_labels_at(&stored->spec, i); i++) {
		const struct label *old = service_labels_at(&stored->spec, i);

		if (strcmp(old->key, l->key) == 0 && strcmp(old->value, l->value) == 0)
			return true;
	}
	return false;
}

static int check_label_values(struct call *c, const struct service *stored,
			      const struct service_spec *spec)
{
	struct arena *a = c->turn->arena;

	for (uint32_t i = 0; service_labels_at(spec, i); i++) {
		const struct label *l = service_labels_at(spec, i);
		const bool is_empty = inherited_guards_is_empty(l);
		const bool is_too_new = !may_inherit_guards(c) && inherited_guards_is_drop(l, true);

		if ((!is_empty && !is_too_new) || keeps_stored_label(c, stored, spec, l))
			continue;
		if (!is_empty)
			return refuse_below_level(c, arena_printf(a, "label %.120s=off", l->key));
		fail(c, 400, INVALID_ARGUMENT "%s", inherited_guards_explain_empty(a, l));
		return -1;
	}
	return 0;
}

int guards_check(struct call *c, const struct service *stored, const struct service_spec *spec)
{
	if (is_way_back(c))
		return 0;
	if (check_label_values(c, stored, spec) < 0)
		return -1;
	if (stored && model_equal(&service_spec_table, &stored->spec, spec))
		return 0;
	const char *why = find_void_guard(c->turn->arena, spec);

	if (!why)
		return 0;
	if (stored && slice_is(slice_of(find_void_guard(c->turn->arena, &stored->spec)), why))
		return 0;
	fail(c, 400, INVALID_ARGUMENT "service %s would lack an access rule: %s", spec->name, why);
	return -1;
}

static int refuse_lacking_route(struct call *c, const struct claimant *by, const char *lacking)
{
	if (!may_inherit_guards(c))
		return refuse_below_level(
			c, arena_printf(c->turn->arena,
					"%s: repeat that in its labels, as inheriting", lacking));
	fail(c, 400,
	     FAILED_PRECONDITION "%s: a route inherits that from its service's next deploy, so "
				 "first run 'swarmbox service update %s'",
	     lacking, by->service->spec.name);
	return -1;
}

static bool has_tls13_route(const struct strings *texts)
{
	bool has_one = false;

	for (uint32_t i = 0; i < texts->count && !has_one; i++) {
		struct lb_route *route = nullptr;

		if (strstr(texts->items[i], "require-tls13=") &&
		    route_parse(texts->items[i], &route, nullptr) == 0)
			has_one = route->set.require_tls13 == OPTION_YES;
		route_free(route);
	}
	return has_one;
}

static int check_tls13_routes(struct call *c, const struct claimant *by)
{
	const struct state *state = c->turn->state;
	bool has_openssl = false;

	if (!by->is_deployed || !has_tls13_route(&by->served))
		return 0;
	if (!may_inherit_guards(c))
		return refuse_below_level(c, "a route that requires TLS 1.3");
	for (struct map_entry *e = state_first(state, OBJECT_NODE); e; e = map_next(e)) {
		const struct node *n = state_entry(e);

		has_openssl |= n->description.has_openssl != 0;
		if (node_level(n) != LEVEL_OLDEST)
			continue;
		fail(c, 400,
		     FAILED_PRECONDITION "service %s has a route that requires TLS 1.3, which node "
					 "%s is too old to enforce: upgrade that node first",
		     by->service->spec.name, n->description.hostname);
		return -1;
	}
	if (has_openssl)
		return 0;
	fail(c, 400,
	     FAILED_PRECONDITION "service %s has a route that requires TLS 1.3, and all nodes run "
				 "the small build, which lacks it: first run 'swarmbox upgrade "
				 "--build openssl FILE'",
	     by->service->spec.name);
	return -1;
}

int guards_check_claims(struct call *c, const struct claims *after)
{
	for (uint32_t i = 0; i < after->count && !is_way_back(c); i++) {
		const struct claimant *by = &after->items[i];

		if (check_tls13_routes(c, by) < 0)
			return -1;
		for (uint32_t k = 0; k < by->lacking.count; k++)
			if (!strings_have(&claims_find(deploy_routes_claims(c), by->id)->lacking,
					  by->lacking.items[k]))
				return refuse_lacking_route(c, by, by->lacking.items[k]);
	}
	return 0;
}
