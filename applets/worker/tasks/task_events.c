/* Applies the engine's events and the timer to the tasks. See tasks.h. */
#include "applets/worker/tasks/tasks.h"
#include <signal.h>
#include <stdio.h>
#include <string.h>

static void end_signalled(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->signalled_ms)
		task_changed(tasks, t);
	t->signalled_ms = 0;
}

/* Handles a container that still runs when the wait after its signal is over. If it has survived
 * SIGKILL, it hangs, and the command that sent the signal has failed. This node's previous daemon
 * may have sent the signal, so a later exit does not count as a user's stop. */
static void outlive_signal(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->signalled_ms && t->restart.is_killed && !t->restart.died_ms)
		t->restart.is_signalled = 0;
	end_signalled(tasks, t);
}

void task_retry(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if ((t->check_ms || t->restart.early.request || t->restart.early.awaits_engine) &&
		    t->phase == PHASE_RUNNING)
			task_run(tasks, t);
		if (t->restart.is_report_owed)
			restartable_report(tasks, t);
		twins_review(tasks, t);
		if (t->signalled_ms > tasks->step->now_ms)
			worker_retry_at(tasks->step, t->signalled_ms);
		else
			outlive_signal(tasks, t);
		if (!t->retry_ms)
			continue;
		if (t->retry_ms > tasks->step->now_ms) {
			worker_retry_at(tasks->step, t->retry_ms);
			continue;
		}
		t->retry_ms = 0;
		task_run(tasks, t);
	}
}

void task_files_written(struct worker_tasks *tasks, const struct event_task_files *ev)
{
	struct worker_task *t = task_get(tasks, ev->task_id);

	if (!t)
		return;
	t->writing_files = 0;
	t->has_files = !ev->why.len;
	if (t->phase != PHASE_PREPARE)
		return;
	if (ev->why.len)
		task_deny(tasks, t, "its secrets cannot be written: %.*s", SLICE_ARGS(ev->why));
	else
		task_run(tasks, t);
}

/* Handles a container that was created late: the engine executed the request after this daemon had
 * crashed, or had given up. If it has no living task, it is removed. */
static void created_late(struct worker_tasks *tasks, const struct docker_event *event)
{
	struct worker_task *t = task_get(tasks, event->task);
	int is_new = !t;

	if (is_new)
		t = task_add(tasks, event->task);
	if (!t || t->container[0] || event->container.len > WORKER_ID_MAX)
		return;
	/* For a task that has not ended, only remember the id in `announced`: the task repeats its
	 * create request, and so finds this container. */
	char *id = (is_new || t->phase == PHASE_DEAD) && !t->call ? t->container : t->announced;

	memcpy(id, event->container.data, event->container.len);
	id[event->container.len] = '\0';
	if (is_new)
		t->removed = tasks->session->settled;
	if (id == t->container)
		task_hold(tasks, t);
}

/* Handles a container that was started late, although its task has ended: stops it again. */
static void started_late(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->phase != PHASE_DEAD || t->call)
		return;
	t->running = 1;
	t->ran = 1;
	task_hold(tasks, t);
}

/* Handles a signal from `docker stop`, `docker kill` or an engine that shuts down. */
static void note_signal(struct worker_tasks *tasks, struct worker_task *t, int signal)
{
	/* extra time for the engine to kill the container and send the event */
	enum { MARGIN_MS = 2000 };
	enum { KILL_WAIT_MS = 10000 }; /* how long Docker waits for SIGKILL to take effect */

	/* Other signals may ask for a reload. */
	if (!signal || (signal != SIGTERM && signal != SIGKILL && signal != t->stop_signal))
		return;
	t->restart.is_signalled = 1;
	t->restart.is_killed = signal == SIGKILL;
	if (t->state != TASK_RUNNING || task_must_stop(t) || t->restart.end)
		return;
	/* The managers have ordered this stop, so they need no report of its signal. */
	if (t->restart.halt && restartable_find_desired_state(t))
		return;
	const int64_t grace_ms = task_grace_ns(t) / 1000000;
	const int64_t wait_ms =
		signal == SIGKILL && grace_ms > KILL_WAIT_MS ? KILL_WAIT_MS : grace_ms;

	t->signalled_ms = tasks->step->now_ms + (uint64_t)(wait_ms + MARGIN_MS);
	worker_retry_at(tasks->step, t->signalled_ms);
	task_changed(tasks, t);
}

/* Returns true for an event from before this daemon's start; the engine's event stream begins with
 * such events. Their signals are ignored: the previous daemon may have sent one for an order that
 * the managers, restored from a backup, have forgotten. */
static bool is_before_start(const struct step_context *step, const struct docker_event *event)
{
	const int is_clock_set_back = step->wall_ns < step->started_ns;

	return event->time_ns && event->time_ns < step->started_ns && !is_clock_set_back;
}

static void inspect_again(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->call)
		t->again = t->phase == PHASE_INSPECT;
	else if (t->phase == PHASE_READY || t->phase == PHASE_RUNNING ||
		 t->phase == PHASE_EARLY_CHECK || t->phase == PHASE_CONNECT ||
		 t->phase == PHASE_RESTARTABLE)
		task_to(tasks, t, PHASE_INSPECT);
}

/* Handles a container of the task that another program has recreated (a twin). Also inspects the
 * task's own container, which may be gone without an event, as on Podman. */
static void note_twin(struct worker_tasks *tasks, struct worker_task *t, struct slice container)
{
	if (!slice_is(container, t->container))
		twins_note(tasks, t, container);
	if (t->phase == PHASE_DEAD && !t->call)
		task_to(tasks, t, t->container[0] ? PHASE_INSPECT : PHASE_DEAD);
	else
		inspect_again(tasks, t);
}

void task_event(struct worker_tasks *tasks, const struct docker_event *event)
{
	struct worker_task *t = task_get(tasks, event->task);
	const int is_create = slice_is(event->action, "create");

	if (t && twins_is_other(t, event->container) &&
	    (is_create || slice_is(event->action, "start"))) {
		note_twin(tasks, t, event->container);
		return;
	}
	if (is_create) {
		if (!strstr(arena_str(tasks->step->arena, event->task), HOOK_ID_ENDING))
			created_late(tasks, event);
		return;
	}
	if (!t || !slice_is(event->container, t->container))
		return;
	if (slice_is(event->action, "oom")) {
		task_problems_killed(tasks, t);
		return;
	}
	if (slice_is(event->action, "start")) {
		end_signalled(tasks, t); /* a start after a signal means `docker restart` */
		started_late(tasks, t);
		t->restart.is_signalled = 0;
		t->restart.died_ms = 0;
		if (!restartable_applies(t) || (!t->ran && t->phase != PHASE_RESTARTABLE))
			return;
	}
	if (slice_is(event->action, "die"))
		t->restart.died_ms = tasks->step->now_ms;
	if (slice_is(event->action, "kill")) {
		if (!is_before_start(tasks->step, event))
			note_signal(tasks, t, event->signal);
		return;
	}
	if (slice_is(event->action, "destroy"))
		twins_saw_removal(tasks, t);
	if (slice_is(event->action, "destroy") && t->phase == PHASE_DEAD && !t->call) {
		t->container[0] = '\0';
		task_run(tasks, t);
		return;
	}
	inspect_again(tasks, t);
}

static void adopt_container(struct worker_tasks *tasks, const struct container *c)
{
	struct slice id = slice_of(c->task_id ? c->task_id : c->id);
	struct worker_task *t = task_get(tasks, id);

	if (t && (t->listed || twins_is_other(t, slice_of(c->id)))) {
		twins_note(tasks, t, slice_of(c->id));
		return;
	}
	t = task_add(tasks, id);
	if (!t || strlen(c->id) > WORKER_ID_MAX) {
		effects_log(tasks->step->fx, LOG_WARNING, "ignoring container %.12s of %.*s", c->id,
			    SLICE_ARGS(id));
		return;
	}
	memcpy(t->container, c->id, strlen(c->id) + 1);
	snprintf(t->listed_image, sizeof(t->listed_image), "%s", c->image_id);
	snprintf(t->listed_name, sizeof(t->listed_name), "%s",
		 c->project_name ? c->project_name : "");
	t->listed_s = c->created_s;
	t->listed = 1;
	t->presence = PRESENCE_KNOWN;
	t->is_sought = 0;
	t->running = c->state == CONTAINER_RUNNING;
	/* Clear the time of the last exit, in case we have missed the event of the container's
	 * start. */
	if (t->running)
		t->restart.died_ms = 0;
	t->ran = c->state != CONTAINER_CREATED;
	if (tasks->session->settled && t->generation != tasks->session->generation)
		t->removed = 1;
}

void task_events_adopt(struct worker_tasks *tasks, const struct list *found)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e))
		((struct worker_task *)e->value)->listed = 0;
	for (uint32_t i = 0; i < found->count; i++)
		adopt_container(tasks, LIST_AT(found, struct container, i));
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!t->listed && !(t->spec && task_is_attachment(t->spec))) {
			if (!task_miss_container(t))
				t->container[0] = '\0';
			t->running = t->presence == PRESENCE_HIDDEN;
		}
		task_hold(tasks, t);
	}
}

void task_events_lost(struct worker_tasks *tasks)
{
	tasks->quick_run = tasks->slow_run = (struct run_queue){ 0 };
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		t->queued = t->restart.is_watched = 0;
		task_hold(tasks, t);
	}
}
