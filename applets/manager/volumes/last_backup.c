/* Implements last_backup.h. */
#include "applets/manager/volumes/last_backup.h"
#include "applets/manager/placement/node_query.h"
#include "base/timefmt.h"
#include "applets/lib/model/offsite.h"

/* Returns the service whose dump was last saved instead of the volume, or NULL. */
static const char *find_dump_for(const struct repository *r, const char *volume)
{
	for (uint32_t i = 0; i < r->parts.count; i++) {
		const struct offsite_part *p = LIST_AT(&r->parts, struct offsite_part, i);

		if (strings_have(&p->replaces, volume))
			return p->name;
	}
	return NULL;
}

struct last_backup last_backup_find(const struct state *s, const struct volume *v)
{
	struct last_backup best = { 0 };

	for (struct map_entry *e = state_first(s, OBJECT_REPOSITORY); e; e = map_next(e)) {
		const struct repository *r = state_entry(e);
		const char *dump = find_dump_for(r, v->name), *name = dump ? dump : v->name;

		for (uint32_t i = 0; i < r->snapshots.count; i++) {
			const struct offsite_snapshot *snapshot =
				LIST_AT(&r->snapshots, struct offsite_snapshot, i);

			if (snapshot->kind == (dump ? RESTIC_DUMP : RESTIC_VOLUME) &&
			    snapshot->run_at > best.run_at && strings_have(&snapshot->names, name))
				best = (struct last_backup){ name, snapshot->run_at,
							     snapshot->node_id };
		}
	}
	return best;
}

/* A volume's generation is the time at which a host became its home. So a host's old data is newer
 * than the backup if that host became the home after the backup, or if the backup was made while it
 * was the home. */
const struct volume_holder *last_backup_find_newer(const struct state *s, const struct volume *v,
						   struct last_backup backup)
{
	const uint64_t saved_ms = (uint64_t)(backup.run_at / MS_NS);
	const struct volume_holder *all = v->holders.items, *best = NULL;

	for (const struct volume_holder *h = all; h < all + v->holders.count; h++) {
		if (h->standing != HOLDER_LEFT || !h->generation || h->is_empty || h->is_shared ||
		    !node_query_is_up(s, h->node_id) || (best && best->generation > h->generation))
			continue;
		if (h->generation > saved_ms ||
		    (slice_is(slice_of(backup.node_id), h->node_id) && v->generation > saved_ms))
			best = h;
	}
	return best;
}
