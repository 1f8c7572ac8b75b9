/* Finds the node that has a slot's volumes: the node where the slot last ran. Implements the home
 * part of service_pass.h. Each task passes the home on to its successor, because the history may
 * lose the task that ran there. */
#include "applets/manager/orchestrate/service_pass.h"
#include <string.h>

/* Other drivers keep their data elsewhere, and so does the local driver if it mounts a device
 * outside the host's own tree: ":/export" (NFS), "//host/share" (CIFS), "tmpfs". */
static int is_local_volume(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;
	struct slice name, device;

	if (!m->source || !*m->source || (m->type && *m->type && strcmp(m->type, "volume") != 0))
		return 0;
	if (!driver)
		return 1;
	name = slice_of(driver->name);
	device = slice_of(labels_get(&driver->options, "device"));
	return (!name.len || slice_is(name, "local")) &&
	       (!device.len || (*device.data == '/' && !slice_has_prefix(device, "//")));
}

enum local_data home_data(const struct task_spec *spec)
{
	const struct container_spec *c = spec->container_spec;
	enum local_data data = DATA_NONE;

	for (uint32_t i = 0; c && i < c->mounts.count && data != DATA_OF_SLOT; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (is_local_volume(m))
			data = strstr(m->source, SLOT_TEMPLATE) ? DATA_OF_SLOT : DATA_OF_NODE;
	}
	return data;
}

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
	const struct container_spec *c = spec->container_spec;
	struct strings names = { 0 };

	for (uint32_t i = 0; c && i < c->mounts.count; i++) {
		const struct mount *m = LIST_AT(&c->mounts, struct mount, i);

		if (is_local_volume(m) && strstr(m->source, SLOT_TEMPLATE) &&
		    !strings_have(&names, m->source))
			names = strings_with(a, &names, m->source);
	}
	return names;
}
