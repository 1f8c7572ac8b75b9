/* queue.h - requests and connections that wait for a backend of their pool. Pure.
 *
 * They wait for two reasons: the backends are at their limit, or the pool has lost its last backend
 * and expects another one. In the second case they are *held*. A pool goes through these states:
 *
 *   serving -----> absent -----> recovering -----> serving
 *            (1)            (2)               (3)
 *
 * 1. The last backend leaves the netmap, or a request reaches none. For the route's `hold`,
 *    requests now wait. While backends are listed, one request tries them every QUEUE_RETRY_MS: a
 *    task is listed before its program listens. After that time, each request tries by itself.
 * 2. A backend accepts such a try. It then gets QUEUE_FIRST_BATCH requests at once, and twice as
 *    many after each QUEUE_DOUBLING_MS, so that a program that has just started is not flooded.
 * 3. The queue is empty.
 *
 * Only the first waiter watches the pool. When it leaves, it wakes the next one.
 *
 * A pool may hold only as much as remains free for all pools (Choudhury and Hahne 1998, "Dynamic
 * queue length thresholds"). So one pool takes at most half of the room, and the next finds some.
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LB_ROUTING_QUEUE_H
#define SB_APPLETS_LB_ROUTING_QUEUE_H
#include "applets/lb/routing/pool.h"

enum {
	QUEUE_RETRY_MS = 50,
	QUEUE_FIRST_BATCH = 4, /* stays below the listen backlog of Python's servers, which is 5 */
	QUEUE_DOUBLING_MS = 400,
	/* after this many doublings, a backend may receive all held requests */
	QUEUE_DOUBLINGS = 12,
	/* a backend that is listed this long without an attempt is assumed to work */
	QUEUE_SETTLED_MS = 10000,
	/* held requests in all pools; fewer if lb's connection limit is low */
	QUEUE_HELD_MAX = 32768,
	/* held bytes in all pools; less on a host with little memory */
	QUEUE_BYTES_MAX = 128 << 20,
	QUEUE_WAITER_BYTES = 1024, /* what a waiter's connection or stream takes */
};

/* The room for held requests that all pools share. */
struct lb_holding {
	uint32_t count, count_max;
	size_t bytes, bytes_max;
	bool is_closed; /* the process is about to end, so all waiters need their answers */
};

/* Why queue_pick has no backend. */
enum queue_outcome {
	QUEUE_WAITS,
	QUEUE_EXHAUSTED, /* the request has tried all backends, and was not held */
	QUEUE_BUSY, /* the backends are at their limit */
	QUEUE_ABSENT, /* the service is stopped, or has not returned in time */
	QUEUE_UNREACHABLE, /* its backends have accepted no connection in time */
	QUEUE_OVERFLOW, /* there is no room to hold the request */
};

/* A request or connection that may have to wait for a backend. Zero it, and set the members before
 * is_queued. */
struct lb_waiter {
	struct lb_holding *holding;
	void (*wake)(void *context); /* asks for a call of queue_pick, later */
	void *context;
	uint32_t bytes; /* the memory that the request may use while it waits */
	bool waits_at_limit; /* wait if the backends have reached backend-limit */
	/* may wait for a backend to return; false once a backend has failed on this request */
	bool may_be_held;

	bool is_queued; /* this and the next three fields are read-only for callers */
	/* this attempt tests whether the pool's backends are back: see queue_note_return */
	bool is_probe;
	enum queue_outcome outcome; /* why the last queue_pick returned no backend */
	uint64_t held_ms; /* when the request was first held, or 0 */

	struct lb_waiter *next, *previous; /* private from here on */
	uint32_t counted_bytes; /* its part of holding->bytes */
	uint32_t admission; /* the pool's `admission` when the request was first held */
	bool has_tried;
};

/* Returns a backend as pool_pick does, and takes w out of the queue. Or returns NULL and sets
 * w->outcome; with QUEUE_WAITS, call it again after `wake` and at queue_next_look. */
struct lb_backend *queue_pick(struct lb_pool *p, struct lb_waiter *w, struct lb_request *r);
/* Returns the time at which a queued waiter must call queue_pick without a `wake`; UINT64_MAX if
 * there is none. */
uint64_t queue_next_look(const struct lb_pool *p, const struct lb_waiter *w, uint64_t now_ms);
/* Takes w out of the queue, if it is there. */
void queue_leave(struct lb_pool *p, struct lb_waiter *w);
/* Wakes the first waiter. Call it when a backend has finished a request. */
void queue_wake(const struct lb_pool *p);
/* Notes that backend b has accepted the connection of a waiter with is_probe, which shows that the
 * pool's service is back. */
void queue_note_return(struct lb_pool *p, struct lb_waiter *w, struct lb_backend *b,
		       uint64_t now_ms);
/* Records the time if the pool's backends or settings have changed. Safe to call without a
 * change. */
void queue_review(struct lb_pool *p, uint64_t now_ms);
#endif
