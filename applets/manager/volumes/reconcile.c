/* Checks the volumes that are due. Implements the reconcile part of volume_control.h. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/volumes/private.h"
#include "applets/manager/mounts/eviction.h"

enum { VOLUMES_PER_PASS = 20 };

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

/* If a volume has left its home node, queues the volumes that were copied together with it for a
 * check, because they may have waited for that. */
static void note_companions(struct volume_control *c, const struct volume *old,
			    const struct volume *v)
{
	const struct volume_holder *home = volume_home(old);
	char id[ID_LEN + 1];

	if (!home || (volume_home(v) && volume_home(v) == volume_holder(v, home->node_id)))
		return;
	for (uint32_t i = 0; i < old->set.count; i++) {
		volume_id(old->set.items[i], id);
		map_set(&c->due, slice_of(id), NULL);
	}
}

/* Returns true if the folder v has just come into use for its path in the project (its key), and so
 * may supersede another folder. */
static bool has_taken_key(const struct volume *old, const struct volume *v)
{
	return v && v->key && *v->name == '/' && !v->is_released &&
	       (!old || !old->key || old->is_released);
}

void reconcile_note(struct volume_control *c, const struct change *change, int has_groups)
{
	if (change->kind == OBJECT_TASK) {
		const struct task *old = change->old;

		note_task_volumes(c, change->object ? change->object : old);
		/* also check the volumes that the task no longer has */
		if (old && old->group_volumes.count)
			note_task_volumes(c, old);
	} else if (change->kind == OBJECT_VOLUME) {
		map_set(&c->due, slice_of(change->id), NULL);
		note_companions(c, change->old, change->object);
		c->all_due |= has_taken_key(change->old, change->object);
	} else if (change->kind == OBJECT_SERVICE) {
		const struct service *old = change->old, *s = change->object;

		/* In a sidecar group, the constraints of a service without volumes count, too. */
		c->all_due |=
			(mount_users_have_data(old) || mount_users_have_data(s) || has_groups) &&
			(!old || !s || old->spec_version != s->spec_version ||
			 old->is_confined != s->is_confined || /* see project_data.h */
			 !model_equal(&service_spec_table, &old->spec, &s->spec));
	} else if (change->kind == OBJECT_NODE || change->kind == OBJECT_CLUSTER) {
		c->all_due = 1;
	}
	if (change->kind == OBJECT_NODE && !change->object)
		inventory_forget(c, change->id);
	if (change->kind == OBJECT_VOLUME && !change->object)
		job_reports_forget_room(&c->reports, change->id);
}

/* Ends a volume's check, and wakes the loops that depend on it: the scheduler has waited for the
 * check, and restart.c may have to stop a task. */
static void end_check(struct volume_control *c, struct pass *pass, const char *id)
{
	struct pinned_tasks it = { .with_followers = 1 };
	const struct task *t;

	while ((t = pinned_next(pass->arena, pass->state, id, &it))) {
		c->queue->placeable |= t->status.state < TASK_ASSIGNED;
		if (t->leaves_at || eviction_is_required(pass->arena, pass->state, t))
			work_queue_add(c->queue, t->service_id);
	}
	job_reports_forget(&c->reports, id);
	map_remove(&c->due, slice_of(id));
}

static const char *name_of_volume(struct pass *pass, const char *id)
{
	const struct volume *v = state_find(pass->state, OBJECT_VOLUME, id);
	struct state_tasks it;
	const struct task *t = v ? NULL : state_volume_tasks(pass->state, id, &it);
	const struct list all = t ? mounted_by_task(pass->arena, t) : (struct list){ 0 };

	for (uint32_t i = 0; i < all.count; i++) {
		if (strcmp(LIST_AT(&all, struct mounted, i)->id, id) == 0)
			return LIST_AT(&all, struct mounted, i)->name;
	}
	return v ? v->name : NULL;
}

/* Checks a volume, and the volumes that are copied and moved together with it. They stay due until
 * a check changes nothing. */
static void check_volume(struct volume_control *c, struct pass *pass, const char *id)
{
	const struct volume *v = state_find(pass->state, OBJECT_VOLUME, id);
	const char *name = name_of_volume(pass, id);
	struct set_store store = { .pass = pass };

	if (!name) {
		end_check(c, pass, id);
		return;
	}
	/* The tasks stop when the move's first copy is reported, so the target's list of volumes
	 * must be processed before that. */
	if (v && v->move && v->move->copy.peer && !v->move->copy.copied_at &&
	    inventory_is_unread(c, v->move->copy.peer))
		return;
	const struct set_result result =
		set_store_submit(&store, inventory_event(c, pass, SET_CHECK, name));

	volume_control_wake(c, result.wake_ns);
	if (result.fault)
		set_store_done(&store);
	else if (set_store_write(&store))
		return;
	for (const struct volume_set *set = result.next; set; set = set->parted) {
		for (uint32_t i = 0; i < set->count; i++)
			end_check(c, pass, set->members[i]->meta.id);
	}
}

static void make_all_due(struct volume_control *c, const struct state *s)
{
	for (struct map_entry *e = state_first(s, OBJECT_VOLUME); e; e = map_next(e))
		map_set(&c->due, e->key, NULL);
	for (struct map_entry *e = map_first(&s->volume_tasks); e; e = map_next(e))
		map_set(&c->due, e->key, NULL);
	set_faults_clear(&c->faults);
	c->all_due = 0;
	c->all_due_ns = 0;
}

/* Checks the volumes that are due, from where the last pass stopped. Returns true if it has reached
 * the end. */
static bool run_due_volumes(struct volume_control *c, struct pass *pass)
{
	const struct map_entry *e = map_from(&c->due, slice_of(c->next_volume));

	/* Stop early enough to leave room in the transaction for the other control loops. */
	for (int n = 0; e && n < VOLUMES_PER_PASS && txn_has_room(pass->txn, 2 * SET_MEMBERS_MAX);
	     n++) {
		const char *id = arena_str(pass->arena, e->key);

		check_volume(c, pass, id);
		e = map_from(&c->due, (struct slice){ id, strlen(id) + 1 });
	}
	snprintf(c->next_volume, sizeof(c->next_volume), "%s", e ? e->key.data : "");
	return !e;
}

bool reconcile_run(struct volume_control *c, struct pass *pass)
{
	if (c->all_due || (c->all_due_ns && pass->wall_ns >= c->all_due_ns))
		make_all_due(c, pass->state);
	const int is_through = run_due_volumes(c, pass);

	c->has_checked_all |= is_through;
	if ((c->has_checked_all && inventory_run(c, pass)) || !is_through ||
	    (c->due.count && !pass->txn->count))
		pass->next_ns = pass->wall_ns;
	return !c->has_checked_all;
}
