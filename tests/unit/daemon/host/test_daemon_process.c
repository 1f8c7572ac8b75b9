/* How the daemon restarts. */
#include "applets/daemon/events/events.h"
#include "unit.h"

/* Several peers can tell an outdated manager at the same time that it has to restart. */
TEST(two_reasons_cause_one_restart)
{
	static struct loop loop;
	struct api_server server = { .loop = &loop };
	struct event_queue queue = { .loop = &loop };
	struct daemon_process p = { .loop = &loop, .server = &server, .queue = &queue };
	struct errmsg msg;

	CHECK_INT(loop_init(&loop, &msg), 0);
	daemon_restart(&p);
	daemon_restart(&p);
	CHECK_INT(loop_run(&loop, &msg), 0);
	CHECK(queue.ended && p.restart);
	loop_done(&loop);
}
