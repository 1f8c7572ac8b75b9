/* What is wrong with this node's engine and tasks, by its own knowledge. See reports.h. */
#include "applets/worker/reports/reports.h"

/* Returns NULL if the task is as it should be. */
static const char *trouble_of_task(const struct worker_task *t)
{
	const struct task_run *run = &t->kept.run;

	if (task_desired(t) != TASK_RUNNING || t->state == TASK_COMPLETE ||
	    (kept_is_at_rest(t) && (run->activity == ACTIVITY_STOPPED || !run->exit_code)))
		return NULL;
	if (t->kept.is_paused)
		return "is paused";
	if (t->unhealthy || run->health == CHECKUP_UNHEALTHY)
		return "is unhealthy";
	return t->running && t->state == TASK_RUNNING ? NULL : "is not running";
}

uint32_t own_health_judge(const struct worker_tasks *tasks, const struct own_findings *f)
{
	uint32_t running = 0;

	if (tasks->engine->why.text[0])
		f->add(f->context, PROBLEM_CRITICAL, "engine", "", tasks->engine->why.text);
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->spec || task_is_attachment(t->spec))
			continue;
		const char *trouble = trouble_of_task(t);
		const bool is_starting = t->state < TASK_RUNNING && !t->err.text[0];

		running += t->running != 0;
		if (trouble)
			f->add(f->context, is_starting ? PROBLEM_NOTICE : PROBLEM_WARNING, "task",
			       t->id,
			       arena_printf(f->arena, "task %s %s%s%s",
					    task_name(f->arena, t->spec), trouble,
					    t->err.text[0] ? ": " : "", t->err.text));
	}
	return running;
}
