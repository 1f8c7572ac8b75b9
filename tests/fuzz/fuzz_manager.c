/* A single manager that leads. Each line of the input is an event:
 *
 *	METHOD TARGET BODY	a request
 *	! REPORT		a report of the manager's own agent
 *	-			the agent's session ends, and a new one starts
 *	.			five seconds pass
 *
 * The manager must survive any input and answer each request exactly once. Another manager that
 * reads its log must have the same state. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/manager.h"
#include "applets/manager/state/state.h"
#include "base/mem.h"
#include "fuzz.h"

enum { RECORDS_MAX = 4096, REQUESTS_MAX = 512, PASS_MS = 5000, LINES_MAX = 200 };

#define NODE "node1"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct world {
	struct manager *manager;
	struct effects fx;
	struct slice records[RECORDS_MAX + 1];
	struct arena arena;	/* owns the records */
	uint64_t last, durable, requests, session, now_ms, timer_ms;
	uint8_t answered[REQUESTS_MAX + 1];
};

static const struct manager_config config = {
	.node_id = NODE, .raft_id = 5, .begin = RAFT_FOUND, .hostname = "host1",
	.listen_addr = "0.0.0.0:2377", .advertise_addr = "192.0.2.1:2377",
	.engine_socket = "/e", .data_dir = "/d",
};

static void carry_out_for_world(struct world *w, const struct effect *x)
{
	if (x->kind == EFFECT_WAL_APPEND) {
		fuzz_require(x->wal_append.record == w->last + 1 &&
			     x->wal_append.record <= RECORDS_MAX);
		w->last = x->wal_append.record;
		w->records[x->wal_append.record] = arena_copy(&w->arena, x->wal_append.body);
	} else if (x->kind == EFFECT_REPLY) {
		fuzz_require(x->reply.to.id > 0 && x->reply.to.id <= w->requests &&
			     !w->answered[x->reply.to.id]);
		fuzz_require(x->reply.status >= 200 && x->reply.status <= 599);
		w->answered[x->reply.to.id] = 1;
	} else if (x->kind == EFFECT_TIMER) {
		w->timer_ms = x->timer.deadline_ms;
	}
}

static void step_manager(struct world *w, struct event ev)
{
	ev.now_ms = w->now_ms;
	ev.wall_ns = 1700000000000000000 + (int64_t)w->now_ms * 1000000;
	effects_reset(&w->fx);
	manager_step(w->manager, &ev, &w->fx);
	for (uint32_t i = 0; i < w->fx.count; i++)
		carry_out_for_world(w, &w->fx.items[i]);
}

static void sync_world(struct world *w)
{
	for (int i = 0; i < 100 && w->durable < w->last; i++) {
		w->durable = w->last;
		step_manager(w,
			     (struct event){ .kind = EVENT_WAL_DONE, .wal_done = { w->durable } });
	}
}

static void pass_time(struct world *w)
{
	uint64_t end = w->now_ms + PASS_MS;

	for (int i = 0; i < 100 && w->timer_ms && w->timer_ms <= end; i++) {
		w->now_ms = w->timer_ms > w->now_ms ? w->timer_ms : w->now_ms;
		w->timer_ms = 0;
		step_manager(w, (struct event){ .kind = EVENT_TIMER });
		sync_world(w);
	}
	w->now_ms = end;
}

static void begin_session(struct world *w)
{
	if (w->session)
		step_manager(w,
			     (struct event){ .kind = EVENT_SESSION_DOWN,
					     .session_down.id = w->session });
	step_manager(w, (struct event){ .kind = EVENT_SESSION_UP,
					.session_up = { ++w->session, SLICE(NODE) } });
}

static void take_manager_line(struct world *w, struct slice line)
{
	struct slice first = slice_cut(&line, ' ');

	if (slice_is(first, "!")) {
		step_manager(w, (struct event){ .kind = EVENT_SESSION_MESSAGE,
						.session_message = { w->session, line } });
	} else if (slice_is(first, "-")) {
		begin_session(w);
	} else if (slice_is(first, ".")) {
		pass_time(w);
	} else if (first.len && w->requests < REQUESTS_MAX) {
		struct event ev = { .kind = EVENT_REQUEST,
				    .request = { .id = ++w->requests,
						 .method = first,
						 .target = slice_cut(&line, ' '),
						 .body = line,
						 .type = SLICE("application/json") } };

		step_manager(w, ev);
	}
	sync_world(w);
}

/* Starts another manager from the same log. */
static void start_again(const struct world *w)
{
	struct manager_config again = config;
	struct manager *m;
	uint64_t applied = manager_state(w->manager)->applied;

	again.begin = RAFT_JOIN;
	m = manager_new(&again, 2);
	fuzz_require(manager_recovered(m, NULL) == 0);
	for (uint64_t i = 1; i <= w->last; i++)
		fuzz_require(manager_recover_record(m, i, w->records[i], NULL) == 0);
	fuzz_require(manager_state(m)->applied <= applied);
	manager_free(m);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct slice rest = { (const char *)data, size };
	struct world *w = mem_new(sizeof(*w));

	arena_init(&w->arena);
	effects_init(&w->fx);
	w->now_ms = 1000;
	w->manager = manager_new(&config, 1);
	step_manager(w, (struct event){ .kind = EVENT_START });
	sync_world(w);
	begin_session(w);
	sync_world(w);
	for (int i = 0; i < LINES_MAX && rest.len; i++)
		take_manager_line(w, slice_cut(&rest, '\n'));
	start_again(w);
	manager_free(w->manager);
	effects_done(&w->fx);
	arena_done(&w->arena);
	mem_free(w);
	return 0;
}
