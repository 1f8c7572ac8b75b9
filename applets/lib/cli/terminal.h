/* terminal.h - runs commands in a process, with the terminal, signals and the API's socket. I/O. */
#ifndef SB_APPLETS_CLI_TERMINAL_H
#define SB_APPLETS_CLI_TERMINAL_H
#include "applets/lib/cli/advice.h"
#include "applets/lib/cli/applet.h"

struct cli_request;
struct cli_answer;

struct cli_endpoint {
	const char *host;
	const char *certificates;	/* a folder as in $SWARMBOX_CERT_PATH; "": no TLS */
};

/* As cli->exchange, but with another address than the command's, and in the command's arena. */
int cli_exchange_at(const struct cli *cli, const struct cli_endpoint *to,
		    const struct cli_request *r, struct cli_answer *answer, struct errmsg *msg);
/* Names the applets among which cli_main looks for an unknown command; borrows the table. */
void cli_suggest_from(const struct applet *table);
/* Options such as -H or -p stood before the command, so a suggested command needs them, too. */
void cli_note_front_options(void);
/*
 * Makes help and hints follow the name under which the applet was started; borrows both texts.
 * title: for the help's heading, "docker-machine". typed: words that start it, "./docker-machine".
 */
void cli_name_applet(const char *title, const char *typed);
/*
 * Runs the applet's command that argv[1] names (without subcommands, argv itself); -H ADDRESS may
 * precede it. Returns the exit status.
 */
int cli_main(const struct applet *applet, int argc, char **argv);
/* The same for an applet whose commands need more functions than struct cli has: they are in
 * cli->edge. */
int cli_main_edge(const struct applet *applet, void *edge, int argc, char **argv);
#endif
