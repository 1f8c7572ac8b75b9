/* applet.h - the programs in this binary, called applets. Pure.
 *
 * A table of applets is sorted by name and ended by name = NULL. applets/box/applets.c lists all.
 */
#ifndef SB_APPLETS_CLI_APPLET_H
#define SB_APPLETS_CLI_APPLET_H
#include "applets/lib/cli/option.h"
#include "base/slice.h"

/* The sections of the help, in their order. */
enum applet_group {
	APPLET_EVERYDAY,	/* each of their commands has an example */
	APPLET_RESOURCES,
	APPLET_MONITORING,
	APPLET_CLUSTER,
	APPLET_HOST,
	APPLET_INTERNAL,
	APPLET_GROUPS,
};

enum applet_flag {
	APPLET_LOCAL = 1,	/* works on this host: docker's address and context do not apply */
	APPLET_HELPER = 2,	/* as the daemon's child, its process is named swarmbox-NAME */
	APPLET_OWN_HELP = 4,	/* its main answers --help */
};

/*
 * commands, ended by name = NULL, are run by lib/cli, which handles parsing, --help, the API's
 * address and errors. An applet without subcommands has one command, named "".
 * main, if set, is called with argv instead (for daemons); argv[0] is the applet's name. Such an
 * applet may have one command named "" without `run`, for --help and completion, and main can parse
 * its options (option_parse).
 */
struct applet {
	const char *name;
	const char *summary;	/* one line, no full stop */
	int (*main)(int argc, char **argv);
	const struct command *commands;
	enum applet_group group;
	unsigned flags;		/* of enum applet_flag */
};

/* Returns NULL if there is no such applet. */
const struct applet *applet_find(const struct applet *table, struct slice name);
/* Returns the command of that name; for an applet without subcommands, its only command. NULL if
 * it does not exist. */
const struct command *applet_command(const struct applet *applet, const char *name);
/* Returns 1 if the applet has no subcommands: options and arguments follow its name. */
int applet_is_single(const struct applet *applet);

enum { APPLET_SUGGESTIONS_MAX = 4 };	/* more would be no help */

/* Writes the commands that a user who typed `name` may mean, because it belongs elsewhere:
 * "'swarmbox swarm join-token'" for "join-token", "'swarmbox init'" for the "init" of "swarm init",
 * "'docker run'" for "run". Omits our own if there are too many. parent: the applet that
 * the user has typed before the name, or "". */
void applet_suggest(const struct applet *table, const char *parent, const char *name,
		    struct buf *out);
#define APPLET_SAME_OPTIONS ", with your options before the command"

/*
 * Finds the applet's name in the name or path by which the program was started: "swarmbox-service",
 * "docker-service" and "service" give "service". *is_link: 1 for the first two, which always mean
 * an applet; another name may be that of the binary itself.
 */
struct slice applet_called(const char *argv0, int *is_link);

/* Write the help of the whole binary, and of an applet with subcommands. */
void applet_help_all(const struct applet *table, struct buf *out);
void applet_help(const struct applet *applet, const char *path, struct buf *out);
/* Writes the candidates for the last of count >= 2 words of a command line: one in each line, with
 * an optional tab and description. The shell selects those that match the word's start. */
void applet_complete(const struct applet *table, char *const *words, int count, struct buf *out);
#endif
