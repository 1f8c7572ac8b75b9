/* Implements record_stacks.h. */
#include "applets/worker/network/record_stacks.h"
#include "applets/worker/network/private.h"

void record_stacks_list(const struct data_plane *d, struct arena *a, struct map *out)
{
	for (struct map_entry *e = map_first(&d->records); e; e = map_next(e)) {
		const struct plane_record *r = e->value;

		if (r->bytes)
			map_set(out, e->key, arena_str(a, *r->stack ? slice_of(r->stack) : e->key));
	}
}
