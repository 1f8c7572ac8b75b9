/* `swarmbox logs` and `log-level`: show and control the log of this node's daemon. */
#include "applets/swarm/commands.h"

#define WHERE_ELSE \
	"the log of a daemon that has ended is in /run/swarmbox/swarmbox.log, or in the " \
	"system's journal (journalctl -u swarmbox)"

static int print_log(struct cli *cli)
{
	struct cli_request r = { .path = "/v1/log" };
	struct errmsg msg = { { 0 } };
	struct cli_answer answer;
	int err = cli_call(cli, &r, cli->arena, &answer, &msg);

	if (err == ERR_UNAVAILABLE)
		return cli_fail(cli, "%s; " WHERE_ELSE, msg.text);
	if (err < 0)
		return cli_failed(cli, &msg);
	cli->write(cli, CLI_OUT, answer.body);
	return 0;
}

static int run_level(struct cli *cli)
{
	struct cli_request r = { .path = "/v1/log/level" };
	struct errmsg msg = { { 0 } };
	struct cli_answer answer;
	const struct json *root;
	struct json_writer w;
	struct buf body;
	int err;

	buf_init(&body, 4096);
	if (cli->arg_count) {
		json_begin(&w, &body);
		json_open_object(&w);
		json_put_str(&w, "Level", cli->args[0]);
		json_close_object(&w);
		r.method = "PUT";
		r.body = buf_slice(&body);
	}
	err = cli_call(cli, &r, cli->arena, &answer, &msg);
	buf_done(&body);
	if (err == 0)
		err = cli_parse_shown(cli->arena, answer.body, &root, &msg);
	if (err < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "%.*s\n", SLICE_ARGS(json_string(json_get(root, "Level"))));
	return 0;
}

const struct command logs_commands[] = {
	{ .name = "", .summary = "Print the newest lines of this node's log", .arguments = "",
	  .run = print_log },
	{ .name = NULL },
};

const struct command log_level_commands[] = {
	{ .name = "", .summary = "Print this node's log level, or change it while the node runs",
	  .arguments = "[error|warn|info|debug]", .run = run_level, .args_max = 1 },
	{ .name = NULL },
};
