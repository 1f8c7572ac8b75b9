/* A worker with two tasks on one network, and an engine whose answers are the lines of the input.
 * Each line answers the oldest open call:
 *
 *	STATUS BODY	the answer; STATUS 0: the engine is not reachable
 *	~BODY		a line for the newest call that reads a stream
 *	(empty)		the answer of a healthy engine
 *	! ORDER		instead: a message from the manager
 *	.		ten seconds pass
 *
 * Lines at the start that begin with "{" are the stored assignments of an autonomous node, which
 * then has no manager.
 *
 * The worker must survive any input. Its requests to the engine must be valid HTTP, and its reports
 * to the manager valid JSON. */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include "applets/worker/worker.h"
#include "base/mem.h"
#include "fuzz.h"
#include "http/write.h"
#include "applets/lib/model/session.h"

enum { CALLS_MAX = 4096, PASS_MS = 10000, LINES_MAX = 400 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct engine_request {
	uint64_t id;
	int pieces;
	char path[32];	/* "POST /containers/create", truncated */
};

struct world {
	struct worker *worker;
	struct effects fx;
	struct engine_request calls[CALLS_MAX];	/* open calls, oldest first */
	uint32_t count;
	uint64_t now_ms, timer_ms;
};

static void take_engine_call(struct world *w, const struct effect_engine_call *x)
{
	struct http_request request = { .method = x->method, .target = x->target,
					.body = x->body };
	struct engine_request *c = &w->calls[w->count];
	struct http_head head;
	struct buf out;
	size_t n = x->method.len < 8 ? x->method.len : 8;

	buf_init(&out, 8 << 20);
	http_write_request(&out, &request);
	fuzz_require(http_parse_request(buf_slice(&out), 0, &head) > 0);
	buf_done(&out);
	fuzz_require(w->count < CALLS_MAX);
	*c = (struct engine_request){ .id = x->id, .pieces = x->pieces };
	memcpy(c->path, x->method.data, n);
	c->path[n++] = ' ';
	for (size_t i = 0; i < x->target.len && n + 1 < sizeof(c->path); i++)
		c->path[n++] = x->target.data[i];
	w->count++;
}

static void forget_call(struct world *w, uint64_t id)
{
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->calls[i].id != id)
			continue;
		memmove(&w->calls[i], &w->calls[i + 1], (--w->count - i) * sizeof(*w->calls));
		return;
	}
}

static void check_report(struct slice body)
{
	struct session_report report;
	struct arena a;

	arena_init(&a);
	fuzz_require(model_parse(&a, &session_report_table, MODEL_STORE, body, &report, NULL) == 0);
	arena_done(&a);
}

static void step_fuzz_worker(struct world *w, struct event ev)
{
	ev.now_ms = w->now_ms;
	ev.wall_ns = 1700000000000000000 + (int64_t)w->now_ms * 1000000;
	effects_reset(&w->fx);
	worker_step(w->worker, &ev, &w->fx);
	for (uint32_t i = 0; i < w->fx.count; i++) {
		const struct effect *x = &w->fx.items[i];

		if (x->kind == EFFECT_ENGINE_CALL)
			take_engine_call(w, &x->engine_call);
		else if (x->kind == EFFECT_ENGINE_CANCEL)
			forget_call(w, x->engine_cancel.id);
		else if (x->kind == EFFECT_SESSION_SEND)
			check_report(x->session_send.body);
		else if (x->kind == EFFECT_TIMER)
			w->timer_ms = x->timer.deadline_ms;
	}
}

static void pass_worker_time(struct world *w)
{
	uint64_t end = w->now_ms + PASS_MS;

	for (int i = 0; i < 100 && w->timer_ms && w->timer_ms <= end; i++) {
		w->now_ms = w->timer_ms > w->now_ms ? w->timer_ms : w->now_ms;
		w->timer_ms = 0;
		step_fuzz_worker(w, (struct event){ .kind = EVENT_TIMER });
	}
	w->now_ms = end;
}

/* Assigns two tasks that should run, like a manager. */
static void assign_two_tasks(struct world *w)
{
	const char *address = "10.0.1.2/24";
	struct container_spec container = { .image = "app:1" };
	struct network network = { .meta.id = "net1", .spec.name = "net" };
	struct network_attachment attached = { .network = { .id = "net1", .spec.name = "net" },
					       .addresses = { &address, 1 } };
	struct task tasks[2];
	struct session_assign all = { .complete = 1, .results_in = 1, .tasks = { tasks, 2 },
				      .networks = { &network, 1 } };
	struct session_order order = { .assign = &all };
	struct json_writer writer;
	struct buf text;

	for (int i = 0; i < 2; i++) {
		tasks[i] = (struct task){
			.meta.id = i ? "task2" : "task1", .service_id = "s", .service_name = "web",
			.slot = (uint64_t)i + 1, .node_id = "n", .desired_state = TASK_RUNNING,
			.status.state = TASK_ASSIGNED, .spec.container_spec = &container,
			.networks_attachments = { &attached, 1 },
		};
	}
	buf_init(&text, 1 << 20);
	json_begin(&writer, &text);
	model_encode(&writer, &session_order_table, MODEL_STORE, &order);
	step_fuzz_worker(w, (struct event){ .kind = EVENT_SESSION_MESSAGE,
					    .session_message = { 1, buf_slice(&text) } });
	buf_done(&text);
}

static void answer_engine_call(struct world *w, const struct engine_request *c, uint64_t status,
			       struct slice body)
{
	uint64_t id = c->id;

	forget_call(w, id);
	step_fuzz_worker(w, (struct event){ .kind = EVENT_ENGINE_REPLY,
					    .engine_reply = { .id = id,
							      .status = (int)status,
							      .body = status ? body : SLICE(""),
							      .why = body } });
}

static void answer_well(struct world *w, const struct engine_request *c)
{
	static const struct {
		const char *path;
		int status;
		const char *body;
	} answers[] = {
		{ "GET /version", 200, "{\"ApiVersion\":\"1.41\",\"MinAPIVersion\":\"1.12\"}" },
		{ "GET /info", 200, "{\"ServerVersion\":\"20.10\",\"Name\":\"h\",\"NCPU\":2,"
		  "\"MemTotal\":1000,\"OSType\":\"linux\",\"Architecture\":\"x86_64\"}" },
		{ "GET /containers/json", 200, "[]" }, { "GET /networks?", 200, "[]" },
		{ "GET /networks/", 404, "{\"message\":\"no such network\"}" },
		{ "POST /networks/create", 201, "{\"Id\":\"e1\"}" },
		{ "GET /images/", 200, "{\"Id\":\"i\"}" },
		{ "POST /containers/create", 201, "{\"Id\":\"c1\"}" },
		{ "GET /containers/", 200, "{\"Id\":\"c1\",\"State\":{\"Status\":\"running\","
		  "\"Running\":true,\"Pid\":5}}" },
		{ "", 204, "" },
	};
	size_t i = 0;

	while (!slice_has_prefix(slice_of(c->path), answers[i].path))
		i++;
	answer_engine_call(w, c, (uint64_t)answers[i].status, slice_of(answers[i].body));
}

static void say_piece(struct world *w, struct slice line)
{
	char *text = mem_new(line.len + 1);
	uint32_t i = w->count;

	memcpy(text, line.data, line.len);
	text[line.len] = '\n';
	while (i > 0 && !w->calls[i - 1].pieces)
		i--;
	if (i > 0)
		step_fuzz_worker(w, (struct event){
				.kind = EVENT_ENGINE_DATA,
				.engine_data = { w->calls[i - 1].id, { text, line.len + 1 } } });
	mem_free(text);
}

static void take_engine_line(struct world *w, struct slice line)
{
	const struct engine_request *oldest = w->calls, *end = w->calls + w->count;
	uint64_t status;
	int is_answer = slice_to_u64(slice_cut(&line, ' '), 599, &status) == 0;

	/* The event stream ends only with the engine. */
	while (oldest < end && !(is_answer && status == 0) &&
	       slice_has_prefix(slice_of(oldest->path), "GET /events"))
		oldest++;
	if (oldest == end)
		return;
	if (is_answer)
		answer_engine_call(w, oldest, status, line);
	else
		answer_well(w, oldest);
}

static void take_worker_line(struct world *w, struct slice line)
{
	if (slice_has_prefix(line, "~"))
		say_piece(w, (struct slice){ line.data + 1, line.len - 1 });
	else if (slice_has_prefix(line, "! "))
		step_fuzz_worker(w,
				 (struct event){ .kind = EVENT_SESSION_MESSAGE,
						 .session_message = { 1, { line.data + 2,
									   line.len - 2 } } });
	else if (slice_is(line, "."))
		pass_worker_time(w);
	else
		take_engine_line(w, line);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const struct worker_program program = { .version = "1" };
	struct worker_config config = { .node_id = "n", .hostname = "h", .files_dir = "/run/tasks",
					.program = &program, .transfer_port = 2377 };
	struct slice rest = { (const char *)data, size };
	struct world *w = mem_new(sizeof(*w));

	effects_init(&w->fx);
	w->now_ms = 1000;
	while (slice_has_prefix(rest, "{"))
		(void)slice_cut(&rest, '\n');
	config.stored = (struct slice){ (const char *)data, size - rest.len };
	w->worker = worker_new(&config, 1);
	step_fuzz_worker(w, (struct event){ .kind = EVENT_START });
	if (!config.stored.len) {
		step_fuzz_worker(w, (struct event){ .kind = EVENT_SESSION_UP,
						    .session_up = { 1, SLICE("n") } });
		assign_two_tasks(w);
	}
	for (int i = 0; i < LINES_MAX && rest.len; i++)
		take_worker_line(w, slice_cut(&rest, '\n'));
	worker_free(w->worker);
	effects_done(&w->fx);
	mem_free(w);
	return 0;
}
