/* Implements completion.h. The compose files are only merged, and not checked, so their services
 * are offered even if a variable is unset or an env_file is missing. */
#include "applets/stack/compose/completion.h"
#include "applets/stack/compose/project/project.h"
#include <string.h>
#include "applets/lib/cli/applet.h"
#include "base/ascii.h"
#include "codec/yaml.h"

/* Offers the name only if it has no special characters: bash's compgen would expand a "$(...)" from
 * the compose file. */
static void offer_plain_name(struct buf *out, struct slice name)
{
	for (size_t i = 0; i < name.len; i++)
		if (!ascii_is_alnum(name.data[i]) && !strchr("._-", name.data[i]))
			return;
	buf_printf(out, "%.*s\n", SLICE_ARGS(name));
}

static void offer_project_names(struct cli *cli, struct completion *c, int wants_profiles)
{
	struct errmsg ignored = { "" };
	struct project p;

	c->takes_file = 0;
	if (strings_have(&c->edge.globals.files, "-") ||
	    project_load(cli, PROJECT_TEXT, &(struct strings){ 0 }, &p, &ignored) < 0)
		return;
	const struct strings *more = wants_profiles ? &p.stack.profiles : &p.stack.inactive;
	const struct yaml *active = wants_profiles ? NULL : yaml_get(p.stack.tree, "services");

	for (const struct yaml *s = active ? active->first : NULL; s; s = s->next)
		offer_plain_name(c->out, s->key);
	for (uint32_t i = 0; i < more->count; i++)
		offer_plain_name(c->out, slice_of(more->items[i]));
}

int completion_list(struct cli *cli)
{
	struct completion *c = cli->edge;
	const char *previous = c->words[c->count - 2], *word = c->words[c->count - 1];
	const int is_profile = strcmp(previous, "--profile") == 0;
	struct errmsg ignored = { "" };
	struct option_result front, rest;

	c->takes_file = 1; /* if parsing fails, the last option may be waiting for its value */
	if (option_parse(&compose_front, cli->arena, c->count - 1 - is_profile, c->words, &front,
			 &ignored) < 0)
		return 0;
	c->edge.globals = *(const struct compose_globals *)front.values;
	if (is_profile) {
		offer_project_names(cli, c, 1);
		return 0;
	}
	if (!front.arg_count) {
		option_complete(&compose_front, previous, word, c->out);
		for (const struct command *k = compose_commands; k->name; k++)
			buf_printf(c->out, "%s\t%s\n", k->name, k->summary);
		return 0;
	}
	const struct command *found = applet_command(
		&(struct applet){ .name = "compose", .commands = compose_commands }, front.args[0]);

	if (!found)
		return 0;
	struct command open = *found;
	const char *usage = open.arguments + (*open.arguments == '[');

	open.args_min = 0;
	option_complete(&open, previous, word, c->out);
	if (*word != '-' && slice_has_prefix(slice_of(usage), "SERVICE") && !strchr(usage, ':') &&
	    option_parse(&open, cli->arena, front.arg_count, front.args, &rest, &ignored) == 0 &&
	    (!rest.arg_count || (open.args_max < 0 && !open.options_first)))
		offer_project_names(cli, c, 0);
	return 0;
}
