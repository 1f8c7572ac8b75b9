/* Work that the previous daemon had begun, and could not report. */
#include <signal.h>
#include <string.h>
#include "unit.h"
#include "worker_fake.h"

static struct fake f;

/* Returns a running task, whose daemon has been killed. */
static struct fake_status *outlive_daemon(void)
{
	fake_init(&f);
	struct fake_status *t = fake_task(&f, "t1", TASK_RUNNING);

	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	worker_free(f.worker);
	f.worker = NULL;
	f.call_count = 0;
	f.events_call = f.timer_ms = 0;
	return t;
}

static void show_signal(int number, uint64_t age_ms)
{
	struct fake_container *c = fake_container(&f, "t1");

	c->signal = number;
	c->event_age_ms = age_ms;
	fake_event(&f, "kill", c);
	fake_run(&f, 10);
}

TEST(a_container_that_ran_unreported_and_vanished_fails_its_task)
{
	struct fake_status *t = outlive_daemon();

	t->state = TASK_PREPARING;
	fake_start(&f);
	fake_run(&f, 500);
	fake_container(&f, "t1")->state = NULL;
	f.rule = (struct fake_rule){ "GET /containers/", 0, "" };
	fake_complete(&f);
	fake_run(&f, 5000);
	CHECK(strstr(t->err, "No such container"));
	CHECK(!fake_container(&f, "t1"));
	fake_done(&f);
}

TEST(a_signal_from_before_the_daemons_start_is_no_stop)
{
	const struct fake_status *t = outlive_daemon();

	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	show_signal(SIGTERM, 600);
	CHECK_STR(t->message, "started");
	show_signal(SIGTERM, 400);
	CHECK_STR(t->message, SESSION_STOPPING);
	fake_done(&f);
}

TEST(a_kill_just_after_the_daemons_start_is_a_stop)
{
	const struct fake_status *t = outlive_daemon();

	fake_start(&f);
	fake_complete(&f);
	fake_run(&f, 500);
	show_signal(SIGKILL, 0);
	CHECK_STR(t->message, SESSION_STOPPING);
	fake_done(&f);
}
