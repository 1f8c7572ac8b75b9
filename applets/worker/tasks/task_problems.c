/* Reports the engine's warnings, ignored limits and out-of-memory kills as the node's problems. See
 * tasks.h. */
#include "applets/worker/tasks/tasks.h"

enum {
	OOM_SHOWN_MS = 3600 * 1000,
	/* a host that is out of memory may report a container's end this late */
	OOM_DELAY_MS = 60 * 1000,
};

void task_problems_created(struct worker_tasks *tasks, const struct worker_task *t,
			   const char *warnings)
{
	struct slice text = slice_of(warnings);

	if (!t->spec)
		return;
	if (text.len && warnings[text.len - 1] == '.')
		text.len--; /* drop the full stop: the code that shows the text adds its own */
	if (text.len && !task_has_failed(t))
		problems_set(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id,
			     arena_str(tasks->step->arena, text));
	else
		problems_clear(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id);
}

void task_problems_ended(struct worker_tasks *tasks, const struct worker_task *t)
{
	if (t->oom_ms && t->removed)
		problems_clear(&tasks->step->problems, PROBLEM_OOM, t->spec->service_name);
	if (!t->spec ||
	    !problems_find(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id))
		return;
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *other = e->value;

		if (other != t && other->spec && !task_has_failed(other) &&
		    slice_is(slice_of(other->spec->service_id), t->spec->service_id))
			return;
	}
	problems_clear(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id);
}

void task_problems_killed(struct worker_tasks *tasks, struct worker_task *t)
{
	if (!t->spec)
		return;
	t->oom_ms = tasks->step->now_ms + OOM_SHOWN_MS;
	problems_set(&tasks->step->problems, PROBLEM_OOM, t->spec->service_name, NULL);
}

static int64_t memory_limit_of(const struct worker_task *t)
{
	const struct resources *r = t->spec ? t->spec->spec.resources : NULL;

	return r && r->limits ? r->limits->memory_bytes : 0;
}

/* Returns true if a newer task of the service has another limit. */
static bool has_other_limit_now(const struct worker_tasks *tasks, const struct worker_task *t)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *other = e->value;

		if (other->running && other->spec &&
		    other->spec->spec_version > t->spec->spec_version &&
		    slice_is(slice_of(other->spec->service_id), t->spec->service_id) &&
		    memory_limit_of(other) != memory_limit_of(t))
			return true;
	}
	return false;
}

/* Returns true if the task's container ended by SIGKILL at about the time when the kernel's count
 * of out-of-memory kills rose. The engine may miss such a kill, because systemd may remove the
 * container's cgroup before the engine has read why its last process ended
 * (opencontainers/runc#5071). */
static bool was_killed_unnoticed(const struct worker_tasks *tasks, const struct worker_task *t)
{
	const uint64_t *counted_ms = tasks->step->config.oom_kill_ms;

	return t->sigkill_ms && counted_ms && *counted_ms &&
	       *counted_ms < t->sigkill_ms + OOM_DELAY_MS &&
	       t->sigkill_ms < *counted_ms + OOM_DELAY_MS;
}

/* The tasks of a service share one problem. So it is cleared first, and then set again by the tasks
 * that still have it. */
static void review_kills(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		struct worker_task *t = e->value;

		if (was_killed_unnoticed(tasks, t)) {
			t->sigkill_ms = 0;
			task_problems_killed(tasks, t);
		}
		if (t->oom_ms && (t->oom_ms <= tasks->step->now_ms || t->state == TASK_SHUTDOWN ||
				  has_other_limit_now(tasks, t))) {
			t->oom_ms = 0;
			problems_clear(&tasks->step->problems, PROBLEM_OOM, t->spec->service_name);
		}
	}
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->oom_ms)
			problems_set(&tasks->step->problems, PROBLEM_OOM, t->spec->service_name,
				     NULL);
	}
}

void task_problems_review_memory(struct worker_tasks *tasks)
{
	review_kills(tasks);
	for (struct map_entry *e = map_first(&tasks->all); e && tasks->engine->lacks_memory_limits;
	     e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (t->running && memory_limit_of(t)) {
			problems_set(&tasks->step->problems, PROBLEM_MEMORY_LIMIT, NULL, NULL);
			return;
		}
	}
	problems_clear(&tasks->step->problems, PROBLEM_MEMORY_LIMIT, NULL);
}
