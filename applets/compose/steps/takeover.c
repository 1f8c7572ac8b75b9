/* Takes a project over from Docker's Compose. */
#include <string.h>

#include "applets/compose/steps/steps.h"

static const char *project_filter_path(const struct project *p, const char *format_front,
				       const char *more)
{
	struct arena *a = p->cli->arena;
	const char *filters = arena_printf(a, "{\"label\":[\"" STACK_PROJECT_LABEL "=%s\",\"%s\"]}",
					   p->name, more);

	return arena_printf(a, "%s%s", format_front, cli_path(a, "filters=%s", filters));
}

int takeover_find(struct project *p, const struct host *host, const struct json **containers,
		  struct errmsg *msg)
{
	const char *path =
		project_filter_path(p, "/containers/json?all=1&", "com.docker.compose.config-hash");
	int err = cli_get(p->cli, p->cli->arena, path, containers, msg);

	for (const struct json *e = err ? NULL : json_first(*containers); e; e = json_next(e)) {
		struct slice state = json_string(json_get(e, "State"));

		if (!slice_is(state, "exited") && !slice_is(state, "created") &&
		    !slice_is(state, "stopped"))
			return errmsg_set(
				msg, ERR_IN_USE,
				"Docker's Compose runs the project %s on %s: run 'docker "
				"compose stop' there first; the swarm then takes over its "
				"volumes",
				p->name, host->name);
	}
	return err;
}

static int has_network_named(const struct stack *stack, const char *name)
{
	for (uint32_t i = 0; i < stack->networks.count; i++)
		if (strcmp(LIST_AT(&stack->networks, struct network_spec, i)->name, name) == 0)
			return 1;
	return 0;
}

int takeover_remove_networks(struct project *p, struct errmsg *msg)
{
	const char *path = project_filter_path(p, "/networks?", "com.docker.compose.network");
	struct arena *a = p->cli->arena;
	const struct json *all = NULL;
	int err = cli_get(p->cli, a, path, &all, msg);

	for (const struct json *e = json_first(all); e && err == 0; e = json_next(e)) {
		const char *name = json_text(a, e, "Name");

		if (!slice_is(json_string(json_get(e, "Scope")), "local") ||
		    !has_network_named(&p->stack, name))
			continue;
		cli_printf(p->cli, CLI_OUT, "Removing Compose's network %s\n", name);
		err = cli_send(p->cli, "DELETE", cli_path(a, "/networks/%s", json_text(a, e, "Id")),
			       SLICE(""), msg);
	}
	return err;
}

/* With `restart: always` the engine would start them again, beside the tasks. */
void takeover_remove_containers(struct project *p, const struct json *containers)
{
	struct arena *a = p->cli->arena;

	for (const struct json *e = json_first(containers); e; e = json_next(e)) {
		const struct member *m = adopt_member_of(p, e);
		struct errmsg msg = { "" };

		if (!m)
			continue;
		cli_printf(p->cli, CLI_OUT, "Removing Compose's container of %s\n",
			   m->details->key);
		if (cli_send(p->cli, "DELETE", cli_path(a, "/containers/%s", json_text(a, e, "Id")),
			     SLICE(""), &msg) < 0)
			cli_printf(p->cli, CLI_ERR, "warning: remove it with 'docker rm': %s\n",
				   msg.text);
	}
}
