/*
 * Runs users' commands in the containers of tasks (struct session_exec; Engine API: ContainerExec,
 * ExecStart, ExecResize, ExecInspect). Implements the commands part of streams.h.
 *
 * The job of an archive (archives.c) takes the place of the engine's command. It has ended when
 * both its connection and its process have. So does a plain connection to the engine, whose
 * input is one HTTP request.
 *
 * Orders and answers only change a command's fields; continue_command does what has become
 * possible. So input may arrive before the command has started.
 */
#include "applets/worker/streams/streams.h"
#include <stdio.h>
#include "base/id.h"
#include "base/mem.h"
#include "codec/base64.h"
#include "http/url.h"
#include "applets/lib/model/window.h"

enum {
	ANSWER_MS = 30000,
	INSPECT_AGAIN_MS = 100,		/* the engine may end the output before the command */
	INSPECTS_MAX = 100,
};

enum command_stage { CREATING, CREATED, STARTING, RUNNING, ENDED };

struct task_command {
	char id[ID_LEN + 1];
	char exec[WORKER_ID_MAX + 1];	/* the engine's id */
	enum command_stage stage;
	uint64_t call, resize_call;	/* in progress, or 0 */
	struct logmux mux;
	uint64_t pieces, credit;	/* of output: sent, and allowed */
	int is_paused, is_detached, is_engine, is_raw;
	int has_request;	/* with is_engine: its first input has come */
	struct buf input;
	uint32_t unconfirmed;	/* orders with input */
	int has_input, closes, is_writing;
	uint64_t height, width;		/* not yet set in the engine; else 0 */
	uint64_t inspect_ms;
	int inspects;
	struct archive_job *archive;	/* NULL: a command in a container */
	uint64_t job;			/* of the archive, while its process runs; else 0 */
};

static void forget_command(struct task_commands *commands, struct task_command *c)
{
	map_remove(&commands->all, slice_of(c->id));
	buf_wipe(&c->input);
	archives_free(c->archive);
	mem_free(c);
}

static void close_command(struct task_commands *commands, struct task_command *c,
			  int64_t *exit_code, const char *why)
{
	status_output(
		commands->session,
		&(struct session_output){ c->id, .end = 1, .exit_code = exit_code, .err = why });
	if (c->job)	/* first, or the job would see the end of its input */
		effects_add(commands->step->fx, EFFECT_TRANSFER)->transfer.id = c->job;
	call_forget(commands->engine, c);
	forget_command(commands, c);
}

void commands_end_all(struct task_commands *commands, const char *why)
{
	while (commands->all.count)
		close_command(commands, map_first(&commands->all)->value, NULL, why);
}

void commands_done(struct task_commands *commands)
{
	while (commands->all.count)
		forget_command(commands, map_first(&commands->all)->value);
}

static void confirm_inputs(struct task_commands *commands, struct task_command *c)
{
	for (; c->unconfirmed; c->unconfirmed--)
		status_output(commands->session, &(struct session_output){ c->id, .written = 1 });
}

static void steer_command(struct task_commands *commands, struct task_command *c)
{
	struct arena *a = commands->step->arena;
	int pauses = c->pieces + LOGMUX_STREAMS > c->credit;

	if (c->height && c->mux.raw && !c->resize_call) {
		struct docker_request r = docker_request(a, "POST", ANSWER_MS,
			"/exec/%s/resize?h=%u&w=%u", c->exec, (uint16_t)c->height,
			(uint16_t)c->width);

		c->resize_call = call_start(commands->engine, CALL_COMMAND, c, &r, 0);
		c->height = 0;
	}
	if (c->has_input || pauses != c->is_paused)
		effects_add(commands->step->fx, EFFECT_ENGINE_FLOW)->engine_flow =
			(struct effect_engine_flow){ c->call, arena_copy(a, buf_slice(&c->input)),
						     c->closes, pauses };
	c->is_writing |= c->input.len > 0;
	if (!c->is_writing)
		confirm_inputs(commands, c);
	buf_wipe(&c->input);
	c->has_input = 0;
	c->is_paused = pauses;
}

/* An export has no output before its capture is complete. */
static void continue_archive(struct task_commands *commands, struct task_command *c)
{
	int64_t exit_code = 0;

	if (c->stage == CREATED && c->credit && archives_may_start(commands->tasks, c->archive)) {
		c->job = c->call = call_add(commands->engine, CALL_ARCHIVE, c)->id;
		c->stage = RUNNING;
		archives_start(commands->tasks, c->archive, c->job);
	}
	if (c->stage == RUNNING && !c->pieces &&
	    archives_has_new_writer(commands->tasks, c->archive))
		close_command(commands, c, NULL,
			      "a task started while the volume was being read: try again");
	else if (c->stage == RUNNING)
		steer_command(commands, c);
	else if (c->stage == ENDED && !c->job)
		close_command(commands, c, &exit_code, NULL);
}

int commands_job_ended(struct task_commands *commands, const struct event_transfer_done *ev)
{
	for (struct map_entry *e = map_first(&commands->all); e; e = map_next(e)) {
		struct task_command *c = e->value;

		if (!c->job || c->job != ev->id)
			continue;
		c->job = 0;
		if (ev->err < 0)
			close_command(commands, c, NULL, arena_str(commands->step->arena, ev->why));
		return 1;
	}
	return 0;
}

static void continue_command(struct task_commands *commands, struct task_command *c)
{
	struct arena *a = commands->step->arena;
	struct docker_request r;

	if (c->stage == CREATED && c->credit && c->is_engine) {
		r = (struct docker_request){ .hijacks = 1 };
		c->call = call_start(commands->engine, CALL_ARCHIVE, c, &r, 1);
		c->stage = RUNNING;
		steer_command(commands, c);
	} else if (c->stage == CREATED && c->credit && c->is_detached) {
		r = docker_request(a, "POST", ANSWER_MS, "/exec/%s/start", c->exec);
		r.body = SLICE("{\"Detach\":true}");
		c->call = call_start(commands->engine, CALL_COMMAND, c, &r, 0);
		c->stage = STARTING;
	} else if (c->stage == CREATED && c->credit) {
		r = docker_request(a, "POST", 0, "/exec/%s/start", c->exec);
		r.body = slice_of(!c->mux.raw ? "{}" :
			arena_printf(a, "{\"Tty\":true,\"ConsoleSize\":[%u,%u]}",
				     (uint16_t)c->height, (uint16_t)c->width));
		r.hijacks = 1;
		c->call = call_start(commands->engine, CALL_COMMAND, c, &r, 1);
		c->stage = STARTING;
	} else if (c->stage == RUNNING) {
		steer_command(commands, c);
	} else if (c->stage == ENDED && commands->step->now_ms < c->inspect_ms) {
		worker_retry_at(commands->step, c->inspect_ms);
	} else if (c->stage == ENDED && !c->call) {
		r = docker_request(a, "GET", ANSWER_MS, "/exec/%s/json", c->exec);
		c->call = call_start(commands->engine, CALL_COMMAND, c, &r, 0);
	}
}

void commands_pump(struct task_commands *commands)
{
	for (struct map_entry *e = map_first(&commands->all), *next; e; e = next) {
		struct task_command *c = e->value;

		next = map_next(e);
		(c->archive ? continue_archive : continue_command)(commands, c);
	}
}

static struct task_command *add_command(struct task_commands *commands,
					const struct session_exec *order)
{
	struct task_command *c = mem_new(sizeof(*c));

	snprintf(c->id, sizeof(c->id), "%s", order->id);
	logmux_init(&c->mux, order->command.tty || order->is_engine);
	c->is_engine = order->is_engine;
	c->is_raw = order->is_raw;
	buf_init(&c->input, ARCHIVE_REQUEST_MAX + (size_t)WINDOW_INPUTS_MAX * WINDOW_REQUEST_MAX);
	map_set(&commands->all, slice_of(c->id), c);
	return c;
}

static void begin_archive_job(struct task_commands *commands, const struct session_exec *order)
{
	struct session_output refusal = { order->id, .end = 1 };
	struct archive_job *job = archives_new(order);
	unsigned archives = 0;
	struct task_command *c;

	for (struct map_entry *e = map_first(&commands->all); e; e = map_next(e))
		archives += ((const struct task_command *)e->value)->archive != NULL;
	if (!job || !commands->step->config.transfer_port)
		refusal.err = "this node cannot run that job";
	else if (commands->engine->state != ENGINE_UP)
		refusal.err = "the engine does not answer";
	else if (archives >= WORKER_ARCHIVES_MAX || commands->all.count >= WORKER_COMMANDS_MAX)
		refusal.err = "too many exports, imports or commands run there: end one first";
	if (refusal.err) {
		archives_free(job);
		status_output(commands->session, &refusal);
		return;
	}
	c = add_command(commands, order);
	c->archive = job;
	c->stage = CREATED;
}

static void request_command(struct task_commands *commands, const struct session_exec *order,
			const struct worker_task *t)
{
	struct docker_request r = docker_request(commands->step->arena, "POST", ANSWER_MS,
						 "/containers/%s/exec", t->container);
	struct task_command *c = add_command(commands, order);
	struct exec_command command = order->command;
	struct json_writer json;
	struct buf body;

	c->height = order->height;
	c->width = order->width;
	c->is_detached = command.detach;
	command.attach_stdout = command.attach_stderr = !command.detach;
	buf_init(&body, DOCKER_BODY_MAX);
	json_begin(&json, &body);
	model_encode(&json, &exec_command_table, MODEL_API, &command);
	r.body = arena_copy(commands->step->arena, buf_slice(&body));
	buf_wipe(&body);
	c->call = call_start(commands->engine, CALL_COMMAND, c, &r, 0);
}

static void begin_command(struct task_commands *commands, const struct session_exec *order)
{
	const struct worker_task *t = task_get(commands->tasks, slice_of(order->task_id));
	struct session_output refusal = { order->id, .end = 1 };

	if (commands->engine->state != ENGINE_UP)
		refusal.err = "the engine does not answer";
	else if (!order->is_engine && (!t || !t->container[0]))
		refusal.err = "the task has no container";
	else if (commands->all.count >= WORKER_COMMANDS_MAX)
		refusal.err = "too many commands run in the tasks of this node: end one first";
	if (refusal.err)
		status_output(commands->session, &refusal);
	else if (order->is_engine)
		add_command(commands, order)->stage = CREATED;
	else
		request_command(commands, order, t);
}

/* The client has chosen the API's version for the manager's engine. */
static void fit_request_version(struct task_commands *commands, struct task_command *c)
{
	const struct docker_versions *known = &commands->engine->versions;
	struct slice rest = arena_copy(commands->step->arena, buf_slice(&c->input));
	size_t method_len = slice_find(rest, '/');

	c->has_request = 1;
	buf_reset(&c->input);
	buf_add(&c->input, rest.data, method_len);
	http_version_limit(slice_skip(rest, method_len), known->lowest, known->highest, &c->input);
}

void commands_order(struct task_commands *commands, const struct session_exec *order)
{
	struct task_command *c = map_get(&commands->all, slice_of(order->id));

	if (c)
		buf_add_slice(&c->input, order->bytes);
	if (!c) {
		if ((order->task_id || order->archive || order->is_engine) &&
		    slice_of(order->id).len == ID_LEN)
			(order->archive ? begin_archive_job : begin_command)(commands, order);
	} else if (order->cancel) {
		close_command(commands, c, NULL, NULL);
	} else if (order->credit) {
		c->credit = order->credit;
	} else if (++c->unconfirmed > WINDOW_INPUTS_MAX + 1) {
		close_command(commands, c, NULL, "the leader sends more input than it may");
	} else if (base64_decode(slice_of(order->data), &c->input) < 0) {
		close_command(commands, c, NULL, "the input is not base64");
	} else {
		if (c->is_engine && !c->has_request)
			fit_request_version(commands, c);
		c->has_input = 1;
		c->closes |= order->close;
		c->width = order->height ? order->width : c->width;
		c->height = order->height ? order->height : c->height;
	}
}

/* Sends at most one piece for each stream, however many frames the bytes contain. */
void commands_data(struct task_commands *commands, struct task_command *c, struct slice bytes)
{
	struct buf runs[LOGMUX_STREAMS], text;
	enum logmux_stream stream;
	struct slice run;
	int got;

	c->stage = RUNNING;
	if (!bytes.len && c->is_writing) {
		c->is_writing = 0;
		confirm_inputs(commands, c);
	}
	buf_init(&text, SESSION_REPORT_MAX);
	runs[LOGMUX_STDOUT] = runs[LOGMUX_STDERR] = text;
	while ((got = logmux_next(&c->mux, &bytes, &stream, &run)) > 0)
		buf_add_slice(&runs[stream], run);
	for (int i = 0; i < LOGMUX_STREAMS; i++) {
		struct session_output piece = { c->id, .stream = "stdout" };

		if (!runs[i].len)
			continue;
		if (i == LOGMUX_STDERR)
			piece.stream = "stderr";
		if (c->is_raw && i == LOGMUX_STDOUT)
			piece.bytes = buf_slice(&runs[i]);
		else
			base64_encode(buf_slice(&runs[i]), &text);
		piece.data = buf_str(&text);
		status_output(commands->session, &piece);
		c->pieces++;
		buf_done(&runs[i]);
		buf_done(&text);
	}
	if (got < 0)
		close_command(commands, c, NULL,
			      logmux_error(&c->mux, "the engine's stream is damaged"));
}

void commands_reply(struct task_commands *commands, struct task_command *c,
		    const struct event_engine_reply *ev)
{
	struct arena *a = commands->step->arena;
	const struct json *root = NULL;
	int64_t exit_code;

	if (ev->id == c->resize_call) {
		c->resize_call = 0;	/* it fails if the command has just ended */
		return;
	}
	c->call = 0;
	if (c->is_engine) {
		close_command(commands, c, NULL, NULL);
		return;
	}
	if (c->archive) {
		c->stage = ENDED;
		return;
	}
	(void)json_parse(a, ev->body, &root, NULL);	/* else the members are missing */
	if (ev->status >= 300) {
		close_command(commands, c, NULL, docker_error(a, ev->status, ev->body));
	} else if (c->stage == CREATING) {
		snprintf(c->exec, sizeof(c->exec), "%s",
			 docker_escape(a, json_text(a, root, "Id")));
		c->stage = CREATED;
	} else if (c->is_detached) {
		close_command(commands, c, &(int64_t){ 0 }, NULL);
	} else if (c->stage != ENDED) {
		c->stage = ENDED;
	} else if (!json_is_true(json_get(root, "Running")) &&
		   json_to_i64(json_get(root, "ExitCode"), &exit_code) == 0) {
		close_command(commands, c, &exit_code, NULL);
	} else if (++c->inspects == INSPECTS_MAX) {
		close_command(commands, c, NULL,
			      "the engine ended the output, but the command still runs");
	} else {
		c->inspect_ms = commands->step->now_ms + INSPECT_AGAIN_MS;
	}
}
