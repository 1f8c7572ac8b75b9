/* Uses the engine's answer to distinguish a program's own exit from a stop of its engine or
 * host. */
#include "applets/worker/lifecycle/restarts.h"
#include "base/timefmt.h"
#include "unit.h"

static struct worker_session session;

#define BEFORE "1970-01-01T00:00:20Z" /* the engine starts at second 30 */
#define AFTER  "1970-01-01T00:00:40.5Z"
#define NEVER  "0001-01-01T00:00:00Z"

static enum end_kind judge_end(struct restart_state kept, const char *finished, int code,
			       const char *more)
{
	static struct worker_engine engine = { .since_ns = INT64_C(30000000000) };
	struct step_context step = { 0 };
	const struct lifecycle life = { .step = &step, .engine = &engine, .session = &session };
	struct worker_task t = { .restart = kept };
	struct container c;
	struct arena a;

	arena_init(&a);
	const char *answer =
		arena_printf(&a,
			     "{\"Id\":\"c\",\"State\":{\"Status\":\"exited\",\"ExitCode\":%d,%s"
			     "\"StartedAt\":\"1970-01-01T00:00:10Z\",\"FinishedAt\":\"%s\"}}",
			     code, more, finished);

	if (container_parse(&a, slice_of(answer), &c, NULL) == 0)
		container_end_note(&life, &t, &c);
	arena_done(&a);
	return t.restart.end;
}

TEST(an_unseen_end_before_the_engines_start_is_an_interruption)
{
	const struct restart_state unseen = { .is_in_place = 1, .is_signalled = 1 };

	CHECK_INT(judge_end(unseen, BEFORE, 0, ""), END_INTERRUPTED);
	CHECK_INT(judge_end(unseen, BEFORE, 1, ""), END_INTERRUPTED);
	CHECK_INT(judge_end(unseen, NEVER, 0, ""), END_INTERRUPTED);
	CHECK_INT(judge_end(unseen, AFTER, 255, ""), END_INTERRUPTED);
	CHECK_INT(judge_end(unseen, AFTER, 137, ""), END_INTERRUPTED);
}

TEST(a_job_that_ends_while_only_the_daemon_is_away_has_ended_by_itself)
{
	const struct restart_state unseen = { 0 };

	CHECK_INT(judge_end(unseen, AFTER, 0, ""), END_OWN);
	CHECK_INT(judge_end(unseen, AFTER, 1, ""), END_OWN);
	CHECK_INT(judge_end(unseen, AFTER, 137, "\"OOMKilled\":true,"), END_OWN);
}

TEST(after_a_boot_without_managers_an_end_in_the_future_is_an_interruption)
{
	session.is_recalled = 1;
	CHECK_INT(judge_end((struct restart_state){ 0 }, AFTER, 0, ""), END_INTERRUPTED);
	session.is_recalled = 0;
}

TEST(a_seen_end_is_the_programs_own_with_any_status)
{
	const struct restart_state seen = { .is_in_place = 1, .is_watched = 1 };

	CHECK_INT(judge_end(seen, AFTER, 255, ""), END_OWN);
	CHECK_INT(judge_end(seen, BEFORE, 137, ""), END_OWN);
}

TEST(a_stop_by_hand_holds_only_for_a_task_that_restarts_in_place)
{
	struct restart_state seen = { .is_in_place = 1, .is_watched = 1 };

	CHECK_INT(judge_end(seen, AFTER, 0, "\"StoppedByUser\":true,"), END_BY_HAND);
	seen.is_signalled = 1;
	CHECK_INT(judge_end(seen, AFTER, 137, ""), END_BY_HAND);
	seen.is_in_place = 0;
	CHECK_INT(judge_end(seen, AFTER, 137, ""), END_OWN);
}

/* Returns the wait until the next start, if the node learns of a crash late_ms after it. */
static uint64_t wait_after_crash(int64_t late_ms, uint64_t last_pause_ms, int64_t delay_ms)
{
	static struct worker_engine engine;
	const struct container c = { .started_at = 9000 * MS_NS, .finished_at = 10000 * MS_NS };
	struct step_context step = { .now_ms = 500, .wall_ns = c.finished_at + late_ms * MS_NS };
	struct worker_tasks tasks = { .step = &step };
	struct lifecycle life = { .step = &step, .engine = &engine, .tasks = &tasks };
	int64_t delay = delay_ms * MS_NS;
	struct task spec = {
		.desired_state = TASK_RUNNING,
		.spec.container_spec = &(struct container_spec){ 0 },
		.spec.restart_policy =
			&(struct restart_policy){ .condition = RESTART_ANY, .delay = &delay },
	};
	struct worker_task t = {
		.spec = &spec,
		.state = TASK_RUNNING,
		.restart = { .is_in_place = 1, .end = END_OWN, .backoff_ms = last_pause_ms },
	};

	return restarts_handle_end(&life, &t, &c) ? t.restart.due_ms - step.now_ms : UINT64_MAX;
}

TEST(the_pause_after_a_crash_counts_from_the_programs_end)
{
	CHECK_INT(wait_after_crash(0, 0, 0), 100);
	CHECK_INT(wait_after_crash(70, 0, 5000), 30);
	CHECK_INT(wait_after_crash(250, 0, 0), 0);
	CHECK_INT(wait_after_crash(250, 400, 0), 550);
	CHECK_INT(wait_after_crash(250, 0, 3000), 2750);
}

TEST(a_clock_that_was_set_back_does_not_lengthen_that_pause)
{
	CHECK_INT(wait_after_crash(-5000, 0, 0), 100);
}
