/* moves.h - waits while tasks move to other nodes. Pure.
 *
 * The functions print a line on stderr for each task that has moved or must wait, and return the
 * exit status: CLI_FAILED, with a message, after Ctrl-C or PROGRESS_STALL_MS without progress.
 */
#ifndef SB_APPLETS_CLI_MOVES_H
#define SB_APPLETS_CLI_MOVES_H
#include "applets/cli/cli.h"

/* Waits until the tasks of a drained node have stopped, and their replacements run, except those
 * that wait for their volume on that node. */
int moves_wait_drained(struct cli *cli, const char *node_id);
/* Starts to rebalance a service, given by name or id, and waits for the end unless detach is set.
 * Also fails if a new task fails. quiet: prints only errors. */
int moves_rebalance(struct cli *cli, const char *service, int detach, int quiet);
#endif
