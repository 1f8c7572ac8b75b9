/* Implements claims_inheritance.h. */
#include "applets/manager/state/claims_inheritance.h"
#include "applets/lib/model/volume.h"
#include "applets/lib/routes/restrictions.h"
#include "http/parse.h"

/* A parsed route that may be rewritten, and the service that receives the findings about it. */
struct route_place {
	struct claimant *by;
	struct lb_route **route;
};

static struct inheritance_route describe_claimed_route(const struct claimant *by, uint32_t i,
						       enum inheritance_scope scope)
{
	const char *stack = labels_get(&by->service->spec.labels, VOLUME_STACK_LABEL);
	const bool has_written = scope == INHERITANCE_IN_STACK && i < by->routes.written.count;

	return (struct inheritance_route){
		.service = by->id,
		.stack = stack ? stack : "",
		.present = by->parsed[i],
		.written = has_written ? by->routes.written.items[i] : nullptr,
		.dropped = labels_get(&by->routes.dropped, by->parsed[i]->set.name),
		.is_first = strcmp(by->service->spec.name, by->parsed[i]->set.name) == 0,
		.may_inherit = by->service->inherits_guards,
	};
}

static const char *prefix_with_service(struct arena *a, const struct claimant *by, const char *text)
{
	return arena_printf(a, "service %s: %s", by->service->spec.name, text);
}

static void add_inheritance_finding(struct arena *a, struct claimant *by, enum claims_weight weight,
				    const char *text)
{
	struct claims_finding *f = arena_new(a, sizeof(*f));

	*f = (struct claims_finding){ weight, text, by->is_deployed, by->findings };
	by->findings = f;
}

/* Adds a finding for each restriction of another stack that the route tries to drop. */
static void name_undroppable(struct arena *a, struct claimant *by, const struct lb_route *route,
			     const char *dropped)
{
	for (const struct restriction *r = restrictions_table; dropped && r->name; r++) {
		if (!http_list_has(slice_of(dropped), r->name) ||
		    !restrictions_is_set(r, &route->set))
			continue;
		const char *text = arena_printf(a,
						"route %s keeps %s, as \"off\" drops only a "
						"restriction of its own stack",
						route->set.name, r->name);

		add_inheritance_finding(a, by, CLAIMS_NOTE, prefix_with_service(a, by, text));
	}
}

static void take_sentences(struct arena *a, struct claimant *by, const struct inheritance_route *r,
			   enum inheritance_scope scope)
{
	const char *advice = scope == INHERITANCE_IN_STACK ? LABELLED_HOW_TO_DROP : "";

	for (uint32_t i = 0; i < r->inherited.count; i++)
		by->inherited = strings_with(
			a, &by->inherited,
			prefix_with_service(
				a, by, arena_printf(a, "%s%s", r->inherited.items[i], advice)));
	for (uint32_t i = 0; i < r->lacking.count; i++)
		by->lacking = strings_with(a, &by->lacking, r->lacking.items[i]);
	if (!r->closed)
		return;
	const char *text = prefix_with_service(a, by, r->closed);

	by->inherited = strings_with(a, &by->inherited, text);
	add_inheritance_finding(a, by, CLAIMS_WARNING, text);
}

static void take_rewritten_route(struct lb_route **route, const struct inheritance_route *r)
{
	if (!r->is_rewritten || (r->text && strcmp(r->text, (*route)->text) == 0))
		return;
	route_free(*route);
	if (!r->text || route_parse(r->text, route, nullptr) < 0)
		*route = nullptr;
}

void claims_inheritance_apply(struct arena *a, struct claims *all, enum inheritance_scope scope,
			      bool are_routers_left)
{
	size_t most = 1;
	uint32_t count = 0;

	if (all->count < 2)
		return;
	for (uint32_t i = 0; i < all->count; i++)
		most += all->items[i].routes.texts.count;
	struct inheritance_route *routes = arena_array(a, most, sizeof(*routes));
	struct route_place *places = arena_array(a, most, sizeof(*places));

	for (struct claimant *by = all->items; by < all->items + all->count; by++)
		for (uint32_t i = 0; i < by->routes.texts.count; i++) {
			if (!by->parsed[i] || (are_routers_left && by->parsed[i]->is_router))
				continue;
			routes[count] = describe_claimed_route(by, i, scope);
			places[count++] = (struct route_place){ by, &by->parsed[i] };
		}
	inheritance_settle(a, scope, routes, count);
	for (uint32_t i = 0; i < count; i++) {
		struct lb_route **route = places[i].route;
		const bool has_other_stacks_settings =
			(*route)->guest_rank || routes[i].inherited.count;

		take_sentences(a, places[i].by, &routes[i], scope);
		take_rewritten_route(route, &routes[i]);
		if (scope == INHERITANCE_BETWEEN_STACKS && *route && has_other_stacks_settings)
			name_undroppable(a, places[i].by, *route, routes[i].dropped);
	}
}
