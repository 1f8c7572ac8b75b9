/*
 * Rolling updates, computed from the state alone. Implements the updater
 * of loops.h.
 *
 * A slot is dirty when its task differs from the service's current spec. The first task that this
 * update creates in a slot (with the service's current spec, after the update's start) decides
 * whether the update succeeded there; later tasks are restarts, which the updater ignores. The slot
 * is in flight until that first task runs or has failed, and for the update's delay after that. So
 * a task that fails again and again does not block the update, and the next slots show whether too
 * many fail. The updater replaces as many dirty slots at a time as parallelism allows, minus those
 * in flight. It begins with the slots that do not run, so that no more than so many are missing.
 *
 * A staged successor (replace.h) keeps its slot in flight, too. When it is prepared, its slot
 * switches as soon as few enough others are missing. If it fails, the slot keeps its old task. An
 * update that tolerates this tries such slots again after all others, until they work.
 *
 * Unlike in Docker, a one-off service that exits with 0 did not end too early: see is_success.
 * A task whose port is awaited (condition.h) does not run yet in this sense.
 */
#include "applets/manager/network/allocate.h"
#include "applets/manager/orchestrate/autoscale.h"
#include "applets/manager/orchestrate/group_tasks.h"
#include "applets/manager/orchestrate/in_place_slot.h"
#include "applets/manager/orchestrate/autonomy.h"
#include "applets/manager/orchestrate/last_good.h"
#include "applets/manager/orchestrate/lost_tasks.h"
#include "applets/manager/orchestrate/orchestrator.h"
#include "applets/manager/orchestrate/replace.h"
#include "applets/manager/pass/payload_rotation.h"
#include "applets/manager/mounts/former_spec.h"
#include "applets/lib/routes/labelled.h"
#include "applets/lib/model/condition.h"
#include "applets/lib/model/container_state.h"
#include "applets/lib/model/older.h"
#include "applets/lib/model/stop_time.h"

struct update {
	struct service_pass *scene;
	struct update_config config;
	int rollback;		/* this is a rollback */
	int64_t started_at;	/* now, if it is just starting */
	uint32_t dirty, in_flight;
	uint32_t staged;	/* slots in flight whose old task still runs */
	uint32_t held;		/* of those, the prepared ones that must not switch yet */
	uint32_t returning;	/* dirty slots that do not serve, and soon should */
	int is_changing;	/* this pass has changed a slot, so another pass follows */
	int has_latecomer;	/* a slot catches up, and its task has yet to start */
	uint32_t stranded;	/* slots that wait for a lost node: the others need not wait */
	const struct node *refused;	/* such a node that is older (model/older.h), or NULL */
	uint32_t failed;	/* slots whose first task of this update failed */
	uint32_t unprepared;	/* of those, the slots that have kept their old task */
	uint32_t total;		/* slots that were replaced or will be */
	const char *cause;	/* of the first failure */
	const char *obstacle;	/* the error of an unprepared slot */
	int64_t moved_at;	/* its last progress, or the end of a wait that it has planned */
	int has_leaver;		/* a dirty slot gets its turn when it has left its node */
	int64_t last_done;	/* when the newest of these first tasks started to run, or failed */
};

/* Returns the task that runs or should run, else the task that ended for good. With start-first,
 * the new task may have ended for good while the old one still runs: then the new one counts. Once
 * the old one is stopped, it must be replaced after all, because it would never start again. */
static const struct task *current_task(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *active = slot_active(slot), *newest = slot->tasks[0];
	uint64_t version = sc->service->spec_version;

	if (active && (active->spec_version == version || newest->spec_version != version ||
		       in_place_is_stopped(active)))
		return active;
	return newest;
}

/* Returns 1 if the slot's last task before the current spec ran until it was replaced. */
static int replaces_running_task(const struct service_pass *sc, const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->spec_version != sc->service->spec_version)
			return t->running_at && !task_ended_by_itself(t);
	}
	return 0;
}

/* Returns 1 if t has done a one-off's work. Servers have such restart conditions, too, and a bad
 * release of one may exit with 0. A server was running, and has a port, several replicas or a
 * policy for updates; without those, a hanging migration is more likely. */
static int is_success(const struct service_pass *sc, const struct slot *slot, const struct task *t)
{
	const struct service *s = sc->service;
	int may_serve = s->endpoint.ports.count || sc->slot_count > 1 || s->spec.update_config;

	return task_has_succeeded(t) && !(may_serve && replaces_running_task(sc, slot));
}

int64_t update_began_at(const struct task *t)
{
	return t->refused_until > t->running_at ? t->refused_until : t->running_at;
}

/* Returns 1 if the task broke down before it ran, soon afterwards, or again and again. */
static int is_failure(const struct update *u, const struct slot *slot, const struct task *t)
{
	return condition_has_broken_down(t) && !is_success(u->scene, slot, t) &&
	       (t->running_at == 0 || condition_of_port(t) == REFUSAL_OVERDUE ||
		(t->status.run && t->status.run->restarts >= CONDITION_FAILURES) ||
		t->status.timestamp < time_after(update_began_at(t), u->config.monitor));
}

/* Returns 1 if the slot's autonomous node had not tried the current spec at the update's start. An
 * earlier update may have created its task, and completed when the node turned out to be absent. */
static int is_catching_up(const struct update *u, const struct slot *slot)
{
	const struct state *s = u->scene->turn->state;

	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->running_at ? t->running_at < u->started_at :
		    condition_has_broken_down(t) && t->meta.updated_at < u->started_at)
			return t->may_restart_alone && task_is_dirty(u->scene, t) &&
			       autonomy_applies(s, state_node(s, t->node_id));
	}
	return 0;
}

/* With routes, an update outlasts a new spec that needs no new tasks (services/services.c). */
static int is_of_update(const struct update *u, const struct slot *slot, const struct task *t)
{
	if (t->spec_version == u->scene->service->spec_version)
		return t->meta.created_at >= u->started_at || is_catching_up(u, slot);
	return t->meta.created_at >= u->started_at &&
	       labelled_has_routes(&u->scene->service->spec) && !task_is_dirty(u->scene, t);
}

/* Returns the first task that the update created in the slot, or NULL. Ignores a task that had to
 * leave its node before it ran: it says nothing about the update. */
static const struct task *first_of_update(const struct update *u, const struct slot *slot)
{
	for (uint32_t i = slot->count; i-- > 0;) {
		const struct task *t = slot->tasks[i];

		if (is_of_update(u, slot, t) &&
		    (t->running_at || condition_has_broken_down(t) ||
		     (task_is_active(t) && !task_is_dead(t))))
			return t;
	}
	return NULL;
}

/* Returns 1 if the slot is on a node that takes no new task of a global service, or waits for an
 * autonomous node: the update neither changes the slot nor waits for it. */
static int is_out_of_reach(const struct service_pass *sc, const struct slot *slot)
{
	const struct node *n = state_node(sc->turn->state, slot->node_id);

	if (!slot->node_id && autonomy_awaited_node(sc->turn, sc->service, slot->tasks[0]))
		return 1;
	return slot->node_id && (!n || n->status.state != NODE_READY ||
				 n->spec.availability != AVAILABILITY_ACTIVE);
}

static int slot_is_dirty(const struct service_pass *sc, const struct slot *slot)
{
	return !is_out_of_reach(sc, slot) && task_is_dirty(sc, current_task(sc, slot));
}

/* Returns the node that keeps the slot from being updated, because it would not hear of the stop
 * (model/older.h); or NULL. */
static const struct node *find_refused_node(const struct service_pass *sc, const struct slot *slot)
{
	const struct task *t = slot_active(slot);

	if (!t || !task_occupies_node(t))
		return NULL;
	const struct node *n = state_node(sc->turn->state, t->node_id);

	return node_is_refused(n) ? n : NULL;
}

static int is_serving(const struct slot *slot)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (task_is_active(slot->tasks[i]) && condition_is_serving(slot->tasks[i]))
			return 1;
	}
	return 0;
}

/* Returns 1 if the task may not listen yet. Its node cannot tell while it is paused. */
static int is_port_awaited(const struct task *t)
{
	return condition_of_port(t) == REFUSAL_AWAITED ||
	       (condition_of_task(t) == SLOT_PAUSED && t->refused_until);
}

/* Returns 1 if the slot serves, or its restarted container only awaits its first health check. */
static int has_much_to_lose(const struct slot *slot)
{
	const struct task *t = slot_active(slot);

	return is_serving(slot) || (t && t->status.state == TASK_RUNNING && t->status.run &&
				    container_state_is_up(t) &&
				    t->status.run->health == HEALTH_STATUS_STARTING);
}

/* Returns 1 if the slot's task is starting, as after the loss of a node, and has neither failed
 * before nor found its way blocked. */
static int is_recovering(const struct slot *slot)
{
	const struct task *t = slot_active(slot);

	if (!t || is_serving(slot) || t->running_at || in_place_is_stopped(t) ||
	    (t->status.err && *t->status.err))
		return 0;
	for (uint32_t i = 0; i < slot->count; i++) {
		if (slot->tasks[i]->spec_version == t->spec_version &&
		    condition_has_broken_down(slot->tasks[i]))
			return 0;
	}
	return 1;
}

static void note_update_moved(struct update *u, int64_t at_ns)
{
	if (at_ns > u->moved_at)
		u->moved_at = at_ns;
}

/* Returns 1 if t is well, and an older task stays until t has shown that it runs. */
static int is_on_trial(const struct slot *slot, const struct task *t)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		if (slot->tasks[i] != t && task_is_active(slot->tasks[i]))
			return t == slot_active(slot) && in_place_is_well(t) &&
			       !condition_has_broken_down(t);
	}
	return 0;
}

/* first: the update's first task in the slot. */
static void count_done(struct update *u, const struct slot *slot, const struct task *first)
{
	int64_t done_at = first->running_at ? update_began_at(first) :
			  task_is_dead(first) ? first->status.timestamp : first->meta.created_at;
	int64_t settled_at = time_after(done_at, u->config.delay);

	if (in_place_is_stopped(first))
		return;
	if ((!first->running_at && !task_is_dead(first) && !condition_has_broken_down(first)) ||
	    is_port_awaited(first) ||
	    group_tasks_are_starting(u->scene, first) || is_on_trial(slot, first)) {
		u->in_flight++;
		return;
	}
	if (done_at > u->last_done && !task_has_succeeded(first))
		u->last_done = done_at;
	if (u->scene->turn->wall_ns < settled_at) {
		u->in_flight++;
		service_pass_wake(u->scene, settled_at);
	}
}

/* A predecessor may use up its grace period: the deadline is for what follows. */
static void note_stops(struct update *u, const struct slot *slot, const struct task *first)
{
	for (uint32_t i = 0; i < slot->count; i++) {
		const struct task *t = slot->tasks[i];

		if (t->meta.created_at >= first->meta.created_at || task_is_active(t))
			continue;
		if (t->status.state == TASK_SHUTDOWN)
			note_update_moved(u, t->meta.updated_at);
		else if (!task_has_ended(u->scene->turn, t))
			note_update_moved(u, time_after(first->start_after,
							stop_time_grace_ns(&t->spec)));
	}
}

static void count_failure(struct update *u, const struct task *t)
{
	struct arena *a = u->scene->turn->arena;

	if (u->failed++)
		return;
	if (condition_of_port(t) == REFUSAL_OVERDUE)
		u->cause = arena_printf(a, "task %s: %.300s", t->meta.id,
					condition_reason_of_task(a, t));
	else
		u->cause = arena_printf(a, "failure or early termination of task %s", t->meta.id);
}

/* Returns the staged task of a dirty slot if it prepares, or has failed in this update; or NULL. */
static const struct task *find_staged_of_update(const struct update *u, const struct slot *slot)
{
	const struct task *t = slot->staged;

	if (!t || !slot_is_dirty(u->scene, slot) || slot_is_leaving(slot))
		return NULL;
	return replace_find_staged(slot) || (t->meta.updated_at >= u->started_at &&
					     !task_is_dirty(u->scene, t)) ? t : NULL;
}

static void count_staged(struct update *u, const struct slot *slot)
{
	const struct task *t = slot->staged;

	u->total++;
	if (task_ended_by_itself(t)) {
		count_failure(u, t);
		u->unprepared++;
		u->obstacle = slice_of(t->status.err).len ? t->status.err : "a task has ended";
	} else if (t->status.state < TASK_ASSIGNED && lost_tasks_find(slot)) {
		u->stranded++;
	} else {
		u->in_flight++;
		u->staged++;
	}
}

/* Returns 1 if the dirty slot does not serve, and its old version or its successor is on the way.
 * Slots that serve switch after it. */
static int is_returning(const struct update *u, const struct slot *slot)
{
	const struct task *staged = find_staged_of_update(u, slot), *active = slot_active(slot);

	if (is_recovering(slot))
		return 1;
	if (!active || has_much_to_lose(slot) || in_place_is_stopped(active) ||
	    slot_is_leaving(slot))
		return 0;
	return (condition_has_broken_down(active) || is_port_awaited(active)) &&
	       (!staged || (!task_is_dead(staged) && !slice_of(staged->status.err).len));
}

static void count_slot(struct update *u, const struct slot *slot)
{
	const struct task *first = first_of_update(u, slot);
	int is_dirty = !slot->busy && slot_is_dirty(u->scene, slot);

	if (is_dirty && find_refused_node(u->scene, slot)) {
		u->refused = find_refused_node(u->scene, slot);
		u->stranded++;
		u->total++;
		return;
	}
	u->returning += is_dirty && is_returning(u, slot);
	if (!slot->busy && find_staged_of_update(u, slot)) {
		count_staged(u, slot);
		return;
	}
	if (first && is_failure(u, slot, first))
		count_failure(u, first);
	if (first)
		note_update_moved(u, first->meta.created_at);
	if (first && !first->running_at)
		note_stops(u, slot, first);
	if (first && (first->running_at || task_is_dead(first)))
		note_update_moved(u, time_after(first->running_at ? update_began_at(first) :
						first->status.timestamp, u->config.delay));
	if (first && first->running_at && u->config.order == ORDER_START_FIRST)
		note_update_moved(u, time_after(update_began_at(first), u->config.monitor));
	u->is_changing |= slot->busy;
	u->total += slot->busy || is_dirty || first;
	if (is_out_of_reach(u->scene, slot))
		return;
	u->has_latecomer |= first && !slot->busy && !first->running_at &&
			    !condition_has_broken_down(first) &&
			    !in_place_is_stopped(first) && is_catching_up(u, slot);
	u->has_leaver |= is_dirty && slot_is_leaving(slot);
	if (slot->busy || (is_dirty && slot_is_leaving(slot)))
		u->in_flight++;
	else if (is_dirty)
		u->dirty++;
	else if (is_recovering(slot))
		u->in_flight++;
	else if (first && first->status.state < TASK_ASSIGNED && lost_tasks_find(slot))
		u->stranded++;
	else if (first)
		count_done(u, slot, first);
	else if (is_port_awaited(current_task(u->scene, slot)))
		u->in_flight++;
}

/* Returns 1 if the previous spec would bring a server back, and not repeat a one-off's work. */
static int was_running(const struct service_pass *sc)
{
	if (in_place_never_repeats(&sc->service->spec.task_template))
		return 0;
	for (uint32_t i = 0; i < sc->slot_count; i++) {
		if (replaces_running_task(sc, &sc->slots[i]))
			return 1;
	}
	return !task_may_succeed(sc->service);
}

/* Without a policy of its own, a service returns to the old data of its secrets and configs if it
 * fails with the new one, and that is the only change. */
static struct update_config update_config_of(const struct service_pass *sc, int rollback)
{
	const struct service *service = sc->service;
	const struct update_config *given = rollback ? service->spec.rollback_config
						     : service->spec.update_config;
	struct update_config config = { .parallelism = 1 };

	if (given)
		config = *given;
	else if (!rollback && payload_is_rotating(sc->turn->state, service) && was_running(sc) &&
		 payload_rotation_is_only_change(sc->turn->arena, sc->turn->state, service))
		config.failure_action = FAILURE_ROLLBACK;
	if (config.monitor == 0)
		config.monitor = UPDATE_MONITOR_DEFAULT;
	if (config.max_failure_ratio > SECOND_NS)
		config.max_failure_ratio = SECOND_NS;	/* 1, in units of 10^-9 */
	return config;
}

static void put_status(struct update *u, struct service *changed, int state, const char *message)
{
	struct update_status status = { .started_at = u->started_at };
	struct txn *txn = u->scene->turn->txn;

	status.state = state;
	status.message = message;
	if (state == UPDATE_ROLLBACK_COMPLETED && changed->update_status)
		status.unprepared = changed->update_status->unprepared;
	else if (state != UPDATE_UPDATING && state != UPDATE_COMPLETED && u->unprepared &&
		 u->unprepared == u->failed)
		status.unprepared = arena_printf(u->scene->turn->arena, "%.300s", u->obstacle);
	if (state == UPDATE_COMPLETED || state == UPDATE_ROLLBACK_COMPLETED)
		status.completed_at = u->scene->turn->wall_ns;
	if ((state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED) &&
	    state_level(u->scene->turn->state) >= EVENT_TIMES_LEVEL)
		status.paused_at = u->scene->turn->wall_ns;
	changed->update_status = &status;
	txn_put(txn, OBJECT_SERVICE, changed);
}

static void put_pause(struct update *u)
{
	struct service changed = *u->scene->service;

	put_status(u, &changed, u->rollback ? UPDATE_ROLLBACK_PAUSED : UPDATE_PAUSED,
		   arena_printf(u->scene->turn->arena, "%s paused due to %s",
				u->rollback ? "rollback" : "update", u->cause));
}

/* Returns to the last good spec. If another service has taken its ports since, or the spec is
 * itself the last good one, pauses the update instead. */
static void put_rollback(struct update *u)
{
	const struct service *service = u->scene->service;
	struct pass *turn = u->scene->turn;
	struct service changed = *service;
	const struct service_spec *good = last_good_usable(turn->state, service);

	if (!good || service->is_good ||
	    allocate_ports(turn->state, turn->arena, service, good, &changed.endpoint, NULL) < 0) {
		put_pause(u);
		return;
	}
	changed.spec = *good;
	const struct strings edited =
		former_spec_adapt(turn->arena, turn->state, &service->spec, &changed.spec);
	const char *text = arena_printf(turn->arena, "update rolled back due to %s", u->cause);

	if (edited.count)
		text = arena_printf(turn->arena, "%s; " FORMER_SPEC_EDITED, text, good->name,
				    edited.items[0]);
	changed.spec.mode = service->previous_spec->mode;	/* earlier scaling stays */
	if (service->good_version)
		last_good_mark(&changed);
	autoscale_keep(turn->arena, &service->spec, &changed.spec);
	if (u->scene->group)	/* the other members keep their replicas */
		changed.spec.mode = service->spec.mode;
	if (!in_place_is_set(&changed.spec.task_template))
		changed.wish = NULL;
	changed.previous_spec = NULL;
	changed.spec_version = 0;
	if (state_level(turn->state) >= EVENT_TIMES_LEVEL)
		changed.changed_at = turn->wall_ns;
	u->started_at = turn->wall_ns;
	put_status(u, &changed, UPDATE_ROLLBACK_STARTED, text);
}

static const char *word_refused_node(const struct update *u)
{
	const char *name = u->refused->description.hostname;

	return arena_printf(u->scene->turn->arena, "waiting for node %.64s: " OLDER_NODE_MESSAGE,
			    name ? name : u->refused->meta.id);
}

/* Returns 1, and sets the cause, if the update has made no progress within its deadline. */
static int misses_deadline(struct update *u)
{
	struct service_pass *sc = u->scene;
	int64_t end_ns = time_after(u->moved_at, sc->settings.deadline_ns);
	char deadline[TIME_TEXT_MAX];

	if (!sc->settings.deadline_ns ||
	    u->dirty + u->in_flight + u->stranded + u->unprepared == 0)
		return 0;
	const char *awaited = start_order_update(sc);

	if (!awaited && u->refused && !u->dirty && !u->in_flight)
		awaited = word_refused_node(u);
	/* It is about to go on, as after a time without a leader. */
	if (!awaited && u->dirty && !u->in_flight)
		return 0;
	if (sc->turn->wall_ns < end_ns) {
		service_pass_wake(sc, end_ns);
		return 0;
	}
	duration_format(sc->settings.deadline_ns, deadline);
	u->cause = arena_printf(sc->turn->arena, "no progress within its deadline of %s%s%s",
				deadline, awaited ? ": " : "", awaited ? awaited : "");
	return !u->is_changing;
}

/* Pauses or rolls back the update if too many tasks failed, or if it is too slow. */
static int stop_on_failure(struct update *u)
{
	/* Both sides stay below 2^63: a ratio is at most 10^9, a count below 2^32. */
	if ((u->config.failure_action == FAILURE_CONTINUE ||
	     (int64_t)u->failed * SECOND_NS <= u->config.max_failure_ratio * (int64_t)u->total) &&
	    !misses_deadline(u))
		return 0;
	if (!u->rollback && u->config.failure_action == FAILURE_ROLLBACK)
		put_rollback(u);
	else
		put_pause(u);
	return 1;
}

static void replace_slot(struct update *u, struct slot *slot)
{
	struct service_pass *sc = u->scene;
	int start_first = u->config.order == ORDER_START_FIRST && slot_active(slot) &&
			  !in_place_is_stopped(slot_active(slot)) &&
			  (is_serving(slot) || !in_place_slot_is_at_rest(slot)) &&
			  replace_may_start_first(sc->turn, sc->service,
						  sc->group ? &sc->group->group : NULL);

	replace_begin(sc, slot, start_first ? ORDER_START_FIRST : ORDER_STOP_FIRST);
}

/* Replaces the dirty slots that serve, or those that do not. */
static void replace_dirty(struct update *u, int serving)
{
	struct service_pass *sc = u->scene;

	for (uint32_t i = 0; i < sc->slot_count; i++) {
		struct slot *slot = &sc->slots[i];

		if (slot->busy || is_serving(slot) != serving || !slot_is_dirty(sc, slot) ||
		    find_staged_of_update(u, slot) || slot_is_leaving(slot) ||
		    find_refused_node(sc, slot))
			continue;
		/* The switches that are held back wait for the slots that do not serve. */
		if (u->config.parallelism &&
		    u->in_flight - (serving ? 0 : u->held) >= u->config.parallelism)
			return;
		if (!service_pass_room(sc, slot->count + 2))
			return;
		replace_slot(u, slot);
		u->in_flight++;
	}
}

/* Switches the prepared slots that serve, or those that do not. */
static void switch_prepared(struct update *u, int serving)
{
	struct service_pass *sc = u->scene;

	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		if (slot->busy || has_much_to_lose(slot) != serving ||
		    !find_staged_of_update(u, slot) || !replace_is_prepared(sc, slot))
			continue;
		/* A slot whose old task has ended meanwhile loses nothing. */
		if (u->config.parallelism && serving &&
		    u->in_flight - u->staged + u->returning >= u->config.parallelism) {
			u->held++;
			continue;
		}
		/* A paused one comes first, but may serve again: it does not go beside another. */
		if (u->config.parallelism && slot_active(slot) &&
		    condition_of_task(slot_active(slot)) == SLOT_PAUSED &&
		    u->in_flight - u->staged >= u->config.parallelism)
			continue;
		if (!service_pass_room(sc, slot->count + 2))
			return;
		replace_switch(sc, slot);
		u->staged--;
	}
}

/* Stages another successor in the slots that could not be prepared, after a pause. */
static void retry_unprepared(struct update *u)
{
	struct service_pass *sc = u->scene;

	for (struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot->busy ? NULL : find_staged_of_update(u, slot);
		int64_t due_ns = t ? time_after(t->meta.updated_at, RESTART_DELAY_DEFAULT) : 0;

		if (!t || !task_is_dead(t))
			continue;
		if (sc->turn->wall_ns < due_ns)
			service_pass_wake(sc, due_ns);
		else if (service_pass_room(sc, slot->count + 2))
			replace_slot(u, slot);
	}
}

/* Returns 1 if other services must be updated first. The update's message says which. */
static int must_update_later(struct update *u)
{
	struct service changed = *u->scene->service;
	const struct update_status *status = changed.update_status;
	const char *why = start_order_update(u->scene);

	if (!why)
		return 0;
	if (!status || !slice_equal(slice_of(status->message), slice_of(why)))
		put_status(u, &changed, UPDATE_UPDATING, why);
	return 1;
}

/* Says why the update cannot end. */
static void put_refused(struct update *u)
{
	struct service changed = *u->scene->service;
	const struct update_status *status = changed.update_status;
	const char *why = word_refused_node(u);

	if (!status || !slice_is(slice_of(status->message), why))
		put_status(u, &changed, u->rollback ? UPDATE_ROLLBACK_STARTED : UPDATE_UPDATING,
			   why);
}

static void put_begin(struct update *u)
{
	struct service changed = *u->scene->service;

	put_status(u, &changed, UPDATE_UPDATING, UPDATE_USUAL_MESSAGE);
}

/* Returns 1 if the task serves, and nothing speaks against it. A user's start or a boot lets a
 * container forget its crashes, so without a health check it must last for the monitor period. */
static int is_sound(struct service_pass *sc, const struct task *t)
{
	const struct task_run *run = t->status.run;
	const int64_t shown_at = last_good_task_shown_at(sc->service, t);

	if (!condition_is_serving(t) || condition_has_broken_down(t))
		return 0;
	if (!run || !run->ended_at || run->health == HEALTH_STATUS_HEALTHY ||
	    sc->turn->wall_ns >= shown_at)
		return 1;
	service_pass_wake(sc, shown_at);
	return 0;
}

/* Returns 1 if the current spec has succeeded in each slot, at whichever attempt. So has a
 * container that was only slow to get healthy. */
static int has_succeeded_everywhere(struct service_pass *sc)
{
	for (const struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot->tasks[0], *active = slot_active(slot);
		int is_well = active && t->status.run && is_sound(sc, t);

		if (slot->busy || (active && active != t) || task_is_dirty(sc, t) ||
		    !(is_well || is_success(sc, slot, t)))
			return 0;
	}
	return sc->slot_count > 0;
}

/* Returns 1 if a container has begun to serve since the update paused, as after a long migration,
 * and no other task of the current spec has failed. */
static int has_recovered(struct service_pass *sc)
{
	int is_news = 0;

	for (const struct slot *slot = sc->slots; slot < sc->slots + sc->slot_count; slot++) {
		const struct task *t = slot->tasks[0];

		if (task_is_dirty(sc, t) || in_place_is_stopped(t))
			continue;
		if (!in_place_is_set(&t->spec) || !is_sound(sc, t))
			return 0;
		is_news |= t->meta.updated_at > sc->service->meta.updated_at;
	}
	return is_news && !sc->service->update_status->unprepared;
}

/* The update begins again, so its earlier tasks and its earlier wait do not count. */
static void put_resumed(struct update *u)
{
	struct service changed = *u->scene->service;

	u->started_at = u->scene->turn->wall_ns;
	put_status(u, &changed, u->rollback ? UPDATE_ROLLBACK_STARTED : UPDATE_UPDATING,
		   "continued, because its task has recovered");
}

static void put_completed(struct update *u)
{
	struct service changed = *u->scene->service;

	if (u->scene->turn->wall_ns >= last_good_shown_at(u->scene) ||
	    (task_may_succeed(&changed) && has_succeeded_everywhere(u->scene)))
		last_good_mark(&changed);
	put_status(u, &changed, u->rollback ? UPDATE_ROLLBACK_COMPLETED : UPDATE_COMPLETED,
		   u->rollback ? "rollback completed" : "update completed");
}

/* Ends the update after watching the last tasks for one more monitor period. */
static void end_when_due(struct update *u)
{
	const struct update_config *config = &u->config;
	int64_t watch = config->delay >= config->monitor ? time_after(config->delay, SECOND_NS)
							 : config->monitor;
	int64_t end = time_after(time_after(u->last_done, config->delay), watch);

	if (config->failure_action != FAILURE_CONTINUE && u->last_done &&
	    u->scene->turn->wall_ns < end) {
		service_pass_wake(u->scene, end);
		return;
	}
	put_completed(u);
}

void update_run(struct service_pass *sc)
{
	const struct service *service = sc->service;
	const struct update_status *status = service->update_status;
	int state = status ? status->state : UPDATE_NONE;
	int under_way = state == UPDATE_UPDATING || state == UPDATE_ROLLBACK_STARTED;
	int is_paused = state == UPDATE_PAUSED || state == UPDATE_ROLLBACK_PAUSED;
	struct update u = { .scene = sc };

	if ((is_paused && !has_succeeded_everywhere(sc) && !has_recovered(sc)) ||
	    txn_touches(sc->turn->txn, OBJECT_SERVICE, service->meta.id) ||
	    !service_pass_room(sc, 1))
		return;
	u.rollback = state == UPDATE_ROLLBACK_STARTED || state == UPDATE_ROLLBACK_PAUSED;
	u.started_at = under_way || is_paused ? status->started_at : sc->turn->wall_ns;
	if (is_paused) {
		if (has_succeeded_everywhere(sc))
			put_completed(&u);
		else
			put_resumed(&u);
		return;
	}
	u.moved_at = u.started_at;
	u.config = update_config_of(sc, u.rollback);
	for (uint32_t i = 0; i < sc->slot_count; i++)
		count_slot(&u, &sc->slots[i]);
	if (under_way && stop_on_failure(&u))
		return;
	if (u.staged && !under_way) {	/* a drain has staged it, and was undone */
		put_begin(&u);
		return;
	}
	if (u.refused && u.dirty + u.in_flight + u.unprepared == 0) {
		put_refused(&u);
		return;
	}
	if (u.dirty + u.in_flight + u.stranded + u.unprepared == 0 && under_way)
		end_when_due(&u);
	switch_prepared(&u, 0);
	switch_prepared(&u, 1);
	if (u.dirty == 0 && u.unprepared)
		retry_unprepared(&u);
	if (u.dirty == 0 && u.has_latecomer && state == UPDATE_COMPLETED)
		put_begin(&u);
	/* Else the failures of new replicas would precede the update, and not stop it. */
	if (u.dirty == 0 && u.has_leaver && state == UPDATE_NONE)
		put_begin(&u);
	if (u.dirty == 0 || must_update_later(&u))
		return;
	if (!under_way)
		put_begin(&u);
	replace_dirty(&u, 0);
	if (!sc->cut)
		replace_dirty(&u, 1);
}
