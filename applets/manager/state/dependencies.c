/* Implements dependencies.h. */
#include "applets/manager/state/dependencies.h"

enum { DEPENDENCIES_MAX = 64 }; /* beyond this number, only the nearest dependencies are kept */

static void add_dependencies(const struct service *service, struct arena *a, struct strings *all)
{
	for (uint32_t i = 0; i < service->start_after.count && all->count < DEPENDENCIES_MAX; i++) {
		const char *entry = service->start_after.items[i];

		if (strings_have(&service->start_only, entry))
			entry = arena_printf(a, "%s:started", entry);
		if (!strings_have(all, entry))
			*all = strings_with(a, all, entry);
	}
}

struct strings dependencies_of_task(const struct state *s, const struct service *service,
				    const struct task *t, struct arena *a)
{
	struct strings all = { 0 };

	if (t->may_restart_alone)
		add_dependencies(service, a, &all);
	for (uint32_t i = 0; i < all.count; i++) {
		struct slice entry = slice_of(all.items[i]);
		const struct service *other =
			state_find_name(s, OBJECT_SERVICE, arena_str(a, slice_cut(&entry, ':')));

		if (other)
			add_dependencies(other, a, &all);
	}
	return all;
}

uint16_t dependencies_digest(const struct task *t)
{
	uint32_t hash = t->dependencies.count;

	for (uint32_t i = 0; i < t->dependencies.count; i++) {
		for (const char *at = t->dependencies.items[i]; *at; at++)
			hash = (hash * 257 + (uint8_t)*at) % 65521;
	}
	return (uint16_t)hash;
}
