/* Implements restartable.h. */
#include "applets/worker/tasks/restartable.h"
#include "applets/worker/tasks/tasks.h"
#include "base/timefmt.h"

enum { REPORT_COST_MS = 5000, REPORT_CREDIT_MS = 8 * REPORT_COST_MS, REPORT_LASTING_MS = 1000 };
enum { RANK_DOWN, RANK_UP, RANK_WELL };

bool restartable_applies(const struct worker_task *t)
{
	return t->restart.is_in_place ||
	       (t->spec && t->spec->may_restart_alone && !t->restart.is_given_up);
}

bool restartable_outlasts_boot(const struct worker_tasks *tasks, const struct worker_task *t)
{
	return tasks->session->is_autonomous && task_desired(t) == TASK_RUNNING &&
	       t->spec->may_restart_alone && t->state >= TASK_STARTING && !task_has_failed(t);
}

const struct desired_container *restartable_find_desired_state(const struct worker_task *t)
{
	const struct desired_container *desired = t->restart.is_in_place ? t->spec->wish : NULL;

	return desired && desired->serial > t->restart.run.fulfilled ? desired : NULL;
}

bool restartable_is_waiting(const struct worker_task *t)
{
	return t->restart.run.activity == ACTIVITY_RESTARTING ||
	       t->restart.run.activity == ACTIVITY_HELD;
}

bool restartable_is_at_rest(const struct worker_task *t)
{
	return t->restart.run.activity == ACTIVITY_ENDED ||
	       t->restart.run.activity == ACTIVITY_STOPPED;
}

uint64_t restartable_restarts_alone(const struct worker_task *t)
{
	const struct restart_state *restart = &t->restart;

	if (restart->is_in_place || !task_has_failed(t) || !restart->run.restarts)
		return 0;
	/* Leaves out a pending restart, because the managers count that one themselves. */
	return restart->run.restarts -
	       (restartable_is_waiting(t) && restart->end != END_INTERRUPTED);
}

void restartable_halt(struct worker_tasks *tasks, struct worker_task *t, enum end_kind why)
{
	if (t->restart.halt)
		return;
	t->restart.halt = why;
	task_reconsider(tasks, t);
}

const char *restartable_one_line(struct worker_tasks *tasks, struct slice output)
{
	enum { OUTPUT_MAX = 160 }; /* leaves room in a struct errmsg */

	if (output.len > OUTPUT_MAX)
		output = (struct slice){ output.data + output.len - OUTPUT_MAX, OUTPUT_MAX };
	char *line = arena_str(tasks->step->arena, output);

	for (char *at = line; *at; at++) {
		if (*at == '\n' || *at == '\r' || *at == '\t')
			*at = ' ';
	}
	return arena_str(tasks->step->arena, slice_trim(slice_of(line)));
}

static int rank_of_run(const struct task_run *run)
{
	if (run->activity != ACTIVITY_UP || !run->started_at)
		return RANK_DOWN;
	return run->health == HEALTH_STATUS_NONE || run->health == HEALTH_STATUS_HEALTHY ?
		       RANK_WELL :
		       RANK_UP;
}

/* A task that does not restart in place reports a `run` only if its container is paused or
 * unhealthy, or has ended while the task goes on. */
static bool has_run_to_tell(const struct worker_task *t)
{
	if (t->restart.is_in_place)
		return t->restart.run.started_at || t->restart.run.activity != ACTIVITY_UP;
	return (t->restart.run.ended_at || t->restart.run.activity == ACTIVITY_PAUSED ||
		(t->unhealthy && t->state == TASK_RUNNING)) &&
	       !task_has_failed(t);
}

/* Returns when the task's next report may be sent. Each report is a write on all managers, so a
 * container that keeps changing must wait for its budget. But the managers must never mistake an
 * ended container for a serving one: they would send clients to it, and stop its predecessor. So
 * that end is reported at once, and a start only after it has lasted for a moment. */
static uint64_t find_report_time(const struct worker_tasks *tasks, const struct worker_task *t)
{
	const struct restart_state *restart = &t->restart;
	const uint64_t now = tasks->step->now_ms;
	const int64_t ran_ms = (tasks->step->wall_ns - restart->run.started_at) / MS_NS;
	const int rank = rank_of_run(&restart->run);

	if (restart->paid_ms <= now + REPORT_CREDIT_MS || restartable_is_at_rest(t) ||
	    (rank == RANK_DOWN && restart->told_rank == RANK_WELL))
		return now;
	if (rank <= restart->told_rank)
		return restart->paid_ms - REPORT_CREDIT_MS;
	if (restart->run.health != HEALTH_STATUS_NONE || ran_ms < 0 || ran_ms >= REPORT_LASTING_MS)
		return now;
	return now + REPORT_LASTING_MS - (uint64_t)ran_ms;
}

void restartable_report(struct worker_tasks *tasks, struct worker_task *t)
{
	struct restart_state *restart = &t->restart;
	uint64_t now = tasks->step->now_ms;

	restart->is_report_owed = 0;
	if (!has_run_to_tell(t) || task_has_failed(t))
		return;
	t->timestamp = tasks->step->wall_ns;
	if (t->dirty)
		return;
	const uint64_t due_ms = find_report_time(tasks, t);

	if (due_ms > now) {
		restart->is_report_owed = 1;
		worker_retry_at(tasks->step, due_ms);
		return;
	}
	if (restart->paid_ms <= now + REPORT_CREDIT_MS + REPORT_COST_MS)
		restart->paid_ms =
			(restart->paid_ms > now ? restart->paid_ms : now) + REPORT_COST_MS;
	task_changed(tasks, t);
}

struct task_run *restartable_tell(struct worker_tasks *tasks, struct worker_task *t)
{
	t->restart.is_report_owed = 0;
	t->restart.told_rank = rank_of_run(&t->restart.run);
	if (!has_run_to_tell(t))
		return NULL;
	struct task_run *run = arena_new(tasks->step->arena, sizeof(*run));

	*run = t->restart.run;
	if (task_has_failed(t) && run->activity != ACTIVITY_ENDED) {
		run->activity = ACTIVITY_STOPPED;
		run->exit_code = t->exit_code;
	}
	if (run->health == HEALTH_STATUS_UNHEALTHY)
		run->health_output = t->restart.health_output.text;
	if (t->restart.hook_error.text[0])
		run->hook_error = t->restart.hook_error.text;
	return run;
}
