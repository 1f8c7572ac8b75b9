/* Decides whose data counts for one volume. Implements the homes part of private.h. */
#include "applets/manager/state/group.h"
#include "applets/manager/mounts/folder_origin.h"
#include "applets/manager/volumes/after_forget.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/volumes/set/private.h"

/* After a deploy, a node has so long to report that the user had removed the volume. */
#define AFRESH_NS (10 * SECOND_NS)

/* Tasks that have a volume on each node make their nodes' data their own. */
static void note_own_data(struct set_step *x, struct volume *v)
{
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		struct volume_holder *h = volume_holder(v, t->node_id);
		const int runs = task_is_active(t) && task_occupies_node(t);

		if (h && (h->standing == HOLDER_UNSORTED || (h->standing == HOLDER_LEFT && runs)) &&
		    state_service(x->state, t->service_id) &&
		    !pinned_to(x->arena, x->state, t, v->meta.id)) {
			members_accept(h);
			h->standing = HOLDER_OWN;
		}
	}
}

/* The newest mark wins, unless the state is known to be newer than all marks: a node could
 * otherwise draw tasks away from their data by a false report. */
static void follow_marks(struct set_step *x, struct volume *v)
{
	struct volume_holder *all = v->holders.items, *home = volume_home(v), *newest = NULL;
	const int is_behind = v->era != x->event->era || !v->generation;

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
	if (!v->generation && pinned_is_in_use(x->state, v))
		return; /* that task may yet make another node the home */
	if (newest != home && v->generation)
		effects_log(x->event->turn->fx, LOG_WARNING,
			    "volume %s: %s has newer data than the managers knew of, and is its "
			    "home now",
			    v->name, newest->host);
	v->generation = v->since = newest->generation;
	/* Without a line in the mark, an import may have begun that generation. */
	v->line = newest->line ? newest->line : newest->generation;
	replication_drop(x, v);
	operation_abandon(x, v);
	members_set_home(x, v, newest->node_id);
}

/* ---- a volume without a home ---- */

/* Makes whatever that node has the volume's content. */
static void begin_line_at(struct set_step *x, struct volume *v, const char *node_id)
{
	const int had_home = v->generation != 0;

	members_set_home(x, v, node_id);
	members_begin_generation(x, v);
	v->line = v->generation;
	if (had_home)
		members_note_replaced(v);
}

static void elect_home(struct set_step *x, struct volume *v, const char *node_id)
{
	SET_ASSERT(x, !volume_home(v));
	replication_displace(x, v);
	begin_line_at(x, v, node_id);
	if (v->arrival)
		operation_end(x, v);
}

/* Returns 1 while a service that was scaled down still has several slots on one volume. */
static int is_scaling_down(const struct set_step *x, const struct volume *v)
{
	struct pinned_tasks it = { 0 };
	const struct task *t;
	struct map slots;
	int is_shared = 0;

	map_init(&slots);
	while (!is_shared && (t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		const uint64_t *other = map_get(&slots, slice_of(t->service_id));
		const struct service *s = state_service(x->state, t->service_id);

		is_shared = other && *other != t->slot &&
			    !persistent_has_folders(t->spec.container_spec) &&
			    !persistent_stays_together(&s->spec, v->name);
		map_set(&slots, slice_of(t->service_id), (void *)&t->slot);
	}
	map_done(&slots);
	return is_shared;
}

/* Returns 1 if a waiting task needs the data on its slot's last node. That node says nothing about
 * a volume that the service has gained since. */
static int needs_last_node(const struct state *s, const struct volume *v, const struct task *t)
{
	const struct volume_holder *h = volume_holder(v, t->home);
	const struct node *n = state_node(s, t->home);

	if (t->node_id || !t->home)
		return 0;
	if (h)
		return h->standing < HOLDER_LEFT;
	if (n)
		return !n->counted_era;
	return (t->status.causes & CAUSE_HOME_AWAITED) != 0;
}

/* A task that runs stays. If it is not on the home, its data is of unknown order. */
static void follow_task(struct set_step *x, struct volume *v, const struct task *t)
{
	const struct state *s = x->state;
	const struct volume_holder *h = volume_holder(v, t->node_id), *home = volume_home(v);
	const struct node *n = state_node(s, t->node_id);
	int is_open;

	if (!v->generation && !home && needs_last_node(s, v, t)) {
		members_set_home(x, v, t->home);
		members_begin_generation(x, v);
		return;
	}
	if (!task_occupies_node(t) || !n ||
	    (h && h->standing != HOLDER_UNSORTED && h->standing != HOLDER_OWN))
		return;
	if (!h && home && !node_query_is_up(s, t->node_id) &&
	    node_query_has_rejoined(n, state_node(s, home->node_id)) &&
	    slice_is(slice_of(n->description.hostname), holder_hostname(s, home)))
		return; /* the task's host has joined again, as the home */
	/* The task has waited in place, and the operator has chosen the data there. */
	if (!home && h && h->standing == HOLDER_UNSORTED && v->loss &&
	    v->loss->cause == LOSS_FORGOTTEN &&
	    slice_is(slice_of(v->loss->host), holder_hostname(s, h)))
		v->loss = NULL;
	if (home)
		members_holder(x, v, t->node_id)->standing = HOLDER_UNSORTED;
	else if (!h && t->awaits_check && t->status.state < TASK_STARTING &&
		 holder_choose(s, v, t, &is_open)) /* its own data has gone meanwhile */
		members_holder(x, v, t->node_id)->standing = HOLDER_LEFT;
	else
		elect_home(x, v, t->node_id);
}

/* The operator has given the home up, and perhaps chosen other data. */
static void replace_forgotten(struct set_step *x, struct volume *v)
{
	const struct after_forget next = after_forget_find(x->state, v, x->set->copy);
	const struct volume_copy *copy = next.copy;

	if (next.holder && next.holder->standing == HOLDER_LEFT) {
		members_return_home(x, v);
		replication_displace(x, v);
		members_begin_generation(x, v);
		v->loss = NULL;
	}
	operation_abandon(x, v);
	if (next.holder && next.holder->standing == HOLDER_UNSORTED) {
		elect_home(x, v, next.holder->node_id);
		v->loss = NULL;
	} else if (copy) {
		const char *folder = replication_folder(x->set, v, copy);

		members_note_loss(x, v, LOSS_FORGOTTEN, copy->copied_at);
		members_set_home(x, v, copy->peer);
		members_begin_generation(x, v);
		operation_unpack(
			x, v,
			(struct volume_arrival){ folder, copy->generation, .step = copy->step });
	} else if (next.is_open) {
		replication_displace(x, v);
	} else {
		replication_drop(x, v);
	}
}

/* A move or an import needs a home, also if no task does. */
static void elect_for_operation(struct set_step *x, struct volume *v)
{
	int is_open;
	const struct volume_holder *only = holder_choose(x->state, v, NULL, &is_open);

	if (!only && v->holders.count == 1 &&
	    LIST_AT(&v->holders, struct volume_holder, 0)->standing < HOLDER_LEFT)
		only = v->holders.items;
	if (only) {
		elect_home(x, v, only->node_id);
		return;
	}
	operation_abandon(x, v);
	v->err = is_open ? "several hosts have data of that name" : "no host has its data";
	v->failed_at = x->wall_ns;
}

static void settle_home(struct set_step *x, struct volume *v)
{
	struct pinned_tasks it = { 0 };
	const struct task *t;
	int is_open;

	for (int runs = 1; runs >= 0; runs--, it = (struct pinned_tasks){ 0 }) {
		while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
			if (task_occupies_node(t) == runs)
				follow_task(x, v, t);
		}
	}
	if (volume_home(v) && !v->generation) /* a command has made it */
		members_begin_generation(x, v);
	if (!volume_home(v) && (x->set->copy || v->former || v->arrival ||
				(v->loss && v->loss->cause == LOSS_FORGOTTEN &&
				 x->set->operation.kind != OPERATION_MOVE)))
		replace_forgotten(x, v);
	/* Only a home is lost, moved or given up. So the data that a task will use becomes the home
	 * at once, and not only when the task is assigned. */
	while (!volume_home(v) && (t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		const struct volume_holder *only =
			t->node_id ? NULL : holder_choose(x->state, v, t, &is_open);

		if (only && !x->event->awaited)
			elect_home(x, v, only->node_id);
	}
	if (!volume_home(v) && x->set->operation.kind != OPERATION_NONE)
		elect_for_operation(x, v);
}

static void follow_origin(struct set_step *x, struct volume *v)
{
	struct pass *turn = x->event->turn;
	const struct service *user = mount_users_find(turn, v->name);
	const char *node_id =
		user && !volume_home(v) ? folder_origin_first_home(turn, user, v) : NULL;
	struct volume_holder *all = v->holders.items;

	if (node_id && !x->event->awaited)
		elect_home(x, v, node_id);
	if (user || !folder_origin_is_spent(x->state, v))
		return;
	for (uint32_t i = 0; i < v->holders.count; i++) {
		if (!all[i].err && !pinned_writer(x->state, v, all[i].node_id))
			all[i].standing = HOLDER_DOOMED;
	}
}

/* ---- users and warnings ---- */

static void take_mount_options(struct arena *a, struct volume *v, const struct task *t)
{
	const struct list all = mounted_by_task(a, t);
	const struct mounted *m = mounted_find(&all, v->name);
	const struct volume_options *o = m ? m->mount->volume_options : NULL;

	if (!o)
		return;
	v->labels = o->labels;
	v->options = o->driver ? o->driver->options : (struct labels){ 0 };
}

/* A volume stays released until a task has run on it again, or has waited for AFRESH_NS: the report
 * that a user has removed it may arrive after the new service. A backup does not tell whether a
 * task has run since. */
static void follow_user(struct set_step *x, struct volume *v, const struct task *t)
{
	const struct volume_holder *home = volume_home(v);
	const struct node *n = home ? state_node(x->state, home->node_id) : NULL;

	if (home && v->era && v->era != x->event->era)
		v->is_released = 0;
	if (v->is_released && n && n->status.state == NODE_READY && home->is_seen &&
	    !home->is_empty && !t->node_id) {
		const int64_t from = t->meta.created_at > n->meta.updated_at ? t->meta.created_at :
									       n->meta.updated_at;

		v->is_released = !members_is_due(x, time_after(from, AFRESH_NS));
	}
	if (home)
		take_mount_options(x->arena, v, t);
	if (persistent_key(x->arena, t, v->name))
		v->key = persistent_key(x->arena, t, v->name);
}

static void note_mounting_stack(struct set_step *x, struct volume *v, const struct task *t)
{
	const struct service *s = state_service(x->state, t->service_id);
	const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	if (state_level(x->state) < VOLUME_STACKS_LEVEL)
		return;
	if (!volume_name_is_valid(stack) || strings_have(&v->stacks, stack))
		return;
	if (!t->node_id || group_has_volume(&t->group_volumes, v->name))
		return;
	v->stacks = strings_with(x->arena, &v->stacks, stack);
	/* The first stack stays: it has most likely made the volume. */
	if (v->stacks.count > VOLUME_STACKS_MAX) {
		v->stacks.items[1] = v->stacks.items[0];
		v->stacks = (struct strings){ v->stacks.items + 1, VOLUME_STACKS_MAX };
	}
}

static void check_users(struct set_step *x, struct volume *v)
{
	const struct task *first = NULL;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!state_service(x->state, t->service_id))
			continue;
		if (task_is_active(t) && (!first || strcmp(t->service_id, first->service_id) < 0))
			first = t;
		if (task_is_active(t) && t->node_id && !t->replaces && volume_home(v))
			data_writers_note(x->arena, x->state, t, v);
		if (task_is_active(t))
			note_mounting_stack(x, v, t);
		if (pinned_has_started(t) && !group_has_volume(&t->group_volumes, v->name))
			v->is_released = 0;
	}
	if (first) {
		follow_user(x, v, first);
		return;
	}
	const struct service *user = mount_users_find(x->event->turn, v->name);

	if (user && v->is_released && work_queue_is_due(x->event->queue, user->meta.id))
		x->result.wake_ns = x->wall_ns; /* its first task is about to come */
	else
		v->is_released = !user && !mount_users_strand(x->event->turn, v);
}

/* The warning lasts until a task has run without the data, however late it starts, and while the
 * former home is away, or has only just returned: it may have the newest writes. */
static void expire_loss(struct set_step *x, struct volume *v)
{
	const struct volume_holder *all = v->holders.items;
	struct state_tasks it;
	const struct task *t = state_volume_tasks(x->state, v->meta.id, &it);

	while (t && t->running_at < v->loss->at)
		t = state_tasks_next(&it);
	for (uint32_t i = 0; i < v->holders.count; i++) {
		const struct node *n = state_node(x->state, all[i].node_id);

		if (n && holder_has_lost_writes(x->state, v, &all[i]) &&
		    (n->status.state == NODE_DOWN ||
		     x->wall_ns < time_after(n->meta.updated_at, VOLUME_LOSS_NS / 2)))
			t = NULL;
	}
	if (t || v->is_released)
		v->loss = NULL;
	else
		v->loss->at = x->wall_ns;
}

static void check_warnings(struct set_step *x, struct volume *v)
{
	if (v->loss && x->wall_ns >= time_after(v->loss->at, VOLUME_LOSS_NS))
		expire_loss(x, v);
	if (v->loss)
		(void)members_is_due(x,
				     time_after(v->loss->at, VOLUME_LOSS_NS)); /* for that check */
	if (v->err && members_is_due(x, time_after(v->failed_at, VOLUME_LOSS_NS)))
		v->err = NULL;
}

/* The lost home stays in reserve until the archive is unpacked. */
static void import_elsewhere(struct set_step *x, struct volume *v)
{
	const char *from = volume_home(v)->node_id;

	operation_detach(x, v);
	members_set_home(x, v, v->import_node);
	members_begin_generation(x, v);
	operation_unpack(x, v,
			 (struct volume_arrival){ v->import, ARCHIVE_GENERATION, .from = from });
}

/* A home that a task's last node, a found copy or a mark has given may lack a line. That begins
 * with the oldest data that counts. */
static void assume_line(const struct set_step *x, struct volume *v)
{
	if (v->line || !volume_home(v) || v->era != x->event->era ||
	    x->set->operation.kind != OPERATION_NONE || v->err)
		return;
	const struct volume_copy *copy = whole_copy_find(x->state, v, x->set->copy);

	v->line = copy ? copy->generation : volume_home(v)->generation;
}

void homes_check(struct set_step *x, struct volume *v)
{
	holders_check(x, v);
	if (!volume_home(v) || volume_home(v) != volume_holder(v, x->old_home))
		operation_detach(x, v);
	follow_marks(x, v);
	note_own_data(x, v);
	found_copies_judge(x, v);
	if (v->import && v->import_node && volume_home(v))
		import_elsewhere(x, v);
	v->import_node = NULL;
	if (!is_scaling_down(x, v))
		settle_home(x, v);
	if (persistent_path(v->name) || volume_name_is_anonymous(v->name))
		follow_origin(x, v);
	if (persistent_is_tie(v->name))
		ties_check(x, v);
	check_users(x, v);
	check_warnings(x, v);
	assume_line(x, v);
}

/* ---- the scheduler's choices ---- */

void homes_choose_first(struct set_step *x, struct volume *v)
{
	const struct node *n = state_node(x->state, x->event->node_id);
	const struct volume_holder *h = volume_holder(v, n->meta.id);
	/* If that node lacks a single file, its engine would create a folder in its place. */
	const int may_lack_file = volume_is_file(v) && !volume_fixed_kind(v) &&
				  !(h && h->is_seen) &&
				  node_query_level(x->state, n->meta.id) >= VOLUME_FILE_LEVEL;

	SET_ASSERT(x, !volume_home(v));
	if (may_lack_file || (h && h->standing >= HOLDER_LEFT && !mounted_may_leave(x->state)))
		operation_unpack(x, v, (struct volume_arrival){ .folder = NULL });
	begin_line_at(x, v, n->meta.id);
	v->era = x->event->era;
}

/* A task whose label spares the question may begin on an empty home beside data that was found. */
static void note_ignored_data(struct set_step *x, struct volume *v)
{
	const struct volume_holder *home = volume_home(v), *all = v->holders.items;

	if (home->is_seen ? !home->is_empty : home->generation != 0)
		return;
	for (uint32_t i = 0; i < v->holders.count && !v->loss; i++) {
		if (!volume_may_be_newer(&all[i]))
			continue;
		v->loss = arena_new(x->arena, sizeof(*v->loss));
		*v->loss = (struct volume_loss){ LOSS_WAITED, x->wall_ns,
						 holder_hostname(x->state, &all[i]), 0 };
	}
}

void homes_start(struct set_step *x, struct volume *v)
{
	const struct node *n = members_home(x);

	SET_ASSERT(x, n == state_node(x->state, x->event->node_id));
	SET_ASSERT(x, !volume_is_missing(volume_home(v)) && !v->arrival);
	for (uint32_t i = 0; i < x->set->count; i++)
		x->set->members[i]->turn = x->state->applied;
	/* A final copy has all writes until now, however long the volume has rested. */
	if (x->set->copy && x->set->copy->is_final)
		x->set->copy->copied_at = x->wall_ns;
	replication_outdate(x->set);
	if (pinned_minds_no_data(x->state, x->event->task))
		note_ignored_data(x, v);
}
