/* Decides between the folder's files and the deployed project. Implements a part of deployed.h.
 *
 * Easy to get wrong: `-p NAME` beside a compose file has two meanings. The files may be this
 * project's, as for a staging copy, or they may be those of another application. */
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/deployed/deployed.h"

static bool has_chosen_files(struct cli *cli, const struct compose_globals *globals)
{
	return globals->files.count || slice_of(cli->env(cli, "COMPOSE_FILE")).len;
}

int deployed_is_meant(struct cli *cli, bool is_asked, struct errmsg *msg)
{
	const struct compose_globals *globals = &((struct compose_edge *)cli->edge)->globals;
	struct errmsg ignored = { "" }; /* loading the files reports the error again */
	struct checkout_verdict verdict;
	struct project p;

	if (is_asked)
		return 1;
	if (has_chosen_files(cli, globals))
		return 0;
	if (!globals->name && !globals->env_files.count &&
	    !slice_of(cli->env(cli, PROJECT_NAME_VARIABLE)).len)
		return 0;
	const int err = project_load(cli, PROJECT_TEXT_IF_ANY, &(struct strings){}, &p, &ignored);

	if (!p.has_files)
		/* no files: use the deployed project, unless loading failed before it could look
		 * for them */
		return err == 0;
	if (globals->folder || !p.is_named_by_command)
		return 0;
	if (own_checkout_read(&p, &verdict, msg) < 0)
		return ERR_UNAVAILABLE;
	if (verdict.standing == CHECKOUT_BELONGS)
		return 0;
	/* drop what was loaded from the files, which may be incomplete */
	p.stack = (struct stack){};
	if (project_read_swarm(&p, msg) < 0)
		return ERR_UNAVAILABLE;
	if (!p.service_count)
		return 0;
	cli_printf(cli, CLI_ERR,
		   "%s is not a checkout of %s: using the deployed project, and not these files "
		   "(-f FILE chooses them)\n",
		   p.folder, p.name);
	return 1;
}
