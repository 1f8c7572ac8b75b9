/* The pauses between a command's polls. */
#include "applets/lib/cli/waiting.h"
#include "cli_fake.h"
#include "unit.h"

static int look_in_vain(void *, struct arena *, struct errmsg *)
{
	return 0;
}

static unsigned count_pauses_in_a_second(uint32_t task_count)
{
	struct cli_fake run;

	cli_fake_init(&run, (const struct fake_answer[]){ {} });
	const struct waiting_loop loop = { &run.cli, look_in_vain, .is_eager = 1, .limit_ms = 1000,
					   .task_count = task_count };

	(void)waiting_run(&loop, &(struct errmsg){ "" }); /* it reaches the limit */
	const unsigned count = run.waits;

	cli_fake_done(&run);
	return count;
}

TEST(an_eager_command_looks_less_often_at_many_tasks)
{
	CHECK_INT(count_pauses_in_a_second(5), count_pauses_in_a_second(0));
	CHECK(count_pauses_in_a_second(5) > 50);
	CHECK_INT(count_pauses_in_a_second(100), 10);
	CHECK_INT(count_pauses_in_a_second(5000), 1000 / WAITING_PAUSE_MAX_MS);
}
