/* A worker under the leader of a swarm below LEVEL_OLDEST. */
#include <string.h>
#include "unit.h"
#include "worker_fake.h"

#define NODE_OF_LEVEL_4 "{\"Node\":{\"WantsHoldings\":true}}"
#define NODE_OF_LEVEL_5 "{\"Node\":{\"WantsMounts\":true}}"
#define NO_TASKS	"{\"Assign\":{\"Complete\":true,\"ResultsIn\":1}}"
#define ASSIGN_OF_0_1	"{\"Assign\":{\"Complete\":true,\"Netmap\":{\"ports\":[]}}}"
#define TRANSFERS(level) \
	"\"HasTransfers\":true,\"Transfers\":[{\"Action\":\"keep\",\"TaskID\":\"keep\"," \
	"\"Level\":" #level "}]"

static struct fake f;

/* Starts a worker with one running task, ends its session, and begins the next session. */
static void begin_second_session(void)
{
	fake_init(&f);
	fake_start(&f);
	(void)fake_task(&f, "t1", TASK_RUNNING);
	fake_complete(&f);
	fake_run(&f, 1000);
	CHECK_INT(fake_count(&f, "running"), 1);
	fake_session_down(&f);
	fake_session_up(&f);
}

TEST(orders_of_an_older_swarm_change_nothing_and_the_step_is_logged_once)
{
	begin_second_session();
	for (int i = 0; i < 2; i++) {
		fake_text(&f, NODE_OF_LEVEL_4);
		fake_text(&f, NO_TASKS);
		fake_text(&f, ASSIGN_OF_0_1);
		fake_run(&f, 10000);
		CHECK(worker_has_older_swarm(f.worker));
		CHECK(strstr(f.node_message, "install that version on all managers") != NULL);
		fake_session_down(&f);
		fake_session_up(&f);
	}
	CHECK_INT(f.errors, 1);
	CHECK_INT(f.resyncs, 0);
	CHECK_INT(fake_count(&f, "running"), 1);
	fake_complete(&f);
	fake_run(&f, 1000);
	CHECK_STR(f.node_message, "");
	fake_done(&f);
}

TEST(a_transfer_shows_a_swarm_of_level_6)
{
	begin_second_session();
	fake_text(&f, NODE_OF_LEVEL_5);
	fake_text(&f, "{\"Assign\":{\"Complete\":true," TRANSFERS(6) "}}");
	fake_run(&f, 10000);
	CHECK_INT(f.errors, 1);
	CHECK_INT(fake_count(&f, "running"), 1);
	fake_done(&f);
}

/* 0.8 sends this order for a volume whose copy has no node. */
TEST(an_order_to_keep_a_copy_says_nothing_about_the_level)
{
	begin_second_session();
	fake_text(&f, NODE_OF_LEVEL_5);
	fake_text(&f, "{\"Assign\":{\"Complete\":true,\"HasTransfers\":true,\"Transfers\":["
		      "{\"Action\":\"none\",\"TaskID\":\"t1\",\"Level\":6}]}}");
	fake_run(&f, 10000);
	CHECK(!worker_has_older_swarm(f.worker));
	CHECK_INT(f.errors, 0);
	fake_done(&f);
}

/* The leader's first orders are for the feature level that it has stored for the node, which is
 * outdated after the node's upgrade. */
TEST(a_leader_that_learns_of_the_nodes_upgrade_is_asked_again_without_a_warning)
{
	begin_second_session();
	fake_text(&f, NODE_OF_LEVEL_4);
	fake_text(&f, "{\"Assign\":{\"Complete\":true," TRANSFERS(4) "}}");
	fake_text(&f, NODE_OF_LEVEL_5);
	CHECK_INT(f.resyncs, 0);
	fake_text(&f, "{\"Assign\":{\"AppliesTo\":1," TRANSFERS(7) "}}");
	CHECK_INT(f.resyncs, 1);
	CHECK(!worker_has_older_swarm(f.worker));
	fake_run(&f, 10000);
	CHECK_INT(f.errors, 0);
	fake_done(&f);
}
