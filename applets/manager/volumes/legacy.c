/*
 * The records of level 1, where the swarm stores no volumes: each task passes its slot's home and
 * copy on to its successor, and a service keeps those of its stopped slots. Implements legacy.h.
 *
 * A manager of that level may lead again, so they stay current until the level rises; but no task
 * leaves its home meanwhile. Then they are adopted. Only a task's `home` remains in use: replicas
 * that have a volume on each node prefer their last node.
 */
#include "applets/manager/volumes/legacy.h"
#include "applets/manager/volumes/facts/peers.h"
#include "applets/manager/volumes/private.h"
#include <string.h>

enum { HOMES_MAX = 500 }; /* in cluster.homes: 50 KB */

void home_remember(struct service_pass *sc)
{
	const struct strings *old = &sc->service->homes;
	uint64_t last = sc->slots[sc->slot_count - 1].number;
	struct service changed = *sc->service;
	struct strings *homes = &changed.homes;
	struct volume_copy *copies;

	if (state_level(sc->turn->state) >= VOLUMES_LEVEL || sc->data == DATA_NONE ||
	    (sc->data == DATA_OF_NODE && sc->slot_count > 1) || last > REPLICAS_MAX)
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

		if (home) /* an only replica returns as slot 1 */
			homes->items[sc->data == DATA_OF_SLOT ? sc->slots[i].number - 1 : 0] = home;
		copies[sc->slots[i].number - 1] = copy ? *copy : (struct volume_copy){ 0 };
		if (copy || changed.copies.count)
			changed.copies = (struct list){ copies, homes->count };
	}
	if (!model_equal(&service_table, &changed, sc->service))
		txn_put(sc->turn->txn, OBJECT_SERVICE, &changed);
}

struct volume_copy *copies_inherit(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *t = slot->count ? slot->tasks[0] : NULL;
	struct volume_copy c = { 0 };

	if (state_level(sc->turn->state) >= VOLUMES_LEVEL)
		return NULL;
	if (t && t->copy)
		c = *t->copy;
	else if (!t && slot->number - 1 < sc->service->copies.count)
		c = *LIST_AT(&sc->service->copies, struct volume_copy, slot->number - 1);
	if (t && t->running_at)
		c.is_only = 0;
	else if (t && (causes_of_status(&t->status) & CAUSE_VOLUME_LOST))
		c.is_only = 1;
	if (t && bound_failed_to_unpack(t)) {
		c.generation = c.restores;
		c.peer = t->node_id;
		c.restores = 0;
		if (causes_of_status(&t->status) & CAUSE_COPY_LOST)
			c.copied_at = 0;
	} else if (t && c.restores && (t->running_at || task_ended_by_itself(t))) {
		c = (struct volume_copy){ .generation = c.generation, .peer = c.peer };
	}
	if ((!c.restores && !sc->settings.copy_every_ns) || sc->data != DATA_OF_SLOT ||
	    !home_of_slot(sc, slot))
		return NULL;
	if (!c.generation)
		c.generation = sc->turn->state->applied;
	return model_copy(sc->turn->arena, &volume_copy_table, &c);
}

/* Sets a slot's home. If the list is full, a slot of another service loses its home. */
static void bequeath_home(struct arena *a, struct labels *homes, const char *service, uint64_t slot,
			  const char *home)
{
	const char *prefix = arena_printf(a, "%s.", service);

	if (slot > HOMES_MAX || !home || !*home)
		return;
	*homes = labels_with(a, homes, arena_printf(a, "%s%ju", prefix, slot), home);
	if (homes->count <= HOMES_MAX)
		return;
	homes->items += !slice_has_prefix(slice_of(homes->items[0].key), prefix);
	homes->count--;
}

void copies_bequeath(const struct state *s, const struct service *service, struct arena *a,
		     struct txn *txn)
{
	struct cluster c = *state_cluster(s);
	int64_t newest[HOMES_MAX + 1] = { 0 }; /* when each slot's last task was created */
	struct state_tasks it;

	if (state_level(s) >= VOLUMES_LEVEL || !service->spec.mode.replicated ||
	    mounted_data(&service->spec.task_template) == DATA_NONE)
		return;
	for (uint32_t i = 0; i < service->homes.count; i++)
		bequeath_home(a, &c.homes, service->spec.name, i + 1, service->homes.items[i]);
	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->desired_state == TASK_REMOVE || t->slot > HOMES_MAX ||
		    t->meta.created_at < newest[t->slot])
			continue;
		newest[t->slot] = t->meta.created_at;
		bequeath_home(a, &c.homes, service->spec.name, t->slot,
			      t->running_at		   ? t->node_id :
			      t->copy && t->copy->restores ? t->copy->peer :
							     t->home);
	}
	if (c.homes.items != state_cluster(s)->homes.items)
		txn_put(txn, OBJECT_CLUSTER, &c);
}

void copies_run(struct service_pass *sc, struct volume_control *c)
{
	const struct state *s = sc->turn->state;
	struct placing all = { 0 };
	struct task group;

	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *stored = slot->tasks[0];
		const struct job_report *n = NULL;
		const struct node *home;
		int64_t wake_ns = 0;
		struct task t;

		if (state_level(s) >= VOLUMES_LEVEL ||
		    (sc->data != DATA_OF_SLOT && !stored->copy) || slot->busy ||
		    !task_is_active(stored) || (stored->node_id && !stored->running_at))
			continue;
		t = *stored;
		t.copy = copies_inherit(sc, slot);
		home = state_node(s, home_of_slot(sc, slot));
		if (t.copy && t.copy->peer && !t.copy->restores)
			n = job_reports_get(&c->reports, t.meta.id, t.copy->generation,
					    t.copy->peer);
		if (n)
			job_reports_apply(sc->turn->arena, n, n->is_final && !t.node_id, t.copy);
		/* The node's object changes with each drain or label, too. */
		if (t.copy && (!home || home->status.state != NODE_DOWN))
			t.copy->lost_at = 0;
		else if (t.copy && !t.copy->lost_at)
			t.copy->lost_at = home->meta.updated_at;
		if (t.copy && home && home->status.state == NODE_READY && !t.copy->restores &&
		    peers_need_another(sc->turn, &sc->service->spec.task_template,
				       sc->settings.copy_wait_ns, t.copy, &wake_ns)) {
			if (!all.turn) {
				group = service_pass_task(sc);
				placing_init(&all, sc->turn);
				placing_group(&all, &group);
			}
			peers_choose(&all, home, NULL, 0, t.copy);
		}
		if (wake_ns)
			service_pass_wake(sc, wake_ns);
		if (t.copy == stored->copy || model_equal(&task_table, &t, stored)) {
			job_reports_forget(&c->reports, t.meta.id);
		} else if (service_pass_room(sc, 1)) {
			txn_put(sc->turn->txn, OBJECT_TASK, &t);
			slot->busy = 1;
		}
	}
	if (all.turn)
		placing_done(&all);
}

struct pinning legacy_place(struct placing *all, struct task *t)
{
	struct candidate *c = placing_find(all, t->home);
	struct arena *a = all->turn->arena;
	const struct node *n = c ? c->node : NULL;
	const char *why;

	if (c && c->filter == FILTER_NONE) {
		t->copy = t->copy ? model_copy(a, &volume_copy_table, t->copy) : NULL;
		if (t->copy)
			t->copy->lost_at = t->copy->is_final = 0;
		return (struct pinning){ .node = c };
	}
	if (!n)
		why = "that node was removed";
	else if (n->status.state == NODE_DOWN)
		why = "that node is down";
	else if (n->spec.availability == AVAILABILITY_DRAIN)
		why = "that node is drained";
	else
		why = placing_explain(all, c, 1);
	why = arena_printf(a,
			   MOUNTS_AWAITED "%s: %s; volumes move only when the swarm's level has "
					  "risen, see 'swarmbox health'",
			   bound_node_name(all->turn->state, t->home), why);
	return (struct pinning){ NULL, why, CAUSE_HOME_AWAITED | placing_causes(c, c ? 1 : 0) };
}

/* ---- older nodes in a swarm that stores volumes ---- */

/* A node of level 1 unpacks an arrival only for a task with a copy. v may have lost its copy since,
 * with the label or in a new set. Such a task also waits until no other uses the volume. */
struct volume_copy *legacy_task_copy(struct pass *turn, const struct task *t,
				     const struct volume *v)
{
	struct volume_copy *copy = t->copy ? t->copy : bound_copy(turn->arena, turn->state, t, 0);

	if (!v->arrival || !v->arrival->folder)
		return bound_is_in_use(turn->state, v) ? t->copy : copy;
	copy = copy ? copy : arena_new(turn->arena, sizeof(*copy));
	copy->generation = v->generation;
	copy->restores = v->arrival->generation;
	return copy;
}

void legacy_complete_check(struct arena *a, const struct task *t, const struct volume *v,
			   struct transfer *x)
{
	if (!t->copy && !x->level && !v->is_released && volume_home(v)->generation)
		x->marked = strings_with(a, &x->marked, v->name);
	if (t->copy && v->arrival && v->arrival->folder) {
		x->slot = v->arrival->folder; /* the set may have got another since */
		x->generation = v->generation;
		x->restores = v->arrival->generation;
		x->is_copied = 1;
	} else if (t->copy && v->folder && !x->restores) {
		x->slot = v->folder;
		x->is_copied = v->copy && v->copy->copied_at;
	}
}

/* ---- adoption ---- */

static void adopt_stopped_slot(struct set_store *r, const struct service *s, uint32_t index)
{
	struct pass *turn = r->turn;
	struct task t = service_pass_task(&(struct service_pass){ .turn = turn, .service = s });

	t.meta.id = "";
	t.slot = index + 1;
	t.copy = index < s->copies.count ? LIST_AT(&s->copies, struct volume_copy, index) : NULL;
	const struct list all = bound_volumes(turn->arena, turn->state, &t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		struct bound_tasks it = { 0 };

		if (!state_find(turn->state, OBJECT_VOLUME, m->id) &&
		    !bound_next(turn->arena, turn->state, m->id, &it) &&
		    !map_find(&r->sets, slice_of(m->name)) &&
		    txn_has_room(turn->txn, (uint32_t)r->sets.count + 1))
			(void)set_store_submit(r, (struct set_event){ SET_ADOPT, .volume = m->name,
								      s->homes.items[index], &t });
	}
}

int legacy_adopt_stopped(struct pass *turn)
{
	int has_changed = 0;
	struct set_store r = { .turn = turn };

	for (struct map_entry *at = state_first(turn->state, OBJECT_SERVICE); at;
	     at = map_next(at)) {
		const struct service *s = state_entry(at);

		for (uint32_t i = 0; i < s->homes.count; i++) {
			if (*s->homes.items[i])
				adopt_stopped_slot(&r, s, i);
		}
	}
	if (set_store_write(&r))
		return 1;
	for (struct map_entry *at = state_first(turn->state, OBJECT_SERVICE); at;
	     at = map_next(at)) {
		struct service s = *(const struct service *)state_entry(at);

		if (!s.homes.count || !txn_has_room(turn->txn, 1))
			continue;
		s.homes = (struct strings){ 0 };
		s.copies = (struct list){ 0 };
		txn_put(turn->txn, OBJECT_SERVICE, &s);
		has_changed = 1;
	}
	return has_changed;
}

void legacy_plan_slot(struct transfer_plan *p, const struct state *s, const struct task *t)
{
	const struct list all = mounted_by_task(&p->arena, t);
	const char *home = t->node_id ? t->node_id : t->home;
	const struct service *service = state_service(s, t->service_id);
	int64_t every_ns = service ? settings_of_service(&service->spec).copy_every_ns : 0;
	struct transfer x = {
		.task_id = t->meta.id,
		.generation = t->copy->generation,
		.slot = arena_printf(&p->arena, "%s.%ju", t->service_id, t->slot),
		.restores = t->copy->restores,
		.every_ms = (uint64_t)(every_ns / MS_NS),
		.is_copied = t->copy->copied_at != 0,
		.is_final = !t->node_id && home && !home_is_being_freed(s, t),
	};

	for (uint32_t i = 0; i < all.count; i++) {
		if (LIST_AT(&all, struct mounted, i)->is_of_slot)
			x.volumes = strings_with(&p->arena, &x.volumes,
						 LIST_AT(&all, struct mounted, i)->name);
	}
	if (!x.restores && x.every_ms && !t->copy->is_final && (x.is_final || t->running_at) &&
	    state_node(s, t->copy->peer) &&
	    transfers_add_both(p, x, state_node(s, home), t->copy->peer))
		return;
	transfers_add(p, t->copy->peer, &x);
	x.action = t->node_id && !t->running_at ? TRANSFER_RESTORE : TRANSFER_NONE;
	transfers_add(p, home, &x);
}
