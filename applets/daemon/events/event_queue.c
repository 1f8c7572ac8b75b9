/* Events that occur while effects are being carried out (messages between manager and worker, a
 * pipelined request) wait in a queue, so a step never runs inside another. See events.h. */
#include "applets/daemon/events/events.h"
#include "base/mem.h"
#include "io/clock.h"
#include "io/log.h"

/* A waiting event, followed by its bytes. */
struct queued {
	struct queued *next;
	enum who who;
	struct event ev;
};

static void step_machine(struct event_queue *q, enum who who, struct event *ev)
{
	struct effects *fx = &q->machines[who].fx;

	ev->now_ms = clock_now_ms();
	ev->wall_ns = clock_wall_ns();
	effects_reset(fx);
	fx->log_level = log_level_now();
	q->stepping = 1;
	q->step(q->context, who, ev, fx);
	q->stepping = 0;
	q->stepped(q->context);
}

static void enqueue_event(struct event_queue *q, enum who who, const struct event *ev)
{
	struct queued *item = mem_resize(NULL, sizeof(*item) + event_bytes(ev));

	item->next = NULL;
	item->who = who;
	event_copy(&item->ev, ev, item + 1);
	*q->last = item;
	q->last = &item->next;
}

static void drain_queue(struct event_queue *q)
{
	while (q->first && !q->ended) {
		struct queued *item = q->first;

		q->first = item->next;
		if (!q->first)
			q->last = &q->first;
		step_machine(q, item->who, &item->ev);
		mem_free(item);
	}
}

void daemon_deliver(struct event_queue *q, enum who who, struct event *ev)
{
	if (q->ended)
		return;
	if (q->stepping) {
		enqueue_event(q, who, ev);
		return;
	}
	step_machine(q, who, ev);
	drain_queue(q);
}

static void on_machine_timer(struct loop_timer *t)
{
	struct state_machine *m = t->context;
	struct event ev = { .kind = EVENT_TIMER };

	daemon_deliver(m->queue, m->who, &ev);
}

void event_queue_set_timer(struct event_queue *q, enum who who, uint64_t deadline_ms)
{
	struct loop_timer *timer = &q->machines[who].timer;

	if (deadline_ms == 0)
		loop_timer_clear(q->loop, timer);
	else if (!timer->place || timer->deadline_ms != deadline_ms)
		loop_timer_set(q->loop, timer, deadline_ms);
}

void event_queue_begin(struct event_queue *q)
{
	for (int i = MANAGER; i <= WORKER; i++) {
		q->machines[i].queue = q;
		q->machines[i].who = (enum who)i;
		q->machines[i].timer.call = on_machine_timer;
		q->machines[i].timer.context = &q->machines[i];
		effects_init(&q->machines[i].fx);
	}
	q->last = &q->first;
	q->began = 1;
	q->stepping = 1;
}

void event_queue_release(struct event_queue *q)
{
	q->stepping = 0;
	drain_queue(q);
}

void event_queue_end(struct event_queue *q)
{
	q->ended = 1;
	loop_stop(q->loop);
}

void event_queue_sent(struct event_queue *q, uint64_t id)
{
	struct event ev = { .kind = EVENT_REQUEST_SENT, .request_sent = { id } };

	if (q->began)
		daemon_deliver(q, MANAGER, &ev);
}

void event_queue_gone(struct event_queue *q, uint64_t id)
{
	struct event ev = { .kind = EVENT_REQUEST_GONE, .request_gone = { id } };

	if (q->began)
		daemon_deliver(q, MANAGER, &ev);
}
