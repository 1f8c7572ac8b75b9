/* moves.h - waits while tasks move to other nodes, stop or start. Pure.
 *
 * The functions print a line on stderr for each task that has moved or must wait, and return the
 * exit status: CLI_FAILED, with a message, after Ctrl-C or WAITING_STALL_MS without progress.
 */
#ifndef SB_APPLETS_CLI_MOVES_H
#define SB_APPLETS_CLI_MOVES_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/in_place.h"

enum { MOVES_DATA_STAYS = 2 };	/* an exit status */

/* Waits until the tasks of a drained node have stopped, its copied volumes have moved, and the
 * replacements run. If volumes that services need stay on the node, names them and returns
 * MOVES_DATA_STAYS; unless the swarm's setting is `leave`. Does the same, whatever that setting,
 * for services that wait for a host which they need, and for projects that cannot leave whole. */
int moves_wait_drained(struct cli *cli, const char *node_id);
/* Starts to rebalance a service, given by name or id, and waits for the end unless detach is set.
 * Also fails if a new task fails. quiet: prints only errors. */
int moves_rebalance(struct cli *cli, const char *service, int detach, int quiet);
/* Waits until the service's tasks have carried out their last wish (model/in_place.h). Fails if
 * a container could not start. slot: the only replica that was asked; 0: all were. */
int moves_wait_wish(struct cli *cli, const char *service, enum desired_action kind, uint64_t slot);
#endif
