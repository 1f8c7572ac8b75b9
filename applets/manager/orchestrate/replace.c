/* Implements replace.h.
 *
 * Easy to get wrong: anything may happen while a replacement is prepared. So no pass trusts the
 * reason for which it was staged; find_need derives the reason again from the state. */
#include "applets/manager/orchestrate/replace.h"
#include <assert.h>
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/pass/sole_writer.h"
#include "applets/manager/pass/stop_order.h"
#include "applets/manager/placement/placing.h"
#include "applets/manager/project_placement/affinity.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/manager/mounts/pinned.h"
#include "applets/manager/state/database_mount.h"
#include "applets/manager/pass/update_state.h"
#include "applets/lib/model/interface.h"
#include "applets/lib/model/older.h"

/* Why a slot needs another task. */
enum replace_need {
	REPLACE_NOTHING,
	REPLACE_OUTDATED, /* the task differs from the service's spec; update.c sets the pace */
	REPLACE_LEAVER, /* the task must leave its node */
	REPLACE_STALLED, /* its node has not started it in time */
	REPLACE_REBALANCED, /* rebalance.c has staged a replacement on another node */
};

/* What to do next with a staged task: a replacement that is prepared while the old task runs. */
enum staged_step {
	STAGED_WAITS,
	STAGED_HAS_FAILED, /* it could not be prepared, and stays to show why */
	STAGED_IS_UNWANTED,
	STAGED_TAKES_OVER,
	STAGED_CANNOT_START_FIRST, /* it finds no node while the old task runs */
	STAGED_HAS_NEW_PREDECESSOR, /* the old task has been restarted as another task */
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

/* Returns the task that must stay until its replacement is prepared, or NULL. */
static const struct task *find_task_to_keep(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *working = find_working_task(slot);
	const struct task *t = slot_active(slot);

	if (working)
		return working;
	/* No task of the replica is working. Then only a task that is about to run is worth
	 * keeping. */
	if (!t || task_is_dead(t))
		return nullptr;
	if (in_place_slot_is_at_rest(slot))
		return nullptr;
	/* A replacement with the new spec has already failed to prepare. So keep the old task t,
	 * which is more likely to run. */
	if (slot->staged && !task_is_dirty(sc, slot->staged))
		return t;
	/* An outdated one-off, such as the last release's migration, must not start again. */
	if (task_may_succeed(sc->service))
		return nullptr;
	/* A task that has an error, or waits for a lost task, will not run soon. */
	if (t->status.err || lost_tasks_find(slot))
		return nullptr;
	/* A restarted task is kept if it has the last working version. */
	if (slot->count > 1)
		return t->spec_version == sc->service->good_version ? t : nullptr;
	/* A slot's first task is kept if it has a node, and no version has run yet. */
	return !sc->service->good_version && task_occupies_node(t) ? t : nullptr;
}

static bool must_leave_node(const struct service_pass *sc, const struct task *t)
{
	const struct state *s = sc->turn->state;
	const struct node *n = t->node_id ? state_node(s, t->node_id) : nullptr;

	/* The leader cannot stop the containers of a node that it refuses (model/older.h). */
	if (node_is_refused(n))
		return false;
	/* The task's whole project moves to another node. */
	if (live_migration_takes(live_migration_of_service(sc->turn, sc->service), t))
		return true;
	if (!n)
		return false;
	/* A drained node loses its tasks, and a paused node keeps them. */
	if (n->spec.availability != AVAILABILITY_ACTIVE)
		return n->spec.availability == AVAILABILITY_DRAIN;
	/* A task of a global service has no slot number. Such a service removes its tasks from
	 * unfit nodes by itself. */
	if (!t->slot)
		return false;
	if (t->status.state < TASK_ASSIGNED)
		return false;
	/* The node has changed, and meets neither the task's constraints nor the service's. If only
	 * the service's constraints have changed, the updater replaces the task. */
	return !constraints_match(s, t->spec.placement, n) &&
	       !constraints_match(s, sc->service->spec.task_template.placement, n);
}

static bool can_stage_tasks(const struct service_pass *sc)
{
	return !sc->service->job_status;
}

static bool has_found_no_node(const struct task *t)
{
	return t->status.state == TASK_PENDING && t->status.err;
}

/* Returns true if a task that must leave should no longer wait for its replacement. */
static bool has_waited_enough(const struct service_pass *sc, const struct task *t,
			      const struct task *replacement)
{
	return t->leaves_at &&
	       (sc->turn->wall_ns >= t->leaves_at || has_found_no_node(replacement));
}

const struct task *replace_find_staged(const struct slot *slot)
{
	const struct task *t = slot->staged;

	return t && t->desired_state == TASK_READY && !task_is_dead(t) ? t : NULL;
}

/* Returns true if a leaving task's project or data is not ready to follow it. */
static bool is_too_early_to_stop(struct pass *pass, const struct task *t)
{
	const struct live_migration *migration =
		live_migration_of_service(pass, state_service(pass->state, t->service_id));

	if (!live_migration_takes(migration, t))
		return eviction_awaits_target(pass->arena, pass->state, t);
	if (migration->phase == LIVE_MIGRATION_BLOCKED)
		return !in_place_is_at_rest(t);
	return migration->phase == LIVE_MIGRATION_PREPARING;
}

/* Returns 1 if a drain or a move is about to stop t (a stop_order_test). It is 0 for a `compose
 * run`, which is never stopped. */
static int is_about_to_stop(struct pass *pass, const struct task *t)
{
	const struct service *s = state_service(pass->state, t->service_id);
	const struct live_migration *migration = live_migration_of_service(pass, s);

	if (settings_of_container(t->spec.container_spec).is_one_off)
		return 0;
	/* On a drained node, a task whose project cannot move yet keeps running, and still needs
	 * its dependencies. */
	if (node_fitness(pass, t->node_id) == NODE_DRAINED)
		return !(migration && migration->phase == LIVE_MIGRATION_BLOCKED &&
			 is_too_early_to_stop(pass, t));
	if (is_too_early_to_stop(pass, t))
		return 0;
	return live_migration_takes(migration, t) ||
	       eviction_is_required(pass->arena, pass->state, t);
}

static bool must_run_on(struct service_pass *sc, const struct task *t)
{
	return is_too_early_to_stop(sc->turn, t) || stop_order_holds(sc, t, is_about_to_stop);
}

bool replace_delays_move(struct service_pass *sc, const struct task *t)
{
	return t->status.state == TASK_RUNNING &&
	       pinned_is_moving(sc->turn->arena, sc->turn->state, t) && must_run_on(sc, t);
}

static bool gets_staged_replacement(const struct service_pass *sc, const struct task *t)
{
	return can_stage_tasks(sc) && t->slot && task_is_working(t) &&
	       !in_place_never_repeats(&t->spec);
}

bool replace_is_overdue(struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	if (!must_leave_node(sc, t))
		return false;
	if (gets_staged_replacement(sc, t)) {
		/* While a replacement is staged, replace_run decides when the task stops. */
		if (replace_find_staged(slot))
			return false;
		return has_waited_enough(sc, t, slot_active(slot)) && !must_run_on(sc, t);
	}
	/* A task of a moving project waits for the whole project. */
	if (live_migration_takes(live_migration_of_service(sc->turn, sc->service), t))
		return !must_run_on(sc, t);
	/* Any other task stops as soon as the tasks that depend on it have stopped. */
	return !stop_order_holds(sc, t, is_about_to_stop);
}

/* Returns true if the task's node has yet to prepare or start its container. */
static bool awaits_its_node(const struct task *t)
{
	if (!task_occupies_node(t))
		return false;
	/* In the state READY, it waits for other tasks or for its hooks. */
	if (t->status.state == TASK_READY)
		return false;
	if (t->status.state == TASK_RUNNING || task_has_begun(t))
		return false;
	if (in_place_is_stopped(t))
		return false;
	return !t->status.run || !t->status.run->started_at;
}

/* Returns true if a second task on another node could do this task's work, and does no harm. */
static bool may_run_elsewhere(const struct service_pass *sc, const struct task *t)
{
	/* A global task belongs to its node, and a group's task to its group. */
	if (!t->slot || sc->group)
		return false;
	/* Two tasks must not have one volume or one address. */
	if (mounted_has_any(t) || interface_is_fixed(&t->spec))
		return false;
	/* A task that must never run twice gets no second task: it may already have started without
	 * its node reporting that. */
	return !in_place_never_repeats(&t->spec);
}

/* Returns when the node will have had enough time to start the task; 0 if it has started it, or if
 * the task must stay there. */
static int64_t stalls_at_ns(const struct service_pass *sc, const struct task *t)
{
	if (!awaits_its_node(t) || !may_run_elsewhere(sc, t))
		return 0;
	/* The status has the time of the node, whose clock may be behind. */
	const int64_t since_ns =
		t->status.timestamp > t->meta.created_at ? t->status.timestamp : t->meta.created_at;

	return time_after(since_ns, REPLACE_STALL_NS);
}

static bool has_stalled(const struct service_pass *sc, const struct slot *slot,
			const struct task *t)
{
	const int64_t stall_ns = stalls_at_ns(sc, t);

	if (!stall_ns || sc->turn->wall_ns < stall_ns)
		return false;
	/* If an update has staged a replacement for this outdated task, the update keeps control of
	 * it. */
	return !(slot->staged && task_is_dirty(sc, t));
}

static bool is_rebalanced(const struct service_pass *sc, const struct slot *slot,
			  const struct task *t)
{
	const int is_asked = sc->service->rebalancing_since || sc->settings.moves_per_minute;
	const char *to = slot->staged ? slot->staged->move_to : nullptr;

	if (!to || task_is_dirty(sc, t))
		return false;
	if (slice_is(slice_of(affinity_destination(sc->turn, t, is_asked)), to))
		return true;
	/* A move that only spreads the replicas is handled here if the old task must stop before
	 * the new one starts. */
	return is_asked && !affinity_is_confined(sc->turn, sc->service) &&
	       !replace_may_start_first(sc->turn, sc->service, nullptr);
}

/* Returns true if the dead task t was a replacement that started first and has failed, and if the
 * next update has staged its own beside the old task that still works. */
static bool is_failed_before_next_update(const struct service_pass *sc, const struct slot *slot,
					 const struct task *t)
{
	return slot->staged && task_is_dirty(sc, t) && find_working_task(slot) &&
	       update_state_is_running(sc->service);
}

/* Returns why the replica needs another task, or REPLACE_NOTHING. The first rule that applies
 * decides. */
static enum replace_need find_need(const struct service_pass *sc, const struct slot *slot)
{
	const struct state *state = sc->turn->state;
	const struct task *t = slot_active(slot);
	const struct task *lost = lost_tasks_find(slot);

	/* restart.c handles a slot without a live task. */
	if (!t)
		return REPLACE_NOTHING;
	if (task_is_dead(t))
		return is_failed_before_next_update(sc, slot, t) ? REPLACE_OUTDATED :
								   REPLACE_NOTHING;
	/* The slot waits for an autonomous node, which may still run its last task. */
	if (lost && autonomy_is_absent(state, state_node(state, lost->node_id)))
		return REPLACE_NOTHING;
	/* The leader could not stop the old container on a node that it refuses. */
	if (t->node_id && node_is_refused(state_node(state, t->node_id)))
		return REPLACE_NOTHING;
	if (must_leave_node(sc, t))
		return REPLACE_LEAVER;
	if (has_stalled(sc, slot, t))
		return REPLACE_STALLED;
	if (is_rebalanced(sc, slot, t))
		return REPLACE_REBALANCED;
	/* A paused update replaces no further task. */
	if (update_state_is_paused(sc->service))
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

static void stage_replacement(struct service_pass *sc, struct slot *slot, const struct task *old,
			      int order)
{
	assert(can_stage_tasks(sc) && task_is_active(old));
	slot_add_staged(sc, slot, old, order == ORDER_START_FIRST);
	drop_staged_task(sc, slot);
}

/* Returns true if the prepared replacement task itself can start. Otherwise it is deleted, and a
 * new task is created on its node. */
static bool may_promote(const struct service_pass *sc, const struct slot *slot,
			const struct task *staged)
{
	/* A preflight task only tests its node: it lacks its volumes, its addresses or the
	 * containers that it shares with. */
	if (staged->is_trial)
		return false;
	/* A task of a sidecar group is linked to its main containers only when it gets its node, so
	 * a task that already has a node is not used. */
	if (sc->group && task_occupies_node(staged))
		return false;
	/* The replacement becomes the replica's newest task, so it must have been created after all
	 * the others. */
	return staged->meta.created_at > slot->tasks[0]->meta.created_at;
}

/* Stops the task `only`, or all of the slot's tasks if that is NULL. The replacement starts when
 * they have ended (predecessors.h). With start-first, no task is stopped. */
static void switch_tasks(struct service_pass *sc, struct slot *slot, const struct task *only)
{
	const struct task *staged = replace_find_staged(slot);
	const int desired = staged && staged->starts_first ? TASK_RUNNING : TASK_READY;

	for (uint32_t i = 0; i < slot->count && desired == TASK_READY; i++) {
		if (task_is_active(slot->tasks[i]) && (!only || slot->tasks[i] == only))
			slot_desire(sc, slot, slot->tasks[i], TASK_SHUTDOWN);
	}
	if (staged && may_promote(sc, slot, staged)) {
		struct task next = *staged;

		assert(!task_occupies_node(staged) || !mounted_has_any(staged));
		next.replaces = NULL;
		next.starts_first = 0;
		next.desired_state = desired;
		next.start_after = sc->turn->wall_ns;
		if (in_place_is_set(
			    &next.spec)) /* its node may have obeyed its own desired state */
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

bool replace_is_prepared(struct service_pass *sc, const struct slot *slot)
{
	if (!replace_find_staged(slot) || !task_is_prepared(slot->staged) || !slot_active(slot) ||
	    slot_is_leaving(slot))
		return false;
	if (!predecessors_may_keep_volume(sc->turn, sc->service))
		return true;
	/* Another service's task may still use the volume. Check again in a second. */
	service_pass_wake(sc, sc->turn->wall_ns + SECOND_NS);
	return false;
}

void replace_switch(struct service_pass *sc, struct slot *slot)
{
	assert(!slot->busy && task_is_prepared(slot->staged));
	switch_tasks(sc, slot, NULL);
}

/* ---- the beginning ---- */

bool replace_may_start_first(const struct pass *pass, const struct service *s,
			     const struct group *group)
{
	const struct task_spec *spec = &s->spec.task_template;

	for (uint32_t i = 0; group && i < group->count; i++) {
		if (mounted_data(&group->members[i].service->spec.task_template) == DATA_OF_SLOT)
			return false;
	}
	if (mounted_data(spec) == DATA_OF_SLOT && persistent_has_slot_volume(spec->container_spec))
		return false;
	if (database_mount_find(&s->spec) || sole_writer_volume_of_service(pass, s))
		return false;
	const bool is_grouped = group && group->count;

	/* A service whose data is copied cannot start first. The copy label alone is not enough for
	 * that, because a project may put it on a service without data. */
	if (settings_of_service(&s->spec).copy_every_ns &&
	    (is_grouped || mounted_data(spec) != DATA_NONE))
		return false;
	return !interface_is_fixed(spec) && !(is_grouped && group_tasks_stop_first(group->members));
}

/* Returns true if the replacement must be prepared first. `old` is the task that must stay until
 * then, or NULL. */
static bool needs_staging(const struct service_pass *sc, const struct slot *slot,
			  const struct task *old, int order)
{
	if (!old || !can_stage_tasks(sc))
		return false;
	if (order == ORDER_STOP_FIRST)
		return true;
	/* With start-first, the old task keeps running anyway. So the replacement is prepared first
	 * only if the spec has changed, and the old task has no deadline to leave its node. */
	return task_is_dirty(sc, old) && !slot_is_leaving(slot);
}

void replace_begin(struct service_pass *sc, struct slot *slot, int order)
{
	const struct task *old = find_task_to_keep(sc, slot);

	assert(!slot->busy);
	if (needs_staging(sc, slot, old, order)) {
		stage_replacement(sc, slot, old, order);
	} else if (order == ORDER_START_FIRST) {
		drop_staged_task(sc, slot);
		slot_add(sc, slot, TASK_RUNNING, sc->turn->wall_ns);
	} else {
		drop_staged_task(sc, slot);
		switch_tasks(sc, slot, nullptr);
	}
}

/* Returns true if the last attempt to replace t has failed only a moment ago. */
static bool must_pause_attempts(struct service_pass *sc, const struct slot *slot,
				const struct task *t)
{
	const struct task *last = slot->tasks[0] != t ? slot->tasks[0] : slot->staged;
	const int64_t due_ns = last ? time_after(last->meta.updated_at, RESTART_DELAY_DEFAULT) : 0;

	if (sc->turn->wall_ns >= due_ns)
		return false;
	service_pass_wake(sc, due_ns);
	return true;
}

static bool leaves_by_starting_first(const struct service_pass *sc, const struct task *t)
{
	const struct update_config *config = sc->service->spec.update_config;

	return config && config->order == ORDER_START_FIRST && !sc->group &&
	       replace_may_start_first(sc->turn, sc->service, NULL) &&
	       !affinity_has_neighbours(sc->turn, sc->service) &&
	       !pinned_volumes(sc->turn->arena, sc->turn->state, t).count;
}

/* Begins to replace a task that must leave its node. If its whole project moves, all replacements
 * are prepared first; a replica that is not running only waits for the move. */
static void begin_leaving(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	const struct live_migration *migration = live_migration_of_service(sc->turn, sc->service);

	if (!find_working_task(slot) && live_migration_takes(migration, t))
		return;
	if (in_place_never_repeats(&t->spec) || !t->slot)
		return;
	/* When an operator moves the project, try at once, even if an earlier replacement has just
	 * failed. */
	const int is_first_attempt = migration && !migration->from && !migration->failure;

	if (!is_first_attempt && must_pause_attempts(sc, slot, t))
		return;
	if (live_migration_takes(migration, t))
		stage_replacement(sc, slot, t, ORDER_STOP_FIRST);
	else
		replace_begin(sc, slot,
			      leaves_by_starting_first(sc, t) ? ORDER_START_FIRST :
								ORDER_STOP_FIRST);
}

/* Switches from a leaving task to its replacement. Only a project without data can serve from both
 * hosts at once. */
static void switch_leaver(struct service_pass *sc, struct slot *slot, const struct task *old)
{
	const struct live_migration *migration = live_migration_of_service(sc->turn, sc->service);

	if (live_migration_takes(migration, old) && !migration->has_data &&
	    leaves_by_starting_first(sc, old)) {
		slot->move_to = migration->to;
		replace_begin(sc, slot, ORDER_START_FIRST);
		slot->move_to = NULL;
		return;
	}
	switch_tasks(sc, slot, live_migration_takes(migration, old) ? NULL : old);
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

/* Stages a second task on another node. The stalled task continues, too: its node may only be
 * pulling a large image. */
static void begin_speculative_task(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	if (must_pause_attempts(sc, slot, t))
		return;
	slot->move_to = find_other_node(sc, t);
	if (slot->move_to)
		stage_replacement(sc, slot, t, ORDER_STOP_FIRST);
	else
		service_pass_wake(sc, sc->turn->wall_ns + REPLACE_STALL_NS);
	slot->move_to = NULL;
}

/* Returns true if a start-first replacement can get a node only after t has stopped. */
static bool is_in_the_way(const struct task *t, const struct task *replacement)
{
	const uint64_t causes = replacement->status.causes;

	return replacement != t && replacement->status.state == TASK_PENDING &&
	       !replacement->move_to &&
	       ((causes & CAUSE_MAX_REPLICAS) ||
		((causes & CAUSE_HOST_PORT) &&
		 model_equal_lists(&port_config_table, &t->ports, &replacement->ports)));
}

/* Returns true if t's host ports may be why the staged task finds no node. A node reports only its
 * first obstacle, which may hide the port. A wrong guess is harmless, because it stops no task
 * yet. */
static bool may_be_in_the_way(const struct task *t, const struct task *staged)
{
	return has_found_no_node(staged) && t->ports.count &&
	       model_equal_lists(&port_config_table, &t->ports, &staged->ports);
}

/* Turns the start-first of a replacement that is not staged into a stop-first. */
static void make_way(struct service_pass *sc, struct slot *slot, const struct task *replacement)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (task_is_active(slot->tasks[i]) && is_in_the_way(slot->tasks[i], replacement))
			slot_desire(sc, slot, slot->tasks[i], TASK_SHUTDOWN);
	}
}

/* ---- a staged task ---- */

/* Returns true if the node that prepares a staged task can no longer run it. */
static bool has_lost_its_node(const struct service_pass *sc, const struct task *staged)
{
	if (staged->status.state < TASK_ASSIGNED)
		return false;
	const struct node *n =
		staged->node_id ? state_node(sc->turn->state, staged->node_id) : nullptr;

	return !n || n->status.state != NODE_READY || must_leave_node(sc, staged);
}

/* Returns true if the prepared replacement suits the reason for which the replica needs another
 * task now. */
static bool suits_need(struct service_pass *sc, const struct slot *slot, enum replace_need need)
{
	const struct task *t = slot->staged;

	/* Only an update stages a task that starts first. */
	if (t->starts_first)
		return need == REPLACE_OUTDATED;
	switch (need) {
	case REPLACE_NOTHING:
		return false;
	/* if the whole project moves, the replacement must be on its target node */
	case REPLACE_LEAVER:
		return live_migration_accepts(live_migration_of_service(sc->turn, sc->service), t);
	case REPLACE_STALLED: /* a second task helps a stalled one only on another node */
		return !has_found_no_node(t) &&
		       !slice_is(slice_of(t->node_id), slot_active(slot)->node_id);
	case REPLACE_OUTDATED:
	case REPLACE_REBALANCED:
		break;
	}
	return true;
}

static bool is_still_wanted(struct service_pass *sc, const struct slot *slot,
			    enum replace_need need)
{
	const struct task *t = slot->staged;
	const uint64_t version = slot_next_version(sc, slot);

	if (has_lost_its_node(sc, t))
		return false;
	if (!suits_need(sc, slot, need))
		return false;
	/* The replacement must have the version that a new task would get: the service's current
	 * spec, or its last working one. */
	return version == sc->service->spec_version ? !task_is_dirty(sc, t) :
						      t->spec_version == version;
}

/* Returns true if the replacements of the sidecar group's other services are all prepared. A group
 * leaves its node together, since sidecars stop with their main container. */
static bool is_group_prepared(const struct service_pass *sc, const struct slot *slot)
{
	for (uint32_t i = 1; sc->group && i < sc->group->group.count; i++) {
		const struct task *t = group_tasks_staged(sc->group, i, slot->number);

		if (t && !task_is_prepared(t))
			return false;
	}
	return true;
}

/* Returns true if the old task must stop for the staged task now. */
static bool is_switch_due(struct service_pass *sc, const struct slot *slot, const struct task *old,
			  enum replace_need need)
{
	/* The updater sets the pace of its own switches, with replace_switch. */
	if (need == REPLACE_OUTDATED)
		return false;
	const bool is_prepared = task_is_prepared(slot->staged) && is_group_prepared(sc, slot);

	/* Only a task that must leave ever stops for a replacement that is not prepared. */
	if (!is_prepared && !has_waited_enough(sc, old, slot->staged))
		return false;
	if (need != REPLACE_LEAVER)
		return true;
	const struct task *working = find_working_task(slot);

	/* A leaving task also waits for its project, its data and its dependents. */
	return !must_run_on(sc, working ? working : old);
}

static enum staged_step choose_staged_step(struct service_pass *sc, const struct slot *slot,
					   const struct task *old, enum replace_need need)
{
	const struct task *t = slot->staged;

	if (task_ended_by_itself(t))
		return STAGED_HAS_FAILED;
	if (task_is_dead(t) || !is_still_wanted(sc, slot, need))
		return STAGED_IS_UNWANTED;
	assert(old); /* a slot that needs a replacement has a task */
	if (is_switch_due(sc, slot, old, need))
		return STAGED_TAKES_OVER;
	if (t->starts_first && (is_in_the_way(old, t) || may_be_in_the_way(old, t)))
		return STAGED_CANNOT_START_FIRST;
	if (!slice_is(slice_of(t->replaces), old->meta.id))
		return STAGED_HAS_NEW_PREDECESSOR;
	return STAGED_WAITS;
}

static void advance_staged_task(struct service_pass *sc, struct slot *slot, enum replace_need need)
{
	const struct task *working = find_working_task(slot);
	const struct task *old = need == REPLACE_OUTDATED && working ? working : slot_active(slot);
	struct task t = *slot->staged;

	assert(!slot->busy && t.desired_state == TASK_READY);
	switch (choose_staged_step(sc, slot, old, need)) {
	case STAGED_WAITS:
		break;
	case STAGED_HAS_FAILED:
		slot_desire(sc, slot, slot->staged, TASK_SHUTDOWN);
		break;
	case STAGED_IS_UNWANTED:
		drop_staged_task(sc, slot);
		break;
	case STAGED_TAKES_OVER:
		assert(!t.starts_first);
		switch_leaver(sc, slot, old);
		break;
	case STAGED_CANNOT_START_FIRST:
		t.starts_first = 0;
		slot_put(sc, slot, &t);
		break;
	case STAGED_HAS_NEW_PREDECESSOR:
		t.replaces = old->meta.id;
		slot_put(sc, slot, &t);
		break;
	}
}

/* Sets the deadline (leaves_at) of the replica's tasks that must leave their node, and clears it
 * for those that may stay. */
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
		advance_staged_task(sc, slot, need);
	else if (t && need == REPLACE_LEAVER)
		begin_leaving(sc, slot, t);
	else if (t && need == REPLACE_STALLED)
		begin_speculative_task(sc, slot, t);
}
