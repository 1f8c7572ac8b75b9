/* `service exec` and `task exec`. api/streams/node_stream.h describes their requests. */
#include <string.h>

#include "applets/lib/cli/feed.h"
#include "applets/lib/cli/stream.h"
#include "applets/swarm/service/service.h"
#include "applets/lib/flags/environment.h"
#include "codec/base64.h"
#include "applets/lib/model/session.h"

#define ROW(letter_, name_, kind_, member, help_) \
	{ name_, letter_, kind_, NULL, NULL, help_, offsetof(struct exec_command, member), NULL }

const struct option service_exec_options[] = {
	ROW('d', "detach", OPTION_FLAG, detach, "Run the command in the background"),
	ROW('e', "env", OPTION_LIST, env, "An environment variable (NAME=value)"),
	ROW('i', "interactive", OPTION_FLAG, attach_stdin,
	    "Pass standard input on (default: in a terminal)"),
	ROW('t', "tty", OPTION_FLAG, tty, "Give the command a terminal (default: in a terminal)"),
	ROW('u', "user", OPTION_STRING, user, "User name or id, with an optional :group"),
	ROW('w', "workdir", OPTION_STRING, working_dir, "Working directory of the command"),
	{ .name = NULL },
};

enum { FEED_BYTES_MIN = 4096 };

struct exec_run {
	struct cli *cli;
	struct cli_input input;
	const char *input_path;		/* NULL before the first line of the answer */
	int may_feed;
	bool feeds_raw;			/* see feed_is_raw */
	struct feed_answer answer;
	int status;			/* the command's exit status; -1: none */
	struct errmsg why;
};

/* Sends r with the order as its body. Errors as cli_call. */
static int post_exec(struct cli *cli, struct cli_request *r, const struct session_exec *order,
		     struct errmsg *msg)
{
	struct cli_answer answer;
	struct json_writer w;
	struct buf body;
	struct arena a;
	int err;

	arena_init(&a);
	buf_init(&body, CLI_TEXT_MAX);
	json_begin(&w, &body);
	model_encode(&w, &session_exec_table, MODEL_API, order);
	r->method = "POST";
	r->body = buf_slice(&body);
	err = cli_call(cli, r, &a, &answer, msg);
	buf_done(&body);
	arena_done(&a);
	return err;
}

static int take_exec_piece(void *context, struct slice bytes);

static int post_exec_input(struct exec_run *x, struct slice bytes, int is_end, struct errmsg *msg)
{
	/* With `piece` there is no time limit: the command reads its input when it wants to. */
	struct cli_request r = { .path = x->input_path, .piece = take_exec_piece, .context = x };
	struct session_exec order = { .close = is_end };
	struct buf text;
	int err;

	if (!bytes.len)
		(void)x->cli->window(x->cli, &order.height, &order.width);	/* or no size */
	buf_init(&text, CLI_TEXT_MAX);
	base64_encode(bytes, &text);
	order.data = buf_str(&text);
	err = post_exec(x->cli, &r, &order, msg);
	buf_done(&text);
	return err;
}

/* A large piece shows that much input follows: then one request takes all of it. */
static int send_exec_input(void *context, struct slice bytes, int is_end)
{
	struct exec_run *x = context;
	struct feed f = { .cli = x->cli, .path = x->input_path, .first = bytes,
			  .is_raw = x->feeds_raw };
	const int feeds = x->may_feed && bytes.len >= FEED_BYTES_MIN &&
		x->cli->stream->open("-", CLI_STREAM_READ, &(uint64_t){ 0 }, NULL) == 0;
	const int err = feeds ? feed_run(&f) : post_exec_input(x, bytes, is_end, &f.why);

	if (err == 0 || err == ERR_NOT_FOUND)	/* not found: the output tells how it has ended */
		return feeds || err != 0;
	cli_fail(x->cli, "the command gets no more input: %s", f.why.text);
	return err;
}

static int take_exec_line(struct exec_run *x, struct arena *a, struct slice line)
{
	struct session_output output;
	struct buf bytes;
	int err = model_parse(a, &session_output_table, MODEL_STORE, line, &output, &x->why);

	if (err < 0)
		return err;
	if (output.err)
		return errmsg_set(&x->why, ERR_IO, "%s", output.err);
	if (output.exit_code)
		x->status = (uint8_t)*output.exit_code;
	if (output.id && !x->input_path) {
		x->input_path = cli_path(x->cli->arena, "/swarm/exec/%s", output.id);
		x->may_feed = !x->input.is_raw;
		x->feeds_raw = feed_is_raw(a, line);
		return x->cli->pass_input(x->cli, &x->input, &x->why);
	}
	buf_init(&bytes, CLI_TEXT_MAX);
	err = base64_decode(slice_of(output.data), &bytes);
	cli_relay(x->cli, slice_is(slice_of(output.stream), "stderr"), x->input.is_raw,
		  buf_slice(&bytes));
	buf_done(&bytes);
	return err;
}

static int take_exec_piece(void *context, struct slice bytes)
{
	struct exec_run *x = context;
	struct slice part;
	struct arena a;
	int err = 0;

	arena_init(&a);
	while (err == 0 && bytes.len) {
		const enum feed_part kind = feed_answer_next(&x->answer, &bytes, &part);

		if (kind == FEED_STDOUT)
			cli_relay(x->cli, 0, x->input.is_raw, part);
		else if (kind == FEED_LINE)
			err = take_exec_line(x, &a, part);
	}
	arena_done(&a);
	return err;
}

/* Gives each variable without a value the caller's, as docker does. */
static void fill_variables(struct cli *cli, const struct strings *env)
{
	for (uint32_t i = 0; i < env->count; i++) {
		const char *value = strchr(env->items[i], '=') ? NULL :
			cli->env(cli, env->items[i]);

		if (value)
			env->items[i] = environment_join(cli->arena, slice_of(env->items[i]),
							 slice_of(value));
	}
}

int service_exec_prepare(struct cli *cli, struct session_exec *order)
{
	struct exec_command *c = &order->command;
	int types = cli->window(cli, &order->height, &order->width);
	int first = strcmp(cli->args[1], "--") == 0 ? 2 : 1;

	c->tty = c->tty ? c->tty > 0 : types && cli->out_is_tty;
	c->attach_stdin = c->attach_stdin ? c->attach_stdin > 0 : types && cli->out_is_tty;
	c->detach = c->detach > 0;
	if (c->detach)
		c->tty = c->attach_stdin = 0;
	if (c->tty && c->attach_stdin && !types)
		return cli_usage(cli, "standard input is not a terminal: omit --tty");
	c->cmd = (struct strings){ (const char **)(uintptr_t)(cli->args + first),
				   (uint32_t)(cli->arg_count - first) };
	fill_variables(cli, &c->env);
	return 0;
}

static int send_exec_order(struct cli *cli, const char *path, const struct session_exec *order)
{
	const struct exec_command *c = &order->command;
	struct exec_run x = { .cli = cli, .status = -1, .why = { "the output is incomplete" } };
	struct cli_request r = { .path = path, .piece = take_exec_piece, .context = &x };

	x.input = (struct cli_input){ send_exec_input, &x, c->attach_stdin, c->tty };
	feed_answer_init(&x.answer);
	(void)post_exec(cli, &r, order, &x.why);	/* after an error there is no status */
	(void)cli->pass_input(cli, NULL, NULL);
	feed_answer_done(&x.answer);
	return x.status < 0 ? cli_failed(cli, &x.why) : x.status;
}

static int run_exec(struct cli *cli, const char *path)
{
	struct session_exec order = { .command = *(const struct exec_command *)cli->options };
	int status = service_exec_prepare(cli, &order);

	return status ? status : send_exec_order(cli, path, &order);
}

int service_exec_run(struct cli *cli)
{
	return run_exec(cli, cli_path(cli->arena, "/services/%s/exec?raw=1", cli->args[0]));
}

/* Takes an id, or a name as `service ps` ("web.2") and `docker ps` ("web.2.ID") show it. */
static int exec_task(struct cli *cli)
{
	const char *name = cli->args[0], *dot = strrchr(name, '.');

	if (dot && dot == strchr(name, '.'))
		return service_exec_run(cli);
	return run_exec(cli, cli_path(cli->arena, "/tasks/%s/exec?raw=1", dot ? dot + 1 : name));
}

const struct command task_commands[] = {
	{ .name = "exec", .summary = "Run a command in a task, on any node",
	  .example = "k2j4x0 sh",
	  .arguments = "TASK COMMAND [ARG...]", .options = service_exec_options,
	  .size = sizeof(struct exec_command), .run = exec_task, .args_min = 2, .args_max = -1,
	  .options_first = 1 },
	{ .name = NULL },
};
