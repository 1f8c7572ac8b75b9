/* Implements in_place_slot.h. */
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/loops.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/state/dependencies.h"

static int state_of_update(const struct service *s)
{
	return s->update_status ? s->update_status->state : UPDATE_NONE;
}

/* ---- wishes ---- */

const struct desired_container *in_place_slot_desired_state(const struct service_pass *sc,
							    const struct slot *slot)
{
	const struct desired_container *wish = sc->service->wish;

	for (uint32_t i = 0; i < slot->count; i++)
		wish = in_place_newer_state(wish, slot->tasks[i]->wish);
	return wish && in_place_is_set(&sc->service->spec.task_template) ? wish : NULL;
}

int in_place_slot_is_at_rest(const struct slot *slot)
{
	return in_place_is_at_rest(slot_active(slot) ? slot_active(slot) : slot->tasks[0]);
}

/* An outdated container, such as the last release's migration, must not start: the updater replaces
 * it. But one whose successor ran before the wish has stayed because that does not serve. */
static int is_wish_due(struct service_pass *sc, const struct slot *slot,
		       const struct desired_container *wish, const struct task *t)
{
	const struct task *next = slot_active(slot);
	int update = state_of_update(sc->service);

	if (wish->is_ordered && start_order_holds_wish(sc))
		return 0;
	if (next && next != t && next->running_at && !task_is_dirty(sc, next) &&
	    wish->serial > (uint64_t)(next->running_at / MS_NS))
		return 1;
	return wish->kind != DESIRED_START || update == UPDATE_PAUSED ||
	       update == UPDATE_ROLLBACK_PAUSED || !task_is_dirty(sc, t);
}

/* Returns 1 if the task's node may have carried out the wish before it was lost. */
static int may_have_used_wish(const struct task *t, const struct desired_container *wish)
{
	const int is_unheard = !task_is_dead(t) || t->status.state == TASK_ORPHANED;

	return is_unheard && in_place_never_repeats(&t->spec) &&
	       in_place_newer_state(t->wish, wish) == t->wish;
}

int in_place_slot_needs_task(struct service_pass *sc, const struct slot *slot)
{
	const struct desired_container *wish = in_place_slot_desired_state(sc, slot);
	const struct task *last = slot->tasks[0];

	if ((wish && wish->kind == DESIRED_STOP) || slot->busy || slot_active(slot) ||
	    (slot->node_id && node_fitness(sc->turn, slot->node_id) != NODE_FITS))
		return 0;
	/* The start of a twin counts like `docker start`. */
	if ((last->status.causes & CAUSE_TWIN) && in_place_is_set(&last->spec) &&
	    !sc->service->job_status)
		return 1;
	if (may_have_used_wish(last, wish))
		return 0;
	return wish && wish->serial > (uint64_t)(last->meta.created_at / MS_NS) &&
	       (!last->status.run || last->status.run->fulfilled < wish->serial) &&
	       is_wish_due(sc, slot, wish, last);
}

static int has_left_its_stop(const struct task *t)
{
	return in_place_is_stopped(t) && !in_place_is_pending(t) &&
	       t->status.run->activity != ACTIVITY_STOPPED &&
	       t->status.run->activity != ACTIVITY_ENDED;
}

/* The service's other tasks keep their own copies of the wish. */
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

/* ---- all three ---- */

static int must_be_held(struct service_pass *sc, const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (!sc->service->start_after.count)
		return 0;
	if (t->status.state < TASK_ASSIGNED)
		return t->is_held && start_order_holds_successor(sc, t);
	if (run && run->activity == ACTIVITY_HELD)
		return t->is_held && start_order_holds(sc, t->meta.updated_at);
	return in_place_is_set(&t->spec);
}

/* A migration that is done must leave its room to the services that have waited for it. Its next
 * start then needs the scheduler, and so a new task. */
static int holds_room_in_vain(const struct service_pass *sc, const struct task *t)
{
	const struct resource_limits *r = task_reservations(t);

	return task_has_succeeded(t) && !sc->group &&
	       (r->nano_cpus || r->memory_bytes || r->generic_resources.count || t->ports.count);
}

void in_place_slot_reconcile(struct service_pass *sc, struct slot *slot)
{
	const struct desired_container *wish = in_place_slot_desired_state(sc, slot);

	if (slot->busy || txn_touches(sc->turn->txn, OBJECT_SERVICE, sc->service->meta.id))
		return;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->desired_state > TASK_RUNNING || task_is_dead(t))
			continue;
		if (has_left_its_stop(t) && service_pass_room(sc, 2)) {
			lift_stop(sc, slot, t);
			return;
		}
		struct task changed = *t;

		if (in_place_newer_state(t->wish, wish) != t->wish && in_place_is_set(&t->spec) &&
		    is_wish_due(sc, slot, wish, t) &&
		    (wish->kind == DESIRED_STOP || !restore_holds_find(sc->turn, t).must_rest))
			changed.wish = wish;
		if (holds_room_in_vain(sc, &changed) && service_pass_room(sc, 1)) {
			slot_desire(sc, slot, &changed, TASK_SHUTDOWN);
			continue;
		}
		if (sc->settings.needs && !task_is_dirty(sc, t))
			affinity_mark(sc->turn, &changed);
		changed.may_restart_alone = autonomy_may_restart_alone(sc, t);
		changed.is_held = must_be_held(sc, t);
		changed.dependencies = dependencies_of_task(sc->turn->state, sc->service, &changed,
							    sc->turn->arena);
		if ((changed.wish != t->wish || changed.is_held != t->is_held ||
		     !strings_equal(&changed.dependencies, &t->dependencies) ||
		     changed.follows_home != t->follows_home ||
		     !slice_equal(slice_of(changed.needed_host), slice_of(t->needed_host)) ||
		     changed.may_restart_alone != t->may_restart_alone) &&
		    service_pass_room(sc, 1))
			slot_put(sc, slot, &changed);
	}
}
