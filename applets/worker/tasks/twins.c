/* Implements twins.h. */
#include "applets/worker/tasks/twins.h"
#include <assert.h>
#include <stdio.h>
#include <string.h>
#include "applets/worker/tasks/tasks.h"

#define OWN_IS_GONE "-" /* equals no container's id */

static_assert(TWINS_ID_SIZE == WORKER_ID_MAX + 1, "a twin becomes the task's container");

bool twins_is_other(const struct worker_task *t, struct slice container)
{
	return t->twins.own[0] && container.len && !slice_is(container, t->twins.own);
}

void twins_note(const struct worker_tasks *tasks, struct worker_task *t, struct slice container)
{
	t->twins.noted_ms = tasks->step->now_ms;
	if (container.len < TWINS_ID_SIZE)
		snprintf(t->twins.other, TWINS_ID_SIZE, "%.*s", SLICE_ARGS(container));
}

void twins_recall(const struct worker_tasks *tasks, struct worker_task *t, const char *id)
{
	snprintf(t->twins.own, TWINS_ID_SIZE, "%s", *id ? id : OWN_IS_GONE);
	if (!twins_is_other(t, slice_of(t->container)))
		return;
	/* The engine's list arrived before the stored status, and may have included both the task's
	 * own container and the recreated one. */
	const bool has_both = strcmp(t->twins.other, id) == 0;

	twins_note(tasks, t, slice_of(t->container));
	snprintf(t->container, sizeof(t->container), "%s", has_both ? id : "");
	t->running = has_both && *id; /* assumed until the container is inspected */
}

void twins_saw_removal(const struct worker_tasks *tasks, struct worker_task *t)
{
	if (tasks->step->now_ms > t->twins.noted_ms + TWINS_EARLY_MS)
		t->twins.other[0] = '\0';
}

void twins_await(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->twins.own[0] && t->restart.is_in_place && !task_must_stop(t))
		t->twins.awaited_ms = tasks->step->now_ms + TWINS_WAIT_MS;
	twins_review(tasks, t);
}

void twins_review(struct worker_tasks *tasks, struct worker_task *t)
{
	if (t->twins.awaited_ms > tasks->step->now_ms) {
		worker_retry_at(tasks->step, t->twins.awaited_ms);
	} else if (t->twins.awaited_ms) {
		t->twins.awaited_ms = 0;
		task_run(tasks, t);
	}
}

void twins_inspected(struct worker_tasks *tasks, struct worker_task *t, const struct container *c)
{
	assert(twins_is_other(t, slice_of(t->container)));
	/* otherwise the new container would be removed before the updater starts it */
	t->ran = 1;
	t->running = c->state == CONTAINER_RUNNING;
	t->restart.is_paused = c->is_paused;
	t->twins.has_run |= c->started_at > 0;
	task_to(tasks, t, t->running ? PHASE_STOP : PHASE_DEAD);
}

bool twins_settle(struct worker_tasks *tasks, struct worker_task *t)
{
	assert(t->phase == PHASE_DEAD);
	if (!t->container[0] && t->twins.other[0] && t->twins.own[0]) {
		memcpy(t->container, t->twins.other, TWINS_ID_SIZE);
		t->twins.other[0] = '\0';
		task_to(tasks, t, PHASE_INSPECT);
		return true;
	}
	if (t->twins.has_run && t->container[0]) {
		task_to(tasks, t, PHASE_REMOVE);
		return true;
	}
	if (t->twins.has_run) {
		t->twins.has_run = false;
		errmsg_set(&t->err, 0, "another program has replaced its container");
		t->err_causes |= CAUSE_TWIN;
		t->twins.awaited_ms = 0;
		t->end_known = 0;
		task_changed(tasks, t);
	}
	return false;
}
