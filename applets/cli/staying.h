/* staying.h - the volumes that keep services on a node, for commands that take the node away. Pure.
 */
#ifndef SB_APPLETS_CLI_STAYING_H
#define SB_APPLETS_CLI_STAYING_H
#include "applets/cli/cli.h"

struct task;

/* The volumes of a drained node at one moment. */
struct staying {
	const struct json *volumes; /* private; NULL: the swarm's level has no volumes */
	const char *node_id; /* private */
	unsigned count; /* whose home the node is, and that services need */
	unsigned moving; /* that are leaving it, or being unpacked on their new node */
	unsigned failing; /* of those: their last copy has failed */
	unsigned copied; /* of `count`: not moving, but with a copy, so they may still begin to */
};

/* Reads the node's volumes into a. 0, or an error of cli_get. */
int staying_read(struct cli *cli, struct arena *a, const char *node_id, struct staying *out,
		 struct errmsg *msg);
/* Returns 1 if the task needs a volume that is still on the node, or if that is not known. */
int staying_holds(const struct staying *s, const struct task *t);
/* Prints a line on stderr for each volume of `count`, with the command that moves it. */
void staying_print(struct cli *cli, const struct staying *s);
/* After `node rm`: prints on stderr what becomes of the volumes on the nodes that the command's
 * arguments name. Prints nothing if the API does not tell. */
void staying_print_removed(struct cli *cli);
#endif
