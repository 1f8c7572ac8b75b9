/* The order in which manager and worker get their events. */
#include "applets/daemon/events/events.h"
#include "unit.h"

struct traced_queue {
	struct event_queue queue;
	char trace[32];
	size_t length;
};

/* Handles a test event: event 1 causes event 3, and event 9 ends the daemon. */
static void trace_queue_step(void *context, enum who who, struct event *ev, struct effects *fx)
{
	struct traced_queue *t = context;

	(void)who;
	(void)fx;
	if (ev->request_sent.id == 1)
		event_queue_sent(&t->queue, 3);
	if (ev->request_sent.id == 9)
		event_queue_end(&t->queue);
	t->trace[t->length++] = (char)('0' + ev->request_sent.id);
}

static void trace_queue_stepped(void *context)
{
	struct traced_queue *t = context;

	t->trace[t->length++] = '.';
}

static void check_queue_order(const char *waiting, const char *expected)
{
	static struct loop loop;
	struct traced_queue t = { .queue = { .loop = &loop,
					     .step = trace_queue_step,
					     .stepped = trace_queue_stepped,
					     .context = &t } };

	event_queue_begin(&t.queue);
	for (; *waiting; waiting++)
		event_queue_sent(&t.queue, (uint64_t)(*waiting - '0'));
	CHECK(t.length == 0);
	event_queue_release(&t.queue);
	event_queue_sent(&t.queue, 5);
	CHECK_STR(t.trace, expected);
	effects_done(&t.queue.machines[MANAGER].fx);
	effects_done(&t.queue.machines[WORKER].fx);
}

TEST(an_event_that_a_step_causes_comes_after_those_that_wait)
{
	check_queue_order("12", "1.2.3.5.");
}

TEST(a_daemon_that_has_ended_delivers_no_event)
{
	check_queue_order("29", "2.9.");
}
