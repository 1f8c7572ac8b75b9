/* Implements group_slots.h. */
#include "applets/manager/orchestrate/group_slots.h"
#include <string.h>
#include "applets/manager/orchestrate/group_tasks.h"

/* Returns true if all main services of the sidecar t have usable tasks, and one of these is new to
 * t. */
static bool has_new_owner(const struct group_view *v, struct group_place at, const struct task *t)
{
	const struct group_member *own = v->group.members;
	bool is_new = false;

	for (uint32_t i = 0; i < v->group.count && t->owners.count; i++) {
		const struct group_member *m = &v->group.members[i];
		const struct task *o = own->owners >> i & 1 ? group_tasks_find(at, m) : NULL;

		if (own->owners >> i & 1 &&
		    !group_tasks_can_lend(o,
					  share_needs_running(&own->shares, m->service->spec.name)))
			return false;
		is_new |= o && !strings_have(&t->owners, o->meta.id);
	}
	return is_new;
}

/* Returns true if a sidecar has failed because the container of the ended task t was removed. */
static bool is_missed_by_guest(struct group_place at, const struct task *t)
{
	for (const struct group_task *p = at.first; p != at.end; p++) {
		if (p->task->status.state == TASK_REJECTED &&
		    (p->task->status.causes & CAUSE_OWNER_ENDED) &&
		    strings_have(&p->task->owners, t->meta.id))
			return true;
	}
	return false;
}

/* Returns true if the sidecar group needs a new task for this replica, whatever the restart policy
 * says. A sidecar runs again for each new task of its main service. A main service that only
 * provides volumes runs again where its sidecars need them. */
static bool must_run_again(const struct service_pass *sc, const struct slot *slot)
{
	const struct group_place at = group_tasks_place(sc->group, slot->number, slot->node_id);
	const struct group_member *own = sc->group->group.members;
	const struct task *last = slot->tasks[0];

	if (sc->service->job_status || slot_active(slot) ||
	    (slot->node_id && node_fitness(sc->turn, slot->node_id) != NODE_FITS))
		return false;
	return has_new_owner(sc->group, at, last) ||
	       (own->is_owner && !own->must_run && group_tasks_has_left_container(last) &&
		(group_tasks_is_asked_to_move(at, last) || is_missed_by_guest(at, last)));
}

/* Returns true if the task's node is the volume's home. If this pass has changed the volume, the
 * next pass decides. */
static bool is_home_of(struct service_pass *sc, const struct task *t, const char *name)
{
	const struct volume_holder *home = volume_home(state_volume(sc->turn->state, name));
	char id[ID_LEN + 1];

	volume_id(name, id);
	if (!txn_touches(sc->turn->txn, OBJECT_VOLUME, id))
		return home && strcmp(home->node_id, t->node_id) == 0;
	service_pass_wake(sc, sc->turn->wall_ns);
	return false;
}

/* Updates t's group_volumes. A task that has a node gains only volumes whose home is that node;
 * otherwise reconcile.c would mistake the node for the volume's home. */
static void update_group_volumes(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	const struct list wanted = group_tasks_volumes(sc->turn, sc->group, t, &t->group_volumes);
	struct task changed = *t;

	changed.group_volumes = wanted;
	if (t->status.state >= TASK_ASSIGNED) {
		changed.group_volumes = (struct list){ NULL, 0 };
		for (uint32_t i = 0; i < wanted.count; i++) {
			const struct mount *m = LIST_AT(&wanted, struct mount, i);

			if (group_has_volume(&t->group_volumes, m->source) ||
			    is_home_of(sc, t, m->source))
				group_tasks_add_volume(sc->turn->arena, &changed.group_volumes, m,
						       m->source);
		}
	}
	if (model_equal_lists(&mount_table, &changed.group_volumes, &t->group_volumes) ||
	    !service_pass_room(sc, 1))
		return;
	txn_put(sc->turn->txn, OBJECT_TASK, &changed);
	slot->busy = 1;
}

void group_slots_reconcile(struct service_pass *sc, struct slot *slot)
{
	const struct task *t = slot_active(slot);

	if (slot->busy)
		return;
	if (sc->group && must_run_again(sc, slot) && service_pass_room(sc, 1)) {
		/* a move does not count as a restart attempt */
		slot->move_to = slot->tasks[0]->node_id;
		slot_add(sc, slot, TASK_READY, sc->turn->wall_ns);
		slot->move_to = NULL;
		slot->busy = 1;
	} else if (t && (sc->group || t->group_volumes.count || sc->settings.needs) &&
		   !task_is_dead(t) && !group_tasks_must_stop(sc->turn, sc->group, t)) {
		update_group_volumes(sc, slot, t);
	}
}

static bool has_lead_slot(const struct group_view *v, const struct group_member *lead,
			  uint64_t slot)
{
	return group_tasks_find(group_tasks_place(v, slot, NULL), lead) != NULL;
}

bool group_slots_follow_lead(struct service_pass *sc)
{
	const struct group_view *v = sc->group;
	const struct group_member *lead;
	uint64_t last = 0;
	uint32_t next = 0;

	if (!v || !v->lead || v->lead == sc->service ||
	    group_replicas(v->lead) != group_replicas(sc->service))
		return false;
	lead = group_find_member(&v->group, v->lead->spec.name);
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		if (!sc->slots[i].busy && !has_lead_slot(v, lead, sc->slots[i].number))
			slot_drop(sc, &sc->slots[i]);
	}
	for (uint32_t i = 0; i < v->task_count; i++) {
		const struct slot fresh = { .number = v->tasks[i].slot };

		if (fresh.number == last || !has_lead_slot(v, lead, fresh.number))
			continue;
		last = fresh.number;
		while (next < sc->slot_count && sc->slots[next].number < last)
			next++;
		if ((next == sc->slot_count || sc->slots[next].number != last) &&
		    service_pass_room(sc, 1))
			slot_add_first(sc, &fresh);
	}
	return true;
}
