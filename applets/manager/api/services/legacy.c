/* Implements legacy.h. */
#include "applets/manager/api/services/legacy.h"
#include "applets/manager/api/services/guards.h"
#include "applets/manager/api/level_rise.h"
#include "applets/manager/state/routing.h"
#include "applets/lib/routes/traefik/labels.h"

/* Returns what the spec needs the next level for, or NULL. A route that has run without its
 * owner's guards may go on, so that a held swarm can deploy its services. */
static const char *find_new_inheritance(struct arena *a, const struct service *stored,
					const struct service_spec *spec)
{
	const struct labelled wanted = labelled_expected(a, spec);
	struct labelled had = { 0 };

	if (labelled_has_drops(a, spec))
		return "a route's empty label";
	if (stored)
		had = labelled_expected(a, &stored->spec);
	for (uint32_t i = 0; i < wanted.inherited.count; i++)
		if (!strings_have(&had.inherited, wanted.inherited.items[i]))
			return arena_printf(a, "%s: repeat that in its labels, as inheriting",
					    wanted.inherited.items[i]);
	return NULL;
}

int legacy_check_routes(struct call *c, const struct service *stored,
			const struct service_spec *spec)
{
	const struct state *state = c->turn->state;

	if (state_level(state) > LEVEL_OLDEST || !labelled_has_routes(spec))
		return 0;
	if (guards_is_way_back(c))
		return 0;
	if (traefik_labels_need_ingress(spec) &&
	    !routing_has_traefik_choice(&state_cluster(state)->spec)) {
		fail(c, 400,
		     FAILED_PRECONDITION
		     "service %s has Traefik's labels, which 0.7 would serve in "
		     "this swarm of level 6: first run 'swarmbox swarm update "
		     "--traefik-labels follow', or 'ignore' for your own Traefik",
		     spec->name);
		return -1;
	}
	const struct level_need need = { LEVEL_OLDEST + 1,
					 find_new_inheritance(c->turn->arena, stored, spec) };

	if (!need.what)
		return 0;
	fail(c, 400, FAILED_PRECONDITION "%s", level_rise_refusal(c->turn, &need));
	return -1;
}
