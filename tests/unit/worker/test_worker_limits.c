/* A node reports a memory limit that its engine discards. */
#include <string.h>
#include "unit.h"
#include "worker_fake.h"

static struct fake limited;

static bool names_memory_limit(void)
{
	struct buf lines;
	bool has;

	fake_run(&limited, 30000);
	buf_init(&lines, PROBLEMS_TEXT_MAX);
	worker_problems(limited.worker, &lines);
	has = strstr(buf_str(&lines), "memory_limit") != NULL;
	buf_done(&lines);
	return has;
}

TEST(a_discarded_memory_limit_is_a_problem_while_its_task_runs)
{
	static const char *const infos[] = { "{'ServerVersion':'20.10','MemoryLimit':true}",
					     "{'ServerVersion':'20.10','MemoryLimit':false}" };
	struct resources resources = { .limits = &(struct resource_limits){ .memory_bytes =
										    1 << 26 } };

	for (int lacks = 0; lacks < 2; lacks++) {
		struct fake_status *t;

		fake_init(&limited);
		limited.rule = (struct fake_rule){ "GET /info", 200, infos[lacks] };
		fake_start(&limited);
		fake_task(&limited, "t1", TASK_RUNNING);
		fake_complete(&limited);
		CHECK(!names_memory_limit());
		t = fake_task(&limited, "t2", TASK_RUNNING);
		t->resources = &resources;
		fake_tell(&limited, t);
		CHECK_INT(names_memory_limit(), lacks);
		fake_forget(&limited, t);
		CHECK(!names_memory_limit());
		fake_done(&limited);
	}
}
