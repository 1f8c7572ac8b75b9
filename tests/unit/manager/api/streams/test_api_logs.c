/* Log streams: orders to the nodes, frames to the client. */
#include <stdio.h>
#include <string.h>
#include "applets/manager/router/router.h"
#include "api_fake.h"
#include "codec/base64.h"
#include "docker/logmux.h"
#include "applets/lib/model/quota.h"
#include "unit.h"

static struct api_fake fake;
static struct recipient *recipient;	/* of SESSION */

#define STAMP "2026-11-24T01:00:00.000000001Z"
#define DETAILS "com.docker.swarm.node.id=node1,com.docker.swarm.service.id=svc1," \
	"com.docker.swarm.task.id="

#define INCOMPLETE "Error grabbing logs: the log from node host1 is incomplete: "

enum { SESSION = 5 };

static void put_log_task(const char *id, const char *state)
{
	api_fake_put(&fake, OBJECT_TASK, arena_printf(&fake.arena,
		"{\"ID\":\"%s\",\"ServiceID\":\"svc1\",\"Slot\":1,\"NodeID\":\"node1\","
		"\"DesiredState\":\"running\",\"Status\":{\"State\":\"%s\",\"ContainerStatus\":{"
		"\"ContainerID\":\"c\",\"PID\":1,\"ExitCode\":0}}}", id, state));
}

static void begin_logs(void)
{
	api_fake_init(&fake);
	api_fake_put(&fake, OBJECT_SERVICE,
		     "{\"ID\":\"svc1\",\"Spec\":{\"Name\":\"web\",\"TaskTemplate\":{"
		     "\"ContainerSpec\":{\"Image\":\"b\"}},\"Mode\":{\"Replicated\":{"
		     "\"Replicas\":2}}}}");
	put_log_task("t1", "running");
	put_log_task("t2", "running");
	put_log_task("t3", "preparing");
	recipient = assignments_up(&fake.dispatch, address_here(SESSION), "node1");
}

/* Parses the nth order of the last step; .id = 0 without such an order. */
static struct session_logs nth_order(uint32_t n)
{
	struct session_order parsed;

	for (uint32_t i = 0; i < fake.fx.count; i++) {
		const struct effect *x = &fake.fx.items[i];

		if (x->kind != EFFECT_SESSION_SEND || n-- > 0)
			continue;
		if (x->session_send.to.id == SESSION &&
		    model_parse(&fake.arena, &session_order_table, MODEL_STORE,
				x->session_send.body, &parsed, NULL) == 0 &&
		    parsed.logs)
			return *parsed.logs;
	}
	return (struct session_logs){ 0 };
}

/* Returns all that the last step has sent to the client as one chunk, or NULL. */
static const struct effect_reply_chunk *sent_chunk(void)
{
	struct effect_reply_chunk *all = NULL;
	struct buf body;

	buf_init(&body, 8 << 20);
	for (uint32_t i = 0; i < fake.fx.count; i++) {
		if (fake.fx.items[i].kind != EFFECT_REPLY_CHUNK)
			continue;
		all = arena_new(&fake.arena, sizeof(*all));
		*all = fake.fx.items[i].reply_chunk;
		buf_add_slice(&body, all->body);
	}
	if (all)
		all->body = arena_copy(&fake.arena, buf_slice(&body));
	buf_done(&body);
	return all;
}

static const struct effect_reply_chunk *report_log(struct session_log log)
{
	struct api_context turn = api_fake_turn(&fake);

	api_log(&fake.api, &turn, address_here(SESSION), &log);
	return sent_chunk();
}

/* The client has read all. */
static const struct effect_reply_chunk *pass_chunks(void)
{
	struct api_context turn = api_fake_turn(&fake);

	api_passed(&fake.api, turn.fx, address_here(fake.request), UINT64_MAX, turn.now_ms);
	return sent_chunk();
}

/* Reports these lines, or the end if text is NULL. Returns as sent_chunk. */
static const struct effect_reply_chunk *report_as(uint64_t session, uint64_t id, const char *stream,
				      const char *text, const char *err)
{
	struct api_context turn = api_fake_turn(&fake);
	struct session_log log = { .id = id, .stream = stream, .end = text == NULL, .err = err };
	struct buf data;

	buf_init(&data, 65536);
	base64_encode(slice_of(text), &data);
	log.data = text ? arena_str(&fake.arena, buf_slice(&data)) : NULL;
	buf_done(&data);
	api_log(&fake.api, &turn, address_here(session), &log);
	return sent_chunk();
}

static const struct effect_reply_chunk *report_lines(uint64_t id, const char *stream,
						     const char *text,
				   const char *err)
{
	return report_as(SESSION, id, stream, text, err);
}

static void check_frame(struct slice *rest, char kind, const char *payload)
{
	size_t n = strlen(payload);

	CHECK(rest->len >= 8 + n);
	CHECK_INT(rest->data[0], kind);
	CHECK_INT((unsigned char)rest->data[6] * 256 + (unsigned char)rest->data[7], n);
	CHECK_MEM(rest->data + 8, n, payload);
	rest->data += 8 + n;
	rest->len -= 8 + n;
}

TEST(a_client_of_a_newer_version_is_told_that_the_stream_has_frames)
{
	begin_logs();
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.44/services/web/logs?stdout=1", NULL), 200);
	CHECK_STR(fake.type, "application/vnd.docker.multiplexed-stream");
	api_fake_done(&fake);
}

TEST(stream)
{
	const struct effect_reply_chunk *chunk;
	struct slice rest;
	uint64_t one, two;

	begin_logs();
	CHECK_INT(api_fake_call(&fake, "GET", "/v1.41/services/web/logs?stdout=1&stderr=1&details=1"
				"&tail=10&since=5", NULL), 200);
	CHECK_STR(fake.type, "application/vnd.docker.raw-stream");
	CHECK_INT(fake.fx.items[0].reply.more, 1);
	CHECK_STR(nth_order(0).task_id, "t1");
	CHECK_STR(nth_order(1).task_id, "t2");
	CHECK_INT(nth_order(2).id, 0);
	CHECK_STR(nth_order(0).tail, "10");
	CHECK_STR(nth_order(0).since, "5");
	CHECK(nth_order(0).stdout_too && nth_order(0).stderr_too && !nth_order(0).follow);
	one = nth_order(0).id;
	two = nth_order(1).id;
	chunk = report_lines(one, "stdout", STAMP " hello\n" STAMP " world\n", NULL);
	CHECK(chunk && chunk->more && chunk->to.id == fake.request);
	rest = chunk->body;
	check_frame(&rest, 1, DETAILS "t1 hello\n");
	check_frame(&rest, 1, DETAILS "t1 world\n");
	CHECK_INT(rest.len, 0);
	CHECK(!report_lines(two, "stderr", STAMP " oh", NULL));
	CHECK(!report_lines(one, NULL, NULL, NULL));
	chunk = report_lines(two, NULL, NULL, "gone");
	CHECK(chunk && !chunk->more);
	rest = chunk->body;
	check_frame(&rest, 2, DETAILS "t2 oh");
	CHECK_INT(rest.len, 0);
	CHECK(!report_lines(two, NULL, NULL, NULL));
	api_fake_done(&fake);
}

/* The node still sends logs that no client reads: it gets another order to stop. */
/* As with `--log-opt labels=a`: the engine writes "a=b " before each line. */
TEST(details_of_the_log_driver_come_with_ours)
{
	const struct effect_reply_chunk *chunk;
	struct slice rest;

	begin_logs();
	api_fake_put(&fake, OBJECT_TASK, "{\"ID\":\"t0\",\"ServiceID\":\"svc1\",\"NodeID\":"
		     "\"node1\",\"Spec\":{\"LogDriver\":{\"Options\":{\"labels\":\"a\"}}},"
		     "\"Status\":{\"State\":\"running\",\"ContainerStatus\":{"
		     "\"ContainerID\":\"c\"}}}");
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1&details=1", NULL);
	CHECK(nth_order(0).details && !nth_order(1).details);
	chunk = report_lines(nth_order(0).id, "stdout", STAMP " a=b hello world\n" STAMP "  x\n",
			     NULL);
	rest = chunk->body;
	check_frame(&rest, 1, "a=b," DETAILS "t0 hello world\n");
	check_frame(&rest, 1, DETAILS "t0 x\n");
	api_fake_done(&fake);
}

TEST(a_piece_without_a_reader_is_answered_with_a_cancel)
{
	begin_logs();
	CHECK(!report_lines(77, "stdout", STAMP " hello\n", NULL));
	CHECK_INT(nth_order(0).id, 77);
	CHECK(nth_order(0).cancel);
	CHECK(!report_lines(77, NULL, NULL, NULL));
	api_fake_done(&fake);
}

TEST(timestamps)
{
	const struct effect_reply_chunk *chunk;
	struct slice rest;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1&timestamps=1", NULL);
	CHECK(!nth_order(0).stderr_too);
	CHECK(!nth_order(0).tail);
	CHECK(!nth_order(0).since);
	chunk = report_lines(nth_order(0).id, "stdout", STAMP " a b\nrest of a long line\n", NULL);
	rest = chunk->body;
	check_frame(&rest, 1, STAMP " a b\n");
	check_frame(&rest, 1, STAMP " rest of a long line\n");
	CHECK_INT(rest.len, 0);
	api_fake_done(&fake);
}

TEST(nothing_but_an_error)
{
	const struct effect_reply_chunk *chunk;
	struct slice rest;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1&follow=1", NULL);
	CHECK(nth_order(0).follow);
	chunk = report_lines(nth_order(0).id, NULL, NULL, "the engine does not answer");
	CHECK(chunk && !chunk->more);
	rest = chunk->body;
	check_frame(&rest, 3, "Error grabbing logs: the engine does not answer\n");
	api_fake_done(&fake);
}

TEST(no_tasks)
{
	begin_logs();
	assignments_down(&fake.dispatch, recipient);
	CHECK_INT(api_fake_call(&fake, "GET", "/services/web/logs?stdout=1", NULL), 200);
	CHECK_INT(sent_chunk()->more, 0);
	CHECK_INT(fake.api.log_streams.count, 0);
	api_fake_done(&fake);
}

TEST(logs_that_are_all_on_absent_nodes_give_an_error)
{
	static const char *const paths[] = { "/services/web/logs?stdout=1",
					     "/tasks/t1/logs?stdout=1" };

	begin_logs();
	assignments_down(&fake.dispatch, recipient);
	for (size_t i = 0; i < sizeof(paths) / sizeof(*paths); i++) {
		struct slice rest;

		CHECK_INT(api_fake_call(&fake, "GET", paths[i], NULL), 200);
		rest = sent_chunk()->body;
		check_frame(&rest, 3, INCOMPLETE "that node or its engine does not answer; see "
			    "'swarmbox health'\n");
	}
	api_fake_done(&fake);
}

TEST(client_gone)
{
	struct api_context turn;
	uint64_t one;

	begin_logs();
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1&follow=1", NULL);
	one = nth_order(0).id;
	turn = api_fake_turn(&fake);
	api_gone(&fake.api, &turn, address_here(fake.request));
	CHECK_INT(nth_order(0).id, one);
	CHECK(nth_order(0).cancel && nth_order(1).cancel);
	CHECK(!report_lines(one, "stdout", "late\n", NULL));
	CHECK_INT(fake.api.log_streams.count + fake.api.log_parts.count, 0);
	turn = api_fake_turn(&fake);
	api_gone(&fake.api, &turn, address_here(999));
	CHECK_INT(fake.fx.count, 0);
	api_fake_done(&fake);
}

TEST(session_down)
{
	struct api_context turn;

	begin_logs();
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1", NULL);
	turn = api_fake_turn(&fake);
	api_session_down(&fake.api, &turn, address_here(SESSION + 1));
	CHECK_INT(fake.api.log_parts.count, 2);
	api_session_down(&fake.api, &turn, address_here(SESSION));
	CHECK_INT(fake.api.log_streams.count + fake.api.log_parts.count, 0);
	struct slice rest = sent_chunk()->body;

	check_frame(&rest, 3, INCOMPLETE "the connection to that node broke; try again\n");
	CHECK_INT(sent_chunk()->more, 0);
	api_fake_done(&fake);
}

TEST(follow_stays_open)
{
	uint64_t one;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1&follow=1", NULL);
	one = nth_order(0).id;
	CHECK(report_lines(one, "stdout", STAMP " x\n", NULL));
	CHECK(!report_lines(one, NULL, NULL, NULL));
	CHECK_INT(fake.api.log_streams.count, 1);
	api_fake_done(&fake);
}

TEST(new_tasks_are_followed)
{
	struct api_context turn;
	uint64_t new;

	begin_logs();
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1&follow=1&tail=0&since=9", NULL);
	turn = api_fake_turn(&fake);
	api_follow(&fake.api, &turn);
	CHECK_INT(fake.fx.count, 0);
	put_log_task("t4", "starting");
	turn = api_fake_turn(&fake);
	api_follow(&fake.api, &turn);
	CHECK_INT(fake.fx.count, 1);
	CHECK_STR(nth_order(0).task_id, "t4");
	CHECK(nth_order(0).follow && nth_order(0).stdout_too && !nth_order(0).tail &&
	      !nth_order(0).since);
	new = nth_order(0).id;
	CHECK(report_lines(new, "stdout", STAMP " x\n", NULL));
	CHECK(!report_lines(new, NULL, NULL, NULL));
	turn = api_fake_turn(&fake);
	api_follow(&fake.api, &turn);
	CHECK_INT(fake.fx.count, 0);
	api_fake_done(&fake);
}

TEST(following_forever)
{
	struct api_context turn;

	begin_logs();
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1&follow=1", NULL);
	for (int i = 0; i < 600; i++) {
		struct errmsg msg = { { 0 } };
		const char *id = arena_printf(&fake.arena, "new%d", i);
		struct slice entry;
		struct txn txn;

		put_log_task(id, "running");
		turn = api_fake_turn(&fake);
		api_follow(&fake.api, &turn);
		CHECK_STR(nth_order(0).task_id, id);
		report_lines(nth_order(0).id, NULL, NULL, NULL);
		txn_init(&txn, 1);
		txn_remove(&txn, OBJECT_TASK, id, state_task(&fake.state, id)->meta.version);
		CHECK_INT(txn_finish(&txn, &entry), 0);
		CHECK_INT(state_apply(&fake.state, fake.state.applied + 1, entry, api_fake_no_watch,
				      NULL, &msg), 0);
		txn_done(&txn);
	}
	CHECK_INT(fake.api.log_parts.count, 2);
	api_fake_done(&fake);
}

TEST(too_many_tasks)
{
	begin_logs();
	for (int i = 0; i < 500; i++)
		put_log_task(arena_printf(&fake.arena, "more%d", i), "running");
	CHECK_STR(api_fake_error(&fake, "GET", "/services/web/logs?stdout=1", NULL),
		  "service web has more than 500 tasks with logs: ask for those of a task");
	CHECK_INT(fake.status, 503);
	api_fake_done(&fake);
}

TEST(another_node_adds_nothing)
{
	uint64_t one;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1&follow=1", NULL);
	one = nth_order(0).id;
	CHECK(report_as(SESSION + 1, one, "stdout", STAMP " not mine\n", NULL) == NULL);
	/* The node gets an order to stop. */
	CHECK_INT(fake.fx.count, 1);
	CHECK_INT(fake.fx.items[0].session_send.to.id, SESSION + 1);
	CHECK(report_as(SESSION + 1, one, NULL, NULL, "the end") == NULL);
	CHECK_INT(fake.api.log_parts.count, 1);
	CHECK(report_lines(one, "stdout", STAMP " mine\n", NULL) != NULL);
	api_fake_done(&fake);
}

TEST(not_base64)
{
	struct session_log log = { .stream = "stdout", .data = "*" };
	struct api_context turn;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1", NULL);
	log.id = nth_order(0).id;
	turn = api_fake_turn(&fake);
	api_log(&fake.api, &turn, address_here(SESSION), &log);
	struct slice rest = sent_chunk()->body;

	check_frame(&rest, 3, INCOMPLETE "that node sends text that is not base64\n");
	api_fake_done(&fake);
}

TEST(tty)
{
	const struct effect_reply_chunk *chunk;

	begin_logs();
	api_fake_put(&fake, OBJECT_TASK,
		     "{\"ID\":\"tty\",\"ServiceID\":\"svc1\",\"NodeID\":\"node1\",\"Spec\":{"
		     "\"ContainerSpec\":{\"Image\":\"b\",\"TTY\":true}},\"Status\":{\"State\":"
		     "\"running\",\"ContainerStatus\":{\"ContainerID\":\"c\"}}}");
	api_fake_call(&fake, "GET", "/tasks/tty/logs?stdout=1", NULL);
	chunk = report_lines(nth_order(0).id, "stdout", STAMP " raw\r\n", NULL);
	CHECK_MEM(chunk->body.data, chunk->body.len, "raw\r\n");
	api_fake_call(&fake, "GET", "/tasks/tty/logs?stdout=1", NULL);
	chunk = report_lines(nth_order(0).id, NULL, NULL, "lost");
	CHECK_MEM(chunk->body.data, chunk->body.len, "Error grabbing logs: lost\n");
	api_fake_done(&fake);
}

TEST(every_node_checks_its_network)
{
	const struct effect_reply_chunk *chunk;
	struct session_logs order;

	begin_logs();
	api_fake_put(&fake, OBJECT_NODE,	/* it has no session */
		     "{\"ID\":\"node2\",\"Spec\":{\"Role\":\"worker\",\"Availability\":"
		     "\"active\"}}");
	CHECK_INT(api_fake_call(&fake, "GET", "/swarm/check", NULL), 200);
	order = nth_order(0);
	CHECK(order.check);
	chunk = report_lines(order.id, "stdout", "checked\nnode2 bridge", NULL);
	CHECK_MEM(chunk->body.data, chunk->body.len, "\nnode1 checked\n");
	chunk = report_lines(order.id, NULL, NULL, NULL);
	CHECK_MEM(chunk->body.data, chunk->body.len, "\nnode1 node2 bridge");
	CHECK(!chunk->more);
	api_fake_done(&fake);
}

TEST(logs_refused)
{
	begin_logs();
	CHECK_STR(api_fake_error(&fake, "GET", "/services/web/logs", NULL),
		  "Bad parameters: you must choose at least one stream");
	CHECK_INT(fake.status, 500);
	CHECK_STR(api_fake_error(&fake, "GET", "/services/x/logs?stdout=1", NULL),
		  "service x not found");
	for (int i = 0; i < 96; i++)
		api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1", NULL);
	CHECK_STR(api_fake_error(&fake, "GET", "/tasks/t1/logs?stdout=1", NULL),
		  "96 log streams are open: end one first");
	CHECK_INT(fake.status, 503);
	api_fake_done(&fake);
}

/* Repeats a request of that client until it is refused. Returns how many were not. */
static int count_admitted(const char *method, const char *target, const char *asker)
{
	char text[128];
	int n = -1;

	snprintf(text, sizeof(text), "%sasker=%s", target, asker);
	do {
		api_fake_call(&fake, method, text, *method == 'P' ? "{\"Cmd\":[\"sh\"]}" : NULL);
	} while (++n < 1000 && fake.status != 503);
	return n;
}

TEST(a_greedy_client_leaves_streams_for_its_group_and_for_others)
{
	static const struct { const char *method, *target; int places; } kinds[] = {
		{ "GET", "/tasks/t1/logs?stdout=1&follow=1&", 96 },
		{ "GET", "/services/web/logs?stdout=1&follow=1&", QUOTA_LOGS_MAX / 8 },
		{ "POST", "/tasks/t1/exec?", QUOTA_COMMANDS_MAX },
		{ "GET", "/events?", 256 },
	};

	for (size_t i = 0; i < sizeof(kinds) / sizeof(*kinds); i++) {
		const char *method = kinds[i].method, *target = kinds[i].target;

		begin_logs();
		for (int k = 0; k < 6; k++)
			put_log_task(arena_printf(&fake.arena, "more%d", k), "running");
		CHECK_INT(count_admitted(method, target, "7.7"), kinds[i].places * 3 / 4);
		CHECK_INT(count_admitted(method, target, "7.8"), kinds[i].places / 8);
		CHECK_INT(count_admitted(method, target, "7.9"), 0);
		CHECK_INT(count_admitted(method, target, "5.5"), kinds[i].places / 8 * 3 / 4);
		api_fake_done(&fake);
	}
}

TEST(a_task_without_a_container_is_an_error_only_in_its_own_log)
{
	static const char *const targets[] = { "/services/web/logs?stdout=1",
					       "/tasks/t1/logs?stdout=1" };

	for (int i = 0; i < 2; i++) {
		uint64_t ids[2];
		struct api_context turn;

		begin_logs();
		api_fake_call(&fake, "GET", targets[i], NULL);
		ids[0] = nth_order(0).id;
		ids[1] = nth_order(1).id;
		turn = api_fake_turn(&fake);
		for (int k = 0; k < 2; k++)
			api_log(&fake.api, &turn, address_here(SESSION), &(struct session_log){
				.id = ids[k], .end = 1, .err = "no container", .is_gone = 1 });
		CHECK(!sent_chunk()->more);
		CHECK_INT(sent_chunk()->body.len > 0, i);
		api_fake_done(&fake);
	}
}

/* Equal times stand for an engine that writes whole seconds. */
TEST(a_followed_log_goes_on_after_a_restart_in_place_and_repeats_no_line)
{
	struct task_run run = { .started_at = 1 };
	struct api_context turn;
	struct slice rest;
	uint64_t id;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1&follow=1", NULL);
	id = nth_order(0).id;
	report_lines(id, "stdout", STAMP " one\n" STAMP " two\n", NULL);
	report_lines(id, NULL, NULL, NULL);
	turn = api_fake_turn(&fake);
	api_follow(&fake.api, &turn);
	CHECK_INT(nth_order(0).id, 0);
	((struct task *)(uintptr_t)state_task(&fake.state, "t1"))->status.run = &run;
	api_follow(&fake.api, &turn);
	CHECK_STR(nth_order(0).since, "1795482000");
	rest = report_lines(nth_order(0).id, "stdout", "2026-11-24T01:00:00Z early\n" STAMP " one\n"
			    STAMP " two\n" STAMP " three\n", NULL)->body;
	check_frame(&rest, 1, "three\n");
	CHECK_INT(rest.len, 0);
	api_fake_done(&fake);
}

/* Returns a whole piece of frames, with lines of 128 bytes. */
static struct slice full_piece(void)
{
	struct buf b;

	buf_init(&b, LOG_PIECE_MAX);
	while (b.len < LOG_PIECE_MAX) {
		logmux_add_head(&b, LOGMUX_STDOUT, 120);
		buf_printf(&b, STAMP " %088d\n", 0);
	}
	const struct slice piece = arena_copy(&fake.arena, buf_slice(&b));

	buf_done(&b);
	return piece;
}

TEST(a_node_gets_no_credit_while_its_client_does_not_read)
{
	uint64_t id, credit, pieces = 0;
	size_t received = 0;

	begin_logs();
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1", NULL);
	CHECK_INT(nth_order(1).flow, nth_order(0).flow);
	id = nth_order(0).id;
	credit = nth_order(0).credit;
	for (int round = 0; round < 2; round++) {
		const uint64_t first = pieces;

		for (; pieces < credit && pieces < 1000; pieces++) {
			const struct effect_reply_chunk *chunk =
				report_log((struct session_log){ id, .bytes = full_piece() });

			received += chunk ? chunk->body.len : 0;
			credit = nth_order(0).credit ? nth_order(0).credit : credit;
		}
		CHECK(pieces > first && pieces - first < 64);
		for (const struct effect_reply_chunk *c = pass_chunks(); c; c = pass_chunks()) {
			received += c->body.len;
			credit = nth_order(0).credit ? nth_order(0).credit : credit;
		}
		CHECK_INT(received, pieces * (LOG_PIECE_MAX / 128) * (8 + 89));
	}
	api_fake_done(&fake);
}

TEST(a_node_that_ignores_its_credit_ends_only_that_log)
{
	const struct effect_reply_chunk *chunk, *last = NULL;
	uint64_t id;
	int pieces = 0;

	begin_logs();
	api_fake_call(&fake, "GET", "/tasks/t1/logs?stdout=1", NULL);
	id = nth_order(0).id;
	while (fake.api.log_parts.count && pieces++ < 1000)
		report_log((struct session_log){ id, .bytes = full_piece() });
	CHECK(pieces < 64);
	CHECK(nth_order(0).cancel);
	while ((chunk = pass_chunks()) != NULL)
		last = chunk;
	CHECK(last && !last->more);
	CHECK(memmem(last->body.data, last->body.len, "sends more than it may\n", 23));
	api_fake_done(&fake);
}

TEST(a_broken_log_is_an_error_after_the_other_tasks_lines_or_at_once_if_followed)
{
	for (int follows = 0; follows < 2; follows++) {
		const struct effect_reply_chunk *chunk;
		uint64_t one, two;
		struct slice rest;

		begin_logs();
		api_fake_call(&fake, "GET", arena_printf(&fake.arena,
			      "/services/web/logs?stdout=1&follow=%d", follows), NULL);
		one = nth_order(0).id;
		two = nth_order(1).id;
		CHECK(report_lines(one, "stdout", STAMP " one\n", NULL));
		chunk = report_log((struct session_log){ one, .end = 1, .err = "no file",
							 .is_broken = 1 });
		if (!follows) {
			CHECK(!chunk && report_lines(two, "stdout", STAMP " two\n", NULL));
			chunk = report_lines(two, NULL, NULL, NULL);
		}
		CHECK(chunk && !chunk->more);
		rest = chunk->body;
		check_frame(&rest, 3, INCOMPLETE "no file\n");
		CHECK_INT(fake.api.log_streams.count + fake.api.log_parts.count, 0);
		api_fake_done(&fake);
	}
}

TEST(incomplete_metrics_break_the_connection_once_the_client_has_their_start)
{
	uint64_t id;

	begin_logs();
	api_fake_call(&fake, "GET", "/nodes/node1/metrics", NULL);
	id = nth_order(0).id;
	CHECK(report_lines(id, "stdout", "up 1\n", NULL));
	CHECK(!report_lines(id, NULL, NULL, "lb does not answer"));
	CHECK(pass_chunks()->broken);
	api_fake_done(&fake);
}

TEST(a_node_that_was_away_at_the_start_sends_only_the_wanted_past)
{
	struct api_context turn;

	begin_logs();
	assignments_down(&fake.dispatch, recipient);
	api_fake_call(&fake, "GET", "/services/web/logs?stdout=1&follow=1&tail=7&since=9.5", NULL);
	assignments_up(&fake.dispatch, address_here(SESSION), "node1");
	turn = api_fake_turn(&fake);
	api_follow(&fake.api, &turn);
	CHECK_STR(nth_order(0).tail, "7");
	CHECK_STR(nth_order(0).since, "9.500000000");
	api_fake_done(&fake);
}
