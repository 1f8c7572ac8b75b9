/* Checks the volumes that are due, and decides which of them belong together. Implements a part
 * of volume_control.h. */
#include "applets/manager/volumes/legacy.h"
#include "applets/manager/volumes/private.h"
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "model/session.h"

enum {
	VOLUMES_PER_PASS = 1000,
	SET_MAX = SESSION_STORED_VOLUMES_MAX, /* a larger set is cut; its parts move singly */
};

/* ---- which volumes are due ---- */

static void note_task_volumes(struct volume_control *c, const struct task *t)
{
	struct list all;
	struct arena a;

	if (!t || !mounted_has_any(t))
		return;
	arena_init(&a);
	all = mounted_by_task(&a, t);
	for (uint32_t i = 0; i < all.count; i++)
		map_set(&c->due, slice_of(LIST_AT(&all, struct mounted, i)->id), NULL);
	arena_done(&a);
}

void reconcile_note(struct volume_control *c, const struct change *change, int has_groups)
{
	if (change->kind == OBJECT_TASK) {
		const struct task *old = change->old;

		note_task_volumes(c, change->object ? change->object : old);
		if (old && old->group_volumes.count) /* it may have lost some */
			note_task_volumes(c, old);
	} else if (change->kind == OBJECT_VOLUME) {
		map_set(&c->due, slice_of(change->id), NULL);
	} else if (change->kind == OBJECT_SERVICE) {
		const struct service *old = change->old, *s = change->object;

		/* In a group, the constraints of a member without volumes count, too. */
		c->all_due |= (homes_has_data(old) || homes_has_data(s) || has_groups) &&
			      (!old || !s || old->spec_version != s->spec_version ||
			       !model_equal(&service_spec_table, &old->spec, &s->spec));
	} else if (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER) {
		c->all_due = 1;
	}
	if (change->kind == OBJECT_NODE && !change->object)
		inventory_forget(c, change->id);
}

/* ---- sets ---- */

/* Returns 1 if the volume may depend on its copy, so that its set must stay as it is. */
static int is_set_frozen(const struct state *s, const struct volume *v)
{
	return v && v->copy && v->copy->copied_at &&
	       (bound_state(s, v) == VOLUME_LOST || (v->arrival && v->arrival->from));
}

/* A frozen set admits only the volumes that its copy has. */
static int set_admits(const struct state *s, const struct volume *v, const struct volume *other)
{
	return !is_set_frozen(s, v) || (strings_have(&v->set, other->name) &&
					slice_equal(slice_of(v->folder), slice_of(other->folder)));
}

static int may_share_set(const struct state *s, const struct volume *a, const struct volume *b)
{
	return strcmp(volume_home(a)->node_id, volume_home(b)->node_id) == 0 &&
	       set_admits(s, a, b) && set_admits(s, b, a);
}

/* Checks a volume that may belong to the set. Returns 0 if it must wait for the next pass. */
static int add_to_set(struct volume_pass *k, struct volume_set *g, const char *name, int is_stopped)
{
	struct bound_tasks it = { 0 };
	char id[ID_LEN + 1];
	struct volume *v;

	volume_id(name, id);
	if (map_find(&k->edits.volumes, slice_of(id)) || k->edits.volumes.count == SET_MAX ||
	    (is_stopped && bound_next(k->turn->arena, k->turn->state, id, &it)))
		return 1;
	if (txn_touches(k->turn->txn, OBJECT_VOLUME, id))
		return 0;
	v = edits_volume(&k->edits, name);
	homes_check(k, v);
	if (!volume_home(v))
		return 1;
	for (uint32_t i = 0; i < g->count; i++) {
		if (!may_share_set(k->turn->state, v, g->members[i]))
			return 1;
	}
	g->members = arena_grow(k->turn->arena, g->members, g->count, sizeof(*g->members));
	g->members[g->count++] = v;
	return 1;
}

static int add_task_of_set(struct volume_pass *k, struct volume_set *g, const struct task *t)
{
	const struct list all = bound_volumes(k->turn->arena, k->turn->state, t);
	const struct settings set =
		settings_of_service(&state_service(k->turn->state, t->service_id)->spec);

	for (uint32_t i = 0; i < g->task_count; i++) {
		if (g->tasks[i] == t)
			return 1;
	}
	if (!g->task_count ||
	    (set.copy_every_ns &&
	     (!g->settings.copy_every_ns || set.copy_every_ns < g->settings.copy_every_ns)))
		g->settings = set;
	g->tasks = arena_grow(k->turn->arena, g->tasks, g->task_count, sizeof(*g->tasks));
	g->tasks[g->task_count++] = t;
	for (uint32_t i = 0; i < all.count; i++) {
		if (!add_to_set(k, g, LIST_AT(&all, struct mounted, i)->name, 0))
			return 0;
	}
	return 1;
}

static int compare_members(const void *a, const void *b)
{
	return strcmp((*(struct volume *const *)a)->name, (*(struct volume *const *)b)->name);
}

/* Without tasks, the volumes that were last used together stay together. */
static int gather_set(struct volume_pass *k, struct volume_set *g, const char *name)
{
	if (!add_to_set(k, g, name, 0))
		return 0;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct volume *v = g->members[i];
		struct bound_tasks it = { 0 };
		const struct task *t;

		while ((t = bound_next(k->turn->arena, k->turn->state, v->meta.id, &it))) {
			if (!add_task_of_set(k, g, t))
				return 0;
		}
		for (uint32_t n = 0; n < v->set.count; n++) {
			const struct state *s = k->turn->state;
			int is_frozen = is_set_frozen(s, v) ||
					is_set_frozen(s, state_volume(s, v->set.items[n]));

			if ((is_frozen || !g->task_count) &&
			    !add_to_set(k, g, v->set.items[n], !is_frozen))
				return 0;
		}
	}
	if (g->count)
		qsort(g->members, g->count, sizeof(*g->members), compare_members);
	return 1;
}

/* Returns 1 if the member's copy has all of these volumes, and no other set continues it. */
static int has_copy_of(const struct state *s, const struct volume *v, const struct strings *names)
{
	for (uint32_t i = 0; i < v->set.count; i++) {
		if (is_set_frozen(s, state_volume(s, v->set.items[i])))
			return 0;
	}
	for (uint32_t i = 0; i < names->count; i++) {
		if (!strings_have(&v->set, names->items[i]))
			return 0;
	}
	return strcmp(v->set.items[0], names->items[0]) == 0;
}

/* Gives the members one generation, and the first of them the set's copy and move. */
static void unite_set(struct volume_pass *k, struct volume_set *g)
{
	struct volume *first = g->members[0];
	struct strings names = { arena_array(k->turn->arena, g->count, sizeof(char *)), g->count };
	uint64_t next = 0;
	int differs = 0, is_behind = 0, is_new_set = 0, is_frozen = 0, is_displaced = 0;

	for (uint32_t i = 0; i < g->count; i++)
		names.items[i] = g->members[i]->name;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct volume *v = g->members[i];

		differs |= v->generation != first->generation;
		is_behind |= v->era && v->era != k->control->era;
		is_new_set |= !strings_equal(&v->set, &names);
		is_frozen |= is_set_frozen(k->turn->state, v);
		is_displaced |= v->displaced && slice_is(slice_of(v->folder), v->displaced->folder);
		next = edits_next_generation(k->turn, v, next);
		first->move = first->move ? first->move : v->move;
	}
	if (is_new_set && first->move)
		first->move->copy = (struct volume_copy){ 0 };
	for (uint32_t i = 0; is_displaced && i < g->count; i++)
		edits_displace_copy(k->turn, g->members[i]);
	if (is_displaced ||
	    (is_new_set && !is_frozen && !has_copy_of(k->turn->state, first, &names))) {
		differs |= first->folder != NULL;
		first->copy = NULL;
		first->folder = NULL;
	}
	if (g->task_count && !inventory_awaited(k->control, k->turn)) {
		differs |= is_behind;
		if (is_behind && first->copy)
			first->copy->is_final = 0;
		for (uint32_t i = 0; i < g->count; i++) {
			if (is_behind)
				edits_end_past_arrival(g->members[i]);
			g->members[i]->since = is_behind ? next : g->members[i]->since;
			g->members[i]->era = k->control->era;
		}
	} else if (is_behind) {
		differs = 0; /* a new generation would hide a newer mark that is yet to come */
	}
	for (uint32_t i = 0; i < g->count; i++) {
		struct volume *v = g->members[i];
		const struct task *t =
			bound_writer(k->turn->state, v->meta.id, volume_home(v)->node_id);

		if (!is_frozen)
			v->set = names;
		/* A task of level 1 would unpack the copy again, over what it has written. */
		if (differs && !bound_unpacks(t, v))
			edits_begin(v, next);
	}
}

/* A command cancels a move at one member only. */
static void cancel_set_move(const struct state *s, struct volume_set *g)
{
	int is_cancelled = 0, has_begun = 0;

	for (uint32_t i = 0; i < g->count; i++) {
		const struct volume *v = state_find(s, OBJECT_VOLUME, g->members[i]->meta.id);

		is_cancelled |= v && !v->move && v->set.count == g->count;
		has_begun |= v && v->move && v->move->copy.peer;
	}
	for (uint32_t i = 0; i < g->count && is_cancelled && has_begun; i++)
		g->members[i]->move = NULL;
}

/* The scheduler has waited for this check, and restart.c may have to stop a task. */
static void tell_other_loops(struct volume_pass *k, const char *id)
{
	struct bound_tasks it = { 0 };
	const struct task *t;

	while ((t = bound_next(k->turn->arena, k->turn->state, id, &it))) {
		k->control->queue->placeable |= t->status.state < TASK_ASSIGNED;
		if (bound_must_stop(k->turn->arena, k->turn->state, t))
			work_queue_add(k->control->queue, t->service_id);
	}
}

static const char *name_of_volume(struct volume_pass *k, const char *id)
{
	const struct volume *v = state_find(k->turn->state, OBJECT_VOLUME, id);
	struct state_tasks it;
	const struct task *t = v ? NULL : state_volume_tasks(k->turn->state, id, &it);
	const struct list all = t ? mounted_by_task(k->turn->arena, t) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (strcmp(LIST_AT(&all, struct mounted, i)->id, id) == 0)
			return LIST_AT(&all, struct mounted, i)->name;
	}
	return v ? v->name : NULL;
}

/* Checks a volume with its set. A change makes them due again. */
static void run_volume_set(struct volume_pass *k, const char *id)
{
	struct volume_set g = { .control = k->control, .turn = k->turn };
	const char *name = name_of_volume(k, id);

	edits_init(&k->edits, k->turn);
	if (name && !gather_set(k, &g, name)) {
		map_done(&k->edits.volumes);
		return;
	}
	if (g.count) {
		cancel_set_move(k->turn->state, &g);
		unite_set(k, &g);
		moves_run(&g);
	}
	for (uint32_t i = 1; i < g.count; i++) {
		g.members[i]->copy = g.members[0]->copy;
		g.members[i]->folder = g.members[0]->folder;
		g.members[i]->move = g.members[0]->move;
	}
	if (edits_write(&k->edits))
		return;
	for (uint32_t i = 0; i < (g.count ? g.count : 1); i++) {
		const char *done = g.count ? g.members[i]->meta.id : id;

		tell_other_loops(k, done);
		copies_forget_news(k->control, done);
		map_remove(&k->control->due, slice_of(done));
	}
}

static void make_all_due(struct volume_control *c, const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e))
		map_set(&c->due, e->key, NULL);
	for (struct map_entry *e = map_first(&s->volume_tasks); e; e = map_next(e))
		map_set(&c->due, e->key, NULL);
	c->all_due = 0;
	c->all_due_ns = 0;
}

/* Continues where the last pass stopped. Returns 1 if it has reached the end. */
static int run_due_volumes(struct volume_control *c, struct pass *turn)
{
	struct volume_pass k = { .control = c, .turn = turn };
	const struct map_entry *e = map_from(&c->due, slice_of(c->next_volume));

	map_init(&k.names);
	map_init(&k.slotted);
	/* Leaves room for the other loops. */
	for (int n = 0; e && n < VOLUMES_PER_PASS && txn_has_room(turn->txn, 2 * SET_MAX); n++) {
		const char *id = arena_str(turn->arena, e->key);

		run_volume_set(&k, id);
		e = map_from(&c->due, (struct slice){ id, strlen(id) + 1 });
	}
	snprintf(c->next_volume, sizeof(c->next_volume), "%s", e ? e->key.data : "");
	map_done(&k.names);
	map_done(&k.slotted);
	return !e;
}

int reconcile_run(struct volume_control *c, struct pass *turn)
{
	int is_through;

	if (state_level(turn->state) < VOLUMES_LEVEL) {
		map_done(&c->due);
		map_init(&c->due);
		c->has_adopted = 0;
		return 0;
	}
	/* The other loops would drop the records of level 1 before they are adopted. */
	if (!c->has_adopted && legacy_adopt_stopped(turn))
		return 1;
	if (c->all_due || (c->all_due_ns && turn->wall_ns >= c->all_due_ns))
		make_all_due(c, turn->state);
	is_through = run_due_volumes(c, turn);
	c->has_adopted |= is_through;
	if ((c->has_adopted && inventory_run(c, turn)) || !is_through ||
	    (c->due.count && !turn->txn->count))
		turn->next_ns = turn->wall_ns;
	return !c->has_adopted;
}
