/* Keeps the tasks and their run queues, and handles the manager's assignments and the engine's
 * events. The phases are in lifecycle.c. See private.h. */
#include "applets/worker/lifecycle/lifecycle.h"
#include "applets/worker/tasks/group_members.h"
#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <stdarg.h>
#include "base/mem.h"

/* By enum task_state, as in Docker's swarm. FAILED and REJECTED keep the previous message. */
static const char *const messages[] = {
	[TASK_ACCEPTED] = "accepted", [TASK_PREPARING] = "preparing", [TASK_READY] = "prepared",
	[TASK_STARTING] = "starting", [TASK_RUNNING] = "started", [TASK_COMPLETE] = "finished",
	[TASK_SHUTDOWN] = "shutdown", [TASK_FAILED] = NULL, [TASK_REJECTED] = NULL,
	[TASK_REMOVE] = NULL, [TASK_ORPHANED] = NULL,
};

struct worker_task *task_get(struct worker *w, struct slice id)
{
	return map_get(&w->tasks, id);
}

struct worker_task *task_add(struct worker *w, struct slice id)
{
	struct worker_task *t = task_get(w, id);

	if (t)
		return t;
	if (w->tasks.count >= WORKER_TASKS_MAX || id.len > WORKER_ID_MAX)
		return NULL;
	t = mem_new(sizeof(*t));
	memcpy(t->id, id.data, id.len);
	arena_init(&t->arena);
	arena_init(&t->seen);
	t->phase = PHASE_HELD;
	t->may_have_files = 1;
	t->removed = w->leaving;
	t->message = "";
	map_set(&w->tasks, id, t);
	return t;
}

void task_free(struct worker_task *t)
{
	arena_done(&t->arena);
	arena_done(&t->seen);
	mem_free(t);
}

static void unqueue_task(struct run_queue *q, const struct worker_task *t)
{
	struct worker_task **link = &q->first, *before = NULL;

	while (*link && *link != t) {
		before = *link;
		link = &(*link)->next_run;
	}
	if (!*link)
		return;
	*link = t->next_run;
	if (q->last == t)
		q->last = before;
}

void task_forget(struct worker *w, struct worker_task *t)
{
	assert(!t->call);
	if (t->queued) {
		unqueue_task(&w->quick_run, t);
		unqueue_task(&w->slow_run, t);
	}
	if (t->dirty)
		w->dirty--;
	problems_task_ended(w, t);
	map_remove(&w->tasks, slice_of(t->id));
	w->net_check = 1;
	call_forget(w, t);
	task_free(t);
}

void task_changed(struct worker *w, struct worker_task *t)
{
	if (t->dirty || !t->spec || t->removed || t->end_known || t->state < TASK_ACCEPTED)
		return;
	t->dirty = 1;
	w->dirty++;
}

void task_observe(struct worker *w, struct worker_task *t, int state)
{
	if (state <= t->state || task_has_failed(t))
		return;
	t->state = state;
	if (messages[state])
		t->message = messages[state];
	t->timestamp = w->wall_ns;
	task_changed(w, t);
	if (task_has_failed(t))
		problems_task_ended(w, t);
}

int task_has_failed(const struct worker_task *t)
{
	return t->state >= TASK_COMPLETE;
}

int task_is_slow(const struct worker_task *t)
{
	return t->phase == PHASE_STOP;
}

int task_desired(const struct worker_task *t)
{
	return t->removed ? TASK_REMOVE : t->spec ? t->spec->desired_state : TASK_READY;
}

int task_must_stop(const struct worker_task *t)
{
	return t->unhealthy || t->is_evicted || guests_has_lost_owner(t) || task_has_failed(t) ||
	       task_desired(t) >= TASK_SHUTDOWN;
}

int64_t task_grace_ns(const struct worker_task *t)
{
	const struct container_spec *s = t->spec ? t->spec->spec.container_spec : NULL;

	return !s ? -1 : s->stop_grace_period ? *s->stop_grace_period : STOP_GRACE_DEFAULT;
}

void task_to(struct worker *w, struct worker_task *t, enum phase phase)
{
	t->phase = phase;
	task_run(w, t);
}

void task_fail(struct worker *w, struct worker_task *t, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list args;

	if (!task_has_failed(t)) {
		va_start(args, format);
		vsnprintf(text, sizeof(text), format, args);
		va_end(args);
		errmsg_set(&t->err, 0, "%s", text);
		task_observe(w, t, t->state < TASK_STARTING ? TASK_REJECTED : TASK_FAILED);
		if (t->spec && !t->removed && effects_room(w->fx) > EFFECTS_MAX / 2)
			effects_log(w->fx, LOG_INFO, "task %s: %s", t->id, t->err.text);
	}
	task_to(w, t, PHASE_DEAD);
}

static struct run_queue *queue_of(struct worker *w, const struct worker_task *t)
{
	return task_is_slow(t) ? &w->slow_run : &w->quick_run;
}

void task_run(struct worker *w, struct worker_task *t)
{
	struct run_queue *q = queue_of(w, t);

	if (t->queued || t->call)
		return;
	t->queued = 1;
	t->next_run = NULL;
	if (q->last)
		q->last->next_run = t;
	else
		q->first = t;
	q->last = t;
}

static void pump_queue(struct worker *w, struct run_queue *q, const unsigned *busy, unsigned max)
{
	while (q->first && *busy < max) {
		struct worker_task *t = q->first;

		if (effects_room(w->fx) < EFFECTS_MAX / 4) {
			worker_retry_at(w, w->now_ms);
			return;
		}
		q->first = t->next_run;
		if (!q->first)
			q->last = NULL;
		t->queued = 0;
		t->next_run = NULL;
		if (t->call)
			continue;
		if (queue_of(w, t) != q)	/* its phase changed while it was queued */
			task_run(w, t);
		else if (t->retry_ms > w->now_ms)
			worker_retry_at(w, t->retry_ms);
		else
			lifecycle_table[t->phase].go(w, t);
	}
}

static void pump_both_queues(struct worker *w)
{
	/* Both queues can make room for each other: a stop is followed by a quick call, and a quick
	 * call may lead to a stop. */
	do {
		pump_queue(w, &w->slow_run, &w->slow, WORKER_SLOW_MAX);
		pump_queue(w, &w->quick_run, &w->quick, WORKER_CALLS_MAX);
	} while (w->slow_run.first && w->slow < WORKER_SLOW_MAX &&
		 effects_room(w->fx) >= EFFECTS_MAX / 4);
}

void task_pump(struct worker *w)
{
	if (w->engine != ENGINE_UP)
		return;
	pump_both_queues(w);
	guests_run(w);
	pump_both_queues(w);
}

static void end_signalled(struct worker *w, struct worker_task *t)
{
	if (t->signalled_ms)
		task_changed(w, t);
	t->signalled_ms = 0;
}

void task_retry(struct worker *w)
{
	for (struct map_entry *e = map_first(&w->tasks); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->check_ms && t->phase == PHASE_RUNNING)
			task_run(w, t);
		if (t->signalled_ms > w->now_ms)
			worker_retry_at(w, t->signalled_ms);
		else
			end_signalled(w, t);
		if (!t->retry_ms)
			continue;
		if (t->retry_ms > w->now_ms) {
			worker_retry_at(w, t->retry_ms);
			continue;
		}
		t->retry_ms = 0;
		task_run(w, t);
	}
}

/* Cancels a health check in progress if the task must stop now. */
static void reconsider_task(struct worker *w, struct worker_task *t)
{
	if (t->call && t->phase == PHASE_CHECK && task_must_stop(t)) {
		call_cancel(w, t->call);
		t->call = 0;
		t->phase = PHASE_RUNNING;
	}
	task_run(w, t);
}

/* Adopts the manager's status for a task that is new to this process. The engine's list will show
 * whether the container still exists. */
static void take_over_status(struct worker *w, struct worker_task *t,
			     const struct task_status *status)
{
	const struct container_status *c = status->container_status;

	t->state = status->state;
	t->timestamp = status->timestamp;
	t->err_causes = causes_of_status(status) & CAUSE_OWNER_ENDED;
	if (messages[status->state])
		t->message = messages[status->state];
	if (!c)
		return;
	t->pid = c->pid;
	t->exit_code = c->exit_code;
	if ((w->engine != ENGINE_UP || task_is_attachment(t->spec)) && !t->container[0] &&
	    c->container_id &&
	    strlen(c->container_id) <= WORKER_ID_MAX)
		memcpy(t->container, c->container_id, strlen(c->container_id) + 1);
}

/* Sets the engine's names for the task's networks, and the options of its interfaces. */
static void name_networks(struct worker *w, struct worker_task *t)
{
	const struct list *nets = &t->spec->networks_attachments;

	host_networks_attach(t);
	for (uint32_t i = 0; i < nets->count; i++) {
		struct network_attachment *in = LIST_AT(nets, struct network_attachment, i);
		struct attached_network *n = &in->network;
		const struct task_bridge *bridge = bridge_get(w, slice_of(n->id));

		host_networks_describe(w, in);
		if (bridge)
			n->spec.name = arena_str(&t->arena, slice_of(bridge->name));
	}
}

/* Returns 1 if an earlier process has brought the task beyond its image. */
static int has_had_image(const struct task *t)
{
	const struct container_status *c = t->status.container_status;

	return t->spec.container_spec && t->spec.container_spec->image &&
	       (t->running_at || (c && slice_of(c->container_id).len));
}

void task_assign(struct worker *w, struct worker_task *t, const struct task *spec)
{
	int is_new = !t->spec;
	int is_forgotten = t->end_known && !task_is_dead(spec);	/* the managers were restored */

	t->generation = w->generation;
	t->removed = w->leaving;
	guests_reassign(w, t, spec);
	arena_reset(&t->arena);
	t->spec = model_copy(&t->arena, &task_table, spec);
	name_networks(w, t);
	if (is_new) {
		take_over_status(w, t, &t->spec->status);
		if (has_had_image(t->spec))
			pulls_served(w, t);
	} else if (task_is_dead(t->spec) && !task_has_failed(t)) {
		/* The manager has orphaned it, as it does with the tasks of a dead node. */
		t->state = t->spec->status.state;
	}
	t->end_known = task_is_dead(t->spec);
	if (t->phase == PHASE_DEAD && !task_has_failed(t))
		t->phase = PHASE_HELD;	/* it was considered a container without a task */
	task_observe(w, t, TASK_ACCEPTED);
	/* The manager's last status may be outdated: an error of an engine that is back, say. */
	if (is_new || is_forgotten)
		task_changed(w, t);
	if (!t->spec->spec.container_spec && !task_has_failed(t) && !task_is_attachment(spec))
		task_fail(w, t, "the task has no container specification");
	reconsider_task(w, t);
}

void task_remove(struct worker *w, struct worker_task *t)
{
	if (t->removed)
		return;
	t->removed = 1;
	if (t->dirty)
		w->dirty--;
	t->dirty = 0;
	reconsider_task(w, t);
}

void task_reply(struct worker *w, struct worker_task *t, const struct event_engine_reply *ev)
{
	t->call = 0;
	lifecycle_table[t->phase].reply(w, t, ev);
}

void task_files_written(struct worker *w, const struct event_task_files *ev)
{
	struct worker_task *t = task_get(w, ev->task_id);

	if (!t)
		return;
	t->writing_files = 0;
	if (t->phase != PHASE_FILES)
		return;
	if (ev->why.len)
		task_fail(w, t, "its secrets cannot be written: %.*s", SLICE_ARGS(ev->why));
	else
		task_to(w, t, PHASE_CREATE);
}

void task_hold(struct worker *w, struct worker_task *t)
{
	t->call = 0;
	t->again = 0;
	t->retry_ms = 0;
	t->tries = 0;
	task_to(w, t, PHASE_HELD);
}

/* Handles a container that was created late: the engine executed the request after this daemon had
 * crashed, or had given up. If it has no living task, it is removed. */
static void created_late(struct worker *w, const struct docker_event *event)
{
	struct worker_task *t = task_get(w, event->task);
	int is_new = !t;

	if (is_new)
		t = task_add(w, event->task);
	/* A living task repeats its create, and so finds this container. */
	if (!t || (!is_new && t->phase != PHASE_DEAD) || t->call || t->container[0] ||
	    event->container.len > WORKER_ID_MAX)
		return;
	memcpy(t->container, event->container.data, event->container.len);
	t->container[event->container.len] = '\0';
	if (is_new) {
		t->removed = w->settled;
		task_hold(w, t);
	}
}

/* Handles a container that was started late, although its task has ended: stops it again. */
static void started_late(struct worker *w, struct worker_task *t)
{
	if (t->phase != PHASE_DEAD || t->call)
		return;
	t->running = 1;
	t->ran = 1;
	task_hold(w, t);
}

/* Handles a signal from `docker stop`, `docker kill` or an engine that shuts down. */
static void note_signal(struct worker *w, struct worker_task *t, int signal)
{
	enum { MARGIN_MS = 2000 };	/* for the engine to kill the container and say so */

	/* Other signals may ask for a reload. */
	if (t->state != TASK_RUNNING || task_must_stop(t) || !signal ||
	    (signal != SIGTERM && signal != SIGKILL && signal != t->stop_signal))
		return;
	t->signalled_ms = w->now_ms + (uint64_t)(task_grace_ns(t) / 1000000 + MARGIN_MS);
	worker_retry_at(w, t->signalled_ms);
	task_changed(w, t);
}

void task_event(struct worker *w, const struct docker_event *event)
{
	struct worker_task *t = task_get(w, event->task);

	if (slice_is(event->action, "create")) {
		created_late(w, event);
		return;
	}
	if (!t || !slice_is(event->container, t->container))
		return;
	if (slice_is(event->action, "start")) {
		end_signalled(w, t);	/* `docker restart` */
		started_late(w, t);
		return;
	}
	if (slice_is(event->action, "kill")) {
		note_signal(w, t, event->signal);
		return;
	}
	if (slice_is(event->action, "destroy") && t->phase == PHASE_DEAD && !t->call) {
		t->container[0] = '\0';
		task_run(w, t);
		return;
	}
	if (t->call) {
		t->again = t->phase == PHASE_INSPECT;
		return;
	}
	if (t->phase == PHASE_READY || t->phase == PHASE_RUNNING || t->phase == PHASE_CONNECT)
		task_to(w, t, PHASE_INSPECT);
}
