/* Implements guards.h. */
#include "applets/manager/api/services/guards.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/service_labels.h"
#include "http/url.h"

/* Only `offsite restore` sends both of these parameters even if they are empty. */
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

/* Then its routers depend on other services, which the same deploy may still change. */
static bool names_middlewares(const struct service_spec *spec)
{
	for (uint32_t i = 0; service_labels_at(spec, i); i++)
		if (labelled_key_ends(service_labels_at(spec, i)->key, ".middlewares"))
			return true;
	return false;
}

/* Returns why a guard of the spec does not apply to the routes that it has, or NULL. */
static const char *find_void_guard(struct arena *a, const struct service_spec *spec)
{
	if (!labelled_has_routes(spec) || names_middlewares(spec))
		return NULL;
	const struct labelled routes = labelled_expected(a, spec);

	return routes.texts.count ? routes.unguarded : NULL;
}

int guards_check(struct call *c, const struct service *stored, const struct service_spec *spec)
{
	if (stored && model_equal(&service_spec_table, &stored->spec, spec))
		return 0;
	const char *why = find_void_guard(c->turn->arena, spec);

	if (!why || is_way_back(c))
		return 0;
	if (stored && slice_is(slice_of(find_void_guard(c->turn->arena, &stored->spec)), why))
		return 0;
	fail(c, 400, INVALID_ARGUMENT "service %s would lack a guard: %s", spec->name, why);
	return -1;
}
