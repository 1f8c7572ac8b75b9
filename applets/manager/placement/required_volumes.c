/* Implements required_volumes.h. A volume that no node has is created as in Docker. */
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/state/mounted.h"

static int is_volume_required(const struct state *s, const struct task *t, const struct mounted *m,
			      const struct volume *v)
{
	const struct service *service = state_service(s, t->service_id);
	const struct volume_options *o = m->mount->volume_options;
	int is_external = volume_is_external(t->spec.container_spec, m->mount);

	if (!v || !service || m->is_of_group || (o && o->driver && o->driver->options.count))
		return 0;
	if (volume_is_shared(v))
		return is_external || !(service->spec.mode.global || service->spec.mode.global_job);
	return is_external && !mounted_may_leave(s) && !mounted_is_bound(s, &service->spec, m);
}

int required_volumes_is_needed(struct arena *a, const struct state *s, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		const struct list mounts = mounted_by_task(a, t);
		const struct mounted *m = mounted_find(&mounts, v->name);

		if (m && task_is_active(t) && is_volume_required(s, t, m, v))
			return 1;
	}
	return 0;
}

/* Returns a flag for each node that has the volume; NULL if no host has it. */
static const char *find_volume_nodes(const struct placing *p, const struct volume *v)
{
	char *has_volume = arena_new(p->turn->arena, p->node_count + 1);
	int is_shared = volume_is_shared(v), exists = 0;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct candidate *c = placing_find(p, h->node_id);

		if (!h->is_seen || h->standing == HOLDER_DOOMED || (is_shared && !h->is_shared))
			continue;
		exists |= h->standing != HOLDER_LEFT;
		if (c)
			has_volume[c - p->nodes] = 1;
	}
	return exists ? has_volume : NULL;
}

const struct unfitness *required_volumes_rate(const struct placing *p, const struct task *t,
					      int of_slot)
{
	const struct state *s = p->turn->state;
	struct arena *a = p->turn->arena;
	const struct list mounts = mounted_by_task(a, t);
	struct unfitness *all = NULL;

	for (uint32_t i = 0; i < mounts.count; i++) {
		const struct mounted *m = LIST_AT(&mounts, struct mounted, i);
		const struct volume *v = state_find(s, OBJECT_VOLUME, m->id);

		if (m->is_of_slot != of_slot || !is_volume_required(s, t, m, v))
			continue;
		const char *has_volume = find_volume_nodes(p, v);
		const char *missing = arena_printf(a, "volume %.64s", m->name);

		if (has_volume && !all)
			all = arena_array(a, p->node_count + 1, sizeof(*all));
		for (uint32_t n = 0; has_volume && n < p->node_count; n++) {
			/* A node of level 1 reports no volumes. */
			if (!has_volume[n] && node_level(p->nodes[n].node) >= VOLUMES_LEVEL)
				all[n].missing = missing;
			all[n].filter = all[n].missing ? FILTER_NEEDS : FILTER_NONE;
		}
	}
	return all;
}
