/* Implements check_derived.h. */
#include "check_derived.h"
#include "applets/manager/private.h"
#include "applets/manager/state/claims.h"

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
	image_needs_read(&fresh, &host->manager->state);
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
	       strings_equal(&a->served, &b->served) &&
	       strings_equal(&a->routes.texts, &b->routes.texts) &&
	       are_equal_texts(a->routes.refusal.text, b->routes.refusal.text) &&
	       are_equal_texts(a->routes.unguarded, b->routes.unguarded) &&
	       are_equal_texts(a->routes.shadowed, b->routes.shadowed) &&
	       are_equal_texts(a->routes.router_guard, b->routes.router_guard);
}

/* kept may be NULL. */
static void check_claims(struct host *host, const struct claims *kept)
{
	const struct state *s = &host->manager->state;
	struct arena a;

	if (!kept)
		return;
	arena_init(&a);
	const struct claims *fresh = claims_settle(&a, s, routing_shared(&a, s, nullptr), nullptr);
	bool is_equal = fresh->count == kept->count;

	for (uint32_t i = 0; i < fresh->count && is_equal; i++)
		is_equal = are_equal_claimants(&fresh->items[i], &kept->items[i]);
	if (!is_equal)
		sim_fail(host->sim, "%s has outdated claims of routes", host->name);
	arena_done(&a);
}

void check_derived_step(struct host *host, bool has_committed)
{
	const struct leadership *lead = host->manager->lead;

	work_bytes += host->manager->scratch.used;
	if (!lead || !has_committed)
		return;
	check_image_needs(host, &lead->assignments.transfers);
	check_claims(host, route_records_claims(&lead->assignments.netmap.routes));
}
