/* Decides what happens to the tasks while the engine does not answer. See lifecycle.h. */
#include "applets/worker/lifecycle/lifecycle.h"

enum {
	/* Docker's shutdown takes up to 15 s if a program ignores its stop signal. */
	ENGINE_RESTART_MS = 30000,
};

/* Returns 1 if the task should run here and has not ended. */
static int is_wanted(const struct worker_task *t)
{
	return t->spec && !t->removed && !task_has_failed(t) && task_desired(t) <= TASK_COMPLETE &&
	       !task_is_attachment(t->spec);
}

static int is_bound_to_volumes(const struct lifecycle *life, const struct worker_task *t)
{
	return t->spec->awaits_check || duties_copy_task(life->duties, t->spec);
}

/* Then the engine does not return, and the daemon has only seconds left. */
static int is_shutting_down(const struct lifecycle *life)
{
	return step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN;
}

/* Returns 1 if it matters whether the task's process runs. No stop reaches a silent engine, so a
 * task that was told to end still writes to its volumes. */
static int is_watched(const struct lifecycle *life, const struct worker_task *t)
{
	return is_wanted(t) ||
	       (t->spec && t->running && (is_bound_to_volumes(life, t) || is_shutting_down(life)));
}

void silent_engine_ask_processes(struct lifecycle *life)
{
	struct buf lines;

	if (life->step->now_ms - life->engine->silent_ms < ENGINE_GRACE_MS &&
	    !is_shutting_down(life))
		return;
	if (life->question != QUESTION_NONE)
		return; /* the engine's next failure asks again */
	life->question = QUESTION_SILENT_ENGINE;
	buf_init(&lines, PROCESSES_TEXT_MAX);
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_watched(life, t) && t->pid > 0 && t->container[0])
			buf_printf(&lines, "%s %lld %s\n", t->id, (long long)t->pid, t->container);
	}
	effects_add(life->step->fx, EFFECT_PROCESSES)->processes.lines =
		arena_copy(life->step->arena, buf_slice(&lines));
	buf_done(&lines);
}

/* Marks the tasks whose process still runs. Returns their number. Sets *is_bound if such a task is
 * bound to its volumes. */
static uint32_t mark_living(struct lifecycle *life, struct slice living, int *is_bound)
{
	uint32_t count = 0;

	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e))
		((struct worker_task *)e->value)->lives = 0;
	while (living.len) {
		struct slice line = slice_cut(&living, '\n');
		struct worker_task *t = task_get(life->tasks, slice_cut(&line, ' '));

		if (!t || !is_watched(life, t))
			continue;
		t->lives = 1;
		*is_bound |= is_bound_to_volumes(life, t);
		count++;
	}
	return count;
}

/* Returns 1 if the engine's return would start a container again, whose files a move would lose. */
static int has_container_to_keep(const struct lifecycle *life)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_wanted(t) && t->restart.is_in_place && t->restart.run.started_at &&
		    !restartable_is_at_rest(t))
			return 1;
	}
	return 0;
}

void engine_sync_processes(struct lifecycle *life, struct slice living)
{
	uint64_t silence_ms = life->step->now_ms - life->engine->silent_ms;
	uint32_t count;
	int is_bound = 0;
	int awaits_restart = silence_ms < ENGINE_RESTART_MS && has_container_to_keep(life) &&
			     !is_shutting_down(life);

	if (life->engine->state != ENGINE_DOWN)
		return; /* the engine answers again, and is more reliable */
	count = mark_living(life, living, &is_bound);
	/* That task cannot be stopped now: a move would lose all its writes since the last copy. */
	if ((count == 0 && !awaits_restart) || (silence_ms >= ENGINE_GRACE_LIVE_MS && !is_bound)) {
		effects_log(life->step->fx, LOG_WARNING,
			    "the engine has been silent for %llu s: other "
			    "nodes should run this node's tasks",
			    (unsigned long long)silence_ms / 1000);
		life->engine->gave_up = life->session->news = 1;
		return;
	}
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!is_wanted(t) || t->lives || t->restart.is_in_place ||
		    (restartable_applies(t) && !life->session->is_up))
			continue;
		if (!count || !t->pid || !life->engine->keeps_containers)
			t->err_causes = CAUSE_INTERRUPTED | CAUSE_OTHER;
		task_fail(life->tasks, t, "its process has ended, and the %s",
			  life->engine->why.text);
	}
}
