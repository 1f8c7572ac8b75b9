/* Implements group_members.h.
 *
 * Easy to get wrong: if a main container is ending, a sidecar that has not started only waits. If
 * the sidecar ended too, the managers would keep sending new sidecars to the same main container
 * until they learn of its end. */
#include "applets/worker/tasks/group_members.h"
#include <string.h>
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"

static bool is_guest_task(const struct worker_task *t)
{
	return t->spec && t->spec->owners.count;
}

static bool is_in_namespace_of(struct worker_tasks *tasks, const struct worker_task *t,
			       const struct worker_task *owner)
{
	struct list shares;

	if (!is_guest_task(t) || !owner->spec || !strings_have(&t->spec->owners, owner->id))
		return false;
	shares = share_list(tasks->step->arena, t->spec->spec.container_spec);
	return share_needs_running(&shares, owner->spec->service_name);
}

/* Returns true if the main container o exists, has run, and does not start again by itself. */
static bool has_finished(const struct worker_task *o)
{
	return o->container[0] && o->ran && (task_has_failed(o) || restartable_is_at_rest(o));
}

/* Returns true if the main container o runs, and is not about to stop. */
static bool is_up_to_stay(const struct worker_task *o)
{
	return o->running && o->state >= TASK_STARTING && !task_must_halt(o) && !o->restart.end;
}

/* Returns what the main container `o` must still do before the sidecar can start, or NULL. `o` is
 * NULL if the node does not know that task yet. */
static const char *find_awaited_step(const struct worker_task *t, const struct worker_task *o,
				     const struct share *share)
{
	if (!o)
		return "start";
	/* A sidecar that shares only volumes need not wait for a main container that has finished:
	 * its volumes remain. */
	if (share->kind == SHARE_VOLUMES && has_finished(o))
		return NULL;
	/* A stopped sidecar is only created, so the main container only has to exist. */
	if (o->container[0] && !t->container[0] && in_place_is_stopped(t->spec))
		return NULL;
	if (!is_up_to_stay(o))
		return "start";
	if (!t->spec->awaits_health)
		return NULL;
	if (o->state < TASK_RUNNING || o->restart.run.health == HEALTH_STATUS_STARTING)
		return "become healthy";
	return NULL;
}

/* Returns true if the main container's task o has ended and its container is gone, although the
 * managers still keep the task. */
static bool has_lost_container(const struct worker_task *o)
{
	if (o->phase != PHASE_DEAD || o->container[0])
		return false;
	return o->state != TASK_REJECTED && task_desired(o) < TASK_REMOVE;
}

/* Returns true if the sidecar's status should say what it waits for. An ordinary start or stop of
 * the main container is no problem, and shows in that container's own status. */
static bool is_wait_worth_telling(const struct worker_task *t, const struct worker_task *o)
{
	if (task_desired(t) < TASK_RUNNING || task_must_halt(o))
		return false;
	return o->running || restartable_is_at_rest(o);
}

static const char *word_wait(struct worker_tasks *tasks, const struct share *share,
			     const char *step)
{
	return arena_printf(tasks->step->arena, "it waits for service %s to %s", share->owner,
			    step);
}

static void set_waiting_text(struct worker_tasks *tasks, struct worker_task *t, const char *text)
{
	if (strcmp(t->err.text, text) == 0)
		return;
	errmsg_set(&t->err, 0, "%s", text);
	task_changed(tasks, t);
}

bool group_members_hold_task(struct worker_tasks *tasks, struct worker_task *t)
{
	struct list shares;

	if (!t->spec || t->spec->is_trial || !share_has_any(t->spec->spec.container_spec))
		return false;
	if (!t->spec->owners.count) {
		task_fail(tasks, t,
			  "the managers' swarmbox is too old for the labels swarmbox.share.*");
		return true;
	}
	shares = share_list(tasks->step->arena, t->spec->spec.container_spec);
	for (uint32_t i = 0; i < shares.count; i++) {
		const struct share *share = LIST_AT(&shares, struct share, i);
		const struct worker_task *o = task_find_owner(tasks, t->spec, share->owner);
		const char *step = find_awaited_step(t, o, share);

		if (!step && o->phase == PHASE_INSPECT)
			/* Wait until the main container is inspected: if it turns out to have
			 * restarted, its sidecars are stopped. */
			return true;
		if (!step)
			continue;
		if (!o)
			return true;
		/* The sidecar shares only volumes, which were removed with the main container. */
		if (has_lost_container(o) && !share_needs_running(&shares, share->owner)) {
			t->err_causes = CAUSE_OWNER_ENDED;
			task_fail(tasks, t, "the container of service %s was removed",
				  share->owner);
			return true;
		}
		if (is_wait_worth_telling(t, o))
			set_waiting_text(tasks, t, word_wait(tasks, share, step));
		return true;
	}
	set_waiting_text(tasks, t, "");
	return false;
}

const char *group_members_explain_wait(struct worker_tasks *tasks, const struct worker_task *t)
{
	const struct list shares = share_list(tasks->step->arena, t->spec->spec.container_spec);

	for (uint32_t i = 0; i < shares.count; i++) {
		const struct share *share = LIST_AT(&shares, struct share, i);
		const char *step =
			find_awaited_step(t, task_find_owner(tasks, t->spec, share->owner), share);

		if (step)
			return word_wait(tasks, share, step);
	}
	return NULL;
}

void group_members_fill_request(struct worker_tasks *tasks, struct task *t)
{
	t->shares = share_list(tasks->step->arena, t->spec.container_spec);
	for (uint32_t i = 0; i < t->shares.count; i++) {
		struct share *share = LIST_AT(&t->shares, struct share, i);

		share->owner = task_find_owner(tasks, t, share->owner)->container;
	}
}

const struct task *group_members_addressee(struct worker_tasks *tasks, const struct task *t)
{
	for (int depth = 0; depth < SHARE_GROUP_MAX && t->owners.count; depth++) {
		const struct worker_task *o =
			task_find_owner(tasks, t, share_network_owner(t->spec.container_spec));

		if (!o)
			break;
		t = o->spec;
	}
	return t;
}

static bool has_started(const struct worker_task *t)
{
	return t->state >= TASK_STARTING || t->running;
}

/* Stops each sidecar that has started in the main container's namespaces. */
static void evict_guests_of(struct worker_tasks *tasks, const struct worker_task *owner)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!has_started(t) || task_must_stop(t))
			continue;
		if (!is_in_namespace_of(tasks, t, owner))
			continue;
		/* If both containers will start again, the sidecar keeps its task. */
		if (restartable_applies(t) && restartable_applies(owner) &&
		    !task_must_stop(owner)) {
			/* A sidecar that has ended needs no stop, unless it may be starting
			 * again. */
			if (!t->restart.end || t->phase == PHASE_START || t->phase == PHASE_INSPECT)
				restartable_halt(tasks, t, END_ORDERED);
			continue;
		}
		/* the managers store this cause, so it survives a restart of the daemon */
		t->err_causes = CAUSE_OWNER_ENDED;
		task_changed(tasks, t);
		task_run(tasks, t);
	}
}

int group_members_hold_owner(struct worker_tasks *tasks, struct worker_task *owner)
{
	evict_guests_of(tasks, owner);
	owner->awaits_guests = 0;
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->running && t->phase != PHASE_DEAD && is_in_namespace_of(tasks, t, owner))
			owner->awaits_guests = 1;
	}
	return owner->awaits_guests;
}

void group_members_owner_restarted(struct worker_tasks *tasks, struct worker_task *owner)
{
	evict_guests_of(tasks, owner);
}

void group_members_reassign(struct worker_tasks *tasks, struct worker_task *t,
			    const struct task *next)
{
	if (!is_guest_task(t) || !has_started(t) || t->phase == PHASE_DEAD)
		return;
	const struct list shares = share_list(tasks->step->arena, t->spec->spec.container_spec);

	for (uint32_t i = 0; i < t->spec->owners.count; i++) {
		const char *id = t->spec->owners.items[i];
		const struct worker_task *o = task_get(tasks, slice_of(id));

		if (strings_have(&next->owners, id) ||
		    (o && o->spec && !share_needs_running(&shares, o->spec->service_name)))
			continue;
		t->err_causes = CAUSE_OWNER_ENDED;
		task_changed(tasks, t);
	}
}

bool group_members_may_be_killed(const struct worker_task *t, const struct container *c)
{
	enum { KILLED_EXIT = 137, LOOKS_MAX = 4 }; /* about four seconds */

	if (!is_guest_task(t))
		return false;
	/* The sidecar's end has another explanation: a requested stop, a recorded end, or lack of
	 * memory. */
	if (task_must_halt(t) || t->restart.end || c->out_of_memory)
		return false;
	if (t->tries >= LOOKS_MAX)
		return false;
	/* The kernel kills all processes of a PID namespace whose first process has ended. */
	return c->exit_code == KILLED_EXIT &&
	       slice_of(settings_of_container(t->spec->spec.container_spec).shared_pid).len;
}

bool group_members_block_removal(struct worker_tasks *tasks, const struct worker_task *t)
{
	for (uint32_t i = 0;
	     tasks->engine->versions.is_podman && t->spec && i < t->spec->owners.count; i++) {
		const struct worker_task *o = task_get(tasks, slice_of(t->spec->owners.items[i]));

		if (o && o->phase == PHASE_REMOVE)
			return true;
	}
	return false;
}

void group_members_explain_end(struct worker_task *t)
{
	if (!is_guest_task(t) || task_has_failed(t))
		return;
	t->err.text[0] = '\0';
	if (!task_has_lost_owner(t) || task_desired(t) >= TASK_SHUTDOWN)
		return;
	errmsg_set(&t->err, 0, "the container whose namespaces it shared has ended");
}

/* Returns true if the previous daemon exited after restarting the main container, but before
 * restarting its sidecar. */
static bool is_older_than_owner(struct worker_tasks *tasks, const struct worker_task *t,
				const struct worker_task *o)
{
	if (t->phase != PHASE_RUNNING || t->is_new || !restartable_applies(t))
		return false;
	/* A start time in the future means that the clock was set back, so the order is unknown. */
	if (o->restart.run.started_at > tasks->step->wall_ns)
		return false;
	return t->restart.run.started_at < o->restart.run.started_at &&
	       is_in_namespace_of(tasks, t, o);
}

static void check_one_guest(struct worker_tasks *tasks, struct worker_task *t)
{
	for (uint32_t i = 0; i < t->spec->owners.count; i++) {
		struct worker_task *o = task_get(tasks, slice_of(t->spec->owners.items[i]));

		if (o && is_older_than_owner(tasks, t, o))
			restartable_halt(tasks, t, END_ORDERED);
		if (!o || !(task_must_halt(o) || o->restart.end))
			continue;
		if (!task_must_stop(t))
			evict_guests_of(tasks, o);
		if (o->phase == PHASE_RUNNING)
			task_run(tasks, o);
	}
	if (task_awaits(t, NEED_VOLUMES) || t->phase == PHASE_READY ||
	    (t->phase == PHASE_DEAD && t->container[0] && group_members_block_removal(tasks, t)))
		task_run(tasks, t);
}

void group_members_run(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (is_guest_task(t))
			check_one_guest(tasks, t);
		/* Check again each main container that waits for its sidecars to stop. After a
		 * restore, the managers may give such a sidecar another main container, or none. */
		if (t->awaits_guests && t->phase == PHASE_RUNNING)
			task_run(tasks, t);
	}
}
