/*
 * Replaces tasks that ended, by the rules of swarmkit's restart supervisor. Implements the restart
 * part of loops.h.
 *
 * Unlike there, the restart policy applies only to a task that has ended by itself. Restarts are
 * counted from the slot's stored tasks that did so. The reaper keeps MaxAttempts + 1 of them, so
 * the count stays correct.
 */
#include "applets/manager/backups/restore_holds.h"
#include "applets/manager/orchestrate/data_stop.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/pass/predecessors.h"
#include "applets/manager/pass/settled_one_off.h"
#include "applets/manager/project_placement/live_migration.h"
#include "applets/manager/mounts/eviction.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/scheduled_job.h"
#include <assert.h>

/* Returns 1 if one of the tasks may be a restart of the other. */
static int is_same_attempt(const struct task *a, const struct task *b)
{
	return a->spec_version == b->spec_version &&
	       (!a->job_iteration || !b->job_iteration || *a->job_iteration == *b->job_iteration);
}

/* Counts the restarts of this version in the slot up to t, within the window before t ended. */
static uint64_t restarts_until(const struct slot *slot, const struct task *t, int64_t window)
{
	uint64_t n = window ? 0 : t->status.restarts_alone;
	int seen = 0;

	for (uint32_t i = 0; i + 1 < slot->count; i++) {
		const struct task *next = slot->tasks[i], *ended = slot->tasks[i + 1];

		seen |= next == t;
		n += seen && is_same_attempt(ended, t) && task_ended_by_itself(ended) &&
		     (window == 0 || next->meta.created_at > t->status.timestamp - window);
		if (seen && is_same_attempt(ended, t) && window == 0)
			n += ended->status.restarts_alone;
	}
	return n;
}

/* Returns 1 if t, a task of this slot that has ended, gets a successor. */
static int restart_wanted(const struct service_pass *sc, const struct slot *slot,
			  const struct task *t)
{
	const struct restart_policy *p = t->spec.restart_policy;

	if (task_has_succeeded(t) || scheduled_job_has_one_attempt(&sc->service->spec))
		return 0;
	if (!p)
		return 1;
	if (p->condition == RESTART_NONE)
		return 0;
	return p->max_attempts == 0 ||
	       restarts_until(slot, t, p->window ? *p->window : 0) < p->max_attempts;
}

int slot_is_occupied(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *newest = slot->tasks[0];

	assert(slot->count > 0);
	if (slot->busy || slot_active(slot) || lost_tasks_find(slot) ||
	    in_place_slot_is_at_rest(slot))
		return 1;
	if (settled_one_off_applies(sc->turn->state, sc->service))
		return 1;
	if (task_is_of_run(sc->service, newest) && in_place_is_cut_short(newest))
		return 1;
	/* A global task that had to leave its node gets its successor when the node fits again. */
	return task_is_of_run(sc->service, newest) && !restart_wanted(sc, slot, newest) &&
	       (!slot->node_id || task_ended_by_itself(newest));
}

/* Returns 1 if another task of the slot already runs with the current spec: after a rollback, the
 * old task may not have been stopped yet. */
static int has_better(const struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *other = slot->tasks[i];

		if (other != t && task_is_active(other) &&
		    !task_has_ended(sc->turn, other) && !task_is_dirty(sc, other))
			return 1;
	}
	return 0;
}

/* Returns 1 if t was meant to replace a task that the service wants again. */
static int is_overtaken(const struct service_pass *sc, const struct slot *slot,
			const struct task *t)
{
	return task_is_dirty(sc, t) && has_better(sc, slot, t);
}

/* Returns 1 if the slot goes on with another task when t ends. After a change of the spec, an older
 * task will do: a successor of t would update the slot out of turn, and beside that task. */
static int has_stand_in(const struct service_pass *sc, const struct slot *slot,
			const struct task *t)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *other = slot->tasks[i];

		if (other != t && task_is_active(other) && !task_has_ended(sc->turn, other) &&
		    t == slot_active(slot) && t->spec_version != sc->service->spec_version)
			return 1;
	}
	return has_better(sc, slot, t);
}

/* Returns when the successor of t may start. If t was on a lost node and never started, its own
 * delay counts. The default delay slows down a program that keeps failing, so unlike in Docker it
 * does not apply after the loss of a node. */
static int64_t start_time(const struct task *t, enum node_fitness fitness, int64_t now)
{
	const struct restart_policy *p = t->spec.restart_policy;

	if (fitness == NODE_DRAINED || (t->status.causes & CAUSE_INTERRUPTED))
		return now;
	if (fitness != NODE_FITS && t->status.state < TASK_STARTING)
		return t->start_after > now ? t->start_after : now;
	if (p && p->delay && *p->delay != RESTART_DELAY_DEFAULT)	/* clients fill it in */
		return time_after(now, *p->delay);
	return fitness == NODE_FITS ? time_after(now, RESTART_DELAY_DEFAULT) : now;
}

/* Returns 1 if the task has to end for its volume, its group or a restore. Its successor needs no
 * delay. */
static int is_made_to_end(struct service_pass *sc, const struct task *t)
{
	if (task_is_dead(t))
		return t->status.state == TASK_SHUTDOWN &&
		       (t->status.causes & CAUSE_OWNER_ENDED);
	return data_stop_find(sc, t).is_due || group_tasks_must_stop(sc->turn, sc->group, t);
}

/* Returns 1 if a successor of t might repeat a program that only a user may repeat. A node that is
 * down may have started t without a report. A restore, an import, an operator's move, and the
 * update of a group's owner, are a user's wish to start the service again. */
static int is_spent(struct service_pass *sc, const struct task *t, int is_moved)
{
	const struct node *n = t->node_id ? state_node(sc->turn->state, t->node_id) : NULL;

	if (!in_place_never_repeats(&t->spec) || t->status.state < TASK_ASSIGNED)
		return 0;
	/* A recovery starts what ran at the time of its backup. */
	if (!n && !t->job_iteration && restore_holds_find(sc->turn, t).why)
		return 0;
	if (!n || n->status.state == NODE_DOWN)
		return t->desired_state == sc->run_state;
	if (t->status.state < TASK_STARTING || data_stop_find(sc, t).is_requested)
		return 0;
	return !is_moved || eviction_is_required(sc->turn->arena, sc->turn->state, t);
}

static void replace_task(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	enum node_fitness fitness = t->node_id ? node_fitness(sc->turn, t->node_id) : NODE_FITS;
	int64_t now = sc->turn->wall_ns, due;
	int is_moved = fitness == NODE_FITS && is_made_to_end(sc, t);

	/* A task that fails while it waits for its start time must not shorten the delay. */
	if (t->desired_state == TASK_READY && fitness == NODE_FITS && now < t->start_after &&
	    !is_moved) {
		service_pass_wake(sc, t->start_after);
		return;
	}
	if (!service_pass_room(sc, 2))
		return;
	if (has_stand_in(sc, slot, t) || !lost_tasks_mark(sc, slot, t))
		slot_desire(sc, slot, t, TASK_SHUTDOWN);
	if (t != slot_active(slot) || has_stand_in(sc, slot, t) || in_place_slot_is_at_rest(slot) ||
	    (task_ended_by_itself(t) && !restart_wanted(sc, slot, t)))
		return;
	if (task_ended_by_itself(t) && settled_one_off_applies(sc->turn->state, sc->service))
		return;
	if (is_spent(sc, t, is_moved))
		return;
	if (slot->node_id && fitness != NODE_FITS)
		return;		/* a global task cannot move to another node */
	due = start_time(t, fitness, now);
	if (is_moved || (!task_is_dead(t) && live_migration_of_service(sc->turn, sc->service)))
		due = now;
	effects_log(sc->turn->fx, LOG_DEBUG, "restart: task %s of service %s, slot %llu, is %s: "
		    "its successor starts in %lld ms", t->meta.id, t->service_id,
		    (unsigned long long)slot->number, task_state_names[t->status.state],
		    (long long)((due - now) / 1000000));
	slot->move_to = is_moved ? t->node_id : NULL;
	slot_add(sc, slot, TASK_READY, due);
	slot->move_to = NULL;
}

static void promote_successor(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	int64_t now = sc->turn->wall_ns;

	if (t->status.state < TASK_ASSIGNED)
		return;
	if (now < t->start_after)
		service_pass_wake(sc, t->start_after);
	else if (now >= predecessors_await(sc, slot, t) && service_pass_room(sc, 1))
		slot_desire(sc, slot, t, sc->run_state);
}

/* Gives up a task that should stop, if its node was removed or has been down for long. */
static void end_lost_task(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	if (!t->node_id || task_is_dead(t) || t->is_lost)
		return;
	if (!task_is_given_up(sc->turn, t))
		service_pass_wake_when_gone(sc, t->node_id);
	else if (service_pass_room(sc, 1))
		slot_desire(sc, slot, t, t->desired_state);
}

static int is_overbooked(const struct node *n, const struct node_load *load)
{
	uint64_t cpus = (uint64_t)n->description.resources.nano_cpus;
	uint64_t memory = (uint64_t)n->description.resources.memory_bytes;

	return cpus && memory && (load->nano_cpus > cpus || load->memory_bytes > memory);
}

/* Returns 1 if the node has shrunk, and has no room for t beside the tasks with lower ids. */
static int is_crowded_out(const struct state *s, const struct node *n, const struct task *t)
{
	struct node_load kept = { 0 };
	struct state_tasks it;

	if (!t->spec.resources ||
	    !is_overbooked(n, &state_tasks_of(s, OBJECT_NODE, t->node_id)->load))
		return 0;
	for (const struct task *o = state_node_tasks(s, t->node_id, &it); o;
	     o = state_tasks_next(&it)) {
		struct node_load with = kept;

		with.nano_cpus += (uint64_t)task_reservations(o)->nano_cpus;
		with.memory_bytes += (uint64_t)task_reservations(o)->memory_bytes;
		if (o == t)
			return is_overbooked(n, &with);
		if (task_is_active(o) && task_occupies_node(o) && !is_overbooked(n, &with))
			kept = with;
	}
	return 0;
}

/* Returns 1 if the task must leave its node now: the node is down or too small, or has returned to
 * an older version, or the task's volume or group leaves it. replace.c decides about drains and
 * constraints. */
static int is_misplaced(struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	const struct node *n = t->node_id ? state_node(sc->turn->state, t->node_id) : NULL;

	if (!t->node_id || node_is_refused(n))
		return 0;
	if (!n || n->status.state == NODE_DOWN || replace_is_overdue(sc, slot, t))
		return 1;
	if ((t->status.state >= TASK_ASSIGNED && t->level > node_level(n)) ||
	    is_made_to_end(sc, t))
		return 1;
	return n->spec.availability == AVAILABILITY_ACTIVE && t->status.state >= TASK_ASSIGNED &&
	       is_crowded_out(sc->turn->state, n, t);
}

static void stop_task(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	if (service_pass_room(sc, 1))
		slot_desire(sc, slot, t, TASK_SHUTDOWN);
}

/* Returns 1 if t, which should run, is no longer needed beside the slot's newest task. A task that
 * serves waits until its successor's version has shown that it runs. */
static int is_relieved(struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	const struct task *newest = slot_active(slot), *oldest = t;
	int is_wanted = !task_is_dirty(sc, newest);

	for (uint32_t i = 0; i < slot->count; i++)
		oldest = task_is_active(slot->tasks[i]) ? slot->tasks[i] : oldest;
	if (is_overtaken(sc, slot, newest))
		return 0;
	if (t != oldest && !condition_is_serving(t))
		return 1;
	if (!in_place_is_well(newest) || newest->desired_state != sc->run_state)
		return 0;
	/* A task of the same version that refuses, too, has no reason to stay. */
	if (!condition_is_serving(newest) && (task_is_dirty(sc, t) || condition_is_serving(t)))
		return 0;
	if (!task_is_dirty(sc, t) || (is_wanted && sc->service->is_good))
		return 1;
	/* After a pause, a restart or a boot, a task that has served may serve again. */
	if (t->status.state != TASK_RUNNING || (!in_place_is_well(t) && !in_place_is_set(&t->spec)))
		return 1;
	int64_t shown_at = is_wanted ? last_good_shown_at(sc) :
				       last_good_task_shown_at(sc->service, newest);

	if (sc->turn->wall_ns < shown_at)
		service_pass_wake(sc, shown_at);
	return sc->turn->wall_ns >= shown_at;
}

static void stop_relieved_task(struct service_pass *sc, struct slot *slot, const struct task *t)
{
	struct task relieved = *t;

	relieved.is_relieved = state_node(sc->turn->state, t->node_id) != NULL;
	stop_task(sc, slot, &relieved);
}

/* Returns 1 if t waits for another attempt of its restart policy, and no user has asked for it. */
static int awaits_retry(const struct slot *slot, const struct task *t)
{
	const struct task_run *run = t->status.run;

	if (in_place_is_set(&t->spec))
		return run && run->activity == ACTIVITY_RESTARTING && !in_place_is_pending(t);
	return t->desired_state == TASK_READY && restarts_until(slot, t, 0) > 0;
}

void restart_slot(struct service_pass *sc, struct slot *slot)
{
	const struct task *newest = slot_active(slot);

	if (in_place_slot_needs_task(sc, slot) && service_pass_room(sc, 1)) {
		slot_add(sc, slot, TASK_READY, sc->turn->wall_ns);
		slot->busy = 1;
	}
	if (slot->busy)
		return;
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (!task_is_active(t))
			end_lost_task(sc, slot, t);
		else if (!task_is_of_run(sc->service, t))
			stop_task(sc, slot, t);
		else if (job_is_stopped(sc->service))
			stop_task(sc, slot, t);
		else if (task_is_dead(t) || is_misplaced(sc, slot, t))
			replace_task(sc, slot, t);
		else if (awaits_retry(slot, t) &&
			 settled_one_off_applies(sc->turn->state, sc->service))
			stop_task(sc, slot, t);
		else if (t != newest ? is_relieved(sc, slot, t) : is_overtaken(sc, slot, t))
			stop_relieved_task(sc, slot, t);
		else if (t->desired_state == TASK_READY)
			promote_successor(sc, slot, t);
	}
}
