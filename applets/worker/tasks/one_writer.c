/* Implements one_writer.h.
 *
 * Easy to get wrong: `running` is only the result of the last inspection. A start that the engine
 * has not answered may yet be carried out, and a pre_start runs in a container of its own. */
#include "applets/worker/tasks/one_writer.h"
#include <assert.h>
#include <string.h>
#include "applets/lib/engine/writable.h"
#include "applets/lib/model/settings.h"
#include "applets/lib/model/share.h"
#include "applets/lib/model/stop_time.h"
#include "applets/lib/model/volume.h"

enum {
	STOP_SLOW_MS = 2000, /* a shorter stop is not worth a message */
	/* used for an unassigned task, whose grace period only the engine knows */
	STOP_UNASSIGNED_MS = 60000,
};

/* ---- what a container may write to ---- */

/* Adds the volumes and folders ("places") that t may write to, including those of the tasks whose
 * volumes it shares. Returns false if the node does not know all these tasks. */
static bool collect_places(struct worker_tasks *tasks, const struct worker_task *t,
			   struct strings *places)
{
	const struct template_node node = task_template_node(tasks->engine);
	struct arena *a = tasks->step->arena;
	struct strings ids = strings_with(a, &(struct strings){ 0 }, t->id);

	for (uint32_t i = 0; i < ids.count; i++) {
		const struct task *spec = task_get(tasks, slice_of(ids.items[i]))->spec;
		const struct strings own = writable_of_task(a, spec, &node);
		const struct list shares = share_list(a, spec->spec.container_spec);

		for (uint32_t k = 0; k < own.count; k++)
			*places = strings_with(a, places, own.items[k]);
		for (uint32_t k = 0; k < shares.count; k++) {
			const struct share *s = LIST_AT(&shares, struct share, k);
			const struct worker_task *owner = task_find_owner(tasks, spec, s->owner);

			if (s->kind != SHARE_VOLUMES || s->is_read_only)
				continue;
			if (!owner)
				return false;
			if (!strings_have(&ids, owner->id))
				ids = strings_with(a, &ids, owner->id);
		}
	}
	return true;
}

/* Returns the volumes and folders that the task may write to, or NULL if they are unknown and it
 * may write anywhere. The result is cached, because a sidecar's container may outlive the main
 * container's task. */
static const struct strings *find_places(struct worker_tasks *tasks, struct worker_task *t)
{
	/* The arena's room for each volume or folder. An arena's default first block would be
	 * larger than the whole task. */
	enum { PLACE_BYTES = 96 };
	struct task_writes *w = &t->writes;
	struct strings found = { 0 };

	if (w->knows_places)
		return &w->places;
	if (!t->spec || !collect_places(tasks, t, &found))
		return NULL;
	if (found.count)
		arena_init_sized(&w->arena, (size_t)found.count * PLACE_BYTES);
	for (uint32_t i = 0; i < found.count; i++)
		w->places = strings_with(&w->arena, &w->places,
					 arena_str(&w->arena, slice_of(found.items[i])));
	w->knows_places = 1;
	return &w->places;
}

bool one_writer_may_write(struct worker_tasks *tasks, struct worker_task *t)
{
	const struct strings *places = find_places(tasks, t);

	return !places || places->count;
}

static bool may_be_running(const struct worker_task *t)
{
	if (!t->container[0])
		return false;
	/* For a container without an assigned task, only the engine's state is known. */
	if (!t->spec)
		return t->running;
	/* The container belongs to no service; the task only connects it to a network. */
	if (task_is_attachment(t->spec))
		return false;
	/* The container of a preflight, a task that only prepares a replacement, never starts. */
	if (t->spec->is_trial)
		return false;
	if (t->running)
		return true;
	/* The engine may yet carry out its first start, until the container is removed. */
	if (!t->ran)
		return true;
	/* Only in these phases is no restart under way. */
	return t->phase != PHASE_RESTARTABLE && t->phase != PHASE_DEAD && t->phase != PHASE_REMOVE;
}

/* Returns true if the task's container was told to stop, permanently or for a restart, but has not
 * stopped yet. */
static bool is_ending(const struct worker_task *t)
{
	/* The engine has lost the container, whose process may run on. */
	if (t->presence != PRESENCE_KNOWN)
		return true;
	if (!may_be_running(t))
		return false;
	if (task_must_stop(t))
		return true;
	/* The node stops it to start it again later. */
	return t->restart.halt && t->running;
}

/* ---- the rule ---- */

static bool is_of_same_project(const struct task *a, const struct task *b)
{
	const char *stack = labels_get(&a->spec.container_spec->labels, VOLUME_STACK_LABEL);

	return strcmp(a->service_id, b->service_id) == 0 ||
	       (stack &&
		slice_is(slice_of(labels_get(&b->spec.container_spec->labels, VOLUME_STACK_LABEL)),
			 stack));
}

static bool is_one_off_task(const struct worker_task *t)
{
	return settings_of_container(t->spec->spec.container_spec).is_one_off;
}

static bool runs_same_program(struct worker_tasks *tasks, const struct worker_task *a,
			      const struct worker_task *b)
{
	return writable_is_same_program(tasks->step->arena, &a->spec->spec, &b->spec->spec);
}

/* Returns true if the operator wants `other` to exist beside the starting task. */
static bool stays_beside(const struct worker_task *other, const struct worker_task *starting)
{
	if (other == starting)
		return false;
	/* `other` is ending, or has ended. */
	if (task_desired(other) >= TASK_SHUTDOWN || task_has_failed(other))
		return false;
	/* `other` is only being prepared to replace another task, so it does not run beside that
	 * task. */
	if (other->spec->replaces)
		return false;
	/* A `compose run` is temporary, so it is no evidence that services are meant to share a
	 * volume or folder. */
	if (is_one_off_task(other) || is_one_off_task(starting))
		return false;
	/* A stopped project may be making way for another project, so its task counts only for its
	 * own project. */
	if (in_place_is_stopped(other->spec))
		return is_of_same_project(other->spec, starting->spec);
	return true;
}

static bool is_of_same_service(const struct worker_task *a, const struct worker_task *b)
{
	return strcmp(a->spec->service_id, b->spec->service_id) == 0;
}

/* Returns true if the ending task's service has another task here that writes to `place`, a volume
 * or folder, and keeps running. The starting task then need not wait. */
static bool is_shared_anyway(struct worker_tasks *tasks, const struct worker_task *starting,
			     const struct worker_task *ending, const char *place)
{
	const bool is_renamed =
		!is_of_same_service(starting, ending) && runs_same_program(tasks, starting, ending);

	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *other = e->value;

		if (!other->spec || !is_of_same_service(other, ending))
			continue;
		if (!stays_beside(other, starting))
			continue;
		/* After a service was renamed, its old name may belong to a different program. A
		 * task of that program is no evidence that the renamed program can share the volume
		 * or folder, so skip it. */
		if (is_renamed && !runs_same_program(tasks, other, ending))
			continue;
		const struct strings *places = find_places(tasks, other);

		if (places && writable_has(places, place))
			return true;
	}
	return false;
}

static bool has_any_folder(const struct strings *places)
{
	for (uint32_t i = 0; i < places->count; i++) {
		if (*places->items[i] == '/')
			return true;
	}
	return false;
}

/* Returns true if the starting task may use the ending task's folders under other paths, which a
 * link or `mv` makes possible. This is assumed for a first start of the same program in the same
 * project. */
static bool may_have_same_folders(struct worker_tasks *tasks, const struct worker_task *starting,
				  const struct worker_task *ending)
{
	if (starting->ran)
		return false;
	if (!has_any_folder(&starting->writes.places))
		return false;
	if (!is_of_same_project(starting->spec, ending->spec))
		return false;
	return runs_same_program(tasks, starting, ending);
}

/* Returns the volume or folder for which the starting task must wait until the ending task has
 * stopped, or NULL. */
static const char *find_contested_place(struct worker_tasks *tasks,
					const struct worker_task *starting,
					struct worker_task *ending)
{
	const struct strings *wanted = &starting->writes.places, *held = find_places(tasks, ending);

	assert(wanted->count > 0);
	/* A container whose volumes and folders are unknown may write anywhere. */
	if (!held)
		return wanted->items[0];
	const bool may_have_moved = may_have_same_folders(tasks, starting, ending);

	for (uint32_t k = 0; k < held->count; k++) {
		const char *place =
			writable_find_common(wanted, &(struct strings){ &held->items[k], 1 });
		const bool is_folder = *held->items[k] == '/';

		if (!place && may_have_moved && is_folder)
			place = held->items[k];
		if (place && !is_shared_anyway(tasks, starting, ending, place))
			return place;
	}
	return NULL;
}

/* Records that t waits for the container of `ending`, or for no container if that is NULL. */
static void set_awaited(struct worker_tasks *tasks, struct worker_task *t,
			const struct worker_task *ending)
{
	struct task_writes *w = &t->writes;
	const enum stop_pace pace = ending ? ending->writes.pace : PACE_USUAL;

	assert(ending != t);
	if (pace != w->awaited_pace || (pace != PACE_USUAL && strcmp(w->awaited, ending->id) != 0))
		task_changed(tasks, t);
	w->awaited_pace = pace;
	if (ending)
		memcpy(w->awaited, ending->id, sizeof(w->awaited));
	else
		w->awaited[0] = '\0';
}

bool one_writer_hold_task(struct worker_tasks *tasks, struct worker_task *t)
{
	const struct strings *places = find_places(tasks, t);

	/* The task shares the volumes of a task that the node does not know yet. */
	if (!places)
		return true;
	if (!places->count)
		return false;
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *other = e->value;

		if (other != t && is_ending(other) && find_contested_place(tasks, t, other)) {
			set_awaited(tasks, t, other);
			return true;
		}
	}
	set_awaited(tasks, t, NULL);
	/* While the node has only a part of the leader's changes, an order to stop the task's
	 * predecessor may still follow. */
	return tasks->session->is_partial && !t->ran;
}

void one_writer_reassigned(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->phase == PHASE_READY && t->writes.places.count)
			task_run(tasks, t);
	}
}

/* ---- slow and hanging stops ---- */

static const char *name_container(struct arena *a, const struct worker_task *t)
{
	return t->spec ? task_name(a, t->spec) : arena_printf(a, "%.12s", t->container);
}

/* Returns how long a stop may take before it counts as hanging. */
static uint64_t longest_stop_ms(struct worker_tasks *tasks, const struct worker_task *t)
{
	if (!t->spec)
		return STOP_UNASSIGNED_MS;
	return stop_time_whole_ms(tasks->step->arena, &t->spec->spec, task_grace_ns(t)) +
	       stop_time_longer_drain_ms(t->spec);
}

static enum stop_pace time_stop(struct worker_tasks *tasks, struct worker_task *t)
{
	const uint64_t now_ms = tasks->step->now_ms;
	struct task_writes *w = &t->writes;

	if (!is_ending(t) || t->presence != PRESENCE_KNOWN) {
		w->slow_ms = 0;
		return t->presence == PRESENCE_HIDDEN ? PACE_HIDDEN : PACE_USUAL;
	}
	/* The stop's time limit begins when the sidecars have ended and the engine has room for the
	 * call. */
	const bool is_postponed = t->awaits_guests || (t->phase == PHASE_STOP && t->queued);

	if (!w->slow_ms || is_postponed)
		w->hang_ms = now_ms + longest_stop_ms(tasks, t);
	if (!w->slow_ms)
		w->slow_ms = now_ms + STOP_SLOW_MS;
	if (now_ms >= w->hang_ms)
		return PACE_HANGS;
	worker_retry_at(tasks->step, now_ms < w->slow_ms ? w->slow_ms : w->hang_ms);
	return now_ms < w->slow_ms ? PACE_USUAL : PACE_SLOW;
}

static void list_hanging_stops(struct worker_tasks *tasks)
{
	problems_clear(&tasks->step->problems, PROBLEM_STOP_HANGS, NULL);
	problems_clear(&tasks->step->problems, PROBLEM_HIDDEN_CONTAINER, NULL);
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->writes.pace == PACE_HANGS)
			problems_set(&tasks->step->problems, PROBLEM_STOP_HANGS,
				     name_container(tasks->step->arena, t), NULL);
		if (t->writes.pace == PACE_HIDDEN)
			problems_set(&tasks->step->problems, PROBLEM_HIDDEN_CONTAINER,
				     name_container(tasks->step->arena, t),
				     arena_printf(tasks->step->arena, "%jd", t->pid));
	}
}

static void review_wait(struct worker_tasks *tasks, struct worker_task *t)
{
	const struct worker_task *ending = task_get(tasks, slice_of(t->writes.awaited));

	if (t->phase != PHASE_READY)
		set_awaited(tasks, t, NULL);
	else if (!ending || !is_ending(ending))
		task_run(tasks, t);
	else
		set_awaited(tasks, t, ending);
}

void one_writer_run(struct worker_tasks *tasks)
{
	unsigned hanging = 0, waiting = 0;
	bool has_news = false;

	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;
		const enum stop_pace pace = time_stop(tasks, t);

		if (pace != t->writes.pace &&
		    (pace >= PACE_HANGS || t->writes.pace >= PACE_HANGS)) {
			task_changed(tasks, t);
			has_news = true;
		}
		t->writes.pace = pace;
		hanging += pace >= PACE_HANGS;
		waiting += t->writes.awaited[0] != '\0';
	}
	if (has_news || hanging != tasks->hanging)
		list_hanging_stops(tasks);
	tasks->hanging = hanging;
	for (struct map_entry *e = map_first(&tasks->all); e && waiting; e = map_next(e)) {
		if (((struct worker_task *)e->value)->writes.awaited[0])
			review_wait(tasks, e->value);
	}
}

const char *one_writer_explain(struct worker_tasks *tasks, struct worker_task *t, uint64_t *causes)
{
	struct arena *a = tasks->step->arena;

	if (task_has_failed(t))
		return NULL;
	if (t->writes.pace == PACE_HIDDEN) {
		*causes |= CAUSE_WRITER_AWAITED | CAUSE_STOP_HANGS | CAUSE_STOPPING;
		return arena_printf(a,
				    "the engine has lost its container, which may still write: "
				    "end process %jd on its node",
				    t->pid);
	}
	if (t->writes.pace == PACE_HANGS) {
		*causes |= CAUSE_STOP_HANGS;
		return arena_printf(a, "container %s does not stop", name_container(a, t));
	}
	if (t->writes.awaited_pace == PACE_USUAL)
		return NULL;
	struct worker_task *ending = task_get(tasks, slice_of(t->writes.awaited));
	const char *place = ending ? find_contested_place(tasks, t, ending) : NULL;
	const bool hangs = t->writes.awaited_pace >= PACE_HANGS;

	if (!place)
		return NULL;
	*causes |= CAUSE_WRITER_AWAITED | (hangs ? CAUSE_STOP_HANGS : 0);
	return arena_printf(a, "container %s %s, and may still write to %.255s",
			    name_container(a, ending), hangs ? "does not stop" : "is stopping",
			    writable_describe(a, place));
}
