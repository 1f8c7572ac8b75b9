/* The condition of a replica, derived from its tasks in any order. */
#include "base/timefmt.h"
#include "applets/lib/model/condition.h"
#include "unit.h"

static int64_t long_delay_ns = 600 * SECOND_NS;
static struct restart_policy delayed = { .condition = RESTART_ANY, .delay = &long_delay_ns };
static struct restart_policy once = { .condition = RESTART_NONE };

/* Returns a task that was created at the time `at`, and last updated a moment later. */
static struct task make_task(int64_t at, int desired, int state, const char *err)
{
	return (struct task){ .meta = { .created_at = at, .updated_at = at + 1 },
			      .slot = 1,
			      .desired_state = desired,
			      .status = { .state = state, .err = err, .timestamp = at + 1 } };
}

static struct condition judge_slot(const struct task *tasks, size_t n, int64_t since_ns)
{
	struct conditions forward, backward;
	struct arena a;

	arena_init(&a);
	condition_init(&forward, &a, &(struct service){ 0 }, n, since_ns);
	condition_init(&backward, &a, &(struct service){ 0 }, n, since_ns);
	for (size_t i = 0; i < n; i++) {
		condition_add(&forward, &tasks[i]);
		condition_add(&backward, &tasks[n - 1 - i]);
	}
	struct condition c = forward.slots[0];
	const struct condition *other = backward.slots;

	if (forward.count != 1 || c.is != other->is || c.task != other->task ||
	    c.failed != other->failed || c.failures != other->failures ||
	    c.current != other->current || c.replacement != other->replacement ||
	    c.with_container != other->with_container)
		c = (struct condition){ .is = SLOT_KINDS };
	arena_done(&a);
	return c;
}

TEST(a_slot_is_ready_while_its_old_task_serves_whatever_its_successor_does)
{
	static const int states[][2] = {
		{ TASK_READY, TASK_PENDING },	  { TASK_READY, TASK_PREPARING },
		{ TASK_READY, TASK_READY },	  { TASK_READY, TASK_REJECTED },
		{ TASK_SHUTDOWN, TASK_REJECTED }, { TASK_RUNNING, TASK_STARTING },
	};

	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++) {
		const struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_RUNNING, NULL),
					      make_task(20, states[i][0], states[i][1], NULL) };
		const struct condition c = judge_slot(tasks, 2, 0);

		CHECK_INT(c.is, SLOT_READY);
		CHECK(c.task == &tasks[0] && c.newest == &tasks[1]);
		CHECK(!condition_has_failed(&c));
	}
}

TEST(an_unhealthy_task_speaks_for_its_slot_until_the_successor_may_start)
{
	struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_RUNNING, NULL),
				make_task(20, TASK_READY, TASK_READY, NULL) };

	tasks[0].status.run =
		&(struct task_run){ .health = HEALTH_STATUS_UNHEALTHY, .started_at = 11 };
	CHECK_INT(judge_slot(tasks, 2, 0).is, SLOT_UNHEALTHY);
	tasks[1] = make_task(20, TASK_RUNNING, TASK_STARTING, NULL);
	CHECK_INT(judge_slot(tasks, 2, 0).is, SLOT_STARTING);
}

TEST(a_successor_that_was_rejected_has_failed_among_the_tasks_of_its_spec)
{
	const struct task t = make_task(20, TASK_SHUTDOWN, TASK_REJECTED, "no such image");
	const struct condition c = judge_slot(&t, 1, 0);

	CHECK_INT(c.is, SLOT_FAILED);
	CHECK(condition_has_failed(&c));
	CHECK_STR(condition_reason(NULL, &c), "no such image");
}

TEST(a_slot_has_failed_after_three_failures_since_the_given_time)
{
	const struct task tasks[] = { make_task(10, TASK_SHUTDOWN, TASK_FAILED, "first"),
				      make_task(11, TASK_SHUTDOWN, TASK_FAILED, "second"),
				      make_task(12, TASK_SHUTDOWN, TASK_FAILED, "third"),
				      make_task(13, TASK_READY, TASK_READY, NULL) };
	const struct condition all = judge_slot(tasks, 4, 0), later = judge_slot(tasks, 4, 12);

	CHECK_INT(all.is, SLOT_RESTARTING);
	CHECK_STR(condition_reason(NULL, &all), "third");
	CHECK(condition_has_failed(&all));
	CHECK_INT(later.failures, 2);
	CHECK(!condition_has_failed(&later));
}

TEST(an_end_with_the_host_is_no_failure)
{
	struct task t = make_task(10, TASK_RUNNING, TASK_FAILED, "the engine has stopped");

	t.status.causes = CAUSE_INTERRUPTED;
	CHECK_INT(judge_slot(&t, 1, 0).failures, 0);
}

TEST(an_exit_with_0_before_a_long_delay_is_meant)
{
	struct task tasks[] = { make_task(10, TASK_SHUTDOWN, TASK_COMPLETE, NULL),
				make_task(11, TASK_READY, TASK_READY, NULL) };

	CHECK_INT(judge_slot(tasks, 2, 0).failures, 1);
	tasks[0].spec.restart_policy = tasks[1].spec.restart_policy = &delayed;
	CHECK_INT(judge_slot(tasks, 2, 0).is, SLOT_RESTING);
	CHECK_INT(judge_slot(tasks, 2, 0).failures, 0);
	tasks[0].status.state = TASK_FAILED;
	CHECK_INT(judge_slot(tasks, 2, 0).is, SLOT_PUT_OFF);
}

TEST(a_kept_container_has_the_condition_of_its_activity)
{
	static const struct {
		struct task_run run;
		struct restart_policy *policy;
		enum condition_kind is;
	} cases[] = {
		{ { .activity = ACTIVITY_UP }, NULL, SLOT_READY },
		{ { .health = HEALTH_STATUS_STARTING }, NULL, SLOT_STARTING },
		{ { .is_in_hook = 1 }, NULL, SLOT_STARTING },
		{ { .activity = ACTIVITY_PAUSED }, NULL, SLOT_PAUSED },
		{ { .activity = ACTIVITY_HELD }, NULL, SLOT_PREPARED },
		{ { .activity = ACTIVITY_STOPPED }, NULL, SLOT_HALTED },
		{ { .activity = ACTIVITY_RESTARTING, .exit_code = 1 }, NULL, SLOT_RESTARTING },
		{ { .activity = ACTIVITY_RESTARTING, .exit_code = 1 }, &delayed, SLOT_PUT_OFF },
		{ { .activity = ACTIVITY_RESTARTING }, &delayed, SLOT_RESTING },
		{ { .activity = ACTIVITY_ENDED }, &once, SLOT_COMPLETED },
		{ { .activity = ACTIVITY_ENDED, .exit_code = 1 }, &once, SLOT_FAILED },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct task t = make_task(10, TASK_RUNNING, TASK_RUNNING, NULL);
		struct task_run run = cases[i].run;

		run.started_at = 11;
		t.status.run = &run;
		t.spec.restart_policy = cases[i].policy;
		CHECK_INT(condition_of_task(&t), cases[i].is);
	}
}

TEST(a_global_service_has_a_slot_on_each_node_and_none_for_a_removed_task)
{
	enum { NODES = 50, TASKS = 3 * NODES };
	const struct service global = { .spec.mode.global = &(struct global_mode){ 0 } };
	struct conditions all;
	struct arena a;

	arena_init(&a);
	condition_init(&all, &a, &global, TASKS, 0);
	for (int i = 0; i < TASKS; i++) {
		struct task *t = arena_new(&a, sizeof(*t));

		*t = make_task(i, i < 2 * NODES ? TASK_RUNNING : TASK_REMOVE, TASK_RUNNING, NULL);
		t->slot = 0;
		t->node_id = arena_printf(&a, "node%d", i % (2 * NODES) / 2 + i / (2 * NODES) * 99);
		condition_add(&all, t);
	}
	CHECK_INT(all.count, NODES);
	for (uint32_t i = 0; i < all.count; i++)
		CHECK_INT(all.slots[i].task->meta.created_at, 2 * i + 1);
	arena_done(&a);
}

/* ---- the current task ---- */

static struct container_status container = { .container_id = "c" };
static struct task_refusal deaf = { .stage = REFUSAL_AWAITED };
static struct task_run paused = { .activity = ACTIVITY_PAUSED };
static struct task_run killed = { .activity = ACTIVITY_STOPPED };

TEST(the_old_task_stays_current_in_any_state_beside_a_successor_that_does_not_serve)
{
	struct task_run runs[] = {
		{ .activity = ACTIVITY_UP },
		paused,
		killed,
		{ .activity = ACTIVITY_RESTARTING },
		{ .activity = ACTIVITY_ENDED },
		{ .health = HEALTH_STATUS_STARTING },
		{ .health = HEALTH_STATUS_UNHEALTHY },
	};
	const size_t n = sizeof(runs) / sizeof(*runs);

	for (int state = TASK_PENDING; state <= TASK_RUNNING; state++) {
		for (size_t i = 0; i < n * n; i++) {
			struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_RUNNING, NULL),
						make_task(20, TASK_RUNNING, state, NULL) };

			tasks[0].status.run = &runs[i / n];
			tasks[1].status.run = &runs[i % n];
			tasks[1].status.refusal = &deaf;
			const struct condition c = judge_slot(tasks, 2, 0);

			CHECK(c.current == &tasks[0] && c.replacement == &tasks[1]);
		}
	}
}

TEST(a_successor_that_serves_is_current_after_the_old_task_or_beside_a_third_release)
{
	struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_RUNNING, NULL),
				make_task(20, TASK_RUNNING, TASK_RUNNING, NULL),
				make_task(30, TASK_RUNNING, TASK_STARTING, NULL) };

	CHECK(judge_slot(tasks, 3, 0).current == &tasks[0]);
	tasks[0].status.run = &paused;
	CHECK(judge_slot(tasks, 3, 0).current == &tasks[0]);
	tasks[0].status.run = &killed;
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[0]);
	CHECK(judge_slot(tasks, 3, 0).current == &tasks[1]);
	CHECK(judge_slot(tasks, 3, 0).replacement == &tasks[2]);
	tasks[0] = make_task(10, TASK_SHUTDOWN, TASK_RUNNING, NULL);
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[1]);
	CHECK(!judge_slot(tasks, 2, 0).replacement);
}

TEST(a_task_that_was_never_healthy_yields_to_its_successor_unless_that_is_staged)
{
	struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_STARTING, NULL),
				make_task(20, TASK_READY, TASK_READY, NULL) };

	CHECK(judge_slot(tasks, 2, 0).current == &tasks[1]);
	tasks[1].replaces = "old";
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[0]);
	CHECK(judge_slot(tasks, 2, 0).replacement == &tasks[1]);
}

TEST(a_release_that_was_rolled_back_is_not_current_even_after_the_node_is_lost)
{
	struct task tasks[] = { make_task(10, TASK_RUNNING, TASK_RUNNING, NULL),
				make_task(20, TASK_SHUTDOWN, TASK_SHUTDOWN, NULL) };

	CHECK(judge_slot(tasks, 2, 0).current == &tasks[0]);
	CHECK(!judge_slot(tasks, 2, 0).replacement);
	tasks[0].meta.updated_at = 30;
	tasks[0].is_lost = 1;
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[0]);
	tasks[0].is_lost = 0; /* as in the API's answer, which lacks this flag */
	tasks[0].desired_state = TASK_SHUTDOWN;
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[0]);
}

TEST(a_lost_task_of_a_job_does_not_displace_the_one_that_has_done_its_work)
{
	struct task tasks[] = { make_task(10, TASK_SHUTDOWN, TASK_RUNNING, NULL),
				make_task(20, TASK_COMPLETE, TASK_COMPLETE, NULL) };

	tasks[0].job_iteration = tasks[1].job_iteration = &(uint64_t){ 1 };
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[1]);
	tasks[0].status.state = TASK_SHUTDOWN;
	tasks[0].meta.updated_at = 30;
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[1]);
}

TEST(the_last_container_stands_for_a_current_task_that_has_none_yet)
{
	struct task tasks[] = { make_task(10, TASK_SHUTDOWN, TASK_FAILED, NULL),
				make_task(20, TASK_RUNNING, TASK_PENDING, NULL) };

	tasks[0].status.container_status = &container;
	CHECK(judge_slot(tasks, 2, 0).current == &tasks[1]);
	CHECK(judge_slot(tasks, 2, 0).with_container == &tasks[0]);
	tasks[1].status.container_status = &container;
	CHECK(judge_slot(tasks, 2, 0).with_container == &tasks[1]);
}

TEST(the_node_parts_only_the_slots_of_a_global_service)
{
	struct task a = { .service_id = "s", .node_id = "1" };
	struct task b = { .service_id = "s", .node_id = "2" };

	CHECK(!condition_shares_slot(&a, &b));
	a.slot = b.slot = 1;
	CHECK(condition_shares_slot(&a, &b));
	b.service_id = "other";
	CHECK(!condition_shares_slot(&a, &b));
}
