/* Finds the tasks of a sidecar group that must run together, and stops, updates and scales them
 * together. Implements group_tasks.h. */
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/mounts/holder.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/placement/node_query.h"
#include <stdlib.h>
#include <string.h>

/* How long an update waits for sidecars that neither run nor fail. */
#define GUESTS_WAIT_NS (300 * SECOND_NS)

/* ---- the view ---- */

/* Returns the service's lowest slot number, or 0. */
static uint64_t find_first_slot(const struct state *s, const struct service *service)
{
	struct state_tasks it;
	uint64_t first = 0;

	for (const struct task *t = state_service_tasks(s, service->meta.id, &it); t;
	     t = state_tasks_next(&it)) {
		if (t->desired_state != TASK_REMOVE && (!first || t->slot < first))
			first = t->slot;
	}
	return first;
}

static bool is_older_service(const struct service *a, const struct service *b)
{
	if (a->meta.created_at != b->meta.created_at)
		return a->meta.created_at < b->meta.created_at;
	return strcmp(a->meta.id, b->meta.id) < 0;
}

/* Chooses the service whose replica numbers the whole sidecar group uses. All of the group's
 * services must choose the same one, and a new service must not restart the others. */
static void choose_lead(struct group_view *v)
{
	int best = 0;

	v->first_slot = 1;
	for (const struct group_member *m = v->group.members; m < v->group.members + v->group.count;
	     m++) {
		uint64_t first = find_first_slot(v->pass->state, m->service);
		int rank = 1 + (first ? 2 : 0) + !m->shares.count;

		if (!m->service->spec.mode.replicated || !group_replicas(m->service) ||
		    rank < best || (rank == best && is_older_service(v->lead, m->service)))
			continue;
		best = rank;
		v->lead = m->service;
		v->first_slot = first ? first : 1;
	}
}

static int compare_to_place(const struct group_task *t, uint64_t slot, const char *node_id)
{
	if (t->slot != slot)
		return t->slot < slot ? -1 : 1;
	return slot ? 0 : slice_compare(slice_of(t->task->node_id), slice_of(node_id));
}

static int compare_group_tasks(const void *left, const void *right)
{
	const struct group_task *a = left, *b = right;
	int order = compare_to_place(a, b->slot, b->task->node_id);

	if (order)
		return order;
	if (a->task->meta.created_at != b->task->meta.created_at)
		return a->task->meta.created_at > b->task->meta.created_at ? -1 : 1;
	return strcmp(b->task->meta.id, a->task->meta.id);
}

static uint64_t slot_in_group(const struct group_view *v, const struct group_member *m,
			      uint64_t slot)
{
	return slot && m->service->job_status ? v->first_slot : slot;
}

struct group_view *group_tasks_view(struct pass *pass, const struct service *service)
{
	const struct state *s = pass->state;
	struct group_view *v;
	struct state_tasks it;
	struct group group;

	if (!service)
		return NULL;
	group = group_find(pass->arena, s, service);
	if (!group.count)
		return NULL;
	v = arena_new(pass->arena, sizeof(*v));
	*v = (struct group_view){ .pass = pass, .group = group };
	choose_lead(v);
	for (const struct group_member *m = group.members; m < group.members + group.count; m++) {
		for (const struct task *t = state_service_tasks(s, m->service->meta.id, &it); t;
		     t = state_tasks_next(&it)) {
			if (t->replaces)
				continue;
			v->tasks =
				arena_grow(pass->arena, v->tasks, v->task_count, sizeof(*v->tasks));
			v->tasks[v->task_count++] =
				(struct group_task){ t, m, slot_in_group(v, m, t->slot) };
		}
	}
	if (v->task_count)
		qsort(v->tasks, v->task_count, sizeof(*v->tasks), compare_group_tasks);
	return v;
}

struct group_place group_tasks_place(const struct group_view *v, uint64_t slot, const char *node_id)
{
	uint32_t low = 0, high = v->task_count;

	if (!v->tasks)
		return (struct group_place){ NULL, NULL };
	slot = slot_in_group(v, v->group.members, slot);
	while (low < high) {
		uint32_t middle = low + (high - low) / 2;

		if (compare_to_place(&v->tasks[middle], slot, node_id) < 0)
			low = middle + 1;
		else
			high = middle;
	}
	while (high < v->task_count && compare_to_place(&v->tasks[high], slot, node_id) == 0)
		high++;
	return (struct group_place){ v->tasks + low, v->tasks + high };
}

const struct task *group_tasks_find(struct group_place at, const struct group_member *m)
{
	const struct task *newest = NULL;

	for (const struct group_task *p = at.first; p != at.end; p++) {
		if (p->member != m || p->task->desired_state == TASK_REMOVE)
			continue;
		if (task_is_active(p->task))
			return p->task;
		newest = newest ? newest : p->task;
	}
	return newest;
}

const struct task *group_tasks_staged(const struct group_view *v, uint32_t member, uint64_t slot)
{
	struct state_tasks it;
	const struct task *t =
		state_service_tasks(v->pass->state, v->group.members[member].service->meta.id, &it);

	while (t && !(t->replaces && t->slot == slot))
		t = state_tasks_next(&it);
	return t && state_task(v->pass->state, t->replaces) &&
			       task_is_active(state_task(v->pass->state, t->replaces)) ?
		       t :
		       NULL;
}

bool group_tasks_is_counted(const struct group_member *m)
{
	return group_replicas(m->service) > 0;
}

/* ---- owners ---- */

bool group_tasks_has_left_container(const struct task *t)
{
	return task_is_dead(t) && t->desired_state != TASK_REMOVE &&
	       (t->running_at || task_has_begun(t));
}

bool group_tasks_can_lend(const struct task *t, int must_run)
{
	return t && ((task_is_active(t) && task_occupies_node(t)) ||
		     (!must_run && group_tasks_has_left_container(t)));
}

static bool has_replacement_task(const struct state *s, const struct task *t)
{
	struct state_tasks it;

	for (const struct task *o = state_service_tasks(s, t->service_id, &it); o;
	     o = state_tasks_next(&it)) {
		if (o != t && o->slot == t->slot && o->desired_state != TASK_REMOVE &&
		    !o->replaces && (t->slot || slice_is(slice_of(o->node_id), t->node_id)) &&
		    (task_is_active(o) || o->meta.created_at > t->meta.created_at))
			return true;
	}
	return false;
}

static bool has_lost_owner(struct pass *pass, const struct task *t)
{
	const struct list shares = share_list(pass->arena, t->spec.container_spec);

	for (uint32_t i = 0; i < t->owners.count; i++) {
		const struct task *o = state_task(pass->state, t->owners.items[i]);

		if (o && o->is_lost) /* the lost task may return together with its sidecar */
			continue;
		if (!o || !group_tasks_can_lend(o, share_needs_running(&shares, o->service_name)) ||
		    (task_is_dead(o) && has_replacement_task(pass->state, o)))
			return true;
	}
	return false;
}

/* Ignores a request to move that is older than t, because t's node was then chosen for the whole
 * group. */
bool group_tasks_is_asked_to_move(struct group_place at, const struct task *t)
{
	for (const struct group_task *p = at.first; p != at.end; p++) {
		const struct task_status *asker = &p->task->status;

		if (asker->state == TASK_PENDING && task_is_active(p->task) &&
		    (asker->causes & CAUSE_GROUP_MOVES) && asker->timestamp >= t->meta.created_at)
			return true;
	}
	return false;
}

bool group_tasks_must_stop(struct pass *pass, const struct group_view *v, const struct task *t)
{
	return task_occupies_node(t) &&
	       ((t->owners.count && has_lost_owner(pass, t)) ||
		(v && group_tasks_is_asked_to_move(group_tasks_place(v, t->slot, t->node_id), t)));
}

/* ---- volumes ---- */

void group_tasks_add_volume(struct arena *a, struct list *to, const struct mount *m,
			    const char *name)
{
	if (group_has_volume(to, name))
		return;
	to->items = arena_grow(a, to->items, to->count, sizeof(*m));
	*LIST_AT(to, struct mount, to->count) = *m;
	LIST_AT(to, struct mount, to->count++)->source = name;
}

static int compare_sources(const void *left, const void *right)
{
	return strcmp(((const struct mount *)left)->source, ((const struct mount *)right)->source);
}

static struct list list_member_volumes(const struct group_view *v, const struct task *t)
{
	struct list all = { NULL, 0 }, own;
	struct task bare = *t;
	struct arena *a;
	uint64_t slot;

	if (!v || !t->slot)
		return all;
	a = v->pass->arena;
	slot = slot_in_group(v, v->group.members, t->slot);
	bare.group_volumes = all;
	own = mounted_by_task(a, &bare);
	for (const struct group_member *m = v->group.members + 1;
	     m < v->group.members + v->group.count; m++) {
		const struct list theirs =
			mounted_by_slot(a, m->service, m->service->job_status ? 1 : slot);

		if (!group_tasks_is_counted(m) || (m->service->job_status && slot != v->first_slot))
			continue;
		for (uint32_t i = 0; i < theirs.count; i++) {
			const struct mounted *one = LIST_AT(&theirs, struct mounted, i);

			if (mounted_is_pinned(v->pass->state, &m->service->spec, one) &&
			    !mounted_find(&own, one->name))
				group_tasks_add_volume(a, &all, one->mount, one->name);
		}
	}
	return all;
}

struct list group_tasks_volumes(struct pass *pass, const struct group_view *v, const struct task *t,
				const struct list *before)
{
	struct list all = list_member_volumes(v, t);

	neighbours_add_volumes(pass, t, before, &all);
	if (all.count)
		qsort(all.items, all.count, sizeof(struct mount), compare_sources);
	return all;
}

enum local_data group_tasks_data(const struct service_pass *sc)
{
	enum local_data most = mounted_data(&sc->service->spec.task_template);

	for (uint32_t i = 1; sc->group && i < sc->group->group.count; i++) {
		enum local_data data =
			mounted_data(&sc->group->group.members[i].service->spec.task_template);

		most = data > most ? data : most;
	}
	return most;
}

bool group_tasks_is_at_home(const struct service_pass *sc, const struct slot *slot)
{
	const struct group_place at = sc->group ? group_tasks_place(sc->group, slot->number, NULL) :
						  (struct group_place){ NULL, NULL };

	for (const struct group_task *p = at.first; p != at.end; p++) {
		if (task_is_active(p->task) &&
		    holder_is_under_task(sc->turn->arena, sc->turn->state, p->task))
			return true;
	}
	return false;
}

bool group_tasks_fit_owners(const struct service_pass *sc, const struct node *n)
{
	for (uint32_t i = 1; sc->group && i < sc->group->group.count; i++) {
		const struct group_member *all = sc->group->group.members;

		if (all->needs >> i & 1 &&
		    !node_query_fits(sc->turn->state, &all[i].service->spec.task_template, n))
			return false;
	}
	return true;
}

/* ---- updates ---- */

/* Returns true if the sidecar has neither run nor exited by itself since the main container's task
 * was created. */
static bool is_guest_starting(struct pass *pass, struct group_place at,
			      const struct group_member *guest, const struct task *owner)
{
	const struct task *t = group_tasks_find(at, guest);

	if (!t || !task_is_active(t) || in_place_is_stopped(t) || guest->service->job_status)
		return false;
	for (const struct group_task *p = at.first; p != at.end; p++) {
		if (p->member == guest && p->task->meta.created_at >= owner->meta.created_at &&
		    (p->task->running_at || task_ended_by_itself(p->task)))
			return false;
	}
	return t->status.state != TASK_RUNNING || has_lost_owner(pass, t);
}

bool group_tasks_are_starting(struct service_pass *sc, const struct task *t)
{
	int64_t until = time_after(t->running_at, GUESTS_WAIT_NS);

	if (!sc->group || !group_tasks_can_lend(t, 1) || sc->turn->wall_ns >= until)
		return false;
	for (uint32_t i = 1; i < sc->group->group.count; i++) {
		const struct group_member *m = &sc->group->group.members[i];

		if (m->needs & 1 &&
		    is_guest_starting(sc->turn, group_tasks_place(sc->group, t->slot, t->node_id),
				      m, t)) {
			service_pass_wake(sc, until);
			return true;
		}
	}
	return false;
}

/* Two kinds of service must stop first. A new main container would receive clients before its
 * sidecars run, and two sidecars in one network would need the same ports. */
bool group_tasks_stop_first(const struct group_member *m)
{
	return m->is_owner || share_network_owner(m->service->spec.task_template.container_spec);
}

/* ---- scaling ---- */

bool group_tasks_scale(struct pass *pass, const struct service *service, uint64_t replicas)
{
	const struct group group = group_find(pass->arena, pass->state, service);
	uint64_t followers = group_followers(&group, replicas, 0);

	if (!txn_has_room(pass->txn, group.count + 1))
		return false;
	for (uint32_t i = 1; i < group.count; i++) {
		if (txn_touches(pass->txn, OBJECT_SERVICE, group.members[i].service->meta.id))
			return false;
	}
	for (uint32_t i = 1; i < group.count; i++) {
		if (followers >> i & 1)
			txn_put(pass->txn, OBJECT_SERVICE,
				group_scaled(pass->arena, group.members[i].service, replicas));
	}
	return true;
}
