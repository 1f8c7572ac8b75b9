/* Implements kept.h. */
#include "applets/worker/tasks/kept.h"
#include "applets/worker/tasks/tasks.h"
#include "base/timefmt.h"

enum { REPORT_COST_MS = 5000, REPORT_CREDIT_MS = 8 * REPORT_COST_MS, REPORT_LASTING_MS = 1000 };
enum { RANK_DOWN, RANK_UP, RANK_WELL };

int kept_applies(const struct worker_task *t)
{
	return t->kept.is_in_place ||
	       (t->spec && t->spec->may_restart_alone && !t->kept.is_given_up);
}

int kept_outlasts_boot(const struct worker_tasks *tasks, const struct worker_task *t)
{
	return tasks->session->is_autonomous && task_desired(t) == TASK_RUNNING &&
	       t->spec->may_restart_alone && t->state >= TASK_STARTING && !task_has_failed(t);
}

const struct task_wish *kept_find_wish(const struct worker_task *t)
{
	const struct task_wish *wish = t->kept.is_in_place ? t->spec->wish : NULL;

	return wish && wish->serial > t->kept.run.fulfilled ? wish : NULL;
}

int kept_is_waiting(const struct worker_task *t)
{
	return t->kept.run.activity == ACTIVITY_RESTARTING || t->kept.run.activity == ACTIVITY_HELD;
}

int kept_is_at_rest(const struct worker_task *t)
{
	return t->kept.run.activity == ACTIVITY_ENDED || t->kept.run.activity == ACTIVITY_STOPPED;
}

uint64_t kept_restarts_alone(const struct worker_task *t)
{
	const struct kept *k = &t->kept;

	if (k->is_in_place || !task_has_failed(t) || !k->run.restarts)
		return 0;
	/* The managers count the restart that is left to them. */
	return k->run.restarts - (kept_is_waiting(t) && k->end != END_INTERRUPTED);
}

void kept_halt(struct worker_tasks *tasks, struct worker_task *t, enum end_kind why)
{
	if (t->kept.halt)
		return;
	t->kept.halt = why;
	task_reconsider(tasks, t);
}

const char *kept_one_line(struct worker_tasks *tasks, struct slice output)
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
	return run->health == CHECKUP_NONE || run->health == CHECKUP_HEALTHY ? RANK_WELL : RANK_UP;
}

/* A task of Docker's rule has no run until its container is paused or unhealthy, or ends without
 * it. */
static int has_run_to_tell(const struct worker_task *t)
{
	if (t->kept.is_in_place)
		return t->kept.run.started_at || t->kept.run.activity != ACTIVITY_UP;
	return (t->kept.run.ended_at || t->kept.run.activity == ACTIVITY_PAUSED ||
		(t->unhealthy && t->state == TASK_RUNNING)) &&
	       !task_has_failed(t);
}

/* Returns when the task's news may be sent. Each report is a write on all managers, so a container
 * that keeps changing must wait for credit. But the managers must never take an ended container for
 * a serving one: they would lead clients to it, and end its predecessor. So its start waits
 * instead, until it has lasted for a moment. */
static uint64_t find_report_time(const struct worker_tasks *tasks, const struct worker_task *t)
{
	const struct kept *k = &t->kept;
	const uint64_t now = tasks->step->now_ms;
	const int64_t ran_ms = (tasks->step->wall_ns - k->run.started_at) / MS_NS;
	const int rank = rank_of_run(&k->run);

	if (k->paid_ms <= now + REPORT_CREDIT_MS || kept_is_at_rest(t) ||
	    (rank == RANK_DOWN && k->told_rank == RANK_WELL))
		return now;
	if (rank <= k->told_rank)
		return k->paid_ms - REPORT_CREDIT_MS;
	if (k->run.health != CHECKUP_NONE || ran_ms < 0 || ran_ms >= REPORT_LASTING_MS)
		return now;
	return now + REPORT_LASTING_MS - (uint64_t)ran_ms;
}

void kept_report(struct worker_tasks *tasks, struct worker_task *t)
{
	struct kept *k = &t->kept;
	uint64_t now = tasks->step->now_ms;

	k->is_report_owed = 0;
	if (!has_run_to_tell(t) || task_has_failed(t))
		return;
	t->timestamp = tasks->step->wall_ns;
	if (t->dirty)
		return;
	const uint64_t due_ms = find_report_time(tasks, t);

	if (due_ms > now) {
		k->is_report_owed = 1;
		worker_retry_at(tasks->step, due_ms);
		return;
	}
	if (k->paid_ms <= now + REPORT_CREDIT_MS + REPORT_COST_MS)
		k->paid_ms = (k->paid_ms > now ? k->paid_ms : now) + REPORT_COST_MS;
	task_changed(tasks, t);
}

struct task_run *kept_tell(struct worker_tasks *tasks, struct worker_task *t)
{
	t->kept.is_report_owed = 0;
	t->kept.told_rank = rank_of_run(&t->kept.run);
	if (!has_run_to_tell(t))
		return NULL;
	struct task_run *run = arena_new(tasks->step->arena, sizeof(*run));

	*run = t->kept.run;
	if (task_has_failed(t) && run->activity != ACTIVITY_ENDED) {
		run->activity = ACTIVITY_STOPPED;
		run->exit_code = t->exit_code;
	}
	if (run->health == CHECKUP_UNHEALTHY)
		run->health_output = t->kept.health_output.text;
	if (t->kept.hook_error.text[0])
		run->hook_error = t->kept.hook_error.text;
	return run;
}
