/* Finds an applet by the program's name, and prints the help of all applets. */
#include <string.h>

#include "applets/lib/cli/applet.h"
#include "applets/lib/cli/command_hints.h"
#include "applets/lib/cli/words.h"
#include "base/typos.h"

const struct applet *applet_find(const struct applet *table, struct slice name)
{
	for (; table->name; table++)
		if (slice_is(name, table->name))
			return table;
	return NULL;
}

int applet_is_single(const struct applet *applet)
{
	return !applet->commands || applet->commands[0].name[0] == '\0';
}

/* Returns the command for which docker has this second name, or "". */
static const char *resolve_alias(const char *name)
{
	static const char aliases[][2][7] = {
		{ "list", "ls" }, { "remove", "rm" },
	};

	for (size_t i = 0; i < sizeof(aliases) / sizeof(aliases[0]); i++)
		if (strcmp(name, aliases[i][0]) == 0)
			return aliases[i][1];
	return "";
}

const struct command *applet_command(const struct applet *applet, const char *name)
{
	const struct command *c = applet->commands;

	if (!c || applet_is_single(applet))
		return c;
	for (; c->name; c++)
		if (strcmp(c->name, name) == 0 || strcmp(c->name, resolve_alias(name)) == 0)
			return c;
	return NULL;
}

/* Docker's commands for one engine, which swarmbox leaves to docker. */
static const struct {
	const char *parent, *names;
} docker_commands[] = {
	{ "", "attach build builder buildx commit container context cp create diff exec export "
	      "history images import inspect kill load login logout manifest pause plugin port ps "
	      "pull push rename restart rm rmi run save search start stats stop system tag unpause "
	      "update wait" },
	{ "image", "build history import inspect list load ls prune pull remove rm save tag" },
	{ "volume", "create prune update" },
};

static int is_dockers_command(const char *parent, const char *name)
{
	for (size_t i = 0; i < sizeof(docker_commands) / sizeof(*docker_commands); i++) {
		if (strcmp(parent, docker_commands[i].parent) == 0 &&
		    words_have(docker_commands[i].names, slice_of(name)))
			return 1;
	}
	return 0;
}

static void add_suggestion(struct buf *out, const char *program, const char *parent,
			   const char *name)
{
	buf_printf(out, "%s'%s %s%s%s'", out->len ? " or " : "", program, parent,
		*parent ? " " : "", name);
}

/* Who types docker's "run" does not mean the "run" of one of the daemon's helpers. Who has
 * named one kind of object does not want to change another. */
static int may_be_meant(const struct applet *applet, const char *parent, const char *name)
{
	return !applet_is_single(applet) && applet_command(applet, name) &&
	       (!*parent || applet_command(applet, name)->shows) &&
	       !((applet->flags & APPLET_HELPER) && is_dockers_command("", name));
}

static void suggest_by_spelling(const struct applet *table, const char *parent, const char *name,
				struct buf *out)
{
	const struct applet *own = applet_find(table, slice_of(parent));
	struct typos meant = { .typed = slice_of(strcmp(name, "delete") == 0 ? "rm" : name) };

	for (const struct command *c = own ? own->commands : NULL; c && c->name; c++)
		typos_offer(&meant, slice_of(c->name));
	for (const struct applet *a = table; !own && a->name; a++)
		typos_offer(&meant, slice_of(a->name));
	if (meant.nearest.len)
		add_suggestion(out, "swarmbox", parent, meant.nearest.data);
}

void applet_suggest(const struct applet *table, const char *parent, const char *name,
		    struct buf *out)
{
	const char *intended = command_hints_of_word(parent, name);
	int found = 0;

	if (intended) {
		buf_add_str(out, intended);
		return;
	}
	if (is_dockers_command(parent, name)) {
		add_suggestion(out, "docker", parent, name);
		if (*parent)	/* the user has named the kind of object */
			return;
	}
	if (applet_find(table, slice_of(name))) {
		add_suggestion(out, "swarmbox", "", name);
		return;
	}
	for (const struct applet *a = table; a->name; a++)
		found += may_be_meant(a, parent, name);
	if (found > APPLET_SUGGESTIONS_MAX)
		return;
	for (const struct applet *a = table; a->name; a++)
		if (may_be_meant(a, parent, name))
			add_suggestion(out, "swarmbox", a->name, name);
	if (!out->len)
		suggest_by_spelling(table, parent, name, out);
}

struct slice applet_called(const char *argv0, int *is_link)
{
	static const char *const fronts[] = { "swarmbox-", "docker-" };
	const char *slash = argv0 ? strrchr(argv0, '/') : NULL;
	struct slice name = slice_of(slash ? slash + 1 : argv0);

	for (size_t i = 0; i < sizeof(fronts) / sizeof(*fronts); i++) {
		size_t n = strlen(fronts[i]);

		*is_link = slice_has_prefix(name, fronts[i]);
		if (*is_link)
			return (struct slice){ name.data + n, name.len - n };
	}
	return name;
}

void applet_help_all(const struct applet *table, struct buf *out)
{
	static const char *const titles[APPLET_GROUPS] = {
		[APPLET_EVERYDAY] = "Everyday", [APPLET_RESOURCES] = "Resource",
		[APPLET_MONITORING] = "Monitoring", [APPLET_CLUSTER] = "Cluster",
		[APPLET_HOST] = "Host", [APPLET_INTERNAL] = "Internal",
	};

	buf_add_str(out, "Usage:  swarmbox [-H ADDRESS] COMMAND\n\n"
		"A swarm of Docker-compatible hosts in one binary\n");
	for (enum applet_group group = 0; group < APPLET_GROUPS; group++) {
		buf_printf(out, "\n%s Commands:\n", titles[group]);
		for (const struct applet *a = table; a->name; a++)
			if (a->group == group)
				buf_printf(out, "  %-14s %s\n", a->name, a->summary);
	}
	buf_add_str(out, "\n"
		"Options:\n"
		"  -H, --host address        Address of the manager's API\n"
		"  -c, --context name        Use the address and certificates of docker's context\n"
		"      --config DIR          Folder of docker's configuration\n"
		"      --install [-s] DIR    Create links swarmbox-COMMAND in DIR (-s: symbolic)\n"
		"      --list                Print the commands, one in each line\n"
		"      --version             Print the version\n\n"
		"'status' is the same as 'health', and 'version' as --version.\n"
		"Run 'swarmbox help COMMAND [SUBCOMMAND]' for options and examples.\n");
}

static void list_examples(const struct applet *applet, const char *path, struct buf *out)
{
	const char *heading = "\nExamples:\n";

	for (const struct command *c = applet->commands; c && c->name; c++) {
		if (!c->example)
			continue;
		buf_printf(out, "%s  %s %s", heading, path, c->name);
		option_add_example(c, out);
		heading = "";
	}
}

void applet_help(const struct applet *applet, const char *path, struct buf *out)
{
	int width = 12;

	if (applet->commands && applet_is_single(applet)) {
		option_help(applet->commands, path, out);
		return;
	}
	buf_printf(out, "Usage:  %s COMMAND\n\n%s\n\nCommands:\n", path, applet->summary);
	for (const struct command *c = applet->commands; c && c->name; c++)
		width = strlen(c->name) > (size_t)width ? (int)strlen(c->name) : width;
	for (const struct command *c = applet->commands; c && c->name; c++)
		buf_printf(out, "  %-*s %s\n", width, c->name, c->summary);
	list_examples(applet, path, out);
	buf_printf(out, "\nRun '%s COMMAND --help' for more information on a command.\n", path);
}

void applet_complete(const struct applet *table, char *const *words, int count, struct buf *out)
{
	int is_link;
	const struct applet *applet = applet_find(table, applet_called(words[0], &is_link));
	const struct command *c = applet ? applet_command(applet, "") : NULL;

	for (int i = 1; !c && i < count - 1; i++) {
		c = applet ? applet_command(applet, words[i]) : NULL;
		if (!c && applet_find(table, slice_of(words[i]))) {
			applet = applet_find(table, slice_of(words[i]));
			c = applet_command(applet, "");
		}
	}
	if (c) {
		option_complete(c, words[count - 2], words[count - 1], out);
	} else if (applet) {
		for (c = applet->commands; c && c->name; c++)
			buf_printf(out, "%s\t%s\n", c->name, c->summary);
	} else {
		for (applet = table; applet->name; applet++)
			buf_printf(out, "%s\t%s\n", applet->name, applet->summary);
	}
}
