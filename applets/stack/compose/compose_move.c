/* Implements compose_move.h. It refuses a project without services, for which the request to move
 * would choose the project's first host instead. */
#include "applets/stack/compose/compose_move.h"
#include "applets/stack/compose/project/project.h"
#include "applets/lib/cli/placement_notes.h"
#include "applets/swarm/volume/move_client.h"

static int cancel_move(const struct project *p)
{
	struct cli *cli = p->cli;
	struct errmsg msg = { "" };

	if (cli_send(cli, "POST", cli_path(cli->arena, "/swarm/projects/%s/move?cancel=1", p->name),
		     SLICE(""), &msg) < 0)
		return cli_failed(cli, &msg);
	project_tell(p, "Project", p->name, "Move cancelled");
	return 0;
}

static void print_list(const struct move_client *r, const char *title, struct strings all)
{
	for (uint32_t i = 0; i < all.count; i++)
		cli_printf(r->cli, CLI_OUT, "%s%s%s",
			   i ? ", " : arena_printf(r->cli->arena, "  %s: ", title), all.items[i],
			   i + 1 == all.count ? "\n" : "");
}

static void print_trial(const struct move_client *r)
{
	struct cli *cli = r->cli;
	const char *host = r->answer.host;

	if (r->answer.is_unchanged) {
		cli_printf(cli, CLI_OUT, "%s has nothing to move to %s\n", r->project, host);
		return;
	}
	cli_printf(cli, CLI_OUT, "%s would move to %s\n", r->project, host);
	print_list(r, "Services", r->answer.services);
	print_list(r, "Volumes", r->answer.volumes);
	move_client_warn(r);
}

static int move_to_node(const struct project *p, const char *node)
{
	struct cli *cli = p->cli;
	const struct move_options *o = cli->options;
	/* bypasses --dry-run: the check is a POST that changes nothing */
	struct cli real = p->edge->plain;
	struct move_client r = { &real, p->name, o->detach > 0,
				 .is_quiet = o->quiet > 0 || p->is_quiet };
	struct errmsg msg = { "" };

	if (move_client_ask(&r, MOVE_CLIENT_TRY, node, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!r.answer.is_deployed)
		return cli_fail(
			cli,
			"project %s has no services: run 'up' first, and then move it. For a new "
			"project, run 'up --home %s'",
			p->name, node);
	r.cli = cli;
	if (p->is_dry) {
		print_trial(&r);
		return 0;
	}
	const struct objects before =
		r.detaches ? (struct objects){ 0 } : placement_notes_read(cli);

	if (move_client_run(&r, node, &msg) < 0)
		return cli_failed(cli, &msg);
	placement_notes_warn_left(cli, &before, &r.answer.services);
	return 0;
}

int compose_move_run(struct cli *cli)
{
	const struct move_options *o = cli->options;
	struct errmsg msg = { "" };
	struct project p;

	if (cli->arg_count != (o->cancel > 0 ? 0 : 1))
		return cli_usage(cli,
				 o->cancel > 0 ? "--cancel takes no node" : "the node is missing");
	if (project_load(cli, PROJECT_NAME, &(struct strings){ 0 }, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	return o->cancel > 0 ? cancel_move(&p) : move_to_node(&p, cli->args[0]);
}
