/* Notes whether and how services use a volume. Implements the in_use part of private.h.
 *
 * Easy to get wrong: while `is_released` is set, a volume that vanishes counts as the user's
 * request to start afresh (holders.c). So the flag is cleared as soon as a task may have
 * written. */
#include "applets/manager/mounts/data_writers.h"
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/mounts/project_inventory.h"
#include "applets/manager/state/group.h"
#include "applets/manager/volumes/set/private.h"

/* After a deploy, a node has this long to report that the user had removed the volume. */
#define AFRESH_NS (10 * SECOND_NS)

static void take_mount_options(struct set_step *x, struct volume *v, const struct task *t)
{
	const struct list all = state_mounted(x->arena, x->state, t);
	const struct mounted *m = mounted_find(&all, v->name);
	const struct volume_options *o = m ? m->mount->volume_options : nullptr;

	if (!o)
		return;
	v->labels = o->labels;
	v->options = o->driver ? o->driver->options : (struct labels){};
}

/* Returns true if v, which was left without a service (is_released), counts as used again because
 * of the new task t, although t has yet to run on it. */
static bool is_claimed_by(struct set_step *x, const struct volume *v, const struct task *t)
{
	const struct volume_holder *home = volume_home(v);

	if (!home)
		return false;
	/* The managers were restored from a backup, which does not show whether a task has run
	 * since. So assume that one has. */
	if (v->era && v->era != x->event->era)
		return true;
	/* The task has a node, so its start will show whether the volume is used. */
	if (t->node_id)
		return false;
	const struct node *n = state_node(x->state, home->node_id);

	/* Wait while the home node is not ready: it may yet report that the user has removed the
	 * volume. */
	if (!n || n->status.state != NODE_READY)
		return false;
	if (!home->is_seen || home->is_empty)
		return false;
	/* The node's report that the user has removed the volume may arrive after the new service,
	 * so wait for AFRESH_NS. */
	const int64_t from_ns =
		t->meta.created_at > n->meta.updated_at ? t->meta.created_at : n->meta.updated_at;

	return set_step_is_due(x, time_after(from_ns, AFRESH_NS));
}

static void follow_user(struct set_step *x, struct volume *v, const struct task *t)
{
	const char *key = persistent_key(x->arena, t, v->name);

	if (v->is_released && is_claimed_by(x, v, t))
		v->is_released = false;
	if (volume_home(v))
		take_mount_options(x, v, t);
	if (key)
		v->key = key;
}

static void note_mounting_stack(struct set_step *x, struct volume *v, const struct task *t)
{
	const struct service *s = state_service(x->state, t->service_id);
	const char *stack = labels_get(&s->spec.labels, VOLUME_STACK_LABEL);

	if (!volume_name_is_valid(stack) || strings_have(&v->stacks, stack))
		return;
	if (!t->node_id || group_has_volume(&t->group_volumes, v->name))
		return;
	v->stacks = strings_with(x->arena, &v->stacks, stack);
	/* Drop the second oldest stack. The first stays, because it has most likely created the
	 * volume. */
	if (v->stacks.count > VOLUME_STACKS_MAX) {
		v->stacks.items[1] = v->stacks.items[0];
		v->stacks = (struct strings){ v->stacks.items + 1, VOLUME_STACKS_MAX };
	}
}

/* Records the service of t, a task that should run, as a user of v. */
static void note_active_task(struct set_step *x, struct volume *v, const struct task *t)
{
	/* A replacement task that is only being prepared writes nothing yet. */
	if (t->node_id && !t->replaces && volume_home(v))
		data_writers_note(x->arena, x->state, t, v);
	note_mounting_stack(x, v, t);
	project_inventory_note_mount(x->arena, x->state, t, v);
}

/* Updates is_released for a volume without a task that should run. */
static void follow_services(struct set_step *x, struct volume *v)
{
	const struct service *user = mount_users_find(x->event->pass, v->name);

	if (!user) {
		/* The volume stays in use if a service mounts its name with another driver, which
		 * would leave the local data unused. */
		v->is_released = !mount_users_strand(x->event->pass, v);
		return;
	}
	/* The service's first task is about to come, and is_claimed_by then decides. */
	if (v->is_released && work_queue_is_due(x->event->queue, user->meta.id)) {
		x->result.wake_ns = x->wall_ns;
		return;
	}
	v->is_released = false;
}

void in_use_check(struct set_step *x, struct volume *v)
{
	/* the task with the lowest service id, so that all checks agree */
	const struct task *first = nullptr;
	struct state_tasks it;

	for (const struct task *t = state_volume_tasks(x->state, v->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (!state_service(x->state, t->service_id))
			continue;
		if (task_is_active(t)) {
			note_active_task(x, v, t);
			if (!first || strcmp(t->service_id, first->service_id) < 0)
				first = t;
		}
		/* A started task uses the volume, unless it does not mount it and only runs on its
		 * host for another service of its sidecar group. */
		if (pinned_has_started(t) && !group_has_volume(&t->group_volumes, v->name))
			v->is_released = false;
	}
	if (first)
		follow_user(x, v, first);
	else
		follow_services(x, v);
}
