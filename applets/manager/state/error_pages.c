/* Implements error_pages.h. */
#include "applets/manager/state/error_pages.h"
#include "applets/lib/model/payload.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/routes/defaults.h"

const char *error_pages_default(struct arena *a, const struct cluster_spec *swarm)
{
	const char *text = nullptr;
	const char *name = nullptr;
	struct lb_route *route = nullptr;

	if (defaults_parse(a, settings_of_swarm(swarm).route_defaults, &text, nullptr) < 0 || !text)
		return nullptr;
	if (route_parse(text, &route, nullptr) == 0 && route->set.error_page)
		name = arena_str(a, slice_of(route->set.error_page));
	route_free(route);
	return name;
}

const char *error_pages_data(const struct state *s, const char *name)
{
	const struct payload *p = state_find_name(s, OBJECT_CONFIG, name);

	if (!p)
		return nullptr;
	const size_t digits = strcspn(p->spec.data, "=");

	return digits * 3 / 4 <= ROUTE_PAGE_MAX ? p->spec.data : nullptr;
}

const char *error_pages_find_fault(struct arena *a, const struct state *s, const char *name)
{
	if (!name || error_pages_data(s, name))
		return nullptr;
	if (state_find_name(s, OBJECT_CONFIG, name))
		return arena_printf(a, "the error page %.80s has more than %d KiB: shorten it",
				    name, ROUTE_PAGE_MAX >> 10);
	return arena_printf(a,
			    "the error page %.80s is not a config: create it, or use its full name "
			    "from 'swarmbox config ls'",
			    name);
}
