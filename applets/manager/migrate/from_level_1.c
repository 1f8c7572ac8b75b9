/* Converts what 0.1 and 0.2 have stored. Implements steps_from_level_1 of steps.h. */
#include "applets/manager/migrate/steps.h"
#include <string.h>
#include "applets/manager/migrate/simple_routers.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"

/* ---- volumes ----
 *
 * Level 1 stored no volumes. Each task passed its slot's home and copy on to its replacement, and a
 * service kept those of its stopped slots. A node listed nothing, and unpacked a copy only for the
 * task that needed it. Such a node may stay without a session for days, so the state lacks what it
 * has done since its last report. */

enum {
	FIRST_ERA = 1, /* a higher value would mean that the managers have been restored */
	FIRST_GENERATION = 1, /* level 1 used Raft log indexes as the volumes' version numbers */
};

static bool is_unlisted(const struct state *s, const char *node_id)
{
	const struct node *n = state_node(s, node_id);

	return n && n->counted_era == ERA_UNLISTED;
}

/* Marks each node as not having listed its volumes yet. Level 1 has forgotten the volumes of
 * removed services, and any node may have their data. So a volume without a home waits until each
 * node has listed its volumes; the version counters in these lists then show the newest data. */
static void await_first_lists(struct pass *pass)
{
	const struct state *s = pass->state;

	for (struct map_entry *e = state_first(s, OBJECT_NODE); e && txn_has_room(pass->txn, 1);
	     e = map_next(e)) {
		struct node n = *(const struct node *)state_entry(e);
		const bool has_connected = n.description.engine.engine_version != NULL;
		const bool was_asked = node_level(&n) > LEVEL_FIRST && state_level(s) > LEVEL_FIRST;

		if (n.counted_era || !has_connected || was_asked)
			continue;
		n.counted_era = ERA_UNLISTED;
		txn_put(pass->txn, OBJECT_NODE, &n);
	}
}

/* Drops the cluster's stored list of where the data of removed services is. The volumes that the
 * nodes will report are more reliable. */
static void drop_homes_of_removed(struct pass *pass)
{
	const struct cluster *stored = state_cluster(pass->state);

	if (!stored || !stored->homes.count)
		return;
	struct cluster c = *stored;

	c.homes = (struct labels){ 0 };
	txn_put(pass->txn, OBJECT_CLUSTER, &c);
}

/* Where level 1 had the data of one replica (slot). */
struct slot_data {
	const char *home; /* the node's id, or NULL if it is not known */
	struct volume_copy copy; /* its generation is 0 if there is no copy */
};

/* Returns true if the task's node has failed to unpack the copy of its volumes. The state
 * TASK_REJECTED alone is not enough: a node that has restarted also rejects a task whose container
 * has run and failed. */
static bool has_failed_to_unpack(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	if (!t->copy || !t->copy->restores || t->status.state != TASK_REJECTED)
		return false;
	return !t->running_at && !(c && c->exit_code);
}

static bool has_unpacked(const struct task *t)
{
	return t->running_at || (task_ended_by_itself(t) && !has_failed_to_unpack(t));
}

/* Returns where the data of the task's replica is: the home node and the copy that level 1 would
 * have passed on to the replacement task. */
static struct slot_data find_slot_data(const struct task *t)
{
	struct slot_data d = { .home = t->home };

	if (t->running_at || t->status.state == TASK_COMPLETE || task_occupies_node(t))
		d.home = t->node_id;
	if (!t->copy)
		return d;
	d.copy = *t->copy;
	if (has_failed_to_unpack(t)) { /* the replica returns to its previous node */
		d.home = d.copy.peer;
		d.copy.generation = d.copy.restores;
		d.copy.restores = 0;
		d.copy.peer = t->node_id;
		if (t->status.causes & CAUSE_COPY_LOST)
			d.copy.copied_at = 0;
	} else if (t->node_id) {
		d.home = t->node_id;
	}
	return d;
}

static void add_holder(struct pass *pass, struct volume *v, const char *node_id, int standing)
{
	struct list *all = &v->holders;

	all->items = arena_grow(pass->arena, all->items, all->count, sizeof(struct volume_holder));
	*LIST_AT(all, struct volume_holder, all->count++) = (struct volume_holder){
		.node_id = node_id,
		.host = node_query_name(pass->state, node_id),
		.standing = standing,
	};
}

/*
 * Gives the volume v the copy that level 1 has stored in the task. The volume's home must later
 * report the version counter (mark) that it wrote with that copy.
 *
 * In a move or failover, the new home may or may not have unpacked the copy, and its task may have
 * written since. To unpack it again, or to return to the former home, would lose those writes. So
 * the home must report the new counter, too; if it cannot, it fails over to the copy that it has.
 */
static void take_slot_copy(struct pass *pass, struct volume *v, const struct task *t,
			   struct slot_data d)
{
	const struct list all = mounted_by_task(pass->arena, t);
	struct volume_copy copy = d.copy;

	v->set = (struct strings){ 0 };
	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (m->is_of_slot)
			v->set = strings_with(pass->arena, &v->set, m->name);
	}
	strings_sort(&v->set);
	v->generation = d.copy.generation;
	v->since = FIRST_GENERATION;
	v->folder = arena_printf(pass->arena, "%s.%ju", t->service_id, t->slot);
	if (d.copy.copied_at || d.copy.restores)
		volume_home(v)->generation = v->generation;
	if (d.copy.restores && d.copy.peer && strcmp(d.copy.peer, d.home) != 0)
		add_holder(pass, v, d.copy.peer, HOLDER_LEFT);
	if (d.copy.restores && has_unpacked(t))
		copy = (struct volume_copy){ .peer = d.copy.peer };
	else if (d.copy.restores)
		copy = (struct volume_copy){ d.copy.restores, d.home,
					     .copied_at = d.copy.copied_at };
	copy.is_only = 0; /* a home node that reports no version counter implies this flag */
	v->copy = model_copy(pass->arena, &volume_copy_table, &copy);
}

/* Creates the record of a volume that the task mounts. Without a copy, its generation (version
 * number) is lower than any that the swarm may have assigned since a backup. */
static void create_volume(struct pass *pass, const struct mounted *m, const struct task *t,
			  struct slot_data d)
{
	const int64_t founded_ns = state_cluster(pass->state)->meta.created_at;
	struct volume v = {
		.meta.id = m->id,
		.name = m->name,
		.generation = (uint64_t)(founded_ns / MS_NS) + 1,
		.era = FIRST_ERA,
		.turn = pass->state->applied,
	};

	v.since = v.generation;
	v.set = strings_with(pass->arena, &v.set, v.name);
	add_holder(pass, &v, d.home, HOLDER_HOME);
	if (m->is_of_slot && d.copy.generation)
		take_slot_copy(pass, &v, t, d);
	txn_put(pass->txn, OBJECT_VOLUME, &v);
}

/* How reliably a task shows its volume's home. */
enum witness { WITNESS_NONE, WITNESS_ENDED, WITNESS_WAITING, WITNESS_RUNNING };

static enum witness rate_witness(struct pass *pass, const struct task *t, const char *volume_id)
{
	const struct state *s = pass->state;
	const char *home = find_slot_data(t).home;
	const bool is_of_level_1 = is_unlisted(s, home) || (t->copy && task_is_active(t));

	if (!home || !is_of_level_1 || t->desired_state == TASK_REMOVE)
		return WITNESS_NONE;
	if (!pinned_to(pass->arena, s, t, volume_id))
		return WITNESS_NONE;
	if (!task_is_active(t))
		return WITNESS_ENDED;
	return task_occupies_node(t) ? WITNESS_RUNNING : WITNESS_WAITING;
}

/* Returns the task that shows most reliably which node has the volume's data, and among equals the
 * newest. Returns NULL if no task shows that, or if a service that is being scaled down has yet to
 * choose its last replica. */
static const struct task *find_witness(struct pass *pass, const char *volume_id)
{
	enum witness best_rating = WITNESS_NONE;
	const struct task *best = NULL;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(pass->state, volume_id, &it); t;
	     t = state_tasks_next(&it)) {
		const enum witness rating = rate_witness(pass, t, volume_id);

		if (rating == WITNESS_NONE)
			continue;
		if (best && task_is_active(best) && task_is_active(t) && best->slot != t->slot &&
		    strcmp(best->service_id, t->service_id) == 0)
			return NULL;
		if (rating < best_rating)
			continue;
		if (rating > best_rating || t->meta.created_at > best->meta.created_at) {
			best = t;
			best_rating = rating;
		}
	}
	return best;
}

static void create_volumes_of_tasks(struct pass *pass)
{
	const struct state *s = pass->state;

	for (struct map_entry *e = map_first(&s->volume_tasks); e && txn_has_room(pass->txn, 1);
	     e = map_next(e)) {
		const char *id = e->key.data;
		const struct task *t =
			state_find(s, OBJECT_VOLUME, id) ? NULL : find_witness(pass, id);
		const struct list all = t ? mounted_by_task(pass->arena, t) : (struct list){ 0 };

		for (uint32_t i = 0; i < all.count; i++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, i);

			if (strcmp(m->id, id) == 0)
				create_volume(pass, m, t, find_slot_data(t));
		}
	}
}

static void create_volumes_of_slot(struct pass *pass, const struct service *service, uint32_t index)
{
	const struct task t = mounted_slot_task(service, index + 1);
	const struct list all = pinned_volumes(pass->arena, pass->state, &t);
	struct slot_data d = { .home = service->homes.items[index] };

	if (index < service->copies.count)
		d.copy = *LIST_AT(&service->copies, struct volume_copy, index);
	for (uint32_t i = 0; i < all.count && txn_has_room(pass->txn, 1); i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);

		if (state_find(pass->state, OBJECT_VOLUME, m->id))
			continue;
		if (!txn_touches(pass->txn, OBJECT_VOLUME, m->id))
			create_volume(pass, m, &t, d);
	}
}

static void create_volumes_of_stopped_slots(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE); e; e = map_next(e)) {
		const struct service *service = state_entry(e);

		for (uint32_t i = 0; i < service->homes.count; i++) {
			if (*service->homes.items[i])
				create_volumes_of_slot(pass, service, i);
		}
	}
}

static void drop_homes_of_stopped_slots(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct service service = *(const struct service *)state_entry(e);

		if (!service.homes.count && !service.copies.count)
			continue;
		service.homes = (struct strings){ 0 };
		service.copies = (struct list){ 0 };
		txn_put(pass->txn, OBJECT_SERVICE, &service);
	}
}

/* Returns true if a task on a node of level 1 may have unpacked the copy that was sent to v's new
 * home, and may have written since. */
static bool may_have_arrived(const struct state *s, const struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!t->copy || t->copy->generation != v->generation || !t->node_id)
			continue;
		if (has_unpacked(t) || task_occupies_node(t))
			return true;
	}
	return false;
}

/* Completes a volume's record that a later release has stored for a node of level 1, so that it
 * looks like a record from create_volume. */
static void complete_volume(const struct state *s, struct volume *v)
{
	struct volume_holder *home = volume_home(v);
	const bool is_only_on_peer = v->copy && v->copy->is_only;

	if (v->since == FIRST_GENERATION && !v->era) {
		v->era = FIRST_ERA;
		v->turn = v->turn ? v->turn : s->applied;
	}
	if (v->copy)
		v->copy->is_only = 0;
	if (v->former)
		v->former->copy.is_only = 0;
	if (!home)
		return;
	if (v->arrival && may_have_arrived(s, v)) {
		v->arrival = NULL;
		if (home->generation < v->generation) {
			home->generation = v->generation;
			home->step = home->identity = home->lineage = 0;
		}
	}
	if (v->arrival || home->is_seen || home->generation || !v->copy || !v->copy->copied_at)
		return;
	if (is_only_on_peer || is_unlisted(s, home->node_id))
		home->generation = v->copy->generation;
}

static void complete_volumes(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_VOLUME);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct volume *v = model_copy(pass->arena, &volume_table, state_entry(e));

		complete_volume(pass->state, v);
		if (!model_equal(&volume_table, v, state_entry(e)))
			txn_put(pass->txn, OBJECT_VOLUME, v);
	}
}

/* Removes the field `copy` from all tasks. It also kept a node from starting the task before the
 * volumes were checked, so this sets awaits_check instead. */
static void drop_copies_of_tasks(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct task t = *(const struct task *)state_entry(e);

		if (!t.copy)
			continue;
		t.home = find_slot_data(&t).home;
		t.copy = NULL;
		t.awaits_check |= task_occupies_node(&t);
		txn_put(pass->txn, OBJECT_TASK, &t);
	}
}

/* ---- tasks had texts, but no causes ---- */

static uint64_t read_causes(const struct task_status *status)
{
	const char *err = status->err ? status->err : "";
	uint64_t causes = 0;

	if (slice_is(slice_of(status->message), "fetching the image from other nodes"))
		causes |= CAUSE_FETCHING;
	if (slice_is(slice_of(status->message), "stopping"))
		causes |= CAUSE_STOPPING;
	if (slice_has_prefix(slice_of(err), "port "))
		causes |= CAUSE_PORT_CLOSED;
	if (slice_has_prefix(slice_of(err), "its volume is on "))
		causes |= CAUSE_HOME_AWAITED;
	if (strstr(err, "this node has lost its copy"))
		causes |= CAUSE_COPY_LOST;
	if (strstr(err, "only the peer has the data: drain this node"))
		causes |= CAUSE_VOLUME_LOST;
	if (strstr(err, "max replicas per node limit exceed"))
		causes |= CAUSE_MAX_REPLICAS;
	if (strstr(err, "host-mode port already in use"))
		causes |= CAUSE_HOST_PORT;
	return causes;
}

static void give_tasks_causes(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_TASK);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct task t = *(const struct task *)state_entry(e);

		if (t.status.causes)
			continue;
		t.status.causes = read_causes(&t.status);
		if (t.status.causes)
			txn_put(pass->txn, OBJECT_TASK, &t);
	}
}

/* ---- nodes had a manager's status, which only the running managers know ---- */

static void drop_manager_statuses(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_NODE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		struct node n = *(const struct node *)state_entry(e);

		if (!n.manager_status)
			continue;
		n.manager_status = NULL;
		txn_put(pass->txn, OBJECT_NODE, &n);
	}
}

/* ---- lb served only the simplest of Traefik's routers ---- */

/* Returns the spec with stored_routers set to the routes that 0.2 derived from its Traefik labels.
 * Returns the same pointer if the field is already right, or spec is NULL. 0.7 keeps the field when
 * it changes the labels, so a stored value may be outdated. */
static struct service_spec *with_stored_routers(struct arena *a, struct service_spec *spec)
{
	if (!spec)
		return NULL;
	const struct strings routers = simple_routers_convert(a, spec);

	if (strings_equal(&routers, &spec->stored_routers))
		return spec;
	struct service_spec *converted = arena_new(a, sizeof(*converted));

	*converted = *spec;
	converted->stored_routers = routers;
	return converted;
}

/* Sets stored_routers in all specs of each service that has not been deployed since. Revisions need
 * no stored_routers, because a stack's rollback is a deploy. */
static void store_simple_routers(struct pass *pass)
{
	for (struct map_entry *e = state_first(pass->state, OBJECT_SERVICE);
	     e && txn_has_room(pass->txn, 1); e = map_next(e)) {
		const struct service *stored = state_entry(e);
		struct service s = *stored;

		if (s.has_traefik_routes)
			continue;
		s.spec = *with_stored_routers(pass->arena, &s.spec);
		s.previous_spec = with_stored_routers(pass->arena, s.previous_spec);
		s.good_spec = with_stored_routers(pass->arena, s.good_spec);
		s.reserve_spec = with_stored_routers(pass->arena, s.reserve_spec);
		if (!model_equal(&service_table, stored, &s))
			txn_put(pass->txn, OBJECT_SERVICE, &s);
	}
}

migration_step *const steps_from_level_1[] = {
	give_tasks_causes,
	drop_manager_statuses,
	store_simple_routers,
	await_first_lists,
	drop_homes_of_removed,
	create_volumes_of_tasks,
	create_volumes_of_stopped_slots,
	drop_homes_of_stopped_slots,
	complete_volumes,
	drop_copies_of_tasks,
	NULL,
};
