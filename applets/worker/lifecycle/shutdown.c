/* Tells the managers why this node's daemon is about to end. See enum exit_reason in config.h.
 *
 * The managers replace the tasks of a node that is down without waiting for them to end. Two tasks
 * must not write to the same storage, so the node first stops the tasks whose storage other hosts
 * may share.
 *
 * A node that runs in a container learns of a shutdown only when the engine stops that container.
 * By then the engine accepts no requests, but still sends events. So the event for a container's
 * end must be enough, without an inspection. If the engine refuses connections, and so counts as
 * lost, silent_engine.c decides. */
#include <string.h>
#include "applets/worker/lifecycle/lifecycle.h"

/* How long to wait after an end event for the inspection, which alone tells the managers how the
 * task ended. */
enum { INSPECTED_MS = 1000 };

static bool may_be_shared(const struct mount *m)
{
	const struct driver_config *driver = m->volume_options ? m->volume_options->driver : NULL;
	const char *ending = m->source ? strrchr(m->source, '.') : NULL;

	if (m->read_only)
		return false;
	if (driver)
		return driver->options.count ||
		       (driver->name && *driver->name && strcmp(driver->name, "local") != 0);
	return slice_has_prefix(slice_of(m->source), "/") && !slice_is(slice_of(ending), ".sock");
}

static bool runs_for_service(const struct worker_task *t)
{
	return t->running && t->spec && !task_is_attachment(t->spec);
}

static bool is_waited_for(const struct lifecycle *life, const struct worker_task *t)
{
	return runs_for_service(t) &&
	       (!t->restart.died_ms || life->step->now_ms < t->restart.died_ms + INSPECTED_MS);
}

static bool may_write_shared(const struct worker_task *t)
{
	const struct container_spec *spec = t->spec->spec.container_spec;

	for (uint32_t i = 0; spec && i < spec->mounts.count; i++) {
		if (may_be_shared(LIST_AT(&spec->mounts, struct mount, i)))
			return true;
	}
	return false;
}

/* Marks the tasks of a leaving node as evicted, so that their ends are reported. Such a node
 * removes its tasks, and removed tasks are normally not reported. But the slowest stop may take a
 * minute, so the managers must learn of each end. The report is sent at once, because the task's
 * record is freed with its container. */
static void evict_for_leave(struct lifecycle *life)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (t->is_evicted || !runs_for_service(t) || t->spec->desired_state > TASK_COMPLETE)
			continue;
		t->is_evicted = 1;
		task_changed(life->tasks, t);
	}
	life->tasks->is_awaited = 1;
}

/* Stops the writers of shared storage. When all have ended, reports that the node is down. */
static void vacate_node(struct lifecycle *life)
{
	bool has_writer = false;

	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (!is_waited_for(life, t) || !may_write_shared(t))
			continue;
		/* No other node replaces a task that restarts here after the boot, so no second
		 * writer can start. */
		if (restartable_outlasts_boot(life->tasks, t))
			continue;
		has_writer = true;
		if (t->restart.is_in_place) {
			restartable_halt(life->tasks, t, END_INTERRUPTED);
		} else if (!t->is_evicted) {
			t->is_evicted = 1;
			task_changed(life->tasks, t);
			task_run(life->tasks, t);
		}
	}
	if (!has_writer)
		life->session->is_vacating = life->session->news = 1;
}

static void limit_inspections(struct lifecycle *life)
{
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (is_waited_for(life, t) && t->restart.died_ms)
			worker_retry_at(life->step, t->restart.died_ms + INSPECTED_MS);
	}
}

void shutdown_run(struct lifecycle *life)
{
	if (life->session->leaving)
		evict_for_leave(life);
	if (step_context_exit_reason(life->step) == EXIT_REASON_NONE)
		return;
	life->session->news |= !life->session->has_announced_exit;
	life->session->has_announced_exit = 1;
	if (step_context_exit_reason(life->step) != EXIT_REASON_SHUTDOWN)
		return;
	if (!life->session->is_vacating)
		vacate_node(life);
	limit_inspections(life);
}

enum shutdown_stage shutdown_progress(const struct lifecycle *life)
{
	enum shutdown_stage stage = SHUTDOWN_EMPTY;

	if (!life->session->is_vacating && life->engine->state == ENGINE_UP)
		return SHUTDOWN_STOPPING;
	for (struct map_entry *e = map_first(&life->tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!is_waited_for(life, t))
			continue;
		if (task_must_stop(t) && life->engine->state == ENGINE_UP)
			return SHUTDOWN_STOPPING;
		/* otherwise the task stays on this node */
		if (!t->spec->is_lost || !t->spec->may_restart_alone)
			stage = SHUTDOWN_AWAITED;
	}
	return stage;
}
