/* Single steps of the manager: when it answers, and what a restart restores. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "applets/manager/manager.h"
#include "applets/manager/state/state.h"
#include "base/buf.h"
#include "base/mem.h"
#include "manager_root.h"
#include "applets/lib/model/session.h"
#include "unit.h"
#include "unit_text.h"

enum { RECORDS_MAX = 20000, ANSWERS_MAX = 8192 };

#define NODE "aaaaaaaaaaaaaaaaaaaaaaaa1"

struct record {
	char *data;
	size_t len;
};

struct answer {
	int status;	/* 0 = no answer yet */
	char *body;
};

struct bench {
	struct manager_config config;
	struct manager *manager;
	struct effects fx;
	uint64_t now_ms;
	/* disk: */
	struct record records[RECORDS_MAX + 1];
	uint64_t last, durable, first;	/* numbers of records */
	struct buf snapshot;
	uint64_t snapshot_id, snapshot_keep;	/* not 0 = not reported to the manager yet */
	int snapshots;
	/* clients: */
	struct answer answers[ANSWERS_MAX];
	uint64_t requests;
	/* others: */
	uint64_t timer_ms;
	int exited, exit_status, wiped, log_lines, restarts;
	uint64_t session, dropped;	/* the newest session; a session that must be opened
					 * again */
	struct buf sent;	/* messages of the session, one per line */
};

static void open_step_bench(struct bench *b)
{
	memset(b, 0, sizeof(*b));
	b->config = (struct manager_config){
		.node_id = NODE, .raft_id = 5, .begin = RAFT_FOUND,
		.hostname = "host1", .listen_addr = "0.0.0.0:2377",
		.advertise_addr = "192.0.2.1:2377",
		.engine_socket = "/run/engine", .data_dir = "/data",
	};
	b->now_ms = 1000;
	b->first = 1;
	effects_init(&b->fx);
	buf_init(&b->sent, 64 << 20);
	buf_init(&b->snapshot, 64 << 20);
	b->manager = manager_new(&b->config, 1);
}

static void forget_answers(struct bench *b)
{
	for (uint64_t i = 0; i <= b->requests; i++)
		mem_free(b->answers[i].body);
	memset(b->answers, 0, sizeof(b->answers));
	b->requests = 0;
}

static void close_step_bench(struct bench *b)
{
	manager_free(b->manager);
	effects_done(&b->fx);
	buf_done(&b->sent);
	for (uint64_t i = 0; i <= b->last; i++)
		mem_free(b->records[i].data);
	buf_done(&b->snapshot);
	forget_answers(b);
	mem_free(b);
}

static char *copy_text(struct slice s)
{
	char *text = mem_new(s.len + 1);

	if (s.len)
		memcpy(text, s.data, s.len);
	return text;
}

static void take_append(struct bench *b, const struct effect_wal_append *x)
{
	if (x->record != b->last + 1 || x->record > RECORDS_MAX)
		abort();
	b->last = x->record;
	b->records[x->record] = (struct record){ copy_text(x->body), x->body.len };
}

static void take_bench_reply(struct bench *b, const struct effect_reply *x)
{
	struct answer *a = &b->answers[x->to.id];

	/* There is exactly one answer to each request. */
	if (x->to.id == 0 || x->to.id > b->requests || a->status)
		abort();
	a->status = x->status;
	a->body = copy_text(x->body);
}

static int add_snapshot_piece(void *context, struct slice piece)
{
	struct bench *b = context;

	buf_add_slice(&b->snapshot, piece);
	return b->snapshot.failed;
}

static void take_snapshot(struct bench *b, const struct effect_snapshot_save *x)
{
	struct sink sink = { add_snapshot_piece, b };

	b->snapshots++;
	b->snapshot_id = x->index;
	b->snapshot_keep = x->wal_keep;
	buf_reset(&b->snapshot);
	if (manager_snapshot(b->manager, &sink) < 0)
		abort();
}

static void carry_out_bench_effect(struct bench *b, const struct effect *x)
{
	switch (x->kind) {
	case EFFECT_WAL_APPEND: take_append(b, &x->wal_append); break;
	case EFFECT_REPLY: take_bench_reply(b, &x->reply); break;
	case EFFECT_SNAPSHOT_SAVE: take_snapshot(b, &x->snapshot_save); break;
	case EFFECT_TIMER: b->timer_ms = x->timer.deadline_ms; break;
	case EFFECT_WIPE: b->wiped++; break;
	case EFFECT_LOG: b->log_lines++; break;
	case EFFECT_EXIT:
		b->exited++;
		b->exit_status = x->exit.status;
		break;
	case EFFECT_SESSION_SEND:
		buf_add_slice(&b->sent, x->session_send.body);
		buf_add_char(&b->sent, '\n');
		break;
	case EFFECT_SESSION_DROP: b->dropped = x->session_drop.to.id; break;
	case EFFECT_RESTART: b->restarts++; break;
	default:
		if (x->kind != EFFECT_LEVEL && (x->kind != EFFECT_PEERS || x->peers.count))
			abort();
	}
}

static void step_bench(struct bench *b, struct event ev)
{
	ev.now_ms = b->now_ms;
	ev.wall_ns = 1700000000000000000 + (int64_t)b->now_ms * 1000000;
	effects_reset(&b->fx);
	manager_step(b->manager, &ev, &b->fx);
	for (uint32_t i = 0; i < b->fx.count; i++)
		carry_out_bench_effect(b, &b->fx.items[i]);
}

/* Syncs everything that was appended so far. */
static void sync_once(struct bench *b)
{
	b->durable = b->last;
	step_bench(b, (struct event){ .kind = EVENT_WAL_DONE, .wal_done = { b->durable } });
}

static void sync_all(struct bench *b)
{
	while (b->durable < b->last)
		sync_once(b);
}

static void start_manager(struct bench *b)
{
	step_bench(b, (struct event){ .kind = EVENT_START, .start = { b->last } });
	sync_all(b);
}

static void begin_bench_session(struct bench *b)
{
	step_bench(b, (struct event){ .kind = EVENT_SESSION_UP,
				      .session_up = { ++b->session, SLICE(NODE) } });
	sync_all(b);
}

static void report_json(struct bench *b, const char *json)
{
	step_bench(b, (struct event){ .kind = EVENT_SESSION_MESSAGE,
				      .session_message = { b->session, slice_of(json) } });
	step_bench(b, (struct event){ .kind = EVENT_TIMER });
}

static uint64_t request_api(struct bench *b, const char *method, const char *target,
			    const char *body)
{
	step_bench(b, (struct event){ .kind = EVENT_REQUEST,
				      .request = { .id = ++b->requests,
						   .method = slice_of(method),
						   .target = slice_of(target),
						   .body = slice_of(body),
						   .type = slice_of(body ? "application/json" :
								    "") } });
	return b->requests;
}

/* Sends a request, runs until idle, and returns the answer. */
static const char *call_api(struct bench *b, const char *method, const char *target,
			    const char *body)
{
	uint64_t id = request_api(b, method, target, body);

	sync_all(b);
	return b->answers[id].body ? b->answers[id].body : "no answer";
}

#define GET(b, target) call_api(b, "GET", target, NULL)

static struct bench *ready_bench(void)
{
	struct bench *b = mem_new(sizeof(*b));

	open_step_bench(b);
	start_manager(b);
	begin_bench_session(b);
	report_json(b, "{\"Description\":{\"Hostname\":\"host1\",\"Resources\":{"
		    "\"NanoCPUs\":1000000000,\"MemoryBytes\":1000000000}},\"NodeMessage\":\"\"}");
	sync_all(b);
	return b;
}

/* Starts another process with the same disk. */
static int restart_manager(struct bench *b)
{
	struct errmsg msg = { { 0 } };
	int err = 0;

	manager_free(b->manager);
	forget_answers(b);
	buf_reset(&b->sent);
	b->config.begin = RAFT_JOIN;
	b->manager = manager_new(&b->config, 2);
	if (b->snapshot.len && !b->snapshot_id)
		err = manager_recover_snapshot(b->manager, buf_slice(&b->snapshot), &msg);
	if (err == 0)
		err = manager_recovered(b->manager, &msg);
	for (uint64_t i = b->first; i <= b->last && err == 0; i++)
		err = manager_recover_record(b->manager, i, (struct slice){
			b->records[i].data, b->records[i].len }, &msg);
	b->durable = b->last;
	start_manager(b);
	return err;
}

static void snapshot_saved(struct bench *b)
{
	b->first = b->snapshot_keep;
	step_bench(b, (struct event){ .kind = EVENT_SNAPSHOT_SAVED,
				      .snapshot_saved = { .index = b->snapshot_id } });
	b->snapshot_id = 0;
	sync_all(b);
}

static int has_word(const char *text, const char *word)
{
	return strstr(text, word) != NULL;
}

static const char *service_json(const char *name, int replicas)
{
	static char text[512];

	snprintf(text, sizeof(text), "{\"Name\":\"%s\",\"TaskTemplate\":{\"ContainerSpec\":"
		 "{\"Image\":\"web:1\"}},\"Mode\":{\"Replicated\":{\"Replicas\":%d}}}", name,
		 replicas);
	return text;
}

static const char *status_json(const char *task, const char *state)
{
	static char text[512];

	snprintf(text, sizeof(text), "{\"Statuses\":[{\"TaskID\":\"%s\",\"Status\":{\"Timestamp\":"
		 "\"2026-01-01T00:00:00Z\",\"State\":\"%s\"}}],\"NodeMessage\":\"\"}", task, state);
	return text;
}

TEST(a_first_start_makes_the_swarm)
{
	struct bench *b = mem_new(sizeof(*b));
	uint64_t early;

	open_step_bench(b);
	CHECK(!manager_is_ready(b->manager));
	early = request_api(b, "GET", "/services", NULL);	/* waits for a leader */
	CHECK_INT(b->answers[early].status, 0);
	start_manager(b);
	CHECK(!manager_is_ready(b->manager));
	begin_bench_session(b);
	CHECK(manager_is_ready(b->manager));
	CHECK(has_word(GET(b, "/nodes"), "\"State\":\"unknown\""));
	report_json(b, "{\"NodeMessage\":\"\"}");
	CHECK(has_word(GET(b, "/swarm"), "\"Name\":\"default\""));
	CHECK_INT(unit_count(GET(b, "/nodes"), "\"Hostname\":\"host1\""), 1);
	CHECK(has_word(GET(b, "/nodes"), "\"State\":\"ready\""));
	CHECK_INT(unit_count(GET(b, "/networks"), "\"Name\":\"ingress\""), 1);
	CHECK_INT(b->exited, 0);
	/* And only once. */
	CHECK_INT(restart_manager(b), 0);
	begin_bench_session(b);
	CHECK_INT(unit_count(GET(b, "/networks"), "\"Name\":\"ingress\""), 1);
	CHECK_INT(unit_count(GET(b, "/nodes"), "\"Hostname\":\"host1\""), 1);
	close_step_bench(b);
}

/* Docker's client prints the node's texts as they are. */
TEST(a_node_s_texts_cannot_control_a_terminal)
{
	struct bench *b = ready_bench();
	const char *nodes;

	report_json(b, "{\"Description\":{\"Hostname\":\"h\\u001b[2J\\u202e\",\"Engine\":{"
		    "\"EngineVersion\":\"1\\r2\\u009b\"},\"SwarmboxLevel\":7},"
		    "\"NodeMessage\":\"a\\u001Bb\"}");
	sync_all(b);
	nodes = GET(b, "/nodes");
	CHECK(has_word(nodes, "\"Hostname\":\"h?[2J?\""));
	CHECK(has_word(nodes, "\"EngineVersion\":\"1?2?\""));
	CHECK(has_word(nodes, "\"Message\":\"a?b\""));
	report_json(b, "{\"Description\":{\"Hostname\":\"h1\\nh2 Ready\"},\"NodeMessage\":\"\"}");
	sync_all(b);
	CHECK(has_word(GET(b, "/nodes"), "\"Hostname\":\"h?[2J?\""));
	close_step_bench(b);
}

TEST(a_change_is_answered_when_it_is_durable)
{
	struct bench *b = ready_bench();
	uint64_t one = request_api(b, "POST", "/services/create", service_json("one", 1));
	uint64_t two = request_api(b, "POST", "/services/create", service_json("two", 1));

	CHECK_INT(b->answers[one].status, 0);
	CHECK(b->last > b->durable);
	sync_all(b);
	CHECK_INT(b->answers[one].status, 201);
	CHECK_INT(b->answers[two].status, 201);
	/* Changes that are not durable are not acknowledged. */
	request_api(b, "POST", "/services/create", service_json("three", 1));
	request_api(b, "GET", "/services", NULL);
	CHECK_INT(b->answers[b->requests].status, 200);
	CHECK(!has_word(b->answers[b->requests].body, "three"));
	/* Nor if only earlier ones are durable. */
	sync_all(b);
	one = request_api(b, "POST", "/services/create", service_json("four", 1));
	CHECK(b->last > b->durable);
	step_bench(b, (struct event){ .kind = EVENT_WAL_DONE, .wal_done = { b->last - 1 } });
	CHECK_INT(b->answers[one].status, 0);
	sync_all(b);
	CHECK_INT(b->answers[one].status, 201);
	close_step_bench(b);
}

TEST(a_stale_update_is_refused)
{
	struct bench *b = ready_bench();
	char id[64], target[256];
	const char *index;
	uint64_t one, two;

	unit_json_value(call_api(b, "POST", "/services/create", service_json("web", 1)), "ID", id);
	sync_all(b);
	snprintf(target, sizeof(target), "/services/%s/update?version=1", id);
	CHECK(has_word(call_api(b, "POST", target, service_json("web", 2)),
		       "update out of sequence"));
	CHECK_INT(b->answers[b->requests].status, 500);
	/* Both are based on the same version: the log's order decides. */
	index = strstr(GET(b, "/services"), "\"Index\":");
	CHECK(index != NULL);
	snprintf(target, sizeof(target), "/services/%s/update?version=%.*s", id,
		 (int)strspn(index + 8, "0123456789"), index + 8);
	one = request_api(b, "POST", target, service_json("web", 2));
	two = request_api(b, "POST", target, service_json("web", 3));
	sync_all(b);
	CHECK_INT(b->answers[one].status, 200);
	CHECK_INT(b->answers[two].status, 500);
	CHECK(has_word(b->answers[two].body, "update out of sequence"));
	CHECK(has_word(GET(b, "/services"), "\"Replicas\":2"));
	close_step_bench(b);
}

TEST(two_of_one_name_are_one)
{
	struct bench *b = ready_bench();
	uint64_t one = request_api(b, "POST", "/services/create", service_json("web", 1));
	uint64_t two = request_api(b, "POST", "/services/create", service_json("web", 1));

	sync_all(b);
	CHECK_INT(b->answers[one].status, 201);
	CHECK_INT(b->answers[two].status, 409);
	CHECK_INT(unit_count(GET(b, "/services"), "\"Name\":\"web\""), 1);
	close_step_bench(b);
}

static void fail_disk(struct bench *b)
{
	step_bench(b, (struct event){ .kind = EVENT_WAL_FAILED,
				      .wal_failed = { SLICE("no space left") } });
}

TEST(after_a_failed_write_nothing_is_written)
{
	struct bench *b = ready_bench();
	uint64_t waits, last;

	call_api(b, "POST", "/services/create", service_json("old", 1));
	waits = request_api(b, "POST", "/services/create", service_json("new", 1));
	CHECK_INT(b->answers[waits].status, 0);
	fail_disk(b);
	CHECK_INT(b->answers[waits].status, 503);
	CHECK(has_word(b->answers[waits].body, "no space left"));
	last = b->last;
	CHECK(!manager_is_ready(b->manager));
	waits = request_api(b, "POST", "/services/create", service_json("newer", 1));
	CHECK_INT(b->answers[waits].status, 503);
	CHECK(has_word(b->answers[waits].body, "no space left"));
	/* Reads are answered. */
	request_api(b, "GET", "/services", NULL);
	CHECK_INT(b->answers[b->requests].status, 200);
	CHECK_INT(unit_count(b->answers[b->requests].body, "\"Name\":\"old\""), 1);
	CHECK(!has_word(b->answers[b->requests].body, "\"Name\":\"new"));
	for (int i = 0; i < 10; i++) {
		b->now_ms += 1000;
		report_json(b, status_json("x", "running"));
	}
	CHECK(b->last == last);
	CHECK_INT(b->exited, 0);
	close_step_bench(b);
}

/* The maximum number of requests: each is answered, although a step has room only for some. */
TEST(every_waiting_request_is_answered)
{
	struct bench *b = ready_bench();
	uint64_t first = b->requests + 1;
	int refused = 0, waiting = 0;

	for (int i = 0; i < MANAGER_REQUESTS_MAX + 100; i++) {
		char name[32];

		snprintf(name, sizeof(name), "s%d", i);
		request_api(b, "POST", "/services/create", service_json(name, 0));
	}
	for (uint64_t i = first; i <= b->requests; i++) {
		refused += b->answers[i].status == 503;
		waiting += b->answers[i].status == 0;
	}
	CHECK_INT(waiting, MANAGER_REQUESTS_MAX);
	CHECK_INT(refused, 100);
	for (int i = 0; i < 50; i++)
		sync_once(b);
	fail_disk(b);
	for (int i = 0; i < 10 && b->timer_ms == b->now_ms; i++)
		step_bench(b, (struct event){ .kind = EVENT_TIMER });
	CHECK(b->timer_ms != b->now_ms);
	for (uint64_t i = first; i <= b->requests; i++)
		CHECK(b->answers[i].status == 503 || b->answers[i].status == 201);
	close_step_bench(b);
}

/* A client disconnects while its request waits: nothing changes. */
TEST(a_request_whose_client_left_while_it_waited_is_not_run)
{
	struct bench *b = ready_bench();
	uint64_t one, two, three;

	one = request_api(b, "POST", "/services/create", service_json("one", 0));
	two = request_api(b, "POST", "/services/create", service_json("two", 0));
	three = request_api(b, "POST", "/services/create", service_json("three", 0));
	step_bench(b, (struct event){ .kind = EVENT_REQUEST_GONE, .request_gone = { two } });
	step_bench(b, (struct event){ .kind = EVENT_REQUEST_GONE, .request_gone = { 99 } });
	sync_all(b);
	CHECK_INT(b->answers[one].status, 201);
	CHECK_INT(b->answers[two].status, 0);
	CHECK_INT(b->answers[three].status, 201);
	CHECK(!has_word(GET(b, "/services"), "\"two\""));
	close_step_bench(b);
}

/* Returns everything that clients can see, as one text. */
static char *all_lists(struct bench *b)
{
	static const char *const targets[] = {
		"/swarm", "/nodes", "/services", "/tasks", "/networks",
	};
	struct buf text;
	char *out;

	buf_init(&text, 64 << 20);
	for (size_t i = 0; i < sizeof(targets) / sizeof(targets[0]); i++)
		buf_add_str(&text, GET(b, targets[i]));
	out = copy_text(buf_slice(&text));
	buf_done(&text);
	return out;
}

TEST(a_restart_from_the_log_brings_the_same_state)
{
	struct bench *b = ready_bench();
	char *before, *after;

	call_api(b, "POST", "/services/create", service_json("web", 3));
	call_api(b, "POST", "/services/create", service_json("db", 1));
	before = all_lists(b);
	CHECK_INT(unit_count(before, "\"DesiredState\""), 4);
	CHECK_INT(restart_manager(b), 0);
	after = all_lists(b);
	CHECK_STR(after, before);
	mem_free(before);
	mem_free(after);
	close_step_bench(b);
}

TEST(a_restart_from_a_snapshot_brings_the_same_state)
{
	struct bench *b = ready_bench();
	char *before, *after, name[32];

	b->config.snapshot_entries = 20;
	for (int i = 0; i < 40 && !b->snapshots; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		call_api(b, "POST", "/services/create", service_json(name, 1));
	}
	CHECK_INT(b->snapshots, 1);
	/* One piece at a time, however long it takes. */
	for (int i = 0; i < 30; i++) {
		snprintf(name, sizeof(name), "t%d", i);
		call_api(b, "POST", "/services/create", service_json(name, 0));
	}
	CHECK_INT(b->snapshots, 1);
	b->config.snapshot_entries = 10000;
	snapshot_saved(b);
	CHECK(b->first > 1);
	call_api(b, "POST", "/services/create", service_json("last", 2));
	before = all_lists(b);
	CHECK_INT(restart_manager(b), 0);
	after = all_lists(b);
	CHECK_STR(after, before);
	CHECK(has_word(after, "\"Name\":\"last\""));
	mem_free(before);
	mem_free(after);
	close_step_bench(b);
}

TEST(a_gap_between_snapshot_and_log_is_refused)
{
	struct bench *b = ready_bench();
	char name[32];
	int err;

	b->config.snapshot_entries = 20;
	for (int i = 0; i < 40 && !b->snapshots; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		call_api(b, "POST", "/services/create", service_json(name, 1));
	}
	b->config.snapshot_entries = 10000;
	snapshot_saved(b);
	call_api(b, "POST", "/services/create", service_json("last", 2));
	b->first += 1;
	err = restart_manager(b);
	CHECK(err < 0 || (b->exited == 1 && b->exit_status == 1));
	CHECK(!manager_is_ready(b->manager));
	close_step_bench(b);
}

/* A snapshot that cannot be saved is not retried in every step. */
TEST(a_failed_snapshot_is_tried_again_later)
{
	struct bench *b = ready_bench();
	char name[32];

	b->config.snapshot_entries = 20;
	for (int i = 0; i < 60; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		call_api(b, "POST", "/services/create", service_json(name, 0));
		if (b->snapshot_id)
			step_bench(b, (struct event){
					.kind = EVENT_SNAPSHOT_FAILED,
					.snapshot_failed = { b->snapshot_id, SLICE("full") } });
		b->snapshot_id = 0;
	}
	CHECK_INT(b->snapshots, 1);
	b->now_ms += 3600000;
	call_api(b, "POST", "/services/create", service_json("late", 0));
	CHECK_INT(b->snapshots, 2);
	close_step_bench(b);
}

TEST(leaving_waits_for_the_worker)
{
	struct bench *b = ready_bench();
	uint64_t leave, other;

	call_api(b, "POST", "/services/create", service_json("web", 1));
	leave = request_api(b, "POST", "/swarm/leave", NULL);
	sync_all(b);
	CHECK_INT(b->answers[leave].status, 503);	/* the last manager leaves only with
							 * ?force */
	buf_reset(&b->sent);
	leave = request_api(b, "POST", "/swarm/leave?force=1", NULL);
	sync_all(b);
	CHECK_INT(b->answers[leave].status, 0);
	CHECK_INT(unit_count(buf_str(&b->sent), "\"Leave\":true"), 1);
	other = request_api(b, "POST", "/services/create", service_json("x", 1));
	CHECK_INT(b->answers[other].status, 503);
	other = request_api(b, "POST", "/swarm/leave?force=1", NULL);
	CHECK_INT(b->answers[other].status, 503);
	report_json(b, "{\"NodeMessage\":\"\"}");
	CHECK_INT(b->wiped + b->exited, 0);
	report_json(b, "{\"Left\":true,\"NodeMessage\":\"\"}");
	CHECK_INT(b->answers[leave].status, 200);
	CHECK_INT(b->wiped, 1);
	CHECK_INT(b->exited, 1);
	CHECK_INT(b->exit_status, 0);
	report_json(b, "{\"Left\":true,\"NodeMessage\":\"\"}");
	CHECK_INT(b->wiped, 1);
	close_step_bench(b);
}

TEST(leaving_does_not_wait_forever)
{
	struct bench *b = ready_bench();
	uint64_t leave = request_api(b, "POST", "/swarm/leave?force=1", NULL);

	CHECK(b->timer_ms > b->now_ms);
	b->now_ms += 60000;
	CHECK(b->timer_ms <= b->now_ms);
	step_bench(b, (struct event){ .kind = EVENT_TIMER });
	CHECK_INT(b->answers[leave].status, 200);
	CHECK_INT(b->wiped, 1);
	CHECK_INT(b->exited, 1);
	close_step_bench(b);
}

static const char *task_state(struct bench *b, char out[64])
{
	const char *at = strstr(GET(b, "/tasks"), "\"Status\"");

	return unit_json_value(at ? at : "", "State", out);
}

TEST(statuses_go_forward_only)
{
	struct bench *b = ready_bench();
	char id[64], state[64];

	call_api(b, "POST", "/services/create", service_json("web", 1));
	CHECK(strlen(unit_json_value(GET(b, "/tasks"), "ID", id)) == 25);
	report_json(b, status_json(id, "running"));
	sync_all(b);
	CHECK_STR(task_state(b, state), "running");
	report_json(b, status_json(id, "starting"));
	sync_all(b);
	CHECK_STR(task_state(b, state), "running");
	/* Also not among entries that are not in the log yet. */
	request_api(b, "POST", "/services/create", service_json("other", 0));
	report_json(b, status_json(id, "complete"));
	report_json(b, status_json(id, "running"));
	sync_all(b);
	report_json(b, status_json("nosuchtask", "running"));
	sync_all(b);
	CHECK(has_word(GET(b, "/tasks"), "\"State\":\"complete\""));
	close_step_bench(b);
}

/* While the entry with the previous status is under way, or a user's entry. */
TEST(a_status_that_comes_meanwhile_is_not_lost)
{
	struct bench *b = ready_bench();
	char id[64], state[64];

	call_api(b, "POST", "/services/create", service_json("web", 1));
	unit_json_value(GET(b, "/tasks"), "ID", id);
	report_json(b, status_json(id, "preparing"));
	CHECK(b->last > b->durable);
	report_json(b, status_json(id, "running"));
	sync_all(b);
	CHECK_STR(task_state(b, state), "running");
	request_api(b, "POST", "/services/create", service_json("other", 0));
	CHECK(b->last > b->durable);
	report_json(b, status_json(id, "complete"));
	sync_all(b);
	CHECK(has_word(GET(b, "/tasks"), "\"State\":\"complete\""));
	close_step_bench(b);
}

TEST(a_status_that_comes_while_its_service_is_removed_is_taken)
{
	struct bench *b = ready_bench();
	char id[64], service_id[64], target[256];
	uint64_t removed;

	unit_json_value(call_api(b, "POST", "/services/create", service_json("web", 1)), "ID",
			service_id);
	unit_json_value(GET(b, "/tasks"), "ID", id);
	report_json(b, status_json(id, "running"));
	sync_all(b);
	snprintf(target, sizeof(target), "/services/%s", service_id);
	removed = request_api(b, "DELETE", target, NULL);
	report_json(b, status_json(id, "complete"));
	sync_all(b);
	CHECK_INT(b->answers[removed].status, 200);
	CHECK_STR(GET(b, "/tasks"), "[]\n");
	close_step_bench(b);
}

/* Makes the node report this about its certificate. */
static void tell_tls_info(struct bench *b, const struct tls_info *info)
{
	struct node_description d = { .hostname = "host1", .tls_info = *info };
	struct session_report r = { .description = &d };
	struct json_writer w;
	struct buf text;

	buf_init(&text, 1 << 16);
	json_begin(&w, &text);
	model_encode(&w, &session_report_table, MODEL_STORE, &r);
	report_json(b, buf_str(&text));
	sync_all(b);
	buf_done(&text);
}

static const struct cluster *bench_cluster(struct bench *b)
{
	return state_cluster(manager_state(b->manager));
}

TEST(a_rotation_survives_a_restart_and_ends_with_the_nodes_report)
{
	static const char busy[] = "\"RootRotationInProgress\":true";
	struct bench *b = mem_new(sizeof(*b));
	struct cluster root = { .root_cert = NULL };
	struct tls_info wanted;
	struct arena arena;
	struct rng rng;
	char *next;

	arena_init(&arena);
	rng_init(&rng, 1);
	open_step_bench(b);
	manager_root(&root, &b->config, &rng, &arena);
	b->config.root_cert = root.root_cert;
	b->config.root_key = root.root_key;
	start_manager(b);
	begin_bench_session(b);
	CHECK_INT(authority_wanted(bench_cluster(b), &arena, &wanted), 0);
	tell_tls_info(b, &wanted);
	CHECK(has_word(buf_str(&b->sent), "\"Trust\"") &&
	      !has_word(buf_str(&b->sent), "\"Renew\""));
	call_api(b, "POST", arena_printf(&arena, "/swarm/update?version=%llu",
					 (unsigned long long)bench_cluster(b)->meta.version),
		 "{\"Name\":\"default\",\"CAConfig\":{\"ForceRotate\":1}}");
	CHECK(has_word(GET(b, "/swarm"), busy));
	CHECK(has_word(buf_str(&b->sent), "\"Renew\":true"));
	CHECK_INT(restart_manager(b), 0);
	begin_bench_session(b);
	CHECK(has_word(GET(b, "/swarm"), busy));
	CHECK_STR(bench_cluster(b)->root_cert, root.root_cert);
	next = arena_str(&arena, slice_of(bench_cluster(b)->rotation->next_cert));
	CHECK_INT(authority_wanted(bench_cluster(b), &arena, &wanted), 0);
	tell_tls_info(b, &wanted);
	CHECK(!has_word(GET(b, "/swarm"), busy));
	CHECK_STR(bench_cluster(b)->root_cert, next);
	CHECK_INT(restart_manager(b), 0);
	CHECK_STR(bench_cluster(b)->root_cert, next);
	CHECK(!bench_cluster(b)->rotation);
	arena_done(&arena);
	close_step_bench(b);
}

TEST(a_stop_ends_it_in_good_order)
{
	struct bench *b = ready_bench();

	step_bench(b, (struct event){ .kind = EVENT_STOP });
	CHECK_INT(b->exited, 1);
	CHECK_INT(b->exit_status, 0);
	CHECK_INT(b->wiped, 0);
	close_step_bench(b);
}
