/* Implements place.h. */
#include "place.h"
#include <string.h>
#include "applets/daemon/store/identity.h"
#include "applets/daemon/store/node_file.h"
#include "applets/daemon/managing/recover.h"
#include "crypt/token.h"
#include "applets/daemon/store/snapshot.h"
#include "golden.h"
#include "unit.h"

static int ignore_node_saved(void *context, struct errmsg *msg)
{
	(void)context;
	(void)msg;
	return 0;
}

static void ignore_log_line(void *context, enum log_level level, const char *text)
{
	(void)context;
	(void)level;
	(void)text;
}

static void write_node_snapshot(struct place *n, const struct effect_snapshot_save *x,
				struct event *ev)
{
	static struct snapshot_writer w;

	CHECK_INT(snapshot_begin(&w, &n->dir.raft, &n->dir.key, x->index, NULL), 0);
	(void)manager_snapshot(n->manager, &w.file.sink);
	*ev = (struct event){ .kind = EVENT_SNAPSHOT_SAVED,
			      .snapshot_saved = { x->index, w.file.length } };
	CHECK_INT(snapshot_finish(&w, NULL), 0);
}

/* Handles one event and everything that follows from it. */
static void step_place(struct place *n, struct event *ev)
{
	struct event next = { .kind = EVENT_START };

	ev->now_ms = n->now_ms += 10;
	ev->wall_ns = 1800000000000000000 + (int64_t)n->now_ms * 1000000;
	effects_reset(&n->fx);
	manager_step(n->manager, ev, &n->fx);
	for (uint32_t i = 0; i < n->fx.count; i++) {
		const struct effect *x = &n->fx.items[i];

		if (x->kind == EFFECT_WAL_APPEND)
			CHECK_INT(wal_append(&n->wal, x->wal_append.record, x->wal_append.body), 0);
		if (x->kind == EFFECT_SNAPSHOT_SAVE)
			write_node_snapshot(n, &x->snapshot_save, &next);
		n->flush |= x->kind == EFFECT_FLUSH;
		n->replied |= x->kind == EFFECT_REPLY && x->reply.status == 200;
		if (x->kind == EFFECT_REPLY)
			n->answer = arena_copy(&n->arena, x->reply.body);
	}
	if (next.kind == EVENT_SNAPSHOT_SAVED) {
		next.now_ms = ev->now_ms;
		effects_reset(&n->fx);
		manager_step(n->manager, &next, &n->fx);
	}
}

static void place_run(struct place *n, struct event *first)
{
	step_place(n, first);
	for (int i = 0; i < 30; i++) {
		struct event ev = { .kind = EVENT_TIMER };

		if (n->wal.last > n->wal.durable) {
			CHECK_INT(wal_sync(&n->wal, NULL), 0);
			ev = (struct event){ .kind = EVENT_WAL_DONE,
					     .wal_done = { n->wal.durable } };
		} else if (n->flush) {
			n->flush = 0;
			ev.kind = EVENT_FLUSH;
		}
		step_place(n, &ev);
	}
}

struct slice place_ask(struct place *n, const char *method, const char *target, struct slice body)
{
	struct event ev = { .kind = EVENT_REQUEST,
			    .request = { .id = n->now_ms,
					 .method = slice_of(method),
					 .target = slice_of(target),
					 .type = SLICE("application/json"),
					 .body = body } };

	n->replied = 0;
	n->answer = SLICE("");
	place_run(n, &ev);
	(void)unit_check(n->replied, arena_printf(&n->arena, "%s %s: %.*s", method, target,
						  SLICE_ARGS(n->answer)), __FILE__, __LINE__);
	return n->answer;
}

void place_put(struct place *n, const char *target)
{
	(void)place_ask(n, "PUT", target, SLICE("value"));
}

void place_copy(struct place *n, const char *golden)
{
	memset(n, 0, sizeof(*n));
	scratch_make(n->path);
	scratch_make(n->out);
	golden_copy(golden, n->path);
}

/* Creates the manager from n->config and the open folder. */
static void recover_place(struct place *n, int create)
{
	struct recovery r = { .folder = &n->dir.raft, .key = &n->dir.key, .config = &n->config,
			      .create = create, .wal = &n->wal, .save = ignore_node_saved,
			      .log = ignore_log_line };

	CHECK_INT(recover_manager(&r, NULL), 0);
	n->manager = r.manager;
	effects_init(&n->fx);
}

void place_open(struct place *n, int begin, const char *unlock)
{
	struct seal_key key;
	int founder;

	arena_init(&n->arena);
	CHECK_INT(datadir_open(&n->dir, n->path, NULL), 0);
	CHECK_INT(n->dir.locked, unlock != NULL);
	if (unlock) {
		CHECK_INT(unlock_parse(slice_of(unlock), &key), 0);
		CHECK_INT(datadir_unlock(&n->dir, &key, NULL), 0);
	}
	CHECK_INT(node_file_load(&n->arena, n->path, &n->config, &founder, NULL), 0);
	if (!n->config.raft_id)
		n->config.raft_id = 78;		/* restored: the daemon draws one */
	n->config.begin = begin;
	n->config.unlock_key = unlock;
	n->config.hostname = "h";
	n->config.engine_socket = n->config.data_dir = "";
	recover_place(n, 0);
}

void place_start(struct place *n)
{
	struct event start = { .kind = EVENT_START, .start = { n->wal.last } };
	struct event session = { .kind = EVENT_SESSION_UP,
				 .session_up = { 1, slice_of(n->config.node_id) } };

	place_run(n, &start);
	place_run(n, &session);
	CHECK(manager_is_ready(n->manager));
}

void place_make(struct place *n)
{
	static struct identity t;

	memset(n, 0, sizeof(*n));
	arena_init(&n->arena);
	scratch_make(n->path);
	scratch_make(n->out);
	n->config = (struct manager_config){
		.node_id = "node1", .raft_id = 77, .begin = RAFT_FOUND,
		.hostname = "h", .listen_addr = "0.0.0.0:2377", .advertise_addr = "10.0.0.1:2377",
		.swarm_id = "swarm1", .engine_socket = "",
		.data_dir = "", .snapshot_entries = 5,
	};
	CHECK_INT(datadir_open(&n->dir, n->path, NULL), 0);
	CHECK_INT(identity_found(&t, "node1", "swarm1", 1800000000, NULL), 0);
	CHECK_INT(identity_save(&t, &n->dir, NULL), 0);
	identity_done(&t);
	CHECK_INT(node_file_save(n->path, &n->config, 1, NULL), 0);
	recover_place(n, 1);
	place_start(n);
	place_put(n, "/v1/kv/a");
	place_put(n, "/v1/kv/b");
	place_put(n, "/v1/kv/c");
	CHECK_INT(scratch_count(scratch_file(n->path, "raft"), "snapshot-", NULL), 1);
}

void place_stop(struct place *n)
{
	if (!n->manager)
		return;
	wal_close(&n->wal);
	effects_done(&n->fx);
	manager_free(n->manager);
	n->manager = NULL;
	datadir_close(&n->dir);
	arena_done(&n->arena);
}

void place_end(struct place *n)
{
	place_stop(n);
	scratch_remove(n->path);
	scratch_remove(n->out);
}
