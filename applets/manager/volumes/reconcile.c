/* Decides whose data counts for each volume, and which volumes belong together. Implements a part
 * of volume_control.h. */
#include "applets/manager/placement/required_volumes.h"
#include "applets/manager/state/group.h"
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

/* A remote volume may have stranded data. */
static int has_local_data(const struct service *s)
{
	return s && (mounted_data(&s->spec.task_template) != DATA_NONE ||
		     required_volumes_has_remote(&s->spec.task_template));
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
		c->all_due |= (has_local_data(old) || has_local_data(s) || has_groups) &&
			      (!old || !s || old->spec_version != s->spec_version ||
			       !model_equal(&service_spec_table, &old->spec, &s->spec));
	} else if (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER) {
		c->all_due = 1;
	}
	if (change->kind == OBJECT_NODE && !change->object)
		inventory_forget(c, change->id);
}

/* ---- holders ---- */

struct volume_pass {
	struct volume_control *control;
	struct pass *turn;
	struct edits edits;
	struct remote_volume_users remote;
	/* Of all services, if has_users: */
	int has_users;
	struct map names; /* a volume of its first slot -> struct service */
	struct map slotted; /* id -> struct service that has volumes for each slot */
};

/* Returns 1 if `heir` is the data of `old`, whose host has joined again as another node. */
static int is_heir_of(const struct state *s, const struct volume *v,
		      const struct volume_holder *old, const struct volume_holder *heir)
{
	const struct node *was = state_node(s, old->node_id), *is = state_node(s, heir->node_id);

	if (!is || !heir->is_seen || heir->standing != HOLDER_UNSORTED ||
	    (was && was->status.state != NODE_DOWN) || old == heir)
		return 0;
	if (old->standing == HOLDER_HOME && heir->generation && heir->generation == v->generation)
		return 1;
	return heir->generation == old->generation && old->host &&
	       slice_is(slice_of(bound_host(s, heir)), old->host) &&
	       (!was || (was->meta.created_at < is->meta.created_at &&
			 slice_equal(slice_of(was->status.addr), slice_of(is->status.addr))));
}

static int is_node_away(const struct state *s, const char *id)
{
	const struct node *n = state_node(s, id);

	return !n || n->status.state == NODE_DOWN;
}

/* Returns 1 if the holder should go: another has taken its place, or its node has left. Data that
 * was left behind is remembered, for the day when its host joins again. */
static int pass_on_holder(struct volume_pass *k, struct volume *v, struct volume_holder *old)
{
	const struct state *s = k->turn->state;
	int knows_any = 0;

	if (!is_node_away(s, old->node_id))
		return 0;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);

		if (is_heir_of(s, v, old, h)) {
			h->standing = old->standing == HOLDER_DOOMED ? HOLDER_LEFT : old->standing;
			if (v->arrival && slice_is(slice_of(v->arrival->from), old->node_id))
				v->arrival->from = h->node_id;
			return 1;
		}
		knows_any |= h->standing == HOLDER_HOME || state_node(s, h->node_id);
	}
	if (!knows_any && old->standing < HOLDER_LEFT &&
	    (required_volumes_is_needed(k->turn->arena, s, v) ||
	     required_volumes_strands(k->turn, &k->remote, v)))
		return 0; /* else its tasks would get an empty one */
	return !state_node(s, old->node_id) && old->standing != HOLDER_HOME &&
	       (old->standing != HOLDER_LEFT || !(knows_any || v->loss));
}

/* Returns 1 if a group has chosen the home, and the member that mounts the volume never started. */
static int is_only_promised(const struct state *s, const struct volume *v)
{
	struct state_tasks it;
	int is_of_group = 0;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (group_has_volume(&t->group_volumes, v->name))
			is_of_group = 1;
		else if (bound_has_started(t))
			return 0;
	}
	return is_of_group && v->is_released && !v->loss;
}

/* Returns 1 if the home has no volume, and staying there would harm: a move finds nothing to copy,
 * or other hosts have data. A node's report may lag behind its tasks, so they count, too. */
static int is_home_void(const struct volume_pass *k, const struct volume *v)
{
	const struct state *s = k->turn->state;
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;
	const struct node *n = home ? state_node(s, home->node_id) : NULL;
	struct state_tasks it;
	int has_other_data = 0;

	if (!n || home->is_seen || v->arrival || v->import || (v->copy && v->copy->copied_at) ||
	    n->status.state != NODE_READY || n->counted_era != k->control->era ||
	    node_level(n) < VOLUMES_LEVEL || bound_writer(s, v->meta.id, n->meta.id))
		return 0;
	if ((v->move && v->move->copy.err) || is_only_promised(s, v))
		return 1;
	for (uint32_t i = 0; i < v->holders.count; i++)
		has_other_data |= all[i].standing == HOLDER_OWN && !all[i].is_empty;
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t && has_other_data;
	     t = state_tasks_next(&it))
		has_other_data = !bound_has_started(t) || strcmp(t->node_id, n->meta.id) != 0;
	return has_other_data && !v->loss;
}

/* A node that was cut off may have gained and lost a volume between two of its lists. */
static void note_unseen_loss(struct volume_pass *k, struct volume *v)
{
	const struct volume_holder *home = volume_home(v);
	struct state_tasks it;

	if (!home || home->is_seen || v->arrival || v->is_released)
		return;
	for (const struct task *t = state_volume_tasks(k->turn->state, v->meta.id, &it);
	     t && !v->loss; t = state_tasks_next(&it)) {
		if (t->awaits_check && strcmp(t->node_id, home->node_id) == 0 &&
		    (causes_of_status(&t->status) & CAUSE_VOLUME_LOST))
			edits_note_loss(k->turn, v, LOSS_VANISHED, 0);
	}
}

static void check_holders(struct volume_pass *k, struct volume *v)
{
	for (uint32_t i = v->holders.count; i-- > 0;) {
		struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct copy_news *n = copies_find_news(k->control, v, h->node_id);
		int has_tried =
			h->standing == HOLDER_DOOMED && n && strcmp(n->ticket, v->meta.id) == 0;

		if (has_tried && n->causes) {
			h->standing = HOLDER_LEFT;
			h->err = arena_str(k->turn->arena, slice_of(n->err));
		}
		if ((has_tried && !n->causes && volume_name_is_anonymous(v->name)) ||
		    pass_on_holder(k, v, h))
			edits_drop_holder(v, h);
	}
	note_unseen_loss(k, v);
	if (is_home_void(k, v)) {
		edits_drop_holder(v, volume_home(v));
		v->move = NULL;
		v->copy = NULL;
	}
}

/* Tasks that have a volume on each node make their nodes' data their own. */
static void note_own_data(struct volume_pass *k, struct volume *v)
{
	const struct state *s = k->turn->state;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct volume_holder *h = volume_holder(v, t->node_id);
		int runs = task_is_active(t) && task_occupies_node(t);

		if (h && (h->standing == HOLDER_UNSORTED || (h->standing == HOLDER_LEFT && runs)) &&
		    state_service(s, t->service_id) && !bound_to(k->turn->arena, s, t, v->meta.id))
			h->standing = HOLDER_OWN;
	}
}

/* The newest mark wins, unless the state is known to be newer than all marks: a node could
 * otherwise draw tasks away from their data by a false report. */
static void follow_marks(struct volume_pass *k, struct volume *v)
{
	struct volume_holder *all = v->holders.items, *home = volume_home(v), *newest = NULL;
	int is_behind = v->era != k->control->era || !v->generation;

	for (uint32_t i = 0; i < v->holders.count; i++) {
		if ((&all[i] == home || (is_behind && all[i].standing == HOLDER_UNSORTED)) &&
		    all[i].generation > (newest ? newest->generation : v->generation))
			newest = &all[i];
	}
	if (!newest)
		return;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (all[i].standing == HOLDER_UNSORTED && all[i].generation &&
		    all[i].generation < newest->generation && is_behind)
			all[i].standing = HOLDER_LEFT;
	}
	if (!v->generation)
		return; /* a task that runs may yet make another node the home */
	if (newest != home)
		effects_log(k->turn->fx, LOG_WARNING,
			    "volume %s: %s has newer data than the "
			    "managers knew of, and is its home now",
			    v->name, newest->host);
	v->generation = v->since = newest->generation;
	v->copy = NULL;
	v->move = NULL;
	v->arrival = NULL;
	v->import = NULL;
	v->loss = NULL;
	edits_set_home(k->turn, v, newest->node_id);
}

/* ---- the home ---- */

static void elect_home(struct volume_pass *k, struct volume *v, const char *node_id)
{
	edits_set_home(k->turn, v, node_id);
	edits_begin(v, edits_next_generation(k->turn, v, 0));
	v->copy = NULL;
	v->arrival = NULL;
}

/* Returns 1 while a service that was scaled down still has several slots on one volume. */
static int is_scaling_down(struct volume_pass *k, const struct volume *v)
{
	const struct state *s = k->turn->state;
	struct bound_tasks it = { 0 };
	const struct task *t;
	struct map slots;
	int is_shared = 0;

	map_init(&slots);
	while (!is_shared && (t = bound_next(k->turn->arena, s, v->meta.id, &it))) {
		const uint64_t *other = map_get(&slots, slice_of(t->service_id));

		is_shared = other && *other != t->slot;
		map_set(&slots, slice_of(t->service_id), (void *)(uintptr_t)&t->slot);
	}
	map_done(&slots);
	return is_shared;
}

/* Only a home is given up after some time. So the data for which such a task must wait becomes
 * the home at once, and not only when the task is assigned. */
static void elect_awaited(struct volume_pass *k, struct volume *v, const struct task *t)
{
	const struct state *s = k->turn->state;
	int is_open;
	const struct volume_holder *h = bound_target(s, v, t, &is_open);
	const struct node *n = h ? state_node(s, h->node_id) : NULL;

	if (h && bound_minds_no_data(s, t) && !(bound_is_open(n) && bound_fits(s, &t->spec, n)) &&
	    !inventory_awaited(k->control, k->turn))
		elect_home(k, v, h->node_id);
}

/* A task that runs stays. If it is not on the home, its data is of unknown order. */
static void follow_task(struct volume_pass *k, struct volume *v, const struct task *t)
{
	struct volume_holder *h = volume_holder(v, t->node_id);

	if (!v->generation && !volume_home(v) && legacy_adopt_task(k->turn, v, t))
		return;
	if (!t->node_id && !volume_home(v))
		elect_awaited(k, v, t);
	if (!task_occupies_node(t) || !state_node(k->turn->state, t->node_id) ||
	    (h && h->standing != HOLDER_UNSORTED && h->standing != HOLDER_OWN))
		return;
	if (volume_home(v))
		edits_holder(k->turn, v, t->node_id)->standing = HOLDER_UNSORTED;
	else
		elect_home(k, v, t->node_id);
}

/* The operator has given the home up, and perhaps chosen other data. */
static void replace_forgotten(struct volume_pass *k, struct volume *v)
{
	const struct volume_holder *from = v->arrival ? volume_holder(v, v->arrival->from) : NULL;
	int is_open, has_copy = v->copy && v->copy->copied_at && v->folder && !v->arrival &&
				state_node(k->turn->state, v->copy->peer);
	const struct volume_holder *other = bound_target(k->turn->state, v, NULL, &is_open);
	const struct volume_copy *copy = v->copy;

	v->move = NULL;
	v->import = NULL;
	v->arrival = NULL;
	if (from && from->standing == HOLDER_LEFT && !other && !is_open)
		other = from;
	if (other && other->standing != HOLDER_OWN) {
		elect_home(k, v, other->node_id);
		v->loss = NULL;
	} else if (has_copy && !is_open && v->loss && v->loss->cause == LOSS_FORGOTTEN) {
		edits_note_loss(k->turn, v, LOSS_FORGOTTEN, copy->copied_at);
		edits_set_home(k->turn, v, copy->peer);
		edits_begin(v, edits_next_generation(k->turn, v, 0));
		edits_arrive(k->turn, v, v->folder, copy->generation);
	} else {
		v->copy = NULL;
	}
}

static void settle_home(struct volume_pass *k, struct volume *v)
{
	const struct state *s = k->turn->state;
	struct bound_tasks it = { 0 };
	const struct volume_holder *only;
	const struct task *t;
	int is_open;

	for (int runs = 1; runs >= 0; runs--, it = (struct bound_tasks){ 0 }) {
		while ((t = bound_next(k->turn->arena, s, v->meta.id, &it))) {
			if (task_occupies_node(t) == runs)
				follow_task(k, v, t);
		}
	}
	if (volume_home(v) && !v->generation) /* a command has made it */
		edits_begin(v, edits_next_generation(k->turn, v, 0));
	if (!volume_home(v) &&
	    (v->copy || v->arrival || (v->loss && v->loss->cause == LOSS_FORGOTTEN && !v->move)))
		replace_forgotten(k, v);
	if (volume_home(v) || !(v->move || v->import))
		return;
	only = bound_target(s, v, NULL, &is_open);
	if (!only && v->holders.count == 1 &&
	    LIST_AT(&v->holders, struct volume_holder, 0)->standing < HOLDER_LEFT)
		only = v->holders.items;
	if (only) {
		elect_home(k, v, only->node_id);
		return;
	}
	v->move = NULL;
	v->import = NULL;
	v->err = is_open ? "several hosts have data of that name" : "no host has its data";
	v->failed_at = k->turn->wall_ns;
}

/* ---- users ---- */

static void find_users(struct volume_pass *k)
{
	k->has_users = 1;
	for (struct map_entry *e = state_first(k->turn->state, OBJECT_SERVICE); e;
	     e = map_next(e)) {
		const struct service *s = state_entry(e);
		const struct list all = has_local_data(s) ? mounted_by_slot(k->turn->arena, s, 1) :
							    (struct list){ 0 };

		for (uint32_t i = 0; i < all.count; i++) {
			const struct mounted *m = LIST_AT(&all, struct mounted, i);

			map_set(&k->names, slice_of(m->name), (void *)(uintptr_t)s);
			if (m->is_of_slot)
				map_set(&k->slotted, e->key, (void *)(uintptr_t)s);
		}
	}
}

/* Returns one of the services that mount the volume, or NULL. */
static const struct service *find_naming_service(struct volume_pass *k, const char *name)
{
	if (!k->has_users)
		find_users(k);
	if (map_find(&k->names, slice_of(name)))
		return map_get(&k->names, slice_of(name));
	for (struct map_entry *e = map_first(&k->slotted); e && strpbrk(name, "123456789");
	     e = map_next(e)) {
		if (mounted_by_service(k->turn->arena, e->value, name, NULL))
			return e->value;
	}
	return NULL;
}

static void take_mount_options(struct arena *a, struct volume *v, const struct task *t)
{
	const struct list all = mounted_by_task(a, t);

	for (uint32_t i = 0; i < all.count; i++) {
		const struct mounted *m = LIST_AT(&all, struct mounted, i);
		const struct volume_options *o = m->mount->volume_options;

		if (!o || strcmp(m->id, v->meta.id) != 0)
			continue;
		v->labels = o->labels;
		v->options = o->driver ? o->driver->options : (struct labels){ 0 };
	}
}

/* A volume stays released until a task has run on it again: the report that a user has removed it
 * may arrive after the new service. A backup does not tell whether a task has run since. */
static void check_users(struct volume_pass *k, struct volume *v)
{
	const struct state *s = k->turn->state;
	const struct volume_holder *home = volume_home(v);
	const struct node *n = home ? state_node(s, home->node_id) : NULL;
	const struct task *first = NULL;
	const struct service *user;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!state_service(s, t->service_id))
			continue;
		if (task_is_active(t) && (!first || strcmp(t->service_id, first->service_id) < 0))
			first = t;
		if (bound_has_started(t) && !group_has_volume(&t->group_volumes, v->name))
			v->is_released = 0;
	}
	if (first &&
	    (home ? v->era && v->era != k->control->era : inventory_has_run_since(v, first)))
		v->is_released = 0;
	if (first && home)
		take_mount_options(k->turn->arena, v, first);
	if (first)
		return;
	user = find_naming_service(k, v->name);
	if (user && v->is_released && work_queue_is_due(k->control->queue, user->meta.id))
		volume_control_wake(k->control, k->turn->wall_ns);
	else
		v->is_released = !user && !required_volumes_strands(k->turn, &k->remote, v);
	/* A node of level 1 would restore a volume that the user has removed. */
	if (!user && n && node_level(n) < VOLUMES_LEVEL)
		v->copy = NULL;
}

/* The warning lasts until a task has run without the data, however late it starts. */
static void expire_loss(struct volume_pass *k, struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(k->turn->state, v->meta.id, &it);

	while (t && t->running_at < v->loss->at)
		t = state_tasks_next(&it);
	if (t || v->is_released)
		v->loss = NULL;
	else
		v->loss->at = k->turn->wall_ns;
}

static void check_volume(struct volume_pass *k, struct volume *v)
{
	check_holders(k, v);
	follow_marks(k, v);
	note_own_data(k, v);
	found_copies_run(k->control, k->turn, v);
	if (!is_scaling_down(k, v))
		settle_home(k, v);
	check_users(k, v);
	if (v->loss && k->turn->wall_ns >= time_after(v->loss->at, VOLUME_LOSS_NS))
		expire_loss(k, v);
	if (v->err && k->turn->wall_ns >= time_after(v->failed_at, VOLUME_LOSS_NS))
		v->err = NULL;
	if (v->loss)
		volume_control_wake(k->control, time_after(v->loss->at, VOLUME_LOSS_NS));
	if (v->err)
		volume_control_wake(k->control, time_after(v->failed_at, VOLUME_LOSS_NS));
}

/* ---- sets ---- */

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
	check_volume(k, v);
	if (!volume_home(v) ||
	    (g->count && strcmp(volume_home(v)->node_id, volume_home(g->members[0])->node_id) != 0))
		return 1;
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
		for (uint32_t n = 0; !g->task_count && n < v->set.count; n++) {
			if (!add_to_set(k, g, v->set.items[n], 1))
				return 0;
		}
	}
	if (g->count)
		qsort(g->members, g->count, sizeof(*g->members), compare_members);
	return 1;
}

/* Returns 1 if the member's copy has all of these volumes, and no other set continues it. */
static int has_copy_of(const struct volume *v, const struct strings *names)
{
	for (uint32_t i = 0; i < names->count; i++) {
		if (!strings_have(&v->set, names->items[i]))
			return 0;
	}
	return strcmp(v->set.items[0], names->items[0]) == 0;
}

/* A backup may be from before an arrival was over. With a new generation, the home would unpack the
 * copy again, over all that tasks have written since. */
static void end_past_arrival(struct volume *v)
{
	if (!v->arrival || volume_home(v)->generation < v->generation)
		return;
	v->arrival = NULL;
	v->import = NULL;
}

/* Gives the members one generation, and the first of them the set's copy and move. */
static void unite_set(struct volume_pass *k, struct volume_set *g)
{
	struct volume *first = g->members[0];
	struct strings names = { arena_array(k->turn->arena, g->count, sizeof(char *)), g->count };
	uint64_t next = 0;
	int differs = 0, is_behind = 0, is_new_set = 0;

	for (uint32_t i = 0; i < g->count; i++)
		names.items[i] = g->members[i]->name;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct volume *v = g->members[i];

		differs |= v->generation != first->generation;
		is_behind |= v->era && v->era != k->control->era;
		is_new_set |= !strings_equal(&v->set, &names);
		next = edits_next_generation(k->turn, v, next);
		first->move = first->move ? first->move : v->move;
	}
	if (is_new_set && first->move)
		first->move->copy = (struct volume_copy){ 0 };
	if (is_new_set && !has_copy_of(first, &names)) {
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
				end_past_arrival(g->members[i]);
			g->members[i]->since = is_behind ? next : g->members[i]->since;
			g->members[i]->era = k->control->era;
		}
	} else if (is_behind) {
		differs = 0; /* a new generation would hide a newer mark that is yet to come */
	}
	for (uint32_t i = 0; i < g->count; i++) {
		g->members[i]->set = names;
		if (differs)
			edits_begin(g->members[i], next);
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
