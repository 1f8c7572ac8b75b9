/* What is wrong with this node's engine and tasks, by its own knowledge. See reports.h. */
#include "applets/worker/reports/reports.h"
#include "base/timefmt.h"

enum { REPEATED_FAILURES = 3, RECENT_FAILURE_S = 60 };

/* Returns true if the task's replica has just failed, and has failed several times before, in the
 * same container or in earlier tasks. */
static bool keeps_failing_here(const struct worker_tasks *tasks, const struct worker_task *t)
{
	const int64_t recent_ns = tasks->step->wall_ns - RECENT_FAILURE_S * SECOND_NS;
	const struct task_run *run = &t->restart.run;
	bool is_recent = run->ended_at > recent_ns;
	uint64_t failures = run->restarts;

	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *old = e->value;

		if (old->state < TASK_FAILED || !old->spec || old->spec->slot != t->spec->slot ||
		    old->spec->spec_version != t->spec->spec_version ||
		    !slice_is(slice_of(old->spec->service_id), t->spec->service_id))
			continue;
		failures++;
		is_recent |= old->timestamp > recent_ns;
	}
	return is_recent && failures >= REPEATED_FAILURES;
}

/* Returns NULL if the task is as it should be. */
static const char *trouble_of_task(const struct worker_task *t)
{
	const struct task_run *run = &t->restart.run;

	if (task_desired(t) != TASK_RUNNING || t->state == TASK_COMPLETE ||
	    (restartable_is_at_rest(t) && (run->activity == ACTIVITY_STOPPED || !run->exit_code)))
		return NULL;
	if (t->restart.is_paused)
		return "is paused";
	if (t->unhealthy || run->health == HEALTH_STATUS_UNHEALTHY)
		return "is unhealthy";
	return t->running && t->state == TASK_RUNNING ? NULL : "is not running";
}

/* Service commands do not work on a worker, so the advice names the container. */
static const char *advise_on_task(struct arena *a, const struct worker_task *t)
{
	if (!t->container[0])
		return "See 'swarmbox logs'";
	return arena_printf(a, "Run 'docker %s %.12s'", t->restart.is_paused ? "unpause" : "logs",
			    t->container);
}

uint32_t own_health_judge(const struct worker_tasks *tasks, const struct own_findings *f)
{
	uint32_t running = 0;

	if (tasks->engine->why.text[0])
		f->add(f->context, SEVERITY_CRITICAL, RULE_ENGINE, "",
		       arena_printf(f->arena, "%s. Check Docker or Podman on this host",
				    tasks->engine->why.text));
	for (struct map_entry *e = map_first(&tasks->all); e; e = map_next(e)) {
		const struct worker_task *t = e->value;

		if (!t->spec || task_is_attachment(t->spec))
			continue;
		const bool is_looping = task_desired(t) <= TASK_RUNNING &&
					!restartable_is_at_rest(t) && keeps_failing_here(tasks, t);
		const char *trouble = is_looping ? "keeps failing" : trouble_of_task(t);
		const bool is_starting = t->state < TASK_RUNNING && !t->err.text[0] && !is_looping;

		running += t->running != 0;
		if (trouble)
			f->add(f->context, is_starting ? SEVERITY_NOTICE : SEVERITY_WARNING,
			       RULE_TASK, t->id,
			       arena_printf(f->arena, "task %s %s%s%s. %s",
					    task_name(f->arena, t->spec), trouble,
					    t->err.text[0] ? ": " : "", t->err.text,
					    advise_on_task(f->arena, t)));
	}
	return running;
}
