/* Which replicas `up` must start. */
#include "applets/stack/compose/project/project_state.h"
#include "unit.h"

static struct task replica_with(int desired, struct task_run *run)
{
	return (struct task){ .service_id = "s",
			      .slot = 1,
			      .desired_state = desired,
			      .status = { .state = desired, .run = run } };
}

TEST(up_starts_a_container_that_was_killed_or_has_ended)
{
	struct task_run run = { 0 };
	struct task t = replica_with(TASK_RUNNING, &run);

	for (; run.activity <= ACTIVITY_PAUSED; run.activity++)
		CHECK_INT(project_awaits_start(&t, &(struct list){ &t, 1 }),
			  run.activity == ACTIVITY_STOPPED || run.activity == ACTIVITY_ENDED);
}

TEST(up_starts_a_stopped_replica_whose_container_is_gone)
{
	struct task_run run = { .activity = ACTIVITY_STOPPED, .stays_stopped = 1 };
	struct task all[] = { replica_with(TASK_SHUTDOWN, &run), replica_with(TASK_RUNNING, NULL) };
	const struct list tasks = { all, 2 };

	all[0].meta.id = "old";
	all[1].meta = (struct meta){ .id = "new", .created_at = 1 };
	CHECK(!project_awaits_start(all, &tasks));
	all[1].slot = 2;
	CHECK(project_awaits_start(all, &tasks));
}
