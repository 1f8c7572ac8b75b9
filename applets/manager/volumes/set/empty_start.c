/* Decides whether waiting tasks may start without their data. Implements the empty_start part of
 * private.h.
 *
 * The problem. A cache should run again soon after its host has failed. A database must never start
 * empty by chance.
 *
 * The design. Only two settings allow an empty start: the label swarmbox.volume.wait on each
 * service that uses the volumes, or the swarm's `--volumes leave`. A copy always comes first
 * (failover.c). The node that had the data (the former "home") keeps it, as old data. */
#include "applets/manager/mounts/mount_users.h"
#include "applets/manager/state/group.h"
#include "applets/manager/volumes/set/private.h"

/* The state of the volumes' home node, which tells why their tasks may be waiting. */
enum home_trouble {
	HOME_INTACT, /* the home has the data, but may accept no tasks or fail a constraint */
	HOME_AWAY, /* the home node is down, or was removed */
	HOME_LACKS_DATA, /* the home node is up, but lacks one of the volumes */
};

static enum home_trouble classify_trouble(const struct set_step *x)
{
	if (!members_are_lost(x))
		return HOME_INTACT;
	return node_query_is_up(x->state, members_home_id(x->set)) ? HOME_LACKS_DATA : HOME_AWAY;
}

/* Returns the home's node if the tasks could ever run on its data again, else nullptr. */
static const struct node *find_helpful_home(const struct set_step *x, enum home_trouble trouble)
{
	return trouble == HOME_LACKS_DATA ? nullptr : members_home(x);
}

/* Returns true if the tasks must wait for a copy, which is better than an empty volume. */
static bool must_await_copy(const struct set_step *x, enum home_trouble trouble)
{
	const struct volume_set *set = x->set;

	if (set->copy && set->copy->copied_at)
		return true;
	/* The first copy is not complete yet. Unless labels limit the wait, the tasks wait for that
	 * copy as long as the home node may still have the data. */
	if (set->copy && set->policy.patience_ns < 0 && find_helpful_home(x, trouble))
		return true;
	/* The data has been copied before. So while its home node still has it, the tasks wait to
	 * follow the next copy to another node. */
	for (uint32_t i = 0; i < set->count && trouble == HOME_INTACT; i++) {
		if (set->members[i]->former)
			return true;
	}
	return false;
}

/* Returns when the task may start without its data, if the labels of all the volumes' services
 * allow that at all; or 0 for never. `home` is the result of find_helpful_home. */
static int64_t find_end_of_patience(const struct state *s, const struct task *t,
				    const struct node *home)
{
	const int64_t wait_ns =
		settings_of_service(&state_service(s, t->service_id)->spec).volume_wait_ns;
	const bool fits = node_query_fits(s, &t->spec, home);

	/* The task already has a node, so it is not waiting for data. */
	if (t->status.state >= TASK_ASSIGNED)
		return 0;
	/* The node with the data can take the task. */
	if (fits && node_query_is_open(home))
		return 0;
	/* The service's label swarmbox.volume.wait sets how long the task waits. */
	if (wait_ns >= 0)
		return time_after(t->meta.created_at, wait_ns);
	/* The service has no label for the wait, so the swarm's `--volumes leave` applies from here
	 * on. That setting never lets a task start without a folder that the user has bound. */
	if (persistent_has_folders(t->spec.container_spec))
		return 0;
	/* The node with the data can never run the task, so the task may start without it at
	 * once. */
	if (!fits)
		return t->meta.created_at;
	/* A task waits without end for a home that is up. */
	if (home->status.state != NODE_DOWN)
		return 0;
	/* A task also waits without end for a home that is down for maintenance. */
	if (home->spec.availability == AVAILABILITY_DRAIN)
		return 0;
	return time_after(home->meta.updated_at, HOME_WAIT_NS);
}

/* Returns when all tasks may start without their data; 0: never. */
static int64_t find_end_of_all_waits(const struct set_step *x, enum home_trouble trouble)
{
	const struct node *home = find_helpful_home(x, trouble);
	int64_t last_ns = 0;

	for (uint32_t i = 0; i < x->set->task_count; i++) {
		const int64_t end_ns = find_end_of_patience(x->state, x->set->tasks[i], home);

		if (!end_ns)
			return 0;
		if (end_ns > last_ns)
			last_ns = end_ns;
	}
	return last_ns;
}

/* Returns true if the labels of the volumes' services allow an empty start now. That includes the
 * labels of stopped services, which may need the data for longer. */
static bool is_allowed_by_policy(struct set_step *x)
{
	const struct volume_set *set = x->set;
	int64_t since_ns = INT64_MAX;

	/* Some service has no label, so the swarm's setting decides. */
	if (set->policy.patience_ns < 0)
		return mounted_may_leave(x->state);
	for (uint32_t i = 0; i < set->task_count; i++) {
		if (set->tasks[i]->meta.created_at < since_ns)
			since_ns = set->tasks[i]->meta.created_at;
	}
	return set_step_is_due(x, time_after(since_ns, set->policy.patience_ns));
}

static bool may_start_empty(struct set_step *x, enum home_trouble trouble)
{
	/* No task is waiting for these volumes, so there is no reason to give up their data. */
	if (!x->set->task_count)
		return false;
	/* A move, an import or an unpacking is bringing the data, so wait for it. */
	if (x->set->operation.kind != OPERATION_NONE)
		return false;
	if (must_await_copy(x, trouble))
		return false;
	const int64_t end_ns = find_end_of_all_waits(x, trouble);

	/* One of the tasks waits without end, or does not wait at all. */
	if (!end_ns)
		return false;
	if (!is_allowed_by_policy(x))
		return false;
	if (!set_step_is_due(x, end_ns))
		return false;
	/* Some node must be able to take the tasks, or the data would be given up in vain. */
	return trouble == HOME_LACKS_DATA || moves_find_node(x);
}

/* Returns true if a service really mounts v. False for the volume of a removed service that the
 * rest of its group has yet to drop. */
static bool is_mounted(const struct set_step *x, const struct volume *v)
{
	struct pinned_tasks it = {};
	const struct task *t;

	while ((t = pinned_next(x->arena, x->state, v->meta.id, &it))) {
		if (!group_has_volume(&t->group_volumes, v->name))
			return true;
	}
	return mount_users_find(x->event->pass, v->name) != nullptr;
}

static bool must_give_up(const struct set_step *x, const struct volume *v,
			 enum home_trouble trouble)
{
	/* On a home node that is up, give up only the missing volumes. The tasks can stay there
	 * with the others. */
	if (trouble == HOME_LACKS_DATA && !volume_is_missing(volume_home(v)))
		return false;
	/* This volume can fail over to its previous copy. */
	if (whole_copy_find(x->state, v, nullptr))
		return false;
	return is_mounted(x, v);
}

void empty_start_run(struct set_step *x)
{
	struct volume_set *set = x->set;
	const struct volume_set all = *set;
	const enum home_trouble trouble = classify_trouble(x);

	if (!may_start_empty(x, trouble))
		return;
	for (uint32_t i = 0; i < all.count; i++) {
		struct volume *v = all.members[i];

		if (!must_give_up(x, v, trouble))
			continue;
		SET_ASSERT(x, volume_home(v) && !v->arrival);
		members_note_loss(x, v, LOSS_WAITED, 0);
		v->needs_files = false;
		replication_drop(x, v);
		x->set = set;
		volume_home(v)->standing = HOLDER_LEFT;
	}
}
