/* Implements queue.h. Only an accepted new connection shows that a pool's service is back, because
 * a task that is stopping may still answer the requests that it received earlier. */
#include "applets/lb/routing/queue.h"

/* How often a waiter checks backend-limit again, because a change of that setting wakes no
 * waiter. */
enum { LIMIT_LOOK_MS = 250 };

void queue_wake(const struct lb_pool *p)
{
	if (p->queue.first)
		p->queue.first->wake(p->queue.first->context);
}

void queue_leave(struct lb_pool *p, struct lb_waiter *w)
{
	struct lb_queue *q = &p->queue;

	if (!w->is_queued)
		return;
	w->is_queued = false;
	*(w->previous ? &w->previous->next : &q->first) = w->next;
	*(w->next ? &w->next->previous : &q->last) = w->previous;
	if (w->counted_bytes) {
		q->held_count--;
		w->holding->count--;
		q->held_bytes -= w->counted_bytes;
		w->holding->bytes -= w->counted_bytes;
		w->counted_bytes = 0;
	}
	if (!q->first)
		q->returned_ms = 0;
	if (!w->previous)
		queue_wake(p);
}

/* A waiter that has already tried a backend goes to the front, because it arrived before all queued
 * waiters. */
static void join_queue(struct lb_queue *q, struct lb_waiter *w)
{
	if (w->is_queued)
		return;
	w->is_queued = true;
	w->next = w->has_tried ? q->first : nullptr;
	w->previous = w->has_tried ? nullptr : q->last;
	*(w->previous ? &w->previous->next : &q->first) = w;
	*(w->next ? &w->next->previous : &q->last) = w;
}

/* ---- absence ---- */

static bool has_listed_backend(const struct lb_pool *p)
{
	for (uint32_t i = 0; i < p->backend_count; i++)
		if (p->backends[i]->weight)
			return true;
	return false;
}

/* Notes that the pool has no reachable backend. This either begins a new outage or continues the
 * last one. Without traffic, no attempt shows that the last outage has ended, so the elapsed time
 * decides. */
static void note_absence(struct lb_queue *q, bool is_refusal, uint64_t now_ms)
{
	const bool was_quiet = q->is_listed && now_ms - q->absent_ms >= QUEUE_SETTLED_MS;
	const bool refuses_again = is_refusal && q->has_refused;

	if (!q->lost_ms || (was_quiet && !refuses_again))
		q->lost_ms = now_ms;
	q->absent_ms = now_ms;
	q->has_refused = is_refusal;
	q->returned_ms = 0;
}

static void follow_backends(struct lb_pool *p, uint64_t now_ms)
{
	struct lb_queue *q = &p->queue;
	const bool is_listed = has_listed_backend(p);

	if (!p->hold_ms)
		q->lost_ms = 0;
	else if (!is_listed)
		note_absence(q, false, now_ms);
	else if (!q->is_listed)
		q->absent_ms = now_ms;
	q->is_listed = is_listed;
}

void queue_review(struct lb_pool *p, uint64_t now_ms)
{
	follow_backends(p, now_ms);
	queue_wake(p);
}

void queue_note_return(struct lb_pool *p, struct lb_waiter *w, struct lb_backend *b,
		       uint64_t now_ms)
{
	struct lb_queue *q = &p->queue;

	w->is_probe = false;
	if (!q->lost_ms || b->gone)
		return;
	pool_succeeded(p, b);
	q->lost_ms = 0;
	q->returned_ms = q->first ? now_ms : 0;
	q->open_before = b->open - 1;
	queue_wake(p);
}

/* Returns how many requests a recovering backend may have; 0: any number. */
static uint32_t limit_of_recovery(struct lb_queue *q, uint64_t now_ms)
{
	const uint64_t doublings = (now_ms - q->returned_ms) / QUEUE_DOUBLING_MS;

	if (doublings > QUEUE_DOUBLINGS)
		q->returned_ms = 0;
	return q->returned_ms ? q->open_before + ((uint32_t)QUEUE_FIRST_BATCH << doublings) : 0;
}

/* ---- waiters ---- */

static bool should_be_held(const struct lb_pool *p, const struct lb_waiter *w, uint64_t now_ms)
{
	if (!p->queue.lost_ms || !w->may_be_held || w->holding->is_closed)
		return false;
	/* Limit each request's total wait to hold_ms, even if the service keeps coming and
	 * going. */
	if (w->held_ms && now_ms - w->held_ms >= p->hold_ms)
		return false;
	return now_ms - p->queue.lost_ms < p->hold_ms;
}

static bool has_room_to_hold(const struct lb_queue *q, const struct lb_holding *all, size_t bytes)
{
	return q->held_count + all->count < all->count_max &&
	       q->held_bytes + all->bytes + 2 * bytes <= all->bytes_max;
}

static enum queue_outcome hold_waiter(struct lb_pool *p, struct lb_waiter *w, uint64_t now_ms)
{
	const uint32_t bytes = w->bytes + QUEUE_WAITER_BYTES;
	struct lb_queue *q = &p->queue;

	if (w->counted_bytes)
		return QUEUE_WAITS;
	/* A request that returns from a failed attempt is held again without a check for room. */
	if (!w->held_ms) {
		if (!has_room_to_hold(q, w->holding, bytes))
			return QUEUE_OVERFLOW;
		w->held_ms = now_ms;
		w->admission = p->admission;
	}
	w->counted_bytes = bytes;
	q->held_count++;
	w->holding->count++;
	q->held_bytes += bytes;
	w->holding->bytes += bytes;
	return QUEUE_WAITS;
}

static enum queue_outcome give_up_waiter(const struct lb_pool *p, const struct lb_waiter *w)
{
	if (p->is_stopped && w->may_be_held)
		return QUEUE_ABSENT;
	if (!w->held_ms || !w->may_be_held)
		return QUEUE_EXHAUSTED;
	return has_listed_backend(p) ? QUEUE_UNREACHABLE : QUEUE_ABSENT;
}

/* What a waiter does next. */
enum queue_turn {
	TURN_PICK,
	TURN_HOLD,
	TURN_WAIT, /* wait in the queue, although the pool has backends */
	TURN_GIVE_UP,
	TURN_FOREIGN, /* the route that admitted the request is gone */
};

static enum queue_turn classify_turn(const struct lb_pool *p, const struct lb_waiter *w,
				     uint64_t now_ms)
{
	const struct lb_queue *q = &p->queue;

	/* The request's headers and access checks were not meant for the current backends. */
	if (w->held_ms && w->admission != p->admission)
		return TURN_FOREIGN;
	/* After a failed attempt, the request goes on to the other backends. */
	if (w->has_tried && !w->is_queued)
		return TURN_PICK;
	const bool is_first = !q->first || q->first == w;

	if (should_be_held(p, w, now_ms))
		return is_first && now_ms >= q->next_try_ms ? TURN_PICK : TURN_HOLD;
	/* Give up without another attempt. Otherwise thousands of waiting requests would all try a
	 * dead address when their time runs out. */
	if (w->held_ms && q->lost_ms)
		return TURN_GIVE_UP;
	if (is_first)
		return TURN_PICK;
	return w->waits_at_limit || w->is_queued || q->returned_ms ? TURN_WAIT : TURN_PICK;
}

static enum queue_outcome judge_failed_pick(struct lb_pool *p, struct lb_waiter *w,
					    const struct lb_request *r)
{
	struct lb_queue *q = &p->queue;

	if (r->is_full)
		return w->waits_at_limit || q->returned_ms ? QUEUE_WAITS : QUEUE_BUSY;
	if (p->hold_ms && w->may_be_held) {
		follow_backends(p, r->now_ms);
		note_absence(q, q->is_listed, r->now_ms);
	}
	return should_be_held(p, w, r->now_ms) ? hold_waiter(p, w, r->now_ms) :
						 give_up_waiter(p, w);
}

static struct lb_backend *pick_for_waiter(struct lb_pool *p, struct lb_waiter *w,
					  struct lb_request *r)
{
	struct lb_queue *q = &p->queue;

	/* Let the request use backends that have failed so far, if this is its first attempt or it
	 * has been held. */
	if (!w->has_tried || (w->is_queued && w->counted_bytes))
		r->since = p->failures;
	r->limit = q->returned_ms ? limit_of_recovery(q, r->now_ms) : 0;
	struct lb_backend *b = pool_pick(p, r);

	if (!b)
		return nullptr;
	w->has_tried = true;
	w->is_probe = q->lost_ms != 0;
	if (w->is_probe)
		q->next_try_ms = r->now_ms + QUEUE_RETRY_MS;
	return b;
}

struct lb_backend *queue_pick(struct lb_pool *p, struct lb_waiter *w, struct lb_request *r)
{
	struct lb_backend *b = nullptr;

	switch (classify_turn(p, w, r->now_ms)) {
	case TURN_PICK:
		b = pick_for_waiter(p, w, r);
		if (!b)
			w->outcome = judge_failed_pick(p, w, r);
		break;
	case TURN_HOLD:
		w->outcome = hold_waiter(p, w, r->now_ms);
		break;
	case TURN_WAIT:
		w->outcome = QUEUE_WAITS;
		break;
	case TURN_GIVE_UP:
		w->outcome = give_up_waiter(p, w);
		break;
	case TURN_FOREIGN:
		w->outcome = QUEUE_ABSENT;
		break;
	}
	if (!b && w->outcome == QUEUE_WAITS)
		join_queue(&p->queue, w);
	else
		queue_leave(p, w);
	return b;
}

uint64_t queue_next_look(const struct lb_pool *p, const struct lb_waiter *w, uint64_t now_ms)
{
	const struct lb_queue *q = &p->queue;

	if (q->first != w)
		return UINT64_MAX;
	if (q->lost_ms && q->next_try_ms > now_ms)
		return q->next_try_ms;
	return now_ms + (q->lost_ms || q->returned_ms ? QUEUE_RETRY_MS : LIMIT_LOOK_MS);
}
