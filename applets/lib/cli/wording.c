/* Implements wording.h. */
#include "applets/lib/cli/wording.h"
#include "applets/lib/cli/cli.h"

bool wording_is_compose(const struct cli *cli)
{
	return slice_has_prefix(slice_of(cli->path), "swarmbox compose ");
}

const char *wording_command(const struct cli *cli, const char *stack, const char *verb)
{
	if (wording_is_compose(cli))
		return arena_printf(cli->arena, "swarmbox compose -p %s %s", stack, verb);
	return arena_printf(cli->arena, "swarmbox stack %s %s", verb, stack);
}

const char *wording_key(const char *project, const char *service)
{
	const size_t n = slice_of(project).len;

	if (!project || strncmp(service, project, n) != 0 || service[n] != '_')
		return service;
	return service + n + 1;
}
