/* Implements saved.h. */
#include "applets/manager/volumes/facts/saved.h"
#include "model/offsite.h"

/* Returns the service whose dump has last stood for the volume, or NULL. */
static const char *find_dump_for(const struct repository *r, const char *volume)
{
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (strings_have(&p->replaces, volume))
			return p->name;
	}
	return NULL;
}

struct saved_volume saved_find(const struct state *s, const struct volume *v)
{
	struct saved_volume best = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const char *dump = find_dump_for(r, v->name), *name = dump ? dump : v->name;

		for (uint32_t i = 0; i < r->snapshots.count; i++) {
			const struct offsite_snapshot *n =
				LIST_AT(&r->snapshots, struct offsite_snapshot, i);

			if (n->kind == (dump ? RESTIC_DUMP : RESTIC_VOLUME) &&
			    n->run_at > best.run_at && strings_have(&n->names, name))
				best = (struct saved_volume){ name, n->run_at };
		}
	}
	return best;
}
