/* Implements compose_offsite.h. */
#include "applets/stack/compose/compose_offsite.h"
#include <string.h>
#include "applets/lib/cli/applet.h"
#include "applets/stack/compose/data/own_checkout.h"
#include "applets/stack/compose/project/removal_guard.h"

/* Returns the option as the user could have typed it, or nullptr if it was not given. */
static const char *spell_option(struct cli *cli, const struct option *o)
{
	const char *place = (const char *)cli->options + o->offset, *text = nullptr;
	int flag = 0;

	if (o->kind == OPTION_FLAG) {
		memcpy(&flag, place, sizeof(flag));
		return flag > 0 ? arena_printf(cli->arena, "--%s", o->name) : nullptr;
	}
	memcpy((void *)&text, place, sizeof(text));
	return text ? arena_printf(cli->arena, "--%s=%s", o->name, text) : nullptr;
}

static int run_offsite(const struct project *p, const char *verb)
{
	const struct applet offsite = { .name = "offsite", .commands = p->edge->offsite.commands };
	struct cli inner = p->edge->plain;
	struct arena *a = inner.arena;
	struct strings words = strings_with(a, &(struct strings){}, verb);
	struct option_result parsed;
	struct errmsg msg = { "" };

	words = strings_with(a, &words, arena_printf(a, "--stack=%s", p->name));
	if (p->is_dry)
		words = strings_with(a, &words, "--dry-run");
	if (p->is_quiet)
		words = strings_with(a, &words, "--quiet");
	for (const struct option *o = p->cli->command->options; o->name; o++) {
		if (spell_option(p->cli, o))
			words = strings_with(a, &words, spell_option(p->cli, o));
	}
	char **argv = (char **)arena_array(a, words.count + 1, sizeof(*argv));

	for (uint32_t i = 0; i < words.count; i++)
		argv[i] = arena_str(a, slice_of(words.items[i]));
	inner.command = applet_command(&offsite, verb);
	if (option_parse(inner.command, a, (int)words.count, argv, &parsed, &msg) < 0)
		return cli_usage(p->cli, "%s", msg.text);
	inner.options = parsed.values;
	inner.edge = p->edge->offsite.open_edge();
	return inner.command->run(&inner);
}

int compose_offsite_backup(struct cli *cli)
{
	struct errmsg msg = { "" };
	struct project p;

	if (project_load(cli, PROJECT_NAME, &(struct strings){}, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	if (!p.is_dry)
		return run_offsite(&p, "run");
	cli_printf(cli, CLI_OUT, "%s would be saved: 'swarmbox offsite status' lists its parts\n",
		   p.name);
	return 0;
}

int compose_offsite_restore(struct cli *cli)
{
	const struct compose_offsite_options *o = cli->options;
	struct errmsg msg = { "" };
	struct project p;

	if (removal_guard_check(cli, &msg) < 0 ||
	    project_load(cli, PROJECT_NAME, &(struct strings){}, &p, &msg) < 0)
		return cli_failed(cli, &msg);
	const struct checkout_question q = {
		arena_printf(cli->arena, "restoring the data of project %s", p.name), o->agrees > 0
	};

	if (own_checkout_confirm(&p, q, &msg) < 0)
		return cli_failed(cli, &msg);
	return run_offsite(&p, "restore");
}
