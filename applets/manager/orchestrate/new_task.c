/* Creates a slot's next task. Implements a part of loops.h. */
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/state/mounted.h"
#include "applets/manager/volumes/pinning.h"
#include "applets/lib/model/persistent.h"

enum { WAS_HEALTHY_LEVEL = 8 };

/* Returns true if the slot's last task has stopped with its host or engine, perhaps in a power cut
 * of the whole site. */
static bool follows_outage(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *last = slot->count ? slot->tasks[0] : NULL;

	return last && last->node_id &&
	       ((last->status.causes & CAUSE_INTERRUPTED) ||
		node_fitness(sc->turn, last->node_id) == NODE_LOST);
}

/* Returns true if the service runs an older version, and its update cannot proceed to this slot
 * now. */
static bool stays_behind(struct service_pass *sc, const struct slot *slot)
{
	const struct update_status *status = sc->service->update_status;
	bool is_behind = slot->count && task_is_dirty(sc, slot->tasks[0]);
	/* A replica counts as new if it has no task yet, or if its task was rejected. Scaling
	 * resumes a paused update, so an added replica's first task may have tried the new spec. */
	const int is_new = !slot->count || slot->tasks[0]->status.state == TASK_REJECTED;

	if (!(status && status->state == UPDATE_PAUSED) && !start_order_update(sc))
		return false;
	for (uint32_t i = 0; i < sc->slot_count && is_new && !is_behind; i++) {
		const struct task *t = slot_active(&sc->slots[i]);

		is_behind = t && !in_place_is_at_rest(t) && task_is_dirty(sc, t);
	}
	return is_behind;
}

/* Returns true if the slot must leave its node, and runs an older version there. */
static bool leaves_with_older_version(struct service_pass *sc, const struct slot *slot)
{
	uint32_t i = 0;

	while (i < slot->count && !task_is_working(slot->tasks[i]))
		i++;
	return slot_is_leaving(slot) && task_is_dirty(sc, slot->tasks[i < slot->count ? i : 0]);
}

/* Returns the version of the service for the replica's next task. That is the last working version
 * if the replica must leave its node, or if its task ends while a task of the current spec is still
 * being prepared. */
static const struct service *service_for_slot(struct service_pass *sc, const struct slot *slot,
					      int is_restart)
{
	const int is_unproven = leaves_with_older_version(sc, slot) ||
				(slot->count && task_is_dirty(sc, slot->tasks[0]) && is_restart &&
				 slot->staged && !task_is_dirty(sc, slot->staged));
	const struct service *good =
		sc->service->good_version && (is_unproven || stays_behind(sc, slot)) ?
			last_good_service(sc) :
			NULL;

	return good ? good : sc->service;
}

uint64_t slot_next_version(struct service_pass *sc, const struct slot *slot)
{
	return service_for_slot(sc, slot, 0)->spec_version;
}

/* Returns how many of the restart policy's attempts the slot has used, which the node must not use
 * again for t. */
static uint64_t count_used_attempts(const struct slot *slot, const struct task *t)
{
	const struct restart_policy *p = t->spec.restart_policy;
	uint64_t n = 0;

	if (!p || !p->max_attempts || (p->window && *p->window) || t->job_iteration ||
	    in_place_is_set(&t->spec))
		return 0;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *old = slot->tasks[i];

		if (old->spec_version == t->spec_version)
			n += old->status.restarts_alone + (task_ended_by_itself(old) != 0);
	}
	return n;
}

/* Returns true if the service's task would find an empty volume on another host. */
static bool leaves_data_behind(struct service_pass *sc, const struct task *t)
{
	const struct state *state = sc->turn->state;
	const struct list volumes = mounted_by_task(sc->turn->arena, t);

	for (uint32_t i = 0; i < volumes.count; i++) {
		const struct mounted *m = LIST_AT(&volumes, struct mounted, i);

		if (!mounted_is_pinned(state, &sc->service->spec, m) &&
		    !volume_is_shared(state_find(state, OBJECT_VOLUME, m->id)))
			return true;
	}
	return t->spec.container_spec && persistent_is_declined(t->spec.container_spec);
}

/* Returns true if t only continues a task that has been healthy, with its data, on another host. */
static bool moves_healthy_task(struct service_pass *sc, const struct slot *slot,
			       const struct task *t)
{
	return slot->count && slot->tasks[0]->running_at &&
	       slot->tasks[0]->spec_version == t->spec_version &&
	       state_level(sc->turn->state) >= WAS_HEALTHY_LEVEL &&
	       live_migration_takes(live_migration_of_service(sc->turn, sc->service),
				    slot->tasks[0]) &&
	       !leaves_data_behind(sc, t);
}

/* Returns a new task for the slot, in the pass's arena. For a staged task, `old` is the task that
 * it replaces; otherwise it is NULL. */
static struct task *make_slot_task(struct service_pass *sc, const struct slot *slot, int desired,
				   const struct task *old)
{
	struct task *t = arena_new(sc->turn->arena, sizeof(*t));
	char *id = arena_new(sc->turn->arena, ID_LEN + 1);
	const struct service *service = service_for_slot(sc, slot, !old);

	*t = service_pass_task(&(struct service_pass){ .turn = sc->turn, .service = service });
	t->slot = slot->number;
	t->node_id = slot->node_id;
	t->home = pinning_find_slot_home(sc, slot);
	t->move_to = slot->move_to;
	if (slot->count)
		t->failures = placing_pass_failures(
			sc->turn, old && slot->staged ? slot->staged : slot->tasks[0], t);
	t->desired_state = desired;
	id_new(sc->turn->rng, id);
	t->meta.id = id;
	t->group_volumes = group_tasks_volumes(sc->turn, sc->group, t,
					       &(slot->count ? slot->tasks[0] : t)->group_volumes);
	affinity_mark(sc->turn, t);
	t->attempts_used = count_used_attempts(slot, t);
	t->was_healthy = moves_healthy_task(sc, slot, t);
	t->replaces = old ? old->meta.id : NULL;
	if (old)
		return t;
	t->wish = in_place_is_set(&t->spec) ? in_place_slot_desired_state(sc, slot) : NULL;
	t->may_restart_alone = autonomy_may_restart_alone(sc, t);
	t->is_held = sc->service->start_after.count &&
		     (follows_outage(sc, slot) || live_migration_of_service(sc->turn, sc->service));
	return t;
}

void slot_add(struct service_pass *sc, const struct slot *slot, int desired, int64_t start_after)
{
	struct task *t = make_slot_task(sc, slot, desired, NULL);

	t->start_after = start_after;
	txn_put(sc->turn->txn, OBJECT_TASK, t);
}

void slot_add_first(struct service_pass *sc, const struct slot *slot)
{
	const int waits = predecessors_find_removed(sc->turn, sc->service) != NULL;

	slot_add(sc, slot, waits ? TASK_READY : TASK_RUNNING, 0);
}

void slot_add_staged(struct service_pass *sc, const struct slot *slot, const struct task *old,
		     int starts_first)
{
	struct task *t = make_slot_task(sc, slot, TASK_READY, old);

	t->starts_first = starts_first;
	txn_put(sc->turn->txn, OBJECT_TASK, t);
}

void slot_add_unwritten(struct service_pass *sc, const struct slot *slot)
{
	struct pass *pass = sc->turn;

	pass->unwritten = arena_grow(pass->arena, pass->unwritten, pass->unwritten_count,
				     sizeof(*pass->unwritten));
	pass->unwritten[pass->unwritten_count++] = make_slot_task(sc, slot, TASK_RUNNING, NULL);
}
