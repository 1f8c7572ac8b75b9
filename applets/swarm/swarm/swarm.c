/* The table of `swarmbox swarm`, and `leave`, which is also a command of its own. */
#include "applets/swarm/swarm/private.h"
#include "applets/swarm/swarm/swarm.h"

/* Longer than a node waits for other managers and for its engine (manager/leaving.h). */
enum { LEAVE_ANSWER_MS = 90000 };

struct leave_options {
	int force;
};

static int leave_swarm(struct cli *cli)
{
	const struct leave_options *o = cli->options;
	const struct cli_request r = {
		.method = "POST", .path = o->force > 0 ? "/swarm/leave?force=1" : "/swarm/leave",
		.timeout_ms = LEAVE_ANSWER_MS,
	};
	struct errmsg msg = { "" };
	struct cli_answer answer;
	const struct json *root;

	if (cli_call(cli, &r, cli->arena, &answer, &msg) < 0)
		return cli_failed(cli, &msg);
	cli_printf(cli, CLI_OUT, "Node left the swarm.\n");
	if (answer.body.len && cli_parse_shown(cli->arena, answer.body, &root, NULL) == 0 &&
	    json_first(json_get(root, "Warnings")))
		cli->warning = arena_str(cli->arena,
					 json_string(json_first(json_get(root, "Warnings"))));
	return 0;
}

static const struct option leave_options[] = {
	{ "force", 'f', OPTION_FLAG, NULL, NULL, "Leave even if that destroys the swarm",
	  offsetof(struct leave_options, force), NULL },
	{ .name = NULL },
};

#define LEAVE(name_) \
	{ .name = name_, .summary = "Leave the swarm", .arguments = "", .options = leave_options, \
	  .size = sizeof(struct leave_options), .run = leave_swarm }

#define TOKEN(name_, summary_, arguments_, run_, args_, shows_) \
	{ .name = name_, .summary = summary_, .arguments = arguments_, \
	  .options = swarm_token_options, .size = sizeof(struct join_token_options), \
	  .run = run_, .args_min = args_, .args_max = args_, .shows = shows_ }

const struct command swarm_commands[] = {
	{ .name = "ca", .summary = "Print the swarm's root certificate, or replace it",
	  .arguments = "", .options = swarm_ca_options, .size = sizeof(struct ca_options),
	  .run = swarm_run_ca },
	TOKEN("join-token", "Print the command that joins a node to the swarm", "worker|manager",
	      swarm_run_join_token, 1, 1),
	LEAVE("leave"),
	{ .name = "unlock", .summary = "Unlock a manager with the unlock key from standard input",
	  .arguments = "", .run = swarm_run_unlock },
	TOKEN("unlock-key", "Print the key that unlocks a manager", "", swarm_run_unlock_key, 0, 0),
	{ .name = "update", .summary = "Change the swarm's settings", .arguments = "",
	  .example = "--autolock=true",
	  .options = swarm_update_options, .size = sizeof(struct update_options),
	  .run = swarm_run_update },
	{ .name = NULL },
};
const struct command swarm_leave_commands[] = { LEAVE(""), { .name = NULL } };
