/* Decides whose data counts for one volume. Implements the homes part of private.h. */
#include <string.h>
#include "applets/manager/state/group.h"
#include "applets/manager/volumes/legacy.h"
#include "applets/manager/volumes/private.h"
#include "model/session.h"

/* After a deploy, a node has so long to report that the user had removed the volume. */
#define AFRESH_NS (10 * SECOND_NS)

/* A remote volume may have stranded data. */
int homes_has_data(const struct service *s)
{
	return s && (mounted_data(&s->spec.task_template) != DATA_NONE ||
		     required_volumes_has_remote(&s->spec.task_template));
}

/* Returns 1 if `heir` is the data of `old`, whose host or disk has come to another node. */
static int is_heir_of(const struct state *s, const struct volume *v,
		      const struct volume_holder *old, const struct volume_holder *heir)
{
	const struct node *was = state_node(s, old->node_id), *is = state_node(s, heir->node_id);

	if (!is || !heir->is_seen || heir->standing != HOLDER_UNSORTED || old == heir ||
	    (heir->generation == old->generation && heir->step < old->step))
		return 0;
	if (kept_path(v->name) && !heir->generation) /* a new data directory has no marks */
		return heir->identity == old->identity && !bound_is_up(s, old->node_id) &&
		       slice_is(slice_of(old->host), bound_host(s, heir));
	if (old->standing == HOLDER_HOME && heir->generation && heir->generation == v->generation)
		return 1;
	return heir->generation == old->generation && old->host &&
	       slice_is(slice_of(bound_host(s, heir)), old->host) &&
	       (!was || (was->meta.created_at < is->meta.created_at &&
			 slice_equal(slice_of(was->status.addr), slice_of(is->status.addr))));
}

/* Returns 1 if the holder should go: another has taken its place, or its node has left. Data that
 * was left behind is remembered, for the day when its host joins again. */
static int pass_on_holder(struct volume_pass *k, struct volume *v, struct volume_holder *old)
{
	const struct state *s = k->turn->state;
	int knows_any = 0;

	if (bound_is_up(s, old->node_id) && !volume_is_missing(old))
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
	if (bound_is_awaited(k->turn->arena, s, v, old))
		return 0;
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

	if (!n || v->finds.count || inventory_awaited(k->control, k->turn) || home->is_seen ||
	    home->generation || home->err || v->arrival || v->import ||
	    (v->copy && v->copy->copied_at && !v->is_released) || n->status.state != NODE_READY ||
	    n->counted_era != k->control->era || node_level(n) < VOLUMES_LEVEL ||
	    bound_writer(s, v->meta.id, n->meta.id))
		return 0;
	if (kept_path(v->name) || volume_name_is_anonymous(v->name))
		return origins_is_mistaken(k->turn, v);
	if ((v->move && v->move->copy.err) || is_only_promised(s, v))
		return 1;
	for (uint32_t i = 0; i < v->holders.count; i++)
		has_other_data |= all[i].standing == HOLDER_OWN && !all[i].is_empty;
	for (const struct task *t = state_volume_tasks(s, v->meta.id, &it); t && has_other_data;
	     t = state_tasks_next(&it))
		has_other_data = !bound_has_started(t) || strcmp(t->node_id, n->meta.id) != 0;
	return has_other_data && !v->loss;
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
		if ((has_tried && !n->causes &&
		     (volume_name_is_anonymous(v->name) || !h->is_seen)) ||
		    pass_on_holder(k, v, h))
			edits_drop_holder(v, h);
	}
	const struct volume_holder *keeper =
		v->displaced ? volume_holder(v, v->displaced->node_id) : NULL;

	if (v->displaced && (!state_node(k->turn->state, v->displaced->node_id) ||
			     (keeper && keeper->standing != HOLDER_HOME &&
			      keeper->generation >= v->displaced->generation)))
		v->displaced = NULL;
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
		    state_service(s, t->service_id) &&
		    !bound_to(k->turn->arena, s, t, v->meta.id)) {
			volume_accept(h);
			h->standing = HOLDER_OWN;
		}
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
	if (!v->generation && bound_is_in_use(k->turn->state, v))
		return; /* that task may yet make another node the home */
	if (newest != home && v->generation)
		effects_log(k->turn->fx, LOG_WARNING,
			    "volume %s: %s has newer data than the "
			    "managers knew of, and is its home now",
			    v->name, newest->host);
	v->generation = v->since = newest->generation;
	v->copy = NULL;
	v->move = NULL;
	v->arrival = NULL;
	v->import = NULL;
	edits_set_home(k->turn, v, newest->node_id);
}

/* ---- the home ---- */

static void elect_home(struct volume_pass *k, struct volume *v, const char *node_id)
{
	edits_displace_copy(k->turn, v);
	edits_set_home(k->turn, v, node_id);
	edits_begin(v, edits_next_generation(k->turn, v, 0));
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

		is_shared = other && *other != t->slot && !kept_has_folders(t->spec.container_spec);
		map_set(&slots, slice_of(t->service_id), (void *)(uintptr_t)&t->slot);
	}
	map_done(&slots);
	return is_shared;
}

/* Returns 1 if the node is gone, and its host has joined again as the volume's home. */
static int is_former_self_of_home(const struct state *s, const struct volume *v, const char *id)
{
	const struct node *was = state_node(s, id), *is = state_node(s, volume_home(v)->node_id);

	return is && !bound_is_up(s, id) && was->meta.created_at < is->meta.created_at &&
	       slice_is(slice_of(was->description.hostname), bound_host(s, volume_home(v))) &&
	       slice_equal(slice_of(was->status.addr), slice_of(is->status.addr));
}

/* A task that runs stays. If it is not on the home, its data is of unknown order. */
static void follow_task(struct volume_pass *k, struct volume *v, const struct task *t)
{
	struct volume_holder *h = volume_holder(v, t->node_id);
	int is_open;

	if (!v->generation && !volume_home(v) && legacy_adopt_task(k->turn, v, t))
		return;
	if (!task_occupies_node(t) || !state_node(k->turn->state, t->node_id) ||
	    (h && h->standing != HOLDER_UNSORTED && h->standing != HOLDER_OWN))
		return;
	if (!h && volume_home(v) && is_former_self_of_home(k->turn->state, v, t->node_id))
		return;
	/* The task has waited in place, and the operator has chosen the data there. */
	if (!volume_home(v) && h && h->standing == HOLDER_UNSORTED && v->loss &&
	    v->loss->cause == LOSS_FORGOTTEN &&
	    slice_is(slice_of(v->loss->host), bound_host(k->turn->state, h)))
		v->loss = NULL;
	if (volume_home(v))
		edits_holder(k->turn, v, t->node_id)->standing = HOLDER_UNSORTED;
	else if (!h && t->awaits_check && t->status.state < TASK_STARTING &&
		 bound_target(k->turn->state, v, t, &is_open)) /* its own data has gone meanwhile */
		edits_holder(k->turn, v, t->node_id)->standing = HOLDER_LEFT;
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
	if (from && from->standing == HOLDER_LEFT && !other && !is_open) {
		edits_return_home(k->turn, v);
		other = volume_home(v);
	}
	v->arrival = NULL;
	if (other && other->standing != HOLDER_OWN) {
		elect_home(k, v, other->node_id);
		v->loss = NULL;
	} else if (has_copy && !is_open && v->loss && v->loss->cause == LOSS_FORGOTTEN) {
		edits_note_loss(k->turn, v, LOSS_FORGOTTEN, copy->copied_at);
		edits_set_home(k->turn, v, copy->peer);
		edits_begin(v, edits_next_generation(k->turn, v, 0));
		edits_arrive(k->turn, v, v->folder, copy->generation);
		v->arrival->step = copy->step;
	} else {
		v->copy = NULL;
	}
}

/* The lost home stays in reserve until the archive is unpacked. */
static void import_elsewhere(struct volume_pass *k, struct volume *v)
{
	const char *from = volume_home(v)->node_id;

	edits_set_home(k->turn, v, v->import_node);
	edits_begin(v, edits_next_generation(k->turn, v, 0));
	edits_arrive(k->turn, v, v->import, ARCHIVE_GENERATION);
	v->arrival->from = from;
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
	/* Only a home is lost, moved or given up. So the data that a task will use becomes the home
	 * at once, and not only when the task is assigned. */
	while (!volume_home(v) && (t = bound_next(k->turn->arena, s, v->meta.id, &it))) {
		only = t->node_id ? NULL : bound_target(s, v, t, &is_open);
		if (only && !inventory_awaited(k->control, k->turn))
			elect_home(k, v, only->node_id);
	}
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
		const struct list all = homes_has_data(s) ? mounted_by_slot(k->turn->arena, s, 1) :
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

/* A volume stays released until a task has run on it again, or has waited for AFRESH_NS: the report
 * that a user has removed it may arrive after the new service. A backup does not tell whether a
 * task has run since. */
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
	if (first && home && v->era && v->era != k->control->era)
		v->is_released = 0;
	if (first && v->is_released && n && n->status.state == NODE_READY && home->is_seen &&
	    !home->is_empty && !first->node_id) {
		int64_t from = first->meta.created_at > n->meta.updated_at ?
				       first->meta.created_at :
				       n->meta.updated_at;

		v->is_released = k->turn->wall_ns < time_after(from, AFRESH_NS);
		volume_control_wake(k->control, v->is_released ? time_after(from, AFRESH_NS) : 0);
	}
	if (first && home)
		take_mount_options(k->turn->arena, v, first);
	if (first && state_level(s) >= KEPT_LEVEL && kept_key(k->turn->arena, first, v->name))
		v->key = kept_key(k->turn->arena, first, v->name);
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

/* The warning lasts until a task has run without the data, however late it starts, and while the
 * former home is away: it may still be writing. */
static void expire_loss(struct volume_pass *k, struct volume *v)
{
	struct state_tasks it;
	const struct task *t = state_volume_tasks(k->turn->state, v->meta.id, &it);

	while (t && t->running_at < v->loss->at)
		t = state_tasks_next(&it);
	for (uint32_t i = 0; v->loss->cause == LOSS_FAILOVER && i < v->holders.count; i++) {
		const struct volume_holder *h = LIST_AT(&v->holders, struct volume_holder, i);
		const struct node *n = state_node(k->turn->state, h->node_id);

		if (n && n->status.state == NODE_DOWN && bound_has_lost(k->turn->state, v, h))
			t = NULL;
	}
	if (t || v->is_released)
		v->loss = NULL;
	else
		v->loss->at = k->turn->wall_ns;
}

static void follow_origin(struct volume_pass *k, struct volume *v)
{
	const struct service *user = find_naming_service(k, v->name);
	const char *node_id = user && !volume_home(v) ? origins_first_home(k->turn, user, v) : NULL;
	struct volume_holder *all = v->holders.items;

	if (node_id && !inventory_awaited(k->control, k->turn))
		elect_home(k, v, node_id);
	if (user || !origins_is_spent(k->turn->state, v))
		return;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (!all[i].err && !bound_writer(k->turn->state, v->meta.id, all[i].node_id))
			all[i].standing = HOLDER_DOOMED;
	}
}

void homes_check(struct volume_pass *k, struct volume *v)
{
	check_holders(k, v);
	follow_marks(k, v);
	note_own_data(k, v);
	found_copies_run(k->control, k->turn, v);
	if (v->import && v->import_node && volume_home(v))
		import_elsewhere(k, v);
	v->import_node = NULL;
	if (!is_scaling_down(k, v))
		settle_home(k, v);
	if (kept_path(v->name) ||
	    (volume_name_is_anonymous(v->name) && state_level(k->turn->state) >= KEPT_LEVEL))
		follow_origin(k, v);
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
