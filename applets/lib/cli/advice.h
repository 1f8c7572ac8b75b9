/* advice.h - says what to do when a command finds no swarm. Pure.
 *
 * The user may work on a node, on a computer without an engine, or in a shell whose docker uses
 * another host. 'swarmbox init' acts on the computer where it is typed, so it is advised only if
 * the user means that computer. All texts are in the command's arena, or constant.
 */
#ifndef SB_APPLETS_CLI_ADVICE_H
#define SB_APPLETS_CLI_ADVICE_H

/* The API's address if the user names none. */
#define CLI_HOST_DEFAULT "unix:///run/swarmbox/docker.sock"

struct cli;

/* Returns the advice for an error of cli->exchange; NULL if there is none. */
const char *advice_unreachable(struct cli *cli, int err);
/* Returns the advice for a node that answers but is in no swarm. Returns NULL if the command runs
 * on that node, because the API's own advice is then right. */
const char *advice_no_swarm(struct cli *cli);
/* Returns a warning if the command runs on a node whose daemon does not start at boot; else
 * NULL. */
const char *advice_no_service(struct cli *cli);
#endif
