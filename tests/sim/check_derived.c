/* Implements check_derived.h. */
#include "check_derived.h"
#include "applets/manager/api/volumes/placement.h"
#include "applets/manager/private.h"
#include "applets/manager/state/claims.h"
#include "applets/lib/model/settings.h"

static uint64_t work_bytes;

uint64_t check_derived_work_bytes(void)
{
	return work_bytes;
}

static bool are_equal_maps(const struct map *a, const struct map *b)
{
	for (const struct map_entry *e = map_first(a); e; e = map_next(e)) {
		if (map_get(b, e->key) != e->value)
			return false;
	}
	return a->count == b->count;
}

static void check_image_needs(struct host *host, const struct transfer_plan *plan)
{
	struct image_needs fresh = {};

	if (!plan->has_read)
		return;
	while (!image_needs_read(&fresh, &host->manager->state))
		;
	if (!are_equal_maps(&fresh.pushed, &plan->needs.pushed) ||
	    !are_equal_maps(&fresh.others, &plan->needs.others))
		sim_fail(host->sim, "%s has lost count of the needed images", host->name);
	image_needs_done(&fresh);
}

static bool are_equal_texts(const char *a, const char *b)
{
	return slice_equal(slice_of(a), slice_of(b));
}

static bool are_equal_claimants(const struct claimant *a, const struct claimant *b)
{
	const struct claims_finding *first = a->findings, *second = b->findings;

	while (first && second && are_equal_texts(first->text, second->text)) {
		first = first->next;
		second = second->next;
	}
	return !first && !second && are_equal_texts(a->id, b->id) &&
	       strings_equal(&a->asked, &b->asked) && strings_equal(&a->served, &b->served) &&
	       strings_equal(&a->routes.texts, &b->routes.texts) &&
	       strings_equal(&a->routes.notes, &b->routes.notes) &&
	       strings_equal(&a->routes.own_notes, &b->routes.own_notes) &&
	       strings_equal(&a->routes.inherited, &b->routes.inherited) &&
	       strings_equal(&a->inherited, &b->inherited) &&
	       strings_equal(&a->lacking, &b->lacking) &&
	       are_equal_texts(a->routes.refusal.text, b->routes.refusal.text) &&
	       are_equal_texts(a->routes.unguarded, b->routes.unguarded) &&
	       are_equal_texts(a->routes.shadowed, b->routes.shadowed) &&
	       are_equal_texts(a->routes.router_guard, b->routes.router_guard);
}

/* Checks that the leader's cache of routes gives the same claims on host names as a fresh
 * computation. The leader uses that cache whenever it updates the claims. */
static void check_claims(struct host *host, const struct route_records *routes)
{
	const struct state *s = &host->manager->state;
	struct arena a;

	if (host->manager->config->is_safe_mode)
		return;
	arena_init(&a);
	const struct claims *kept = route_records_claims(routes, &a, s);
	const struct claims *fresh = route_records_claims(nullptr, &a, s);
	bool is_equal = fresh->count == kept->count;

	for (uint32_t i = 0; i < fresh->count && is_equal; i++)
		is_equal = are_equal_claimants(&fresh->items[i], &kept->items[i]);
	if (!is_equal)
		sim_fail(host->sim, "%s has outdated claims of routes", host->name);
	arena_done(&a);
}

/* Compares the index `definers` with a full scan. check_claims cannot, because it uses the index on
 * both sides. */
static void check_definers(struct host *host)
{
	const struct state *s = &host->manager->state;
	struct state unindexed = *s;
	struct arena a;

	unindexed.definers = s->routed;
	arena_init(&a);
	if (!routing_is_same(routing_shared(&a, s, nullptr),
			     routing_shared(&a, &unindexed, nullptr)))
		sim_fail(host->sim, "%s overlooks a service that defines middlewares", host->name);
	arena_done(&a);
}

/* Returns true if the cached settings equal a fresh parse. Comparing bytes is safe: both parses
 * begin with zeroed memory, and their strings point into the same labels. */
static bool is_freshly_parsed(const struct parsed_settings *kept,
			      const struct parsed_settings *fresh)
{
	/* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison,cert-exp42-c,cert-flp37-c) */
	return kept && memcmp(&kept->values, &fresh->values, sizeof(kept->values)) == 0 &&
	       kept->labels.items == fresh->labels.items &&
	       kept->labels.count == fresh->labels.count;
}

static bool has_parsed_settings(struct arena *a, const struct service_spec *kept)
{
	const struct container_spec *kept_container = kept->task_template.container_spec;
	struct container_spec container =
		kept_container ? *kept_container : (struct container_spec){};
	struct service_spec fresh = { .labels = kept->labels,
				      .task_template.container_spec = &container };

	settings_parse_service(a, &fresh);
	return is_freshly_parsed(kept->parsed, fresh.parsed) &&
	       (!kept_container || is_freshly_parsed(kept_container->parsed, container.parsed));
}

static bool has_parsed_swarm(struct arena *a, const struct cluster_spec *kept)
{
	struct cluster_spec fresh = { .labels = kept->labels };

	settings_parse_swarm(a, &fresh);
	return is_freshly_parsed(kept->parsed, fresh.parsed);
}

static void check_settings(struct host *host)
{
	const struct cluster *cluster = state_cluster(&host->manager->state);
	struct arena a;

	arena_init(&a);
	if (cluster && !has_parsed_swarm(&a, &cluster->spec))
		sim_fail(host->sim, "%s has not parsed the swarm's present settings", host->name);
	for (struct map_entry *e = state_first(&host->manager->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);

		if (!has_parsed_settings(&a, &s->spec))
			sim_fail(host->sim, "%s has not parsed the present settings of %s",
				 host->name, s->spec.name);
		arena_reset(&a);
	}
	arena_done(&a);
}

static bool are_equal_reports(const struct affinity_report *a, const struct affinity_report *b)
{
	return are_equal_texts(a->home_id, b->home_id) &&
	       are_equal_texts(a->home_reason, b->home_reason) &&
	       are_equal_texts(a->runs_on, b->runs_on) && are_equal_texts(a->hold, b->hold) &&
	       are_equal_texts(a->needed_id, b->needed_id) && a->is_away == b->is_away &&
	       a->has_neighbours == b->has_neighbours;
}

/* Compares the API's cached placement view with a fresh one. Each fresh answer requires analysing a
 * whole project, so only a few services are checked. */
static void check_kept_view(struct host *host)
{
	const struct kept_view *kept = &host->manager->api.placement;
	const struct state *s = &host->manager->state;
	const struct map_entry *e = state_first(s, OBJECT_SERVICE);
	struct affinity_report of_kept = {}, of_fresh = {};
	struct arena a = {};

	if (!e || state_is_large(s) || !kept->view || kept->applied != s->applied)
		return;
	struct pass fresh = { s, .arena = &a, .wall_ns = kept->view->wall_ns };

	if (affinity_report(kept->view, state_entry(e), &of_kept) !=
		    affinity_report(&fresh, state_entry(e), &of_fresh) ||
	    !are_equal_reports(&of_kept, &of_fresh))
		sim_fail(host->sim, "%s has an outdated view of the projects", host->name);
	arena_done(&a);
}

void check_derived_step(struct host *host, bool has_committed)
{
	struct manager *m = host->manager;

	work_bytes += m->scratch.used + m->api.placement.freed_bytes;
	m->api.placement.freed_bytes = 0;
	check_kept_view(host);
	if (!m->lead || !has_committed)
		return;
	check_image_needs(host, &m->lead->assignments.transfers);
	check_claims(host, &m->lead->assignments.netmap.routes);
	check_definers(host);
	check_settings(host);
}
