/* Lists what the engine does not do for tasks among the node's problems. See tasks.h. */
#include "applets/worker/tasks/tasks.h"

void task_problems_created(struct worker_tasks *tasks, const struct worker_task *t,
			   const char *warnings)
{
	struct slice text = slice_of(warnings);

	if (!t->spec)
		return;
	if (text.len && warnings[text.len - 1] == '.')
		text.len--; /* the readers add their own */
	if (text.len && !task_has_failed(t))
		problems_set(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id,
			     arena_str(tasks->step->arena, text));
	else
		problems_clear(&tasks->step->problems, PROBLEM_ENGINE_WARNING, t->spec->service_id);
}

void task_problems_ended(struct worker_tasks *tasks, const struct worker_task *t)
{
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

void task_problems_review_memory(struct worker_tasks *tasks)
{
	for (struct map_entry *e = map_first(&tasks->all); e && tasks->engine->lacks_memory_limits;
	     e = map_next(e)) {
		const struct worker_task *t = e->value;
		const struct resources *r = t->running && t->spec ? t->spec->spec.resources : NULL;

		if (r && r->limits && r->limits->memory_bytes) {
			problems_set(&tasks->step->problems, PROBLEM_MEMORY_LIMIT, NULL, NULL);
			return;
		}
	}
	problems_clear(&tasks->step->problems, PROBLEM_MEMORY_LIMIT, NULL);
}
