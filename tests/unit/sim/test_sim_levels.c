/* Transactions in a swarm below this binary's level. In the simulator's mixed tables,
 * DNSConfig.Options has this binary's level. */
#include "tests/sim/scenario.h"
#include "unit.h"

static const char *dns_options[] = { "ndots:2" };
static struct dns_config dns = { .options = { dns_options, 1 } };
static struct container_spec container = { .dns_config = &dns };
static struct scenario *mixed;
static struct state state;

static void end_levels_test(void)
{
	state_done(&state);
	scenario_free(mixed);
}

/* Returns a task with a setting of this binary's level. */
static struct task begin_levels_test(void)
{
	mixed = scenario_new(0);
	scenario_do(mixed, arena_printf(&mixed->arena, "all hosts have level %d", LEVEL_OLDEST));
	state_init(&state);
	unit_after_test(end_levels_test);
	return (struct task){ .meta.id = "task",
			      .service_id = "service",
			      .spec.container_spec = &container };
}

static void ignore_applied_change(void *, const struct change *)
{
}

/* Applies a transaction with one object. With is_limited, it is written as a leader of this version
 * writes it. */
static int commit_one_object(enum object_kind kind, const void *object, bool is_limited)
{
	struct slice entry = {};
	struct txn t;

	txn_init(&t, 1);
	if (is_limited)
		txn_limit(&t, &state);
	txn_put(&t, kind, object);
	int err = txn_finish(&t, &entry);

	if (err == 0)
		err = state_apply(&state, state.applied + 1, entry, ignore_applied_change, nullptr,
				  nullptr);
	txn_done(&t);
	return err;
}

TEST(a_change_above_the_swarms_level_is_refused_until_that_rises)
{
	const struct task task = begin_levels_test();
	const struct cluster risen = { .meta.id = "c", .level = LEVEL_OWN };

	CHECK_INT(commit_one_object(OBJECT_TASK, &task, true), ERR_UNSUPPORTED);
	CHECK_INT(commit_one_object(OBJECT_CLUSTER, &risen, true), 0);
	CHECK_INT(commit_one_object(OBJECT_TASK, &task, true), 0);
}

TEST(an_object_that_was_stored_above_the_level_can_still_be_changed)
{
	struct task task = begin_levels_test();

	CHECK_INT(commit_one_object(OBJECT_TASK, &task, false), 0);
	task.meta.version = state.applied;
	task.desired_state = TASK_SHUTDOWN;
	CHECK_INT(commit_one_object(OBJECT_TASK, &task, true), 0);
}
