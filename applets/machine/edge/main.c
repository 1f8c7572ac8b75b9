/*
 * Handles what differs in docker-machine's command line: options before the command, long options
 * with one dash, the command `help`, flags of `create` that depend on the driver, and docker's way
 * to call plug-ins.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "applets/lib/cli/terminal.h"
#include "applets/lib/cli/words.h"
#include "applets/machine/commands.h"
#include "applets/machine/edge/edge.h"
#include "io/file.h"
#include "io/output.h"

enum { COMMAND_LINE_MAX = 1 << 20 };

/* Finds the driver that `create` names, because its flags must be known before parsing. */
static const struct driver *driver_of(int argc, char **argv)
{
	const char *name = getenv("MACHINE_DRIVER");

	for (int i = 1; i < argc; i++) {
		const char *word = argv[i];

		if (strncmp(word, "--driver=", 9) == 0)
			name = word + 9;
		else if (strncmp(word, "-d=", 3) == 0)
			name = word + 3;
		else if ((strcmp(word, "--driver") == 0 || strcmp(word, "-driver") == 0 ||
			  strcmp(word, "-d") == 0) && i + 1 < argc)
			name = argv[i + 1];
	}
	return driver_find(name && *name ? name : "virtualbox");
}

/* docker-machine's options that precede the command. */
static const struct {
	const char *name, *variable;	/* variable: receives the value; NULL: the option has no
					 * value, and no meaning here */
} global_options[] = {
	{ "s", "MACHINE_STORAGE_PATH" },
	{ "storage-path", "MACHINE_STORAGE_PATH" },
	{ "tls-ca-cert", "MACHINE_TLS_CA_CERT" },
	{ "tls-ca-key", "MACHINE_TLS_CA_KEY" },
	{ "tls-client-cert", "MACHINE_TLS_CLIENT_CERT" },
	{ "tls-client-key", "MACHINE_TLS_CLIENT_KEY" },
	{ "D", NULL },
	{ "debug", NULL },
	{ "native-ssh", NULL },
	{ "github-api-token", "MACHINE_GITHUB_API_TOKEN" },
	{ "bugsnag-api-token", "MACHINE_BUGSNAG" },
};

/* Takes the option in argv[1], and returns the number of words that it has; 0: not such an
 * option. */
static int take_global(int argc, char **argv)
{
	const char *word = argv[1], *value = strchr(word, '=');
	const char *name = word + strspn(word, "-");
	size_t n = value ? (size_t)(value - name) : strlen(name);

	for (size_t i = 0; i < sizeof(global_options) / sizeof(*global_options); i++) {
		const char *known = global_options[i].name, *variable = global_options[i].variable;

		if (word[0] != '-' || strlen(known) != n || strncmp(known, name, n) != 0)
			continue;
		if (variable && !value && argc < 3)
			return 0;
		if (variable)
			setenv(variable, value ? value + 1 : argv[2], 1);
		return variable && !value ? 2 : 1;
	}
	return 0;
}

/* Gives long options their second dash: Go's programs accept -driver for --driver. */
static void add_dashes(struct arena *a, const struct command *c, int argc, char **argv)
{
	for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++) {
		const char *word = argv[i];
		size_t n = strcspn(word, "=");

		if (word[0] != '-' && c->options_first)
			return;
		if (word[0] != '-' || word[1] == '-' || n < 3)
			continue;
		for (const struct option *o = c->options; o && o->name; o++)
			if (strlen(o->name) == n - 1 && strncmp(o->name, word + 1, n - 1) == 0)
				argv[i] = arena_printf(a, "-%s", word);
	}
}

/* Appends a word to a command line, with quotes if a shell would interpret it. */
static const char *add_typed_word(struct arena *a, const char *line, const char *word)
{
	static const char plain[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		"0123456789_+-=.,:/@";

	return arena_printf(a, "%s%s%s", line, *line ? " " : "",
		*word && !word[strspn(word, plain)] ? word : words_quote(a, word));
}

/* Reads all of the process's arguments: the applet gets only the last `argc`. */
static struct strings read_own_words(struct arena *a)
{
	struct strings words = { NULL, 0 };
	struct buf text;

	buf_init(&text, COMMAND_LINE_MAX);
	/* Without /proc there are none, and hints name the usual program. */
	(void)file_read("/proc/self/cmdline", COMMAND_LINE_MAX, &text, NULL);
	for (struct slice rest = buf_slice(&text); rest.len;) {
		words.items = arena_grow(a, words.items, words.count, sizeof(*words.items));
		words.items[words.count++] = arena_str(a, slice_cut(&rest, '\0'));
	}
	buf_done(&text);
	return words;
}

static const char *file_name_of(const char *path)
{
	return strrchr(path, '/') ? strrchr(path, '/') + 1 : path;
}

/*
 * Finds the words that have started the applet, for help and hints. Returns the number of words
 * after argv[0] that are among them: `docker --debug machine ls` runs the plug-in as
 * "docker-machine --debug machine ls".
 */
static int name_program(struct edge *e, int argc, char **argv)
{
	const char *docker = getenv("DOCKER_CLI_PLUGIN_ORIGINAL_CLI_COMMAND"), *typed = "", *title;
	struct strings words = read_own_words(&e->arena);
	int before = (int)words.count - argc, more = 0;

	e->world.program = "swarmbox machine";
	if (before < 0)
		return 0;
	title = file_name_of(words.items[0]);
	e->world.is_docker_machine = strcmp(title, "docker-machine") == 0;
	if (strncmp(title, "docker-", 7) != 0)
		docker = NULL;
	for (int i = 1; docker && !before && !more && i < argc; i++)
		more = strcmp(argv[i], "machine") == 0 ? i : 0;
	if (docker && before + more) {
		words.items[0] = docker;
		title = before ? "docker swarmbox" : "docker";
	}
	for (int i = 0; i <= before + more; i++)
		typed = add_typed_word(&e->arena, typed, words.items[i]);
	e->world.program = typed;
	cli_name_applet(before + more ? arena_printf(&e->arena, "%s machine", title) : title,
		typed);
	return more;
}

/* Takes the options before the command, and returns the number of their words. Hints repeat those
 * that select the store or its certificates, but no token. */
static int take_globals(struct edge *e, int argc, char **argv)
{
	int at = 0;

	for (int n = 1; n > 0 && at + 1 < argc; at += n) {
		const char *name = argv[at + 1] + strspn(argv[at + 1], "-");

		n = take_global(argc - at, argv + at);
		for (int i = 1; i <= n && (name[0] == 's' || name[0] == 't'); i++)
			e->world.program = add_typed_word(&e->arena, e->world.program,
				argv[at + i]);
	}
	e->world.command_line = e->world.program;
	for (int i = at + 1; i < argc; i++)
		e->world.command_line = add_typed_word(&e->arena, e->world.command_line, argv[i]);
	return at;
}

static const char *find_program_folder(struct arena *a)
{
	char path[PATH_MAX] = "";

	if (readlink("/proc/self/exe", path, sizeof(path) - 1) <= 0 || path[0] != '/')
		return NULL;
	*strrchr(path, '/') = '\0';
	return arena_str(a, slice_of(path));
}

int machine_main(int argc, char **argv)
{
	struct applet applet = { .name = "machine", .commands = machine_commands,
		.summary = "Create, provision and remove Docker hosts, like docker-machine" };
	struct command only[2] = { { .name = NULL }, { .name = NULL } };
	static const char metadata[] = "{\"SchemaVersion\":\"0.1.0\",\"Vendor\":\"swarmbox\","
		"\"ShortDescription\":\"Create and manage Docker hosts\"}";
	static char help[] = "--help", version[] = "version";
	const struct command *command;
	struct edge edge;
	int status, taken;

	if (argc > 1 && strcmp(argv[1], "docker-cli-plugin-metadata") == 0)
		return output_printf(OUTPUT_OUT, "%s\n", metadata) < 0;
	edge_init(&edge);
	edge.world.program_folder = find_program_folder(&edge.arena);
	taken = name_program(&edge, argc, argv);
	taken += take_globals(&edge, argc - taken, argv + taken);
	argc -= taken;
	argv += taken;
	if (argc > 1 && (strcmp(argv[1], "-v") == 0 || strcmp(argv[1], "--version") == 0))
		argv[1] = version;
	if (argc > 1 && (strcmp(argv[1], "help") == 0 || strcmp(argv[1], "-h") == 0)) {
		if (argc > 2)
			argv[1] = argv[2];
		argv[argc > 2 ? 2 : 1] = help;
	}
	if (argc > 1 && strcmp(argv[1], "create") == 0) {
		only[0] = *create_command(&edge.arena, driver_of(argc - 1, argv + 1));
		applet.commands = only;
	}
	command = argc > 1 ? applet_command(&applet, argv[1]) : NULL;
	if (command)
		add_dashes(&edge.arena, command, argc - 1, argv + 1);
	status = cli_main_edge(&applet, &edge.world, argc, argv);
	edge_done(&edge);
	return status;
}
