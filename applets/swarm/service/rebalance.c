/* Implements rebalance.h. */
#include "applets/swarm/service/rebalance.h"
#include "applets/lib/cli/moves.h"
#include "applets/lib/cli/objects.h"
#include "applets/lib/model/answer.h"
#include "applets/swarm/volume/move_client.h"

#define PLAN_PATH "/swarm/rebalance"

const struct option rebalance_rows[] = {
	{ "detach", 'd', OPTION_FLAG, NULL, NULL, "Do not wait until the tasks have moved",
	  offsetof(struct rebalance_options, detach), NULL },
	{ "dry-run", 0, OPTION_FLAG, NULL, NULL, "Only list the moves of the projects",
	  offsetof(struct rebalance_options, is_dry), NULL },
	ROWS_FORMAT,
	ROWS_OPTION('q', "quiet", OPTION_FLAG, quiet, NULL, "Do not show progress"),
	{ .name = NULL },
};

static int write_plan(struct cli *cli, const struct json *array, enum rows_form form,
		      struct buf *out, struct errmsg *msg)
{
	enum { PROJECT, FROM, TO, HOLD, COLUMNS };
	static const struct column columns[COLUMNS] = { { "PROJECT", "Name" },
							{ "FROM", "From" },
							{ "TO", "Host" },
							{ "ONLY BY HAND, BECAUSE", "Hold" } };
	const struct list plan =
		answer_decode_list(cli->arena, &move_answer_rebalance_table, array);
	struct rows rows;

	(void)msg;
	rows_init(&rows, cli->arena, columns, COLUMNS);
	OBJECTS_EACH(rebalance_move, move, &plan) {
		const char **row = rows_add(&rows);

		row[PROJECT] = move->project;
		row[FROM] = move->from;
		row[TO] = move->host;
		row[HOLD] = move->hold;
	}
	rows_write(&rows, form, out);
	return 0;
}

static void advise_move(struct cli *cli, const struct rebalance_move *move)
{
	cli_printf(cli, CLI_ERR,
		   "%s is not moved, because %s. To move it anyway, run: swarmbox compose -p %s "
		   "move %s\n",
		   move->project, move->hold, move->project, move->host);
}

/* Moves the projects as the managers' plan says. A move that is undone (ERR_EXISTS) leaves its
 * project unchanged, so the other moves continue. */
static int spread_projects(struct cli *cli, const struct rebalance_options *o)
{
	struct arena *a = cli->arena;
	struct errmsg msg = { "" };
	const struct json *array = NULL;
	unsigned moved = 0;
	int status = 0;

	if (cli_call_shown(cli, &(struct cli_request){ .path = PLAN_PATH }, a, &array, &msg) < 0)
		return cli_failed(cli, &msg);
	const struct list plan = answer_decode_list(a, &move_answer_rebalance_table, array);

	OBJECTS_EACH(rebalance_move, move, &plan) {
		struct move_client r = { cli, move->project, o->detach == OPTION_YES,
					 .is_quiet = o->rows.quiet == OPTION_YES };

		if (*move->hold) {
			advise_move(cli, move);
			continue;
		}
		const int err = move_client_run(&r, move->node_id, &msg);

		moved += err == 0;
		if (err < 0)
			status = cli_failed(cli, &msg);
		if (err < 0 && err != ERR_EXISTS)
			return status;
	}
	cli_printf(cli, CLI_OUT, "%u %s %s\n", moved, moved == 1 ? "project" : "projects",
		   o->detach == OPTION_YES ? "moving" : "moved");
	return status;
}

int rebalance_command(struct cli *cli)
{
	const struct rebalance_options *o = cli->options;
	int status = 0;

	if (o->is_dry == OPTION_YES && cli->arg_count)
		return cli_usage(cli,
				 "--dry-run lists the moves of projects, and takes no service");
	if (o->is_dry != OPTION_YES && o->rows.format)
		return cli_usage(cli, "--format needs --dry-run");
	if (o->is_dry == OPTION_YES)
		return cli_list(cli, PLAN_PATH, NULL, write_plan);
	if (!cli->arg_count)
		return spread_projects(cli, o);
	for (int i = 0; i < cli->arg_count; i++)
		status |= moves_rebalance(cli, cli->args[i], o->detach == OPTION_YES,
					  o->rows.quiet == OPTION_YES);
	return status;
}
