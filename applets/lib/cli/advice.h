/* advice.h - says what to do when a command finds no swarm. Pure.
 *
 * The reader may sit at a node, at a computer without an engine, or in a shell whose docker uses
 * another host. 'swarmbox init' acts on the computer where it is typed, so it is advised only if
 * the reader means that computer. All texts are in the command's arena, or constant.
 */
#ifndef SB_APPLETS_CLI_ADVICE_H
#define SB_APPLETS_CLI_ADVICE_H

/* The API's address if the user names none. */
#define CLI_HOST_DEFAULT "unix:///run/swarmbox/docker.sock"

struct cli;

/* Returns the advice for an error of cli->exchange; NULL if there is none. */
const char *advice_unreachable(struct cli *cli, int err);
/* Returns the advice for a node that answers and is in no swarm; NULL if the reader sits at that
 * node, for whom the API's own advice is right. */
const char *advice_no_swarm(struct cli *cli);
/* Returns a warning if the reader sits at a node that no service starts at boot; else NULL. */
const char *advice_no_service(struct cli *cli);
#endif
