/* Implements replace.h.
 *
 * Easy to get wrong: anything may happen while a successor prepares. So no pass trusts the reason
 * for which it was staged; find_need derives the reason again from the state. */
#include "applets/manager/orchestrate/replace.h"
#include <assert.h>
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/pass/stop_order.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/mounts/database.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/older.h"

/* Why a slot needs another task. */
enum replace_need {
	REPLACE_NOTHING,
	REPLACE_OUTDATED,
	REPLACE_LEAVER,
	REPLACE_STALLED,
	REPLACE_HOMING, /* rebalance.c has staged a successor where the task belongs */
};

/* ---- the old task ---- */

/* Returns the slot's oldest task whose container runs and should, healthy or not; or NULL. */
static const struct task *find_working_task(const struct slot *slot)
{
	for (uint32_t i = slot->count; i-- > 0;) {
		if (task_is_working(slot->tasks[i]))
			return slot->tasks[i];
	}
	return NULL;
}

/* Returns that task, or else a task on its way: a restart of the last good version, or the first
 * task of a service that has none. Else NULL. An outdated one-off, such as the last release's
 * migration, must not start again. */
static const struct task *find_task_to_keep(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *t = slot_active(slot);

	if (find_working_task(slot) || !t || task_is_dead(t) || in_place_slot_is_at_rest(slot))
		return find_working_task(slot);
	if (slot->staged && !task_is_dirty(sc, slot->staged)) /* this spec has failed to prepare */
		return t;
	const int is_best = slot->count > 1 ? t->spec_version == sc->service->good_version :
					      !sc->service->good_version && task_occupies_node(t);

	return is_best && !task_may_succeed(sc->service) && !t->status.err &&
			       !lost_tasks_find(slot) ?
		       t :
		       NULL;
}

/* If the service's constraints have changed, the updater replaces the task instead. A global
 * service removes it by itself. */
static int must_leave_node(const struct service_pass *sc, const struct task *t)
{
	const struct state *s = sc->turn->state;
	const struct node *n = t->node_id ? state_node(s, t->node_id) : NULL;

	if (node_is_refused(n))
		return 0;
	if (live_migration_takes(live_migration_of_service(sc->turn, sc->service), t))
		return 1;
	if (!n || n->spec.availability != AVAILABILITY_ACTIVE)
		return n && n->spec.availability == AVAILABILITY_DRAIN;
	return t->slot && t->status.state >= TASK_ASSIGNED &&
	       !constraints_match(s, t->spec.placement, n) &&
	       !constraints_match(s, sc->service->spec.task_template.placement, n);
}

static int can_stage_tasks(const struct service_pass *sc)
{
	return !sc->service->job_status;
}

static int has_found_no_node(const struct task *t)
{
	return t->status.state == TASK_PENDING && t->status.err;
}

/* Returns 1 if a task that must leave should no longer wait for its successor. */
static int has_waited_enough(const struct service_pass *sc, const struct task *t,
			     const struct task *successor)
{
	return t->leaves_at && (sc->turn->wall_ns >= t->leaves_at || has_found_no_node(successor));
}

const struct task *replace_find_staged(const struct slot *slot)
{
	const struct task *t = slot->staged;

	return t && t->desired_state == TASK_READY && !task_is_dead(t) ? t : NULL;
}

/* Returns 1 if a leaving task's project or data is not ready to follow it. */
static int is_too_early_to_stop(struct pass *turn, const struct task *t)
{
	const struct live_migration *d =
		live_migration_of_service(turn, state_service(turn->state, t->service_id));

	if (!live_migration_takes(d, t))
		return eviction_awaits_target(turn->arena, turn->state, t);
	if (d->phase == LIVE_MIGRATION_BLOCKED)
		return !in_place_is_at_rest(t);
	return d->phase == LIVE_MIGRATION_PREPARING;
}

/* A stop_order_test. Nothing stops a `compose run`. */
static int is_about_to_stop(struct pass *turn, const struct task *t)
{
	const struct service *s = state_service(turn->state, t->service_id);

	if (settings_of_container(t->spec.container_spec).is_one_off ||
	    is_too_early_to_stop(turn, t))
		return 0;
	return node_fitness(turn, t->node_id) == NODE_DRAINED ||
	       live_migration_takes(live_migration_of_service(turn, s), t) ||
	       eviction_is_required(turn->arena, turn->state, t);
}

static int must_run_on(struct service_pass *sc, const struct task *t)
{
	return is_too_early_to_stop(sc->turn, t) || stop_order_holds(sc, t, is_about_to_stop);
}

int replace_delays_move(struct service_pass *sc, const struct task *t)
{
	return t->status.state == TASK_RUNNING &&
	       pinned_is_moving(sc->turn->arena, sc->turn->state, t) && must_run_on(sc, t);
}

int replace_is_overdue(struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	if (!must_leave_node(sc, t))
		return 0;
	const int gets_staged_successor = can_stage_tasks(sc) && t->slot && task_is_working(t) &&
					  !in_place_never_repeats(&t->spec);

	if (gets_staged_successor)
		return !replace_find_staged(slot) && has_waited_enough(sc, t, slot_active(slot)) &&
		       !must_run_on(sc, t);
	if (live_migration_takes(live_migration_of_service(sc->turn, sc->service), t))
		return !must_run_on(sc, t);
	return !stop_order_holds(sc, t, is_about_to_stop);
}

/* Returns when the node will have had enough time to start the task; 0 if it has started it, or if
 * the task must stay there. In the state READY it waits for others, or for its hooks. */
static int64_t stalls_at_ns(const struct service_pass *sc, const struct task *t)
{
	if (!task_occupies_node(t) || t->status.state == TASK_READY || task_has_begun(t) ||
	    t->status.state == TASK_RUNNING || in_place_is_stopped(t) ||
	    (t->status.run && t->status.run->started_at) || !t->slot || sc->group ||
	    mounted_has_any(t) || interface_is_fixed(&t->spec))
		return 0;
	if (in_place_never_repeats(&t->spec)) /* it may have started without a report */
		return 0;
	/* The status has the time of the node, whose clock may be behind. */
	const int64_t since_ns =
		t->status.timestamp > t->meta.created_at ? t->status.timestamp : t->meta.created_at;

	return time_after(since_ns, REPLACE_STALL_NS);
}

static int is_homing(const struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	const int is_asked = sc->service->rebalancing_since || sc->settings.moves_per_minute;

	return slot->staged && slot->staged->move_to && !task_is_dirty(sc, t) &&
	       slice_is(slice_of(affinity_destination(sc->turn, t, is_asked)),
			slot->staged->move_to);
}

static enum replace_need find_need(const struct service_pass *sc, const struct slot *slot)
{
	const struct update_status *update = sc->service->update_status;
	const struct task *t = slot_active(slot);
	const struct task *lost = lost_tasks_find(slot);

	/* A successor that started first has failed, and the next update has staged its own. */
	if (t && task_is_dead(t) && slot->staged && task_is_dirty(sc, t) &&
	    find_working_task(slot) && update &&
	    (update->state == UPDATE_UPDATING || update->state == UPDATE_ROLLBACK_STARTED))
		return REPLACE_OUTDATED;
	if (!t || task_is_dead(t) ||
	    (lost &&
	     autonomy_is_absent(sc->turn->state, state_node(sc->turn->state, lost->node_id))))
		return REPLACE_NOTHING;
	if (t->node_id && node_is_refused(state_node(sc->turn->state, t->node_id)))
		return REPLACE_NOTHING;
	if (must_leave_node(sc, t))
		return REPLACE_LEAVER;
	if (stalls_at_ns(sc, t) && sc->turn->wall_ns >= stalls_at_ns(sc, t) &&
	    !(slot->staged && task_is_dirty(sc, t)))
		return REPLACE_STALLED;
	if (is_homing(sc, slot, t))
		return REPLACE_HOMING;
	if (update && (update->state == UPDATE_PAUSED || update->state == UPDATE_ROLLBACK_PAUSED))
		return REPLACE_NOTHING;
	return task_is_dirty(sc, t) ? REPLACE_OUTDATED : REPLACE_NOTHING;
}

/* ---- the three changes ---- */

static void drop_staged_task(struct service_pass *sc, struct slot *slot)
{
	if (slot->staged)
		txn_remove(sc->turn->txn, OBJECT_TASK, slot->staged->meta.id,
			   slot->staged->meta.version);
	slot->staged = NULL;
	slot->busy = 1;
}

static void stage_successor(struct service_pass *sc, struct slot *slot, const struct task *old,
			    int order)
{
	assert(can_stage_tasks(sc) && task_is_active(old));
	slot_add_staged(sc, slot, old, order == ORDER_START_FIRST);
	drop_staged_task(sc, slot);
}

/* Stops one task, or with NULL all. The successor starts when they have ended (predecessors.h). A
 * successor that starts first stops none. */
static void switch_tasks(struct service_pass *sc, struct slot *slot, const struct task *only)
{
	const struct task *staged = replace_find_staged(slot);
	const int desired = staged && staged->starts_first ? TASK_RUNNING : TASK_READY;

	for (uint32_t i = 0; i < slot->count && desired == TASK_READY; i++) {
		if (task_is_active(slot->tasks[i]) && (!only || slot->tasks[i] == only))
			slot_desire(sc, slot, slot->tasks[i], TASK_SHUTDOWN);
	}
	/* A slot's newest task must be the last that was created. */
	if (staged && !staged->is_trial && !(sc->group && task_occupies_node(staged)) &&
	    staged->meta.created_at > slot->tasks[0]->meta.created_at) {
		struct task next = *staged;

		assert(!task_occupies_node(staged) || !mounted_has_any(staged));
		next.replaces = NULL;
		next.starts_first = 0;
		next.desired_state = desired;
		next.start_after = sc->turn->wall_ns;
		if (in_place_is_set(&next.spec)) /* its node may have obeyed its own wish */
			next.wish = in_place_newer_state(staged->wish,
							 in_place_slot_desired_state(sc, slot));
		slot_put(sc, slot, &next);
		return;
	}
	slot->move_to = !staged ? NULL : staged->node_id ? staged->node_id : staged->move_to;
	drop_staged_task(sc, slot);
	slot_add(sc, slot, desired, sc->turn->wall_ns);
	slot->move_to = NULL;
}

int replace_is_prepared(struct service_pass *sc, const struct slot *slot)
{
	if (!replace_find_staged(slot) || !task_is_prepared(slot->staged) || !slot_active(slot) ||
	    slot_is_leaving(slot))
		return 0;
	if (!predecessors_may_keep_volume(sc->turn, sc->service))
		return 1;
	service_pass_wake(sc,
			  sc->turn->wall_ns + SECOND_NS); /* another service's task is awaited */
	return 0;
}

void replace_switch(struct service_pass *sc, struct slot *slot)
{
	assert(!slot->busy && task_is_prepared(slot->staged));
	switch_tasks(sc, slot, NULL);
}

/* ---- the beginning ---- */

int replace_may_start_first(const struct service *s, const struct group *group)
{
	const struct task_spec *spec = &s->spec.task_template;

	for (uint32_t i = 0; group && i < group->count; i++) {
		if (mounted_data(&group->members[i].service->spec.task_template) == DATA_OF_SLOT)
			return 0;
	}
	if (mounted_data(spec) == DATA_OF_SLOT && persistent_has_slot_volume(spec->container_spec))
		return 0;
	if (database_find_mount(s))
		return 0;
	const bool is_grouped = group && group->count;

	/* A project's copy label may be on a service without data. */
	if (settings_of_service(&s->spec).copy_every_ns &&
	    (is_grouped || mounted_data(spec) != DATA_NONE))
		return 0;
	return !interface_is_fixed(spec) && !(is_grouped && group_tasks_stop_first(group->members));
}

void replace_begin(struct service_pass *sc, struct slot *slot, int order)
{
	const struct task *working = find_task_to_keep(sc, slot);

	assert(!slot->busy);
	if (working && can_stage_tasks(sc) &&
	    (order == ORDER_STOP_FIRST || (task_is_dirty(sc, working) && !slot_is_leaving(slot)))) {
		stage_successor(sc, slot, working, order);
	} else if (order == ORDER_START_FIRST) {
		drop_staged_task(sc, slot);
		slot_add(sc, slot, TASK_RUNNING, sc->turn->wall_ns);
	} else {
		drop_staged_task(sc, slot);
		switch_tasks(sc, slot, NULL);
	}
}

/* Returns 1 if the last attempt to replace t has failed only a moment ago. */
static int must_pause_attempts(struct service_pass *sc, const struct slot *slot,
			       const struct task *t)
{
	const struct task *last = slot->tasks[0] != t ? slot->tasks[0] : slot->staged;
	const int64_t due_ns = last ? time_after(last->meta.updated_at, RESTART_DELAY_DEFAULT) : 0;

	if (sc->turn->wall_ns >= due_ns)
		return 0;
	service_pass_wake(sc, due_ns);
	return 1;
}

static int leaves_by_starting_first(const struct service_pass *sc, const struct task *t)
{
	const struct update_config *config = sc->service->spec.update_config;

	return config && config->order == ORDER_START_FIRST && !sc->group &&
	       replace_may_start_first(sc->service, NULL) &&
	       !affinity_has_neighbours(sc->turn, sc->service) &&
	       !pinned_volumes(sc->turn->arena, sc->turn->state, t).count;
}

/* A project's departure first stages all successors. A slot at rest only waits for that. */
static void begin_leaving(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	const struct live_migration *d = live_migration_of_service(sc->turn, sc->service);

	if (!find_working_task(slot) && live_migration_takes(d, t))
		return;
	if (in_place_never_repeats(&t->spec) || !t->slot)
		return;
	/* An earlier failure is no reason to let an operator's move wait. */
	const int is_first_attempt = d && !d->from && !d->failure;

	if (!is_first_attempt && must_pause_attempts(sc, slot, t))
		return;
	if (live_migration_takes(d, t))
		stage_successor(sc, slot, t, ORDER_STOP_FIRST);
	else
		replace_begin(sc, slot,
			      leaves_by_starting_first(sc, t) ? ORDER_START_FIRST :
								ORDER_STOP_FIRST);
}

/* Only a project without data can serve from both hosts. */
static void switch_leaver(struct service_pass *sc, struct slot *slot, const struct task *old)
{
	const struct live_migration *d = live_migration_of_service(sc->turn, sc->service);

	if (live_migration_takes(d, old) && !d->has_data && leaves_by_starting_first(sc, old)) {
		slot->move_to = d->to;
		replace_begin(sc, slot, ORDER_START_FIRST);
		slot->move_to = NULL;
		return;
	}
	switch_tasks(sc, slot, live_migration_takes(d, old) ? NULL : old);
}

/* Returns the id of the best node for the task besides its own, or NULL. */
static const char *find_other_node(struct service_pass *sc, const struct task *t)
{
	const struct candidate *best = NULL;
	struct placing p;

	if (affinity_is_confined(sc->turn, sc->service))
		return NULL;
	placing_init(&p, sc->turn);
	placing_group(&p, t);
	for (const struct candidate *c = p.nodes; c < p.nodes + p.node_count; c++) {
		if (c->filter == FILTER_NONE && c != placing_find(&p, t->node_id) &&
		    (!best || placing_is_better(&p, c, best)))
			best = c;
	}
	placing_done(&p);
	return best ? best->node->meta.id : NULL;
}

/* The stalled task goes on, too: its node may only be pulling a large image. */
static void begin_rival(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	if (must_pause_attempts(sc, slot, t))
		return;
	slot->move_to = find_other_node(sc, t);
	if (slot->move_to)
		stage_successor(sc, slot, t, ORDER_STOP_FIRST);
	else
		service_pass_wake(sc, sc->turn->wall_ns + REPLACE_STALL_NS);
	slot->move_to = NULL;
}

/* Returns 1 if a start-first successor can get a node only after t has stopped. */
static int is_in_the_way(const struct task *t, const struct task *successor)
{
	const uint64_t causes = successor->status.causes;

	return successor != t && successor->status.state == TASK_PENDING && !successor->move_to &&
	       ((causes & CAUSE_MAX_REPLICAS) ||
		((causes & CAUSE_HOST_PORT) &&
		 model_equal_lists(&port_config_table, &t->ports, &successor->ports)));
}

/* A node's first obstacle may hide the port. To assume it stops no task yet. */
static int may_be_in_the_way(const struct task *t, const struct task *staged)
{
	return has_found_no_node(staged) && t->ports.count &&
	       model_equal_lists(&port_config_table, &t->ports, &staged->ports);
}

/* Turns the start-first of a successor that is not staged into a stop-first. */
static void make_way(struct service_pass *sc, struct slot *slot, const struct task *successor)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (task_is_active(slot->tasks[i]) && is_in_the_way(slot->tasks[i], successor))
			slot_desire(sc, slot, slot->tasks[i], TASK_SHUTDOWN);
	}
}

/* ---- a staged task ---- */

static int is_still_wanted(struct service_pass *sc, const struct slot *slot, enum replace_need need)
{
	const struct task *t = slot->staged;
	const struct node *n = t->node_id ? state_node(sc->turn->state, t->node_id) : NULL;
	const uint64_t version = slot_next_version(sc, slot);

	if (t->status.state >= TASK_ASSIGNED &&
	    (!n || n->status.state != NODE_READY || must_leave_node(sc, t)))
		return 0;
	if (need != REPLACE_OUTDATED && t->starts_first)
		return 0;
	if (need == REPLACE_LEAVER &&
	    !live_migration_accepts(live_migration_of_service(sc->turn, sc->service), t))
		return 0;
	if (need == REPLACE_STALLED &&
	    (has_found_no_node(t) || slice_is(slice_of(t->node_id), slot_active(slot)->node_id)))
		return 0;
	return need != REPLACE_NOTHING &&
	       (version == sc->service->spec_version ? !task_is_dirty(sc, t) :
						       t->spec_version == version);
}

/* A group leaves together: its guests stop with their owner. */
static int is_group_prepared(const struct service_pass *sc, const struct slot *slot)
{
	for (uint32_t i = 1; sc->group && i < sc->group->group.count; i++) {
		const struct task *t = group_tasks_staged(sc->group, i, slot->number);

		if (t && !task_is_prepared(t))
			return 0;
	}
	return 1;
}

static void tend_staged_task(struct service_pass *sc, struct slot *slot, enum replace_need need)
{
	const struct task *working = find_working_task(slot);
	const struct task *old = need == REPLACE_OUTDATED && working ? working : slot_active(slot);
	struct task t = *slot->staged;

	if (task_ended_by_itself(&t)) { /* it stays, to show why */
		slot_desire(sc, slot, slot->staged, TASK_SHUTDOWN);
	} else if (task_is_dead(&t) || !is_still_wanted(sc, slot, need)) {
		drop_staged_task(sc, slot);
	} else if (need != REPLACE_OUTDATED &&
		   (has_waited_enough(sc, old, &t) ||
		    (task_is_prepared(&t) && is_group_prepared(sc, slot))) &&
		   !(need == REPLACE_LEAVER && must_run_on(sc, working ? working : old))) {
		switch_leaver(sc, slot, old);
	} else if (t.starts_first && (is_in_the_way(old, &t) || may_be_in_the_way(old, &t))) {
		t.starts_first = 0;
		slot_put(sc, slot, &t);
	} else if (!slice_is(slice_of(t.replaces), old->meta.id)) { /* the old one has restarted */
		t.replaces = old->meta.id;
		slot_put(sc, slot, &t);
	}
}

/* Notes until when the tasks that must leave may stay. */
static void time_leavers(struct service_pass *sc, struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (!task_is_active(slot->tasks[i]))
			continue;
		struct task t = *slot->tasks[i];

		if (must_leave_node(sc, &t) != (t.leaves_at != 0)) {
			t.leaves_at =
				t.leaves_at ? 0 : time_after(sc->turn->wall_ns, REPLACE_LEAVE_NS);
			slot_put(sc, slot, &t);
		}
		if (t.leaves_at > sc->turn->wall_ns)
			service_pass_wake(sc, t.leaves_at);
	}
}

void replace_run(struct service_pass *sc, struct slot *slot)
{
	const struct task *t = slot_active(slot);

	if (slot->busy || !service_pass_room(sc, slot->count + 2))
		return;
	if (t && t->status.state == TASK_PENDING)
		make_way(sc, slot, t);
	if (!slot->busy && can_stage_tasks(sc))
		time_leavers(sc, slot);
	if (slot->busy || !can_stage_tasks(sc))
		return;
	const enum replace_need need = find_need(sc, slot);

	if (t && need != REPLACE_STALLED && stalls_at_ns(sc, t) > sc->turn->wall_ns)
		service_pass_wake(sc, stalls_at_ns(sc, t));
	if (slot->staged && slot->staged->desired_state == TASK_READY)
		tend_staged_task(sc, slot, need);
	else if (t && need == REPLACE_LEAVER)
		begin_leaving(sc, slot, t);
	else if (t && need == REPLACE_STALLED)
		begin_rival(sc, slot, t);
}
