/* Watches the processes of containers that the engine no longer knows. See lifecycle.h.
 *
 * Easy to get wrong: only the task's status carries the pid to the next daemon, and the managers
 * soon forget an ended task. So the task of a writer must not end before its process. */
#include "applets/worker/lifecycle/lifecycle.h"

enum { HIDDEN_LOOK_MS = 1000 };

void hidden_containers_ask_processes(struct lifecycle *life)
{
	struct buf lines;

	if (life->question != QUESTION_NONE)
		return;
	buf_init(&lines, PROCESSES_TEXT_MAX);
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->presence == PRESENCE_KNOWN)
			continue;
		if (t->presence == PRESENCE_HIDDEN && life->step->now_ms < life->look_ms) {
			worker_retry_at(life->step, life->look_ms);
			continue;
		}
		t->is_sought = 1;
		buf_printf(&lines, "%s %lld %s\n", t->id, (long long)t->pid, t->container);
	}
	if (lines.len) {
		life->question = QUESTION_HIDDEN;
		effects_add(life->step->fx, EFFECT_PROCESSES)->processes.lines =
			arena_copy(life->step->arena, buf_slice(&lines));
	}
	buf_done(&lines);
}

static void note_living_process(struct lifecycle *life, struct worker_task *t)
{
	t->is_sought = t->is_unverified = 0;
	t->running = t->ran = 1;
	t->presence = PRESENCE_HIDDEN;
	if (!task_has_failed(t) && !one_writer_may_write(life->tasks, t))
		container_end_without_container(life, t);
}

/* Records that the container's process has ended. A container that was only missing from the
 * engine's list may still return with the engine's disk, so the handling of PHASE_HELD decides
 * about its task. */
static void note_ended_process(struct lifecycle *life, struct worker_task *t)
{
	t->pid = t->running = t->is_sought = 0;
	t->container[0] = '\0';
	t->presence = PRESENCE_KNOWN;
	bridge_recheck(life->bridges);
	if (t->phase == PHASE_INSPECT)
		container_end_without_container(life, t);
	else
		task_hold(life->tasks, t);
}

void hidden_containers_take_processes(struct lifecycle *life, struct slice living)
{
	if (life->step->now_ms >= life->look_ms)
		life->look_ms = life->step->now_ms + HIDDEN_LOOK_MS;
	while (living.len) {
		struct slice line = slice_cut(&living, '\n');
		struct worker_task *t = task_get(life->tasks, slice_cut(&line, ' '));

		if (t && t->is_sought)
			note_living_process(life, t);
	}
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->is_sought)
			note_ended_process(life, t);
	}
}
