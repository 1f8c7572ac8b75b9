/* Finds the node that has a slot's volumes: the node where the slot last ran. Implements the home
 * part of service_pass.h. Each task passes the home on to its successor, because the history may
 * lose the task that ran there. */
#include "applets/manager/orchestrate/service_pass.h"
#include <string.h>

const char *home_of_slot(const struct service_pass *sc, const struct slot *slot)
{
	const struct strings *homes = &sc->service->homes;

	if (sc->data == DATA_NONE || slot->number == 0)
		return NULL;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->running_at || t->status.state == TASK_COMPLETE)
			return t->node_id;
		if (copies_move_has_failed(t))
			return t->copy->peer;
		if (t->home)
			return t->home;
	}
	if (slot->number <= homes->count && *homes->items[slot->number - 1])
		return homes->items[slot->number - 1];
	return !sc->settings.copy_every_ns ? NULL :
	       labels_get(&state_cluster(sc->turn->state)->homes, arena_printf(sc->turn->arena,
			  "%s.%ju", sc->service->spec.name, slot->number));
}

void home_remember(struct service_pass *sc)
{
	const struct strings *old = &sc->service->homes;
	uint64_t last = sc->slots[sc->slot_count - 1].number;
	struct service changed = *sc->service;
	struct strings *homes = &changed.homes;
	struct volume_copy *copies;

	if (sc->data != DATA_OF_SLOT || last > REPLICAS_MAX)
		return;
	homes->count = last > old->count ? (uint32_t)last : old->count;
	homes->items = arena_array(sc->turn->arena, homes->count, sizeof(char *));
	copies = arena_array(sc->turn->arena, homes->count, sizeof(*copies));
	for (uint32_t i = 0; i < homes->count; i++) {
		homes->items[i] = i < old->count ? old->items[i] : "";
		if (i < changed.copies.count)
			copies[i] = *LIST_AT(&changed.copies, struct volume_copy, i);
	}
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		const char *home = home_of_slot(sc, &sc->slots[i]);
		const struct volume_copy *copy = copies_inherit(sc, &sc->slots[i]);

		if (home)
			homes->items[sc->slots[i].number - 1] = home;
		copies[sc->slots[i].number - 1] = copy ? *copy : (struct volume_copy){ 0 };
		if (copy || changed.copies.count)
			changed.copies = (struct list){ copies, homes->count };
	}
	if (!model_equal(&service_table, &changed, sc->service))
		txn_put(sc->turn->txn, OBJECT_SERVICE, &changed);
}

int home_is_being_freed(const struct state *s, const struct task *t)
{
	struct state_tasks it;

	for (const struct task *o = state_node_tasks(s, t->home, &it); o;
	     o = state_tasks_next(&it)) {
		if (o->slot == t->slot && !task_is_active(o) && task_occupies_node(o) &&
		    strcmp(o->service_id, t->service_id) == 0)
			return 1;
	}
	return 0;
}

struct strings home_volumes(struct arena *a, const struct task_spec *spec)
{
	const struct list all = mounted_by_task(a, &(struct task){ .meta.id = "", .spec = *spec, .slot = 1 });
	struct strings names = { 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (m->is_of_slot)
			names = strings_with(a, &names, m->mount->source);
	}
	return names;
}
