/* Adds to the plan of transfers what each node must do with its volumes, and lets tasks start.
 * Implements orders.h. */
#include "applets/manager/volumes/orders.h"
#include <string.h>
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/wanted_files.h"
#include "applets/manager/volumes/private.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/manager/placement/node_query.h"

enum { SCRATCH_KEPT_BYTES = 1 << 20 };

static uint64_t find_fence_ms(struct pass *pass, const struct volume *v)
{
	struct set_store store = { .pass = pass };
	const int64_t ns =
		set_store_find(&store, &(struct set_event){ SET_ORDERS, .volume = v->name })
			->policy.fence_ns;

	set_store_done(&store);
	return (uint64_t)(ns / MS_NS);
}

static bool is_in_set_of(const struct volume *member, const struct volume *v)
{
	return volume_shares_copy(member, v) && strings_have(&member->set, v->name);
}

void orders_of_task(struct transfer_plan *p, struct pass *pass, const struct task *t)
{
	const struct state *s = pass->state;
	const struct list all = pinned_volumes(&p->arena, s, t);
	struct transfer x = { .action = TRANSFER_CHECK,
			      .task_id = t->meta.id,
			      .level = node_query_level(s, t->node_id) };
	struct transfer_check *check = &x.as.check;
	struct wanted_files_study study = {};
	const struct volume *unfenced = NULL; /* the last volume whose fencing time was looked up */

	if (!all.count && !t->awaits_check)
		return;
	if (eviction_is_required(&p->arena, s, t))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		const struct volume *v =
			state_find(s, OBJECT_VOLUME, LIST_AT(&all, struct mounted, i)->id);
		const struct volume_holder *home = volume_home(v);

		if (!home || v->era != p->era ||
		    (t->awaits_check && volume_is_missing(volume_holder(v, t->node_id))))
			return;
		wanted_files_order(&p->arena, s, v, t->node_id, &study, &check->tracked);
		if (strcmp(home->node_id, t->node_id) != 0 || !persistent_name_is_valid(v->name) ||
		    group_has_volume(&t->group_volumes, v->name))
			continue;
		if (v->copy && !check->fence_ms && !(unfenced && is_in_set_of(unfenced, v))) {
			check->fence_ms = find_fence_ms(pass, v);
			unfenced = v;
		}
		x.volumes = strings_with(&p->arena, &x.volumes, v->name);
		if (v->needs_files)
			check->filled = strings_with(&p->arena, &check->filled, v->name);
		if (v->generation > x.generation)
			x.generation = v->generation;
	}
	transfer_plan_add(p, t->node_id, &x);
}

/* Merges an instruction to keep volumes into the node's single TRANSFER_KEEP job. `kept` maps each
 * node id to that job. */
static void merge_keep(struct arena *a, struct map *kept, const struct set_order *o)
{
	struct transfer *all = map_get(kept, slice_of(o->node_id));

	if (!all) {
		all = arena_new(a, sizeof(*all));
		*all = (struct transfer){ .action = TRANSFER_KEEP, .task_id = "keep" };
		map_set(kept, slice_of(o->node_id), all);
	}
	for (uint32_t i = 0; i < o->job.volumes.count; i++) {
		all->volumes.items =
			arena_grow(a, all->volumes.items, all->volumes.count, sizeof(char *));
		all->volumes.items[all->volumes.count++] = o->job.volumes.items[i];
	}
	const struct strings *ties = &transfer_as_keep(&o->job)->awaited_ties;
	struct transfer_keep *keep = &all->as.keep;

	for (uint32_t i = 0; i < ties->count; i++)
		keep->awaited_ties = strings_with(a, &keep->awaited_ties, ties->items[i]);
	for (uint32_t i = 0; i < o->job.marks.count; i++)
		lineage_add(a, &all->marks, *LIST_AT(&o->job.marks, struct volume_mark, i));
}

/* Adds a node's transfer job to the plan. If the sender of a copy is out of reach, both nodes are
 * only told to keep what they have. */
static void add_job(struct transfer_plan *p, const struct state *s, const struct set_order *o)
{
	struct transfer job = o->job;

	if (job.action == TRANSFER_SEND &&
	    transfer_plan_add_both(p, job, state_node(s, o->node_id), job.peer))
		return;
	job.action = job.action == TRANSFER_SEND ? TRANSFER_NONE : job.action;
	job.peer = NULL;
	if (o->job.peer)
		transfer_plan_add(p, o->job.peer, &job);
	transfer_plan_add(p, o->node_id, &job);
}

void orders_of_volumes(struct transfer_plan *p, const struct state *s)
{
	struct arena scratch;
	struct pass pass = { s, .arena = &scratch };
	struct map kept = { 0 },
		   done = { 0 }; /* `done` holds the ids of the volumes that have been handled */

	arena_init(&scratch);
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e)) {
		const struct volume *v = state_entry(e);

		if (map_find(&done, e->key))
			continue;
		const struct set_result r = set_store_ask(
			&pass, (struct set_event){ SET_ORDERS, .volume = v->name, .era = p->era });

		for (uint32_t i = 0; i < r.next->count && r.next->count > 1; i++)
			map_set(&done, slice_of(r.next->members[i]->meta.id), NULL);
		for (uint32_t i = 0; i < r.orders.count; i++) {
			const struct set_order *o = LIST_AT(&r.orders, struct set_order, i);

			if (o->job.action == TRANSFER_KEEP)
				merge_keep(&p->arena, &kept, o);
			else
				add_job(p, s, o);
		}
		/* Keep the arena while it is small: the next volume may reuse the analysis of its
		 * project. */
		if (scratch.used > SCRATCH_KEPT_BYTES) {
			arena_reset(&scratch);
			pass = (struct pass){ s, .arena = &scratch };
		}
	}
	for (struct map_entry *e = map_first(&kept); e; e = map_next(e))
		transfer_plan_add(p, e->key.data, e->value);
	map_done(&kept);
	map_done(&done);
	arena_done(&scratch);
}
