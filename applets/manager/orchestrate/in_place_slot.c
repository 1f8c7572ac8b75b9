/* Implements in_place_slot.h. */
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/state/dependencies.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/model/condition.h"

/* ---- the desired state ---- */

const struct desired_container *in_place_slot_desired_state(const struct service_pass *sc,
							    const struct slot *slot)
{
	const struct desired_container *desired = sc->service->wish;

	/* A replica that scaling adds may have to begin stopped (added_wish). Its first task passes
	 * that stop on to later ones. */
	if (!slot->count && slot->number >= sc->service->added_from)
		desired = in_place_newer_state(desired, sc->service->added_wish);
	for (uint32_t i = 0; i < slot->count; i++)
		desired = in_place_newer_state(desired, slot->tasks[i]->wish);
	return desired && in_place_is_set(&sc->service->spec.task_template) ? desired : NULL;
}

bool in_place_slot_is_at_rest(const struct slot *slot)
{
	return in_place_is_at_rest(slot_active(slot) ? slot_active(slot) : slot->tasks[0]);
}

/* Returns true if the task may be told now to start, stop or restart, as `desired` says. */
static bool is_desired_state_due(struct service_pass *sc, const struct slot *slot,
				 const struct desired_container *desired, const struct task *t)
{
	const struct task *next = slot_active(slot);

	/* A start that follows `depends_on` (is_ordered) waits for the service's dependencies. */
	if (desired->is_ordered && start_order_holds_wish(sc))
		return false;
	if (desired->kind != DESIRED_START)
		return true;
	/* A replacement that ran before the start was requested has not taken over from t, so it
	 * does not serve, and t is still needed. */
	const bool has_replacement =
		next && next != t && next->running_at && !task_is_dirty(sc, next);

	if (has_replacement && desired->serial > (uint64_t)(next->running_at / MS_NS))
		return true;
	/* An outdated container, such as the last release's migration, must not start: the updater
	 * replaces it, unless the update has paused. */
	return update_state_is_paused(sc->service) || !task_is_dirty(sc, t);
}

/* Returns true if the task's node may have carried out the desired state before it was lost. */
static bool may_have_carried_out(const struct task *t, const struct desired_container *desired)
{
	const int is_unheard = !task_is_dead(t) || t->status.state == TASK_ORPHANED;

	return is_unheard && in_place_never_repeats(&t->spec) &&
	       in_place_newer_state(t->wish, desired) == t->wish;
}

bool in_place_slot_needs_task(struct service_pass *sc, const struct slot *slot)
{
	const struct desired_container *desired = in_place_slot_desired_state(sc, slot);
	const struct task *last = slot->tasks[0];

	if (desired && desired->kind == DESIRED_STOP)
		return false;
	if (slot->busy || slot_active(slot))
		return false;
	/* A global slot can run only on its own node. */
	if (slot->node_id && node_fitness(sc->turn, slot->node_id) != NODE_FITS)
		return false;
	/* A program such as Watchtower has started a container in the task's place, which counts
	 * like `docker start`. */
	if ((last->status.causes & CAUSE_TWIN) && in_place_is_set(&last->spec) &&
	    !sc->service->job_status)
		return true;
	if (!desired)
		return false;
	/* Create no task if the lost task may already have carried out this start, and its program
	 * must not run twice. */
	if (may_have_carried_out(last, desired))
		return false;
	/* No new task is needed if the request to start is older than the last task, or if that
	 * task has carried it out. */
	if (desired->serial <= (uint64_t)(last->meta.created_at / MS_NS))
		return false;
	if (last->status.run && last->status.run->fulfilled >= desired->serial)
		return false;
	return is_desired_state_due(sc, slot, desired, last);
}

static bool has_left_its_stop(const struct task *t)
{
	return in_place_is_stopped(t) && !in_place_is_pending(t) &&
	       t->status.run->activity != ACTIVITY_STOPPED &&
	       t->status.run->activity != ACTIVITY_ENDED;
}

/* Cancels the stop for t and for the service. The service's other tasks keep their own copies of
 * the desired state. */
static void lift_stop(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	struct service service = *sc->service;
	struct task changed = *t;

	changed.wish =
		model_copy(sc->turn->arena, &desired_container_table,
			   &(struct desired_container){ t->wish->serial, .kind = DESIRED_START });
	slot_put(sc, slot, &changed);
	if (!service.wish || service.wish->serial != t->wish->serial)
		return;
	service.wish = NULL;
	txn_put(sc->turn->txn, OBJECT_SERVICE, &service);
}

/* ---- a restart in turns ---- */

/* Returns true if the task has received this restart, and will serve again without intervention. */
static bool is_restart_under_way(const struct service_pass *sc, const struct task *t,
				 const struct desired_container *restart)
{
	if (!t->wish || t->wish->serial != restart->serial || !task_occupies_node(t))
		return false;
	const struct node *n = state_node(sc->turn->state, t->node_id);

	/* The other replicas' restarts must not wait for an absent node, a hanging stop or a crash
	 * loop. */
	if (!n || n->status.state != NODE_READY || (t->status.causes & CAUSE_STOP_HANGS))
		return false;
	if (in_place_is_pending(t))
		return true;
	if (t->status.run->restarts)
		return false;
	return condition_of_task(t) == SLOT_STARTING || condition_of_port(t) == REFUSAL_AWAITED;
}

static uint32_t count_restarts_left(const struct service_pass *sc,
				    const struct desired_container *restart)
{
	uint32_t replicas = 0, under_way = 0;

	for (const struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot_active(slot);
		const bool is_restarting = t && is_restart_under_way(sc, t, restart);

		under_way += is_restarting;
		replicas += is_restarting || (t && condition_is_serving(t));
	}
	const uint32_t at_once = replicas > 1 ? replicas / 2 : 1;

	return at_once > under_way ? at_once - under_way : 0;
}

/* Returns true if t may begin the service's rolling restart now, and then counts t among the
 * replicas that restart at once. A replica that serves no clients may always restart. */
static bool take_restart_turn(struct service_pass *sc, const struct task *t,
			      const struct desired_container *restart)
{
	if (!condition_is_serving(t))
		return true;
	if (!sc->has_counted_restarts)
		sc->restarts_left = count_restarts_left(sc, restart);
	sc->has_counted_restarts = true;
	if (!sc->restarts_left)
		return false;
	sc->restarts_left--;
	return true;
}

/* ---- what the node is told ---- */

static bool must_be_held(struct service_pass *sc, const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (!sc->service->start_after.count)
		return false;
	if (t->status.state < TASK_ASSIGNED)
		return t->is_held && start_order_holds_successor(sc, t);
	if (run && run->activity == ACTIVITY_HELD)
		return t->is_held && start_order_holds(sc, t->meta.updated_at);
	return in_place_is_set(&t->spec);
}

/* Returns true if a completed task, such as a migration, still holds reservations or ports that the
 * services waiting for it may need. Once it releases them, its next start needs the scheduler, and
 * so a new task. */
static bool holds_room_in_vain(const struct service_pass *sc, const struct task *t)
{
	const struct resource_limits *r = task_reservations(t);

	return task_has_succeeded(t) && !sc->group &&
	       (r->nano_cpus || r->memory_bytes || r->generic_resources.count || t->ports.count);
}

/* Returns true if the task should now be given `desired`, which is the slot's newest desired state
 * or NULL. */
static bool takes_desired_state(struct service_pass *sc, const struct slot *slot,
				const struct desired_container *desired, const struct task *t)
{
	/* The task has it already. */
	if (in_place_newer_state(t->wish, desired) == t->wish)
		return false;
	/* Only a task that restarts in place takes desired states, and a task of an earlier spec
	 * may lack that setting. */
	if (!in_place_is_set(&t->spec))
		return false;
	if (!is_desired_state_due(sc, slot, desired, t))
		return false;
	/* While a restore needs the task to stay down, only a stop is passed on. */
	if (desired->kind != DESIRED_STOP && restore_holds_find(sc->turn, t).must_rest)
		return false;
	return desired->kind != DESIRED_RESTART || take_restart_turn(sc, t, desired);
}

/* Sets the fields of `changed`, the new version of t, that its node needs to restart the container
 * by itself. */
static void update_restart_rules(struct service_pass *sc, const struct task *t,
				 struct task *changed)
{
	if (sc->settings.needs && !task_is_dirty(sc, t))
		affinity_mark(sc->turn, changed);
	changed->may_restart_alone = autonomy_may_restart_alone(sc, t);
	changed->is_held = must_be_held(sc, t);
	changed->dependencies =
		dependencies_of_task(sc->turn->state, sc->service, changed, sc->turn->arena);
}

/* Returns true if the two tasks differ in a member that this file sets. */
static bool has_changed(const struct task *t, const struct task *changed)
{
	return changed->wish != t->wish || changed->is_held != t->is_held ||
	       changed->may_restart_alone != t->may_restart_alone ||
	       changed->follows_home != t->follows_home ||
	       !strings_equal(&changed->dependencies, &t->dependencies) ||
	       !slice_equal(slice_of(changed->needed_host), slice_of(t->needed_host));
}

void in_place_slot_reconcile(struct service_pass *sc, struct slot *slot)
{
	const struct desired_container *desired = in_place_slot_desired_state(sc, slot);

	if (slot->busy || txn_touches(sc->turn->txn, OBJECT_SERVICE, sc->service->meta.id))
		return;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->desired_state > TASK_RUNNING || task_is_dead(t))
			continue;
		/* The container runs again after a stop, as by `docker start`: that ends the
		 * stop. */
		if (has_left_its_stop(t) && service_pass_room(sc, 2)) {
			lift_stop(sc, slot, t);
			return;
		}
		struct task changed = *t;

		if (takes_desired_state(sc, slot, desired, t))
			changed.wish = desired;
		if (holds_room_in_vain(sc, &changed) && service_pass_room(sc, 1)) {
			slot_desire(sc, slot, &changed, TASK_SHUTDOWN);
			continue;
		}
		update_restart_rules(sc, t, &changed);
		if (has_changed(t, &changed) && service_pass_room(sc, 1))
			slot_put(sc, slot, &changed);
	}
}
