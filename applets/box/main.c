/* Starts the applet that argv[0] or argv[1] names. */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "applets/box/applets.h"
#include "applets/lib/cli/cli.h"
#include "applets/lib/cli/docker_context.h"
#include "applets/lib/cli/command_hints.h"
#include "applets/lib/cli/terminal.h"
#include "applets/lib/cli/terminal_context.h"
#include "applets/box/start.h"
#include "applets/box/stored_command.h"
#include "applets/stack/compose/compose.h"
#include "applets/manager/volumes/set/volume_set.h"
#include "io/output.h"
#include "applets/lib/model/version.h"

enum { USAGE = 125, UNKNOWN = 127, HELP_MAX = 1 << 20, TLS_FILES = 3 };

static char help_option[] = "--help";

/* Returns NULL if the word is no command. */
static const struct applet *find_typed_applet(const char *word)
{
	return applet_find(applets, slice_of(strcmp(word, "status") == 0 ? "health" : word));
}

static int print_text(struct buf *text)
{
	int ok = output_write(OUTPUT_OUT, buf_slice(text)) == 0;

	buf_done(text);
	return !ok;
}

/* Returns 1 for `swarm init` and `swarm join`, docker's names of two applets. word may be NULL. */
static int is_swarm_entry(const struct applet *applet, const char *word)
{
	return word && strcmp(applet->name, "swarm") == 0 &&
	       (strcmp(word, "init") == 0 || strcmp(word, "join") == 0);
}

/* The kernel names a process after its file, so top and ss would show our own children as "exe". */
static void name_process(const struct applet *applet)
{
	char name[16] = "";

	if (prctl(PR_GET_NAME, name) < 0 || strcmp(name, "exe") != 0)
		return;
	snprintf(name, sizeof(name), "swarmbox");
	if (applet->flags & APPLET_HELPER)
		snprintf(name, sizeof(name), "swarmbox-%.6s", applet->name);
	(void)prctl(PR_SET_NAME, name);	/* only for people */
}

static int run_applet(const struct applet *applet, int argc, char **argv)
{
	char path[128];
	struct buf help;

	if (is_swarm_entry(applet, argv[1])) {
		applet = applet_find(applets, slice_of(*++argv));
		argc--;
	}
	name_process(applet);
	if (argc > 1 && (strcmp(argv[1], "-h") == 0 ||
			 (argc == 2 && !applet_is_single(applet) && strcmp(argv[1], "help") == 0)))
		argv[1] = help_option;
	if (!applet->main)
		return cli_main(applet, argc, argv);
	if (argc < 2 || strcmp(argv[1], "--help") != 0 || !applet->commands ||
	    (applet->flags & APPLET_OWN_HELP))
		return applet->main(argc, argv);
	snprintf(path, sizeof(path), "swarmbox %s", applet->name);
	buf_init(&help, HELP_MAX);
	applet_help(applet, path, &help);
	return print_text(&help);
}

static int list_applets(void)
{
	for (const struct applet *a = applets; a->name; a++)
		output_printf(OUTPUT_OUT, "%s\n", a->name);
	return 0;
}

/* Scripts read the commands from the whole help. option: the next word, or NULL. */
static int print_help(const char *option)
{
	struct buf text;

	if (isatty(STDOUT_FILENO) && !slice_is(slice_of(option), "--all") &&
	    !slice_is(slice_of(option), "-a"))
		return output_write(OUTPUT_OUT, slice_of(command_hints_help)) < 0;
	buf_init(&text, HELP_MAX);
	applet_help_all(applets, &text);
	return print_text(&text);
}

static int put_link(const char *self, const char *folder, const char *name, int symbolic)
{
	char path[PATH_MAX];
	int n = snprintf(path, sizeof(path), "%s/swarmbox-%s", folder, name);

	if (n < 0 || (size_t)n >= sizeof(path)) {
		errno = ENAMETOOLONG;
	} else {
		/* The existing file may be a link to an older binary. */
		unlink(path);
		if ((symbolic ? symlink(self, path) : link(self, path)) == 0)
			return 0;
	}
	output_printf(OUTPUT_ERR, "swarmbox: --install: %s: %s\n", path, strerror(errno));
	return 1;
}

static int install_links(int argc, char **argv)
{
	char self[PATH_MAX];
	ssize_t n = readlink("/proc/self/exe", self, sizeof(self) - 1);
	int symbolic = argc > 0 && strcmp(argv[0], "-s") == 0;

	if (argc != 1 + symbolic || argv[symbolic][0] == '-') {
		output_printf(OUTPUT_ERR,
			      "swarmbox: --install: a folder is needed: see 'swarmbox --help'\n");
		return USAGE;
	}
	if (n < 0) {
		output_printf(OUTPUT_ERR, "swarmbox: --install: /proc/self/exe: %s\n",
			      strerror(errno));
		return 1;
	}
	self[n] = '\0';
	for (const struct applet *a = applets; a->name; a++)
		if (put_link(self, argv[symbolic], a->name, symbolic) != 0)
			return 1;
	return 0;
}

static int refuse_unknown(const char *name, int has_options)
{
	struct buf meant;

	buf_init(&meant, CLI_TEXT_MAX);
	applet_suggest(applets, "", name, &meant);
	if (meant.len && has_options)
		buf_add_str(&meant, APPLET_SAME_OPTIONS);
	output_printf(OUTPUT_ERR, "swarmbox: \"%s\": there is no such command: %s %s\n", name,
		      meant.len ? "did you mean" : "see",
		      meant.len ? buf_str(&meant) : "'swarmbox --help'");
	buf_done(&meant);
	return UNKNOWN;
}

/* Answers `help [COMMAND [SUBCOMMAND]]`; words follow "help". Options and arguments are dropped:
 * after them --help might be taken as a value, and the command would run. */
static int print_help_of(char **words)
{
	const struct applet *applet;

	if (!words[0] || words[0][0] == '-' || strcmp(words[0], "help") == 0)
		return print_help(words[0]);
	if (strcmp(words[0], "version") == 0)
		return print_help("--all");
	applet = find_typed_applet(words[0]);
	if (!applet)
		return refuse_unknown(words[0], 0);
	if (applet_is_single(applet) || !words[1] || words[1][0] == '-')
		return run_applet(applet, 2, (char *[]){ words[0], help_option, NULL });
	return run_applet(applet, 3, (char *[]){ words[0], words[1], help_option, NULL });
}

/* The options before the command. Each is NULL if it was not given. */
struct box_options {
	const char *host, *context, *config;
	const char *tls, *tls_verify, *tls_files[TLS_FILES];	/* only for the plug-in */
};

/* Returns how many words an option with its value takes at argv[0]; 0 for any other word. */
static int take_box_option(char **argv, const char *letter, const char *name, const char **value)
{
	struct slice rest = slice_of(argv[0]), word = slice_cut(&rest, '=');

	if (letter && slice_has_prefix(word, letter) && word.len > strlen(letter)) {
		*value = argv[0] + strlen(letter);
		return 1;
	}
	if (!slice_is(word, name) && !(letter && slice_is(word, letter)))
		return 0;
	*value = rest.data ? rest.data : argv[1];
	return rest.data ? 1 : argv[1] ? 2 : 0;
}

/* Likewise for an option whose value is optional. */
static int take_box_switch(const char *text, const char *name, const char **value)
{
	struct slice rest = slice_of(text);

	if (!slice_is(slice_cut(&rest, '='), name))
		return 0;
	*value = rest.data ? rest.data : "true";
	return 1;
}

static const struct {
	const char *option, *file;
} docker_tls_files[TLS_FILES] = {
	{ "--tlscacert", "ca.pem" }, { "--tlscert", "cert.pem" }, { "--tlskey", "key.pem" },
};

/* Likewise for docker's other global options. Those for its own log mean nothing here. */
static int take_docker_option(char **argv, struct box_options *o)
{
	const char *unused;
	int n;

	if (slice_has_prefix(slice_of(argv[0]), "-D") && argv[0][2] && argv[0][2] != '=')
		memmove(argv[0] + 1, argv[0] + 2, strlen(argv[0] + 1));	/* -DH is -D -H */
	n = take_box_switch(argv[0], "-D", &unused) ||
	    take_box_switch(argv[0], "--debug", &unused) ||
	    take_box_switch(argv[0], "--tls", &o->tls) ||
	    take_box_switch(argv[0], "--tlsverify", &o->tls_verify);
	for (int i = 0; !n && i < TLS_FILES; i++)
		n = take_box_option(argv, NULL, docker_tls_files[i].option, &o->tls_files[i]);
	return n ? n : take_box_option(argv, "-l", "--log-level", &unused);
}

/* Returns the index of the first word after the options. */
static int read_box_options(int argc, char **argv, bool is_plugin, struct box_options *o)
{
	int at = 1;

	for (int n = 1; n && at < argc; at += n) {
		n = is_plugin ? take_docker_option(argv + at, o) : 0;
		n = n ? n : take_box_option(argv + at, "-H", "--host", &o->host);
		n = n ? n : take_box_option(argv + at, "-c", "--context", &o->context);
		n = n ? n : take_box_option(argv + at, NULL, "--config", &o->config);
	}
	if (o->config)
		setenv("DOCKER_CONFIG", o->config, 1);
	return at;
}

/* As applet_complete. Returns 1 if a file's name may stand there, too. */
static int list_candidates(int count, char **words, struct buf *out)
{
	int is_link, at = read_box_options(count - 1, words, true, &(struct box_options){ NULL });

	buf_init(out, HELP_MAX);
	at += at < count - 1 && strcmp(words[at], "swarmbox") == 0;	/* the plug-in's name */
	if (at < count - 1 && strcmp(words[at], "compose") == 0)
		return compose_main_complete(words + at, count - at, out);
	if (slice_is(applet_called(words[0], &is_link), "compose"))
		return compose_main_complete(words, count, out);
	applet_complete(applets, words, count, out);
	return 1;
}

static int print_candidates(int count, char **words)
{
	struct buf text;

	(void)list_candidates(count, words, &text);	/* our scripts fall back to files */
	return text.len ? print_text(&text) : 0;
}

/* Answers "__complete WORD..." and "__completeNoDesc WORD...", as docker asks a plug-in (the
 * protocol of spf13/cobra): the matching candidates, then ":0" to offer files, or else ":4". */
static int answer_cobra(int argc, char **argv)
{
	int has_help = strcmp(argv[1], "__complete") == 0, takes_file;
	struct buf text;

	argv[1] = argv[0];
	takes_file = list_candidates(argc - 1, argv + 1, &text) && !text.len;
	for (struct slice rest = buf_slice(&text); rest.len;) {
		struct slice line = slice_cut(&rest, '\n');

		line.len = has_help ? line.len : slice_find(line, '\t');
		if (slice_has_prefix(line, argv[argc - 1]))
			output_printf(OUTPUT_OUT, "%.*s\n", SLICE_ARGS(line));
	}
	buf_done(&text);
	return output_printf(OUTPUT_OUT, ":%d\n", takes_file ? 0 : 4) < 0;
}

/* Returns 1 for a command that works on this host: a daemon would listen at another address. */
static int is_for_this_host(char **words)
{
	const struct applet *applet = applet_find(applets, slice_of(words[0]));

	return applet && ((applet->flags & APPLET_LOCAL) || is_swarm_entry(applet, words[1]));
}

/* words: the command. Returns 0, or an exit status. */
static int follow_context(const struct box_options *o, char **words)
{
	if (o->host) {
		output_printf(OUTPUT_ERR,
			      "swarmbox: --context and --host both name an address: give one\n");
		return USAGE;
	}
	if (is_for_this_host(words)) {
		output_printf(OUTPUT_ERR,
			      "swarmbox: %s: this command works only on the local host, so "
			      "--context does not apply. For another host, run it with ssh\n",
			      words[0]);
		return USAGE;
	}
	return terminal_context_use(o->context, false);
}

static int run_box(int argc, char **argv)
{
	const struct applet *applet;
	struct box_options o = { NULL };
	int at = read_box_options(argc, argv, false, &o);
	int status = o.context && at < argc ? follow_context(&o, argv + at) : 0;

	if (status)
		return status;
	if (o.host)
		setenv("SWARMBOX_HOST", o.host, 1);
	if (at > 1)
		cli_note_front_options();
	argc -= at - 1;
	argv += at - 1;
	if (argc < 2) {
		print_help(NULL);
		return USAGE;
	}
	if (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)
		return print_help(argv[2]);
	if (strcmp(argv[1], "help") == 0)
		return print_help_of(argv + 2);
	if (strcmp(argv[1], "--list") == 0)
		return list_applets();
	if (strcmp(argv[1], "--complete") == 0 && argc > 3)
		return print_candidates(argc - 2, argv + 2);
	if (strcmp(argv[1], "--install") == 0)
		return install_links(argc - 2, argv + 2);
	if (strcmp(argv[1], "--version") == 0 || strcmp(argv[1], "version") == 0)
		return output_printf(OUTPUT_OUT, "swarmbox %s\n", version_text) < 0;
	applet = find_typed_applet(argv[1]);
	return applet ? run_applet(applet, argc - 1, argv + 1) : refuse_unknown(argv[1], at > 1);
}

/* As in docker, --tlsverify means TLS with any value. swarmbox always verifies the server. */
static bool wants_tls(const struct box_options *o)
{
	return o->tls_verify || (o->tls && strchr("1tT", o->tls[0]));
}

/* Sets $SWARMBOX_CERT_PATH from docker's options. Returns 0, or an exit status. */
static int follow_tls_options(struct arena *a, const struct box_options *o)
{
	const char *folder = NULL;

	for (int i = 0; i < TLS_FILES; i++) {
		const char *path = o->tls_files[i], *slash, *own;

		if (!path)
			continue;
		slash = strrchr(path, '/');
		own = slash ? arena_printf(a, "%.*s", (int)(slash + 1 - path), path) : "./";
		if (strcmp(slash ? slash + 1 : path, docker_tls_files[i].file) != 0 ||
		    (folder && strcmp(folder, own) != 0)) {
			output_printf(OUTPUT_ERR,
				      "swarmbox: %s: it reads ca.pem, cert.pem and key.pem from "
				      "one folder: put the files there, or use a context\n",
				      docker_tls_files[i].option);
			return USAGE;
		}
		folder = own;
	}
	if (!folder)
		folder = getenv("DOCKER_CERT_PATH");
	if (!slice_of(folder).len)
		folder = docker_context_config(a, getenv("DOCKER_CONFIG"), getenv("HOME"));
	setenv("SWARMBOX_CERT_PATH", folder, 1);
	return 0;
}

/* docker ignores the options of files without TLS. */
static int follow_tls(const struct box_options *o)
{
	bool has_files = o->tls_files[0] || o->tls_files[1] || o->tls_files[2];
	struct arena a;
	int status;

	if (!wants_tls(o) && !(has_files && slice_of(getenv("DOCKER_TLS_VERIFY")).len))
		return 0;
	arena_init(&a);
	status = follow_tls_options(&a, o);
	arena_done(&a);
	return status;
}

/* Directs a command to the address that docker would use. Its current context does not count: that
 * is a lasting setting for engines. Returns 0, or an exit status. */
static int follow_docker(const struct box_options *o, char **words)
{
	const char *host = o->host ? o->host : getenv("DOCKER_HOST");
	const char *certificates = getenv("DOCKER_CERT_PATH"), *context = getenv("DOCKER_CONTEXT");
	bool has_own_host = slice_of(getenv("SWARMBOX_HOST")).len > 0;

	if (o->context)
		return words[0] ? follow_context(o, words) : 0;
	/* `machine env` leaves both of our variables empty. */
	if (certificates && slice_of(getenv("DOCKER_TLS_VERIFY")).len)
		setenv("SWARMBOX_CERT_PATH", certificates,
		       !has_own_host && !slice_of(getenv("SWARMBOX_CERT_PATH")).len);
	if (!words[0] || is_for_this_host(words))
		return 0;
	if (slice_of(host).len)
		setenv("SWARMBOX_HOST", host, o->host || !has_own_host);
	else if (slice_of(context).len && !has_own_host)
		return terminal_context_use(context, true);
	return follow_tls(o);
}

static int print_plugin_metadata(const char *summary)
{
	return output_printf(OUTPUT_OUT,
			     "{\"SchemaVersion\":\"0.1.0\",\"Vendor\":\"swarmbox\",\"Version\":"
			     "\"%s\",\"ShortDescription\":\"%s\"}\n",
			     version_text, summary) < 0;
}

/* As docker-compose, it takes docker's options. As docker's plug-in, "compose" follows them. */
static int run_as_compose(const struct applet *applet, int argc, char **argv)
{
	static char name[] = "compose";
	struct box_options o = { NULL };
	const char *overriding;
	int at, status;

	if (argc > 1 && strcmp(argv[1], "docker-cli-plugin-metadata") == 0)
		return print_plugin_metadata(applet->summary);
	at = read_box_options(argc, argv, true, &o);
	if (at == argc || strcmp(argv[at], name) != 0)
		argv[--at] = name;
	overriding = o.host || o.context ? NULL : getenv("SWARMBOX_HOST");
	status = follow_docker(&o, argv + at);
	return status ? status : applets_run_compose(overriding, argc - at, argv + at);
}

/* `docker -H ADDRESS swarmbox ARG...` runs "docker-swarmbox -H ADDRESS swarmbox ARG...". */
static int run_plugin(int argc, char **argv)
{
	struct box_options o = { NULL };
	int at, status;

	if (argc > 1 && strcmp(argv[1], "docker-cli-plugin-metadata") == 0)
		return print_plugin_metadata("Manage a swarm");
	if (argc > 2 && strcmp(argv[1], "help") == 0)	/* "help swarmbox [COMMAND]" */
		return print_help_of(argv + 3);
	at = read_box_options(argc, argv, true, &o);
	if (at >= argc || strcmp(argv[at], "swarmbox") != 0) {
		output_printf(OUTPUT_ERR, "swarmbox: usage as a plug-in: docker [-H ADDRESS | "
			      "--context NAME] swarmbox COMMAND\n");
		return USAGE;
	}
	status = follow_docker(&o, argv + at + 1);
	return status ? status : run_box(argc - at, argv + at);
}

/* Finds the command under each of the program's names, for stored_command_run. */
static void follow_upgrade(int argc, char **argv)
{
	int is_link;
	const struct slice name = applet_called(argv[0], &is_link);

	if (applet_find(applets, name)) {
		stored_command_run(name, argv + 1, argv);
		return;
	}
	const bool is_plugin = is_link && slice_is(name, "swarmbox");
	int at = read_box_options(argc, argv, is_plugin, &(struct box_options){ NULL });

	at += is_plugin && at < argc;	/* the plug-in's name */
	stored_command_run(slice_of(argv[at]), argv + at + (at < argc), argv);
}

static int run_by_name(int argc, char **argv)
{
	int is_link;
	struct slice name = applet_called(argc > 0 ? argv[0] : NULL, &is_link);
	const struct applet *applet = applet_find(applets, name);

	if (start_protect() < 0) {
		output_printf(OUTPUT_ERR,
			      "swarmbox: cannot protect its constants: %s: allow mprotect\n",
			      strerror(errno));
		return 1;
	}
	if (argc > 0)
		follow_upgrade(argc, argv);
	cli_suggest_from(applets);
	if (argc > 2 && slice_has_prefix(slice_of(argv[1]), "__complete"))
		return answer_cobra(argc, argv);
	if (applet && slice_is(name, "compose") && strstr(argv[0], "docker-compose"))
		return run_as_compose(applet, argc, argv);
	if (applet)
		return run_applet(applet, argc, argv);
	if (is_link && slice_is(name, "swarmbox"))
		return run_plugin(argc, argv);
	/* A release names its binaries swarmbox-linux-ARCH, and people keep a swarmbox-old. */
	if (!is_link || argc > 1 || slice_has_prefix(name, "linux-"))
		return run_box(argc, argv);
	output_printf(OUTPUT_ERR, "swarmbox: the program's name ends with \"%.*s\", which is no "
		      "command: add one, or see '%s --help'\n", SLICE_ARGS(name), argv[0]);
	return UNKNOWN;
}

/* A dump that did not fit on its disk must not look complete. */
static int end_output(int status)
{
	const int error = output_done();

	if (!error)
		return status;
	output_printf(OUTPUT_ERR, "swarmbox: the output is incomplete: %s: write it to another "
		      "place\n", strerror(error));
	return status ? status : 1;
}

int main(int argc, char **argv)
{
	int status;

	if (start_open_streams() < 0) {
		output_printf(OUTPUT_ERR,
			      "swarmbox: a standard descriptor is closed, and nothing can take its "
			      "place: %s: redirect it to a file\n", strerror(errno));
		return 1;
	}
	output_init();
	volume_set_discard_failures();
	status = run_by_name(argc, argv);
	return end_output(status);
}
