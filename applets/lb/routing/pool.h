/* pool.h - the backends of a port or route, their health, and the choice among them. Pure.
 *
 * The choice narrows down in this order: healthy backends, backends below their limit, the backend
 * of the client's cookie, backends that are no backups, the nearest zone. The route's `balance`
 * decides among the rest. If no backend is healthy, all are tried: trying costs less than refusing.
 *
 * After a failure a backend is ejected for LB_EJECT_MS, and after each further failure twice as
 * long, up to LB_EJECT_MAX_MS; then one request tests it.
 *
 * lb ejects a backend that refuses connections, answers nothing for a `response-timeout`, or gives
 * five answers in a row that are missing, malformed, or 502 to 504. Bad answers eject at most half
 * of the backends.
 *
 * Two equal results of `check` in a row change a backend's state.
 */
#ifndef SB_APPLETS_LB_ROUTING_POOL_H
#define SB_APPLETS_LB_ROUTING_POOL_H
#include "applets/lib/routes/route.h"

enum {
	LB_EJECT_MS = 1000,
	LB_EJECT_MAX_MS = 30000,
	LB_DOUBLINGS = 5,	/* doublings of LB_EJECT_MS until the maximum is exceeded */
	LB_TRIAL_MS = 2000,	/* time limit for a test: that of a connect */
	LB_TASK_MAX = 64,	/* length of a task id (ID_LEN) with its NUL, rounded up */
	LB_PASSES_MAX = 2,	/* how often a connection is forwarded from lb to lb */
	LB_CHECKS = 2,		/* equal results of checks in a row that change a backend's state */
	LB_BAD_ANSWERS = 5,	/* responses in a row, broken or 502 to 504, that are a failure */
};

struct lb_member;

/* A backend exists while its pool lists it, or while it has a connection. */
struct lb_backend {
	char task[LB_TASK_MAX];		/* read, as all fields */
	struct ip address;		/* these six as in struct lb_target */
	uint32_t zone;
	uint16_t port, weight;
	uint8_t backup, elsewhere;
	uint16_t failures;		/* in a row, at most LB_DOUBLINGS */
	uint8_t trial;			/* one connection is testing whether it works again */
	uint8_t gone;			/* its pool does not list it */
	uint8_t down;			/* it fails its checks */
	uint8_t other_checks;		/* checks in a row that contradict `down` */
	uint8_t bad_answers;		/* in a row */
	uint32_t open;			/* requests or connections, including those being opened */
	uint32_t holds;			/* the caller's other references: see pool_let_go */
	uint64_t id;			/* its cookie: the same at every lb, and never 0 */
	uint64_t ejected_until_ms;
	uint64_t failed_at;		/* value of the pool's `failures` at its last failure */
	uint64_t answered_ms;		/* time of its last response */
	uint64_t up_ms;			/* when its slow start began; 0: with the next choice */
	uint64_t due;			/* its next turn, on the pool's clock */
	uint64_t requests, errors;	/* totals */
	struct lb_member *member;	/* the route that lists it (router.h), or NULL */
	struct lb_upstream *idle;	/* for the caller: unused connections */
	struct lb_upstream *shared;	/* for the caller: connections with HTTP/2 */
	uint64_t check_ms;		/* for the caller: time of the next check */
};

/* The state of queue.h, to which it is private. */
struct lb_queue {
	struct lb_waiter *first, *last;
	uint64_t lost_ms;		/* when the absence began; 0: the pool is not absent */
	uint64_t absent_ms;		/* the last time at which it was known to be absent */
	uint64_t next_try_ms;
	uint64_t returned_ms;		/* when the recovery began; 0: it is not recovering */
	size_t held_bytes;
	uint32_t held_count;
	uint32_t open_before;		/* older requests that the returning backend had */
	bool is_listed;			/* the pool had a backend at the last look */
	bool has_refused;		/* a request has reached none of these backends */
};

struct lb_pool {
	const struct lb_route *route;	/* may change between two events: keep no copy */
	struct lb_member *members;	/* router.h */
	const struct lb_member *guard;	/* a member with protection, or NULL */
	const struct lb_member *rival;	/* a member with another protection, or NULL */
	int has_guests;			/* a member has a higher guest_rank than `route` */
	struct lb_backend **backends;	/* read, as the next three */
	uint32_t backend_count;
	uint32_t elsewhere;		/* how many of them are on other nodes */
	uint64_t failures;		/* number of failures of all its backends so far */
	uint32_t holds;			/* references: see pool_release */
	uint32_t hold_ms;		/* the route's `hold`; 0 if no member expects a backend */
	uint32_t admission;		/* hash of the route's stack and of the protection */
	bool is_stopped;		/* an operator has stopped or removed all members */
	struct lb_queue queue;
	uint64_t quiet_until_ms;	/* for the caller: no log line about TLS before that time */
	uint32_t turn;			/* private, as are the following */
	uint64_t clock;
	int has_weights;
};

/* A request or connection that needs a backend. */
struct lb_request {
	uint64_t now_ms;
	uint64_t since;		/* the pool's `failures` when the request arrived: backends that
				 * failed later are not tried again, so each is tried at most
				 * once */
	uint32_t passes;	/* how many lbs have already forwarded it */
	struct ip client;
	uint32_t zone;		/* this node's zone: the nearest for clients without a zone */
	uint64_t cookie;	/* id of the backend that the client asks for, or 0 */
	uint64_t random;
	uint32_t limit;		/* of each backend's requests, beside backend-limit; 0: none */
	int others;		/* result: 1 if another backend can be tried when this one fails */
	int is_full;		/* result: the backends are at their limit, so waiting helps */
};

/* Returns an empty pool with one reference and route_default. */
struct lb_pool *pool_new(void);
/* Drops a reference, and frees the pool with the last one. NULL is allowed. */
void pool_release(struct lb_pool *p);
/* Replaces the backends. Those that remain (same task, address, port) keep their state. */
void pool_set(struct lb_pool *p, const struct lb_target *targets, uint32_t count);

/* Returns the backend for a request and counts it as open; NULL if none is left. */
struct lb_backend *pool_pick(struct lb_pool *p, struct lb_request *r);
/* Notes that b works. */
void pool_succeeded(struct lb_pool *p, struct lb_backend *b);
/* Notes the status of b's response; 0: the response is missing or broken, which may be the
 * request's fault. */
void pool_answered(struct lb_pool *p, struct lb_backend *b, int status, uint64_t now_ms);
/* Notes that b is unreachable or silent, and ejects it. The request stays open. */
void pool_failed(struct lb_pool *p, struct lb_backend *b, uint64_t now_ms);
/* Notes that a request to b has ended; may free b. */
void pool_close(struct lb_backend *b);
/* Drops one of b's `holds`; may free b. */
void pool_let_go(struct lb_backend *b);
/* Notes the result of a check. Returns 1 if b->down has changed. */
int pool_checked(struct lb_backend *b, int is_good);
/* Returns the method that the pool uses: without a setting, round robin if the weights differ. */
enum lb_balance pool_balance(const struct lb_pool *p);
/* Returns a number whose bits all depend on every bit of n (the end of splitmix64). */
uint64_t pool_mix(uint64_t n);
#endif
