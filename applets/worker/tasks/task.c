/* Keeps the tasks and their run queues. The phases are in lifecycle.c. See tasks.h. */
#include "applets/worker/tasks/tasks.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include <stdarg.h>
#include "base/mem.h"
#include "applets/lib/model/stop_time.h"

/* By enum task_state, as in Docker's swarm. FAILED and REJECTED keep the previous message. */
static const char *const messages[] = {
	[TASK_ACCEPTED] = "accepted", [TASK_PREPARING] = "preparing", [TASK_READY] = "prepared",
	[TASK_STARTING] = "starting", [TASK_RUNNING] = "started", [TASK_COMPLETE] = "finished",
	[TASK_SHUTDOWN] = "shutdown", [TASK_FAILED] = NULL, [TASK_REJECTED] = NULL,
	[TASK_REMOVE] = NULL, [TASK_ORPHANED] = NULL,
};

struct worker_task *task_get(struct worker_tasks *tasks, struct slice id)
{
	return map_get(&tasks->all, id);
}

struct worker_task *task_find_owner(struct worker_tasks *tasks, const struct task *t,
				    const char *service)
{
	for (uint32_t i = 0; service && i < t->owners.count; i++) {
		struct worker_task *o = task_get(tasks, slice_of(t->owners.items[i]));

		if (o && o->spec && slice_is_nocase(slice_of(o->spec->service_name), service))
			return o;
	}
	return NULL;
}

struct worker_task *task_add(struct worker_tasks *tasks, struct slice id)
{
	struct worker_task *t = task_get(tasks, id);

	if (t)
		return t;
	if (tasks->all.count >= WORKER_TASKS_MAX || id.len > WORKER_ID_MAX)
		return NULL;
	t = mem_new(sizeof(*t));
	memcpy(t->id, id.data, id.len);
	arena_init(&t->arena);
	arena_init(&t->seen);
	t->phase = PHASE_HELD;
	t->may_have_files = 1;
	t->removed = tasks->session->leaving;
	t->message = "";
	map_set(&tasks->all, id, t);
	return t;
}

static void task_free(struct worker_task *t)
{
	arena_done(&t->arena);
	arena_done(&t->seen);
	arena_done(&t->writes.arena);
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

void task_forget(struct worker_tasks *tasks, struct worker_task *t)
{
	assert(!t->call);
	if (t->queued) {
		unqueue_task(&tasks->quick_run, t);
		unqueue_task(&tasks->slow_run, t);
	}
	if (t->dirty)
		tasks->dirty--;
	task_problems_ended(tasks, t);
	map_remove(&tasks->all, slice_of(t->id));
	call_forget(tasks->engine, t);
	task_free(t);
}

void task_changed(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->dirty || !t->spec || (t->removed && !t->is_evicted) || t->end_known ||
	    t->state < TASK_ACCEPTED)
		return;
	if (t->is_unverified && !task_has_failed(t) && !tasks->engine->why.text[0])
		return;
	t->dirty = 1;
	tasks->dirty++;
}

void task_observe(struct worker_tasks *tasks, struct worker_task *t, int state)
{
	if (state <= t->state || task_has_failed(t))
		return;
	t->state = state;
	if (messages[state])
		t->message = messages[state];
	t->timestamp = tasks->step->wall_ns;
	if (state == TASK_PREPARING)
		t->preparing_ms = tasks->step->now_ms;
	task_changed(tasks, t);
	if (task_has_failed(t))
		task_problems_ended(tasks, t);
}

int task_keeps_container(const struct worker_task *t)
{
	return t->spec && t->spec->retention == RETENTION_KEPT && !t->removed && t->container[0] &&
	       task_desired(t) < TASK_REMOVE;
}

int task_has_failed(const struct worker_task *t)
{
	return t->state >= TASK_COMPLETE;
}

int task_is_slow(const struct worker_task *t)
{
	return t->phase == PHASE_STOP || t->phase == PHASE_HOOK;
}

int task_desired(const struct worker_task *t)
{
	return t->removed ? TASK_REMOVE : t->spec ? t->spec->desired_state : TASK_READY;
}

int task_must_stop(const struct worker_task *t)
{
	return t->unhealthy || t->is_evicted || task_has_lost_owner(t) || task_has_failed(t) ||
	       task_desired(t) >= TASK_SHUTDOWN;
}

int task_must_halt(const struct worker_task *t)
{
	return t->restart.halt || task_must_stop(t);
}

uint32_t task_networks_at_create(const struct worker_tasks *tasks, const struct worker_task *t)
{
	uint32_t count = t->spec->networks_attachments.count;

	return count > 1 && tasks->engine->versions.highest < API_MANY_NETWORKS ? 1 : count;
}

int64_t task_grace_ns(const struct worker_task *t)
{
	const struct container_spec *s = t->spec ? t->spec->spec.container_spec : NULL;
	const struct desired_container *wish = restartable_find_desired_state(t);
	int64_t ns = s ? stop_time_grace_ns(&t->spec->spec) : -1;

	if (wish && wish->timeout)
		ns = *wish->timeout;
	if (t->restart.is_fenced && (ns < 0 || ns > t->restart.fence_grace_ns))
		ns = t->restart.fence_grace_ns;
	return ns;
}

void task_to(struct worker_tasks *tasks, struct worker_task *t, enum phase phase)
{
	/* A task that ends before it finds its container must remove it all the same. */
	if (phase == PHASE_DEAD && !t->container[0])
		memcpy(t->container, t->announced, sizeof(t->container));
	if (t->container[0])
		t->announced[0] = '\0';
	t->phase = phase;
	task_run(tasks, t);
}

void task_fail(struct worker_tasks *tasks, struct worker_task *t, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list args;

	if (!task_has_failed(t)) {
		va_start(args, format);
		vsnprintf(text, sizeof(text), format, args);
		va_end(args);
		errmsg_set(&t->err, 0, "%s", text);
		task_observe(tasks, t, t->state < TASK_STARTING ? TASK_REJECTED : TASK_FAILED);
		if (t->spec && !t->removed && effects_room(tasks->step->fx) > EFFECTS_MAX / 2)
			effects_log(tasks->step->fx, LOG_INFO, "task %s: %s", t->id, t->err.text);
	}
	task_to(tasks, t, PHASE_DEAD);
}

int task_awaits(const struct worker_task *t, enum need need)
{
	return t->phase == PHASE_PREPARE && t->need == need && !t->is_denied;
}

int task_awaits_image(const struct worker_task *t, enum image_step step)
{
	return task_awaits(t, NEED_IMAGE) && t->image_step == step;
}

void task_image_to(struct worker_tasks *tasks, struct worker_task *t, enum image_step step)
{
	assert(task_awaits(t, NEED_IMAGE));
	t->image_step = step;
	task_run(tasks, t);
}

void task_deny(struct worker_tasks *tasks, struct worker_task *t, const char *format, ...)
{
	char text[ERRMSG_MAX]; /* an argument may be t->why */
	va_list args;

	assert(t->phase == PHASE_PREPARE);
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	errmsg_set(&t->why, 0, "%s", text);
	t->is_denied = 1;
	task_run(tasks, t);
}

struct run_queue *task_queue_of(struct worker_tasks *tasks, const struct worker_task *t)
{
	return task_is_slow(t) ? &tasks->slow_run : &tasks->quick_run;
}

void task_run(struct worker_tasks *tasks, struct worker_task *t)
{
	struct run_queue *q = task_queue_of(tasks, t);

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

void task_reconsider(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->call && t->phase == PHASE_CHECK &&
	    (task_must_halt(t) || restartable_find_desired_state(t))) {
		call_cancel(tasks->engine, t->call);
		t->call = 0;
		t->phase = PHASE_RUNNING;
	}
	task_run(tasks, t);
}

int task_miss_container(struct worker_task *t)
{
	if (t->presence == PRESENCE_KNOWN && t->container[0] && t->pid > 0)
		t->presence = PRESENCE_MISSED;
	return t->presence != PRESENCE_KNOWN;
}

static struct strings copy_seen_paths(struct worker_task *t, const struct strings *paths)
{
	struct strings all = { 0 };

	for (uint32_t i = 0; i < paths->count; i++)
		all = strings_with(&t->seen, &all, arena_str(&t->seen, slice_of(paths->items[i])));
	return all;
}

void task_keep_volumes(struct worker_task *t, const struct strings *of_image,
		       const struct strings *anonymous)
{
	t->image_volumes = copy_seen_paths(t, of_image);
	t->anonymous = copy_seen_paths(t, anonymous);
}

void task_take_over_status(struct worker_tasks *tasks, struct worker_task *t,
			   const struct task_status *status)
{
	const struct container_status *c = status->container_status;

	t->state = status->state;
	t->timestamp = status->timestamp;
	t->err_causes = status->causes & (CAUSE_OWNER_ENDED | CAUSE_TWIN);
	if (messages[status->state])
		t->message = messages[status->state];
	if (status->refusal) {	/* until the first look: else the task would pass for ready */
		t->refusal.stage = status->refusal->stage;
		snprintf(t->refusal.ports, sizeof(t->refusal.ports), "%.*s",
			 SLICE_ARGS(slice_of(status->refusal->ports)));
		snprintf(t->refusal.listeners, sizeof(t->refusal.listeners), "%.*s",
			 SLICE_ARGS(slice_of(status->refusal->listeners)));
	}
	if (status->run) {
		t->restart.run = *status->run;
		t->restart.run.health_output = t->restart.run.hook_error = NULL;
		errmsg_set(&t->restart.hook_error, 0, "%s",
			   status->run->hook_error ? status->run->hook_error : "");
		errmsg_set(&t->restart.health_output, 0, "%s",
			   status->run->health_output ? status->run->health_output : "");
	}
	if (status->run && status->run->started_at)
		twins_recall(tasks, t, c && c->container_id ? c->container_id : "");
	if (!c)
		return;
	t->is_unverified = c->pid && t->phase == PHASE_HELD;
	t->pid = c->pid;
	t->exit_code = c->exit_code;
	t->mac = c->mac;
	if (!t->image_volumes.count && !t->anonymous.count)
		task_keep_volumes(t, &c->image_volumes, &c->anonymous);
	if (t->container[0] || !c->container_id || strlen(c->container_id) > WORKER_ID_MAX)
		return;
	memcpy(t->container, c->container_id, strlen(c->container_id) + 1);
	if (tasks->engine->state == ENGINE_UP && !task_is_attachment(t->spec) &&
	    !task_miss_container(t))
		t->container[0] = '\0';
}

void task_remove(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->removed)
		return;
	t->removed = 1;
	if (t->dirty)
		tasks->dirty--;
	t->dirty = 0;
	task_reconsider(tasks, t);
}

void task_hold(struct worker_tasks *tasks, struct worker_task *t)
{
	t->call = 0;
	t->again = 0;
	t->retry_ms = 0;
	t->tries = 0;
	task_to(tasks, t, PHASE_HELD);
}

int task_has_lost_owner(const struct worker_task *t)
{
	return (t->err_causes & CAUSE_OWNER_ENDED) != 0;
}

void task_free_all(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e))
		task_free(e->value);
	map_done(&tasks->all);
}
