/* `compose exec` and `attach` (Engine API: ContainerExec, ExecStart, ContainerAttach).
 *
 * `service exec` shares the options and the terminal's handling with this file, but sends its
 * command through the leader (swarm/service/exec.c). Neither route can replace the other:
 *
 * - The leader chooses the task, starts the command only when the audit log has it, and needs one
 *   round trip. Docker's requests take four, and do not wait for the audit log.
 * - Only Docker's requests have --privileged and `attach`. On the manager's own node, their bytes
 *   go straight to the engine, and a change of the leader does not end them.
 */
#include "applets/stack/compose/project/dependency_order.h"
#include "applets/stack/compose/project_containers.h"
#include "applets/swarm/service/service.h"
#include "docker/logmux.h"
#include "applets/lib/model/session.h"

/* how long to wait for the exit status: the engine may close the output before the command has
 * ended */
enum { EXIT_MS = 10000 };

struct engine_stream {
	struct cli *cli;
	struct exec_command command;
	const char *path; /* "/exec/ID" or "/containers/ID" */
	void (*pass_signals)(void); /* or NULL */
	struct logmux mux;
	int has_tty; /* the output comes from a terminal, also if the user types nothing */
	int is_attached, err;
	int64_t exit_code;
	struct errmsg msg;
};

static void resize_terminal(struct engine_stream *x)
{
	struct errmsg ignored = { "" }; /* the resize fails if the command has ended */
	uint64_t height, width;

	if (x->command.tty && x->cli->window(x->cli, &height, &width))
		(void)cli_send(x->cli, "POST",
			       arena_printf(x->cli->arena, "%s/resize?h=%ju&w=%ju", x->path, height,
					    width),
			       SLICE(""), &ignored);
}

static int pass_stream_input(void *context, struct slice bytes, int is_end)
{
	struct engine_stream *x = context;

	if (bytes.len || is_end)
		return x->cli->send(x->cli, bytes) < 0;
	resize_terminal(x);
	return 0;
}

static int take_stream_output(void *context, struct slice bytes)
{
	struct engine_stream *x = context;
	const struct cli_input input = { pass_stream_input, x, x->command.attach_stdin,
					 x->command.tty };
	enum logmux_stream stream;
	struct slice part;
	int more;

	if (!x->is_attached) {
		x->is_attached = 1;
		resize_terminal(x);
		x->err = x->cli->pass_input(x->cli, &input, &x->msg);
		if (x->pass_signals)
			x->pass_signals();
	}
	while ((more = logmux_next(&x->mux, &bytes, &stream, &part)) > 0)
		cli_relay(x->cli, stream == LOGMUX_STDERR, x->has_tty, part);
	if (more < 0)
		x->err = errmsg_set(&x->msg, ERR_IO, "%s",
				    logmux_error(&x->mux, "the API's answer is not a stream"));
	return x->err < 0;
}

static int look_at_exit(void *context, struct arena *a, struct errmsg *msg)
{
	struct engine_stream *x = context;
	const struct json *state;
	const int err = cli_get(x->cli, a, arena_printf(a, "%s/json", x->path), &state, msg);

	if (err < 0)
		return err;
	return !x->mux.left && !json_is_true(json_get(state, "Running")) &&
	       json_to_i64(json_get(state, "ExitCode"), &x->exit_code) == 0;
}

static int await_exit_status(struct engine_stream *x)
{
	const struct waiting_loop loop = { x->cli, look_at_exit, x, .is_eager = 1,
					   .limit_ms = EXIT_MS };
	const int result = waiting_run(&loop, &x->msg);

	if (result < 0)
		return cli_failed(x->cli, &x->msg);
	return result ? (uint8_t)x->exit_code :
			cli_fail(x->cli, "the output has ended, but not the command");
}

static int start_exec(struct engine_stream *x, const struct session_exec *order)
{
	struct cli *cli = x->cli;
	struct cli_request r = { .method = "POST",
				 .path = arena_printf(cli->arena, "%s/start", x->path),
				 .body = SLICE("{}"),
				 .hijacks = 1,
				 .piece = take_stream_output,
				 .context = x };
	struct cli_answer answer;

	if (x->command.detach)
		return cli_send(cli, "POST", r.path, SLICE("{\"Detach\":true}"), &x->msg) < 0 ?
			       cli_failed(cli, &x->msg) :
			       0;
	if (x->command.tty)
		r.body = slice_of(arena_printf(cli->arena,
					       "{\"Tty\":true,\"ConsoleSize\":[%ju,%ju]}",
					       order->height, order->width));
	logmux_init(&x->mux, x->command.tty);
	/* Ignore the error: the connection is also reset if the command leaves input unread. */
	(void)cli_call(cli, &r, cli->arena, &answer, &x->msg);
	(void)cli->pass_input(cli, NULL, NULL); /* only stops passing input */
	return x->err < 0 || !x->is_attached ? cli_failed(cli, &x->msg) : await_exit_status(x);
}

static int create_exec(struct engine_stream *x, const struct chosen_container *in)
{
	const struct containers_options *o = x->cli->options;
	struct arena *a = x->cli->arena;
	const struct slice text = plan_encode(a, &exec_command_table, &x->command);
	const struct cli_request r = { .method = "POST",
				       .path = arena_printf(a, "%s/exec", in->path),
				       .body = slice_of(
					       arena_printf(a, "{\"Privileged\":%s,%.*s",
							    o->privileged > 0 ? "true" : "false",
							    SLICE_ARGS(slice_skip(text, 1)))) };
	const struct json *created;
	struct cli_answer answer;

	if (cli_call(x->cli, &r, a, &answer, &x->msg) < 0 ||
	    json_parse(a, answer.body, &created, &x->msg) < 0)
		return ERR_IO;
	x->path = cli_path(a, "/exec/%s", json_text(a, created, "Id"));
	return 0;
}

int compose_exec_run(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct session_exec order = { .command = {
					      .env = o->env,
					      .user = o->user,
					      .detach = o->detach,
					      .working_dir = o->working_dir,
					      .tty = o->no_tty ? -o->no_tty : o->tty,
					      .attach_stdin =
						      o->interactive ? o->interactive : OPTION_YES,
				      } };
	struct containers c;

	if (service_exec_prepare(cli, &order) != 0)
		return CLI_USAGE;
	if (project_containers_of_service(cli, cli->args[0], WITH_ONE_OFFS, &c) < 0)
		return cli_failed(cli, &c.msg);
	if (c.project.is_dry) {
		project_tell(&c.project, "Container", c.items->name, "Executed");
		return 0;
	}
	struct engine_stream x = { .cli = cli,
				   .command = order.command,
				   .has_tty = order.command.tty };

	x.command.attach_stdout = x.command.attach_stderr = !x.command.detach;
	if (create_exec(&x, c.items) < 0)
		return cli_failed(cli, &x.msg);
	return start_exec(&x, &order);
}

/* Forwards a signal to the container. Runs in the guard, a child process (compose_edge.guard). */
static void signal_attached(void *context, int signal)
{
	struct engine_stream *x = context;

	if (signal) /* no error if the container has ended */
		(void)cli_send(x->cli, "POST",
			       arena_printf(x->cli->arena, "%s/kill?signal=%d", x->path, signal),
			       SLICE(""), &x->msg);
}

int compose_exec_attach(struct cli *cli)
{
	const struct containers_options *o = cli->options;
	struct arena *a = cli->arena;
	const struct json *container;
	struct cli_answer answer;
	struct containers c;
	int64_t code = 0;
	uint64_t size;

	if (project_containers_of_service(cli, cli->args[0], WITH_ONE_OFFS, &c) < 0)
		return cli_failed(cli, &c.msg);
	if (c.project.is_dry)
		return 0;
	const struct container_spec *spec = c.items->task->spec.container_spec;
	const struct compose_edge *edge = cli->edge;
	const int reads = spec->open_stdin && o->no_stdin <= 0;
	struct engine_stream x = {
		.cli = cli,
		.path = c.items->path,
		.has_tty = spec->tty,
		.command = { .attach_stdin = reads,
			     .tty = reads && spec->tty && cli->window(cli, &size, &size) },
		.pass_signals = o->passes_signals >= 0 && !spec->tty ? edge->pass_signals : NULL
	};
	const struct cli_request r = {
		.method = "POST",
		.path = arena_printf(
			a, "%s/attach?stream=1&stdout=1&stderr=1&stdin=%d%s", x.path, reads,
			o->detach_keys ? cli_path(a, "&detachKeys=%s", o->detach_keys) : ""),
		.hijacks = 1,
		.piece = take_stream_output,
		.context = &x,
	};

	if (edge->guard(signal_attached, &x, &x.msg) < 0)
		return cli_failed(cli, &x.msg);
	logmux_init(&x.mux, spec->tty);
	/* ignore the error, which unread input also causes */
	(void)cli_call(cli, &r, a, &answer, &x.msg);
	(void)cli->pass_input(cli, NULL, NULL); /* this and the next call only clean up */
	(void)edge->guard(NULL, NULL, NULL);
	if (x.err < 0 || !x.is_attached ||
	    cli_get(cli, a, arena_printf(a, "%s/json", x.path), &container, &x.msg) < 0)
		return cli_failed(cli, &x.msg);
	/* 0 if the answer lacks it */
	(void)json_to_i64(json_get(json_get(container, "State"), "ExitCode"), &code);
	return (uint8_t)code;
}
