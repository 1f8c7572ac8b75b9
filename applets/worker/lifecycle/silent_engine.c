/* Decides what happens to the tasks while the engine does not answer. See lifecycle.h.
 *
 * A silent engine may be restarting or dead, and its containers may run on without it. Replacing a
 * task that still runs gives two of it, and waiting for a dead engine leaves the service down. So
 * after ENGINE_GRACE_MS the node asks the kernel which processes live, and classify_silence chooses
 * between giving up all tasks, and failing only those whose process has ended. */
#include "applets/worker/lifecycle/lifecycle.h"

enum {
	/* Docker's shutdown takes up to 15 s if a program ignores its stop signal. */
	ENGINE_RESTART_MS = 30000,
};

/* Returns true if the task should run here and has not ended. */
static bool is_wanted(const struct worker_task *t)
{
	return t->spec && !t->removed && !task_has_failed(t) && task_desired(t) <= TASK_COMPLETE &&
	       !task_is_attachment(t->spec);
}

static bool is_pinned_to_volumes(const struct lifecycle *life, const struct worker_task *t)
{
	return t->spec->awaits_check || volume_transfers_copy_task(life->duties, t->spec);
}

/* While the host shuts down, the engine will not return, and the daemon has only seconds left. */
static bool is_shutting_down(const struct lifecycle *life)
{
	return step_context_exit_reason(life->step) == EXIT_REASON_SHUTDOWN;
}

/* Returns true if it matters whether the task's process runs. This includes a task that was told to
 * end: an engine that does not answer cannot stop it, so it still writes to its volumes. */
static bool is_watched(const struct lifecycle *life, const struct worker_task *t)
{
	if (is_wanted(t))
		return true;
	if (!t->spec || !t->running)
		return false;
	return is_pinned_to_volumes(life, t) || is_shutting_down(life);
}

void silent_engine_ask_processes(struct lifecycle *life)
{
	struct buf lines;

	if (life->step->now_ms - life->engine->silent_ms < ENGINE_GRACE_MS &&
	    !is_shutting_down(life))
		return;
	if (life->question != QUESTION_NONE)
		return; /* a query is open; the engine's next failed call brings us here again */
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

/* Marks the tasks whose process still runs. Returns their number. Sets *is_pinned if such a task is
 * pinned to its volumes. */
static uint32_t mark_living(struct lifecycle *life, struct slice living, int *is_pinned)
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
		*is_pinned |= is_pinned_to_volumes(life, t);
		count++;
	}
	return count;
}

/* Returns true if a container would start again when the engine returns. Moving its task would lose
 * the container's files. */
static bool has_container_to_keep(const struct lifecycle *life)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_wanted(t) && t->restart.is_in_place && t->restart.run.started_at &&
		    !restartable_is_at_rest(t))
			return true;
	}
	return false;
}

enum silence {
	SILENCE_IS_BORNE, /* the node keeps its tasks, except those whose process has ended */
	SILENCE_IS_FINAL, /* other nodes should run all of them */
};

/* living: how many tasks still have a process. is_pinned: such a task has volumes here. */
static enum silence classify_silence(const struct lifecycle *life, uint32_t living, int is_pinned)
{
	const uint64_t silence_ms = life->step->now_ms - life->engine->silent_ms;

	/* After this long, even tasks that still run are replaced. The exception is a task with
	 * volumes: it cannot be stopped now, so a move would lose all its writes since the last
	 * copy. */
	if (silence_ms >= ENGINE_GRACE_LIVE_MS && !is_pinned)
		return SILENCE_IS_FINAL;
	if (living)
		return SILENCE_IS_BORNE;
	/* Nothing runs. Only an engine that may still be restarting is worth a wait. */
	if (silence_ms >= ENGINE_RESTART_MS || is_shutting_down(life))
		return SILENCE_IS_FINAL;
	return has_container_to_keep(life) ? SILENCE_IS_BORNE : SILENCE_IS_FINAL;
}

static bool must_fail_without_engine(const struct lifecycle *life, const struct worker_task *t)
{
	if (!is_wanted(t) || t->lives)
		return false;
	/* The same container starts again when the engine is back. */
	if (t->restart.is_in_place)
		return false;
	/* A container with may_restart_alone also starts again, if no manager could replace it. */
	return !restartable_applies(t) || life->session->is_up;
}

static void fail_ended_tasks(struct lifecycle *life, uint32_t living)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!must_fail_without_engine(life, t))
			continue;
		/* Blame the failure on the program only if it ran, and other containers have
		 * outlived the engine. Otherwise report an interruption. */
		if (!living || !t->pid || !life->engine->keeps_containers)
			t->err_causes = CAUSE_INTERRUPTED | CAUSE_OTHER;
		task_fail(life->tasks, t, "its process has ended, and the %s",
			  life->engine->why.text);
	}
}

void engine_sync_processes(struct lifecycle *life, struct slice living)
{
	int is_pinned = 0;

	if (life->engine->state != ENGINE_DOWN)
		return; /* the engine answers again, so the kernel's list is not needed */
	const uint64_t silence_ms = life->step->now_ms - life->engine->silent_ms;
	const uint32_t count = mark_living(life, living, &is_pinned);

	switch (classify_silence(life, count, is_pinned)) {
	case SILENCE_IS_BORNE:
		fail_ended_tasks(life, count);
		break;
	case SILENCE_IS_FINAL:
		effects_log(life->step->fx, LOG_WARNING,
			    "the engine has been silent for %llu s: other "
			    "nodes should run this node's tasks",
			    (unsigned long long)silence_ms / 1000);
		life->engine->gave_up = life->session->news = 1;
		break;
	}
}
