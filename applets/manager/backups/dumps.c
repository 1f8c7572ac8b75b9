/* Implements dumps.h. */
#include "applets/manager/backups/dumps.h"
#include "applets/manager/backups/runs.h"
#include "applets/manager/state/mounted.h"

bool dumps_can_load(const struct service *s)
{
	if (!s || !data_writers_settings(s).backup_load)
		return false;
	const struct replicated_mode *mode = s->spec.mode.replicated;

	/* The load needs a task, and that task must have all of the service's data. */
	if (mode && !*mode->replicas)
		return false;
	return !coverage_has_shards(s);
}

static struct strings list_common(struct arena *a, struct strings all, struct strings others)
{
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (strings_have(&others, all.items[i]))
			names = strings_with(a, &names, all.items[i]);
	}
	return names;
}

struct strings dumps_emptied(struct arena *a, const struct state *state, const struct service *s)
{
	const struct strings all = coverage_replaceable(a, state, s);

	return all.count ? list_common(a, all, coverage_plain_data(a, state, s)) : all;
}

struct strings dumps_lost_volumes(struct arena *a, const struct state *state,
				  const struct service *s)
{
	const struct strings all = coverage_replaceable(a, state, s);
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume_holder *home = volume_home(state_volume(state, all.items[i]));

		if (home && !state_node(state, home->node_id))
			names = strings_with(a, &names, all.items[i]);
	}
	return names;
}

struct strings dumps_substitutes(struct arena *a, const struct state *state,
				 const struct service *s)
{
	return list_common(a, coverage_replaceable(a, state, s),
			   coverage_database(a, state, s).needed);
}

const char *dumps_why_needed(struct arena *a, const struct state *state, const struct service *s,
			     const struct offsite_run_part *dump, const struct offsite_run *saved,
			     enum offsite_from from)
{
	const struct database db = coverage_database(a, state, s);
	const struct strings emptied = dumps_emptied(a, state, s);
	const int is_asked = from == OFFSITE_FROM_VOLUMES;
	const struct strings *needed = is_asked && emptied.count ? &emptied : &db.needed;

	if (db.unkept)
		return arena_printf(a, "no volume keeps its %s", db.unkept);
	for (uint32_t i = 0; i < needed->count; i++) {
		const struct restic_part part = { RESTIC_VOLUME, .name = needed->items[i] };

		if (!runs_find_part(saved, RESTIC_VOLUME, part.name))
			return arena_printf(a, "that backup lacks %s",
					    coverage_title(a, &part, NULL));
	}
	/* The user has chosen the volumes, so the remaining checks are skipped. */
	if (is_asked && needed->count)
		return NULL;
	if (!dumps_substitutes(a, state, s).count)
		return "it has no volume that is only for the dump's data";
	if (!dump->has_volumes)
		return "its saved volumes are empty, live or incomplete";
	for (uint32_t i = 0; i < saved->parts.count; i++) {
		const struct offsite_run_part *p =
			LIST_AT(&saved->parts, struct offsite_run_part, i);

		if (slice_is(slice_of(p->dump), dump->name) && !p->is_empty &&
		    !strings_have(&db.volumes, p->name))
			return arena_printf(a, "it no longer has its data in %s", p->name);
	}
	return slice_equal(slice_of(db.pgdata), slice_of(dump->pgdata)) ? NULL :
									  "its PGDATA has changed";
}

struct strings dumps_bare(struct arena *a, const struct state *state, const struct service *s)
{
	const struct strings emptied = dumps_emptied(a, state, s);
	const struct labels mounts = data_writers_mounts(a, s, 1);
	const char *pgdata = coverage_database(a, state, s).pgdata;
	const char *target = pgdata ? pgdata : "/var/lib/postgresql/data";
	const struct mount *m = persistent_find_mount(s->spec.task_template.container_spec, target);

	if (!m)
		return (struct strings){ 0 };
	const char *key = persistent_anonymous_key(a, s->spec.name, m->target);
	const char *name = labels_get(&mounts, key);

	if (!name || !strings_have(&emptied, name))
		return (struct strings){ 0 };
	return strings_with(a, &(struct strings){ 0 }, name);
}
