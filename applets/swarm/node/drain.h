/* drain.h - prints what a drain will do, and moves the node's data away before a drain. Pure.
 *
 * The managers compute each forecast, and choose each target
 * (applets/manager/api/volumes/evacuation.h). docs/reference/nodes.md has the rules that users
 * see.
 */
#ifndef SB_APPLETS_NODE_DRAIN_H
#define SB_APPLETS_NODE_DRAIN_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/table.h"

/* Returns what a drain of the node would do to each service: a list of struct forecast_answer
 * (model/move_answer.h), in the command's arena. It is empty if the managers give no forecast. */
struct list drain_read_forecast(struct cli *cli, const char *node);
/* Prints the forecast on stderr, unless all services simply continue on other nodes. */
void drain_tell(struct cli *cli, struct list forecast);
/* Prints only the services that stop even with --move-volumes. */
void drain_tell_rest(struct cli *cli, struct list forecast);
/* These two functions print a table for --dry-run, and return the exit status. format may be
 * NULL. */
[[nodiscard]] int drain_print_forecast(struct cli *cli, const char *node_id, const char *format);
[[nodiscard]] int drain_print_moves(struct cli *cli, const char *node_id, const char *format);

/* Prints the projects and volumes that are in use on the node and cannot move. Returns 1 if there
 * are any, otherwise 0, or an error of cli_get. Changes nothing. */
[[nodiscard]] int drain_try_moves(struct cli *cli, const char *node_id, struct errmsg *msg);
/* Moves the node's projects and volumes, and stops at the first that is in use and cannot move.
 * Returns the same values as drain_try_moves. told: receives the services for which a warning about
 * host-dependent settings was printed. */
[[nodiscard]] int drain_move_all(struct cli *cli, const char *node_id, struct strings *told,
				 struct errmsg *msg);
#endif
