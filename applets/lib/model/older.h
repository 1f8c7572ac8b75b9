/* older.h - nodes whose binary is below LEVEL_OLDEST. Pure.
 *
 * The leader refuses such a node (applets/manager/older_nodes.h), so it can neither see nor stop
 * the node's containers, which may still be running. The node is therefore never marked as down,
 * and its tasks stay as they are, until it is upgraded or removed.
 */
#ifndef SB_MODEL_OLDER_H
#define SB_MODEL_OLDER_H
#include <stdbool.h>

struct node;

/* The status message of a node whose binary is below LEVEL_OLDEST. */
#define OLDER_NODE_MESSAGE "its swarmbox is too old: install the managers' version there"

/* Returns true if the node's last report came from a binary below LEVEL_OLDEST. The node may have
 * been down already. */
bool node_is_older(const struct node *n);
/* Returns true if the node is older and not down: its tasks count as running, and none of them may
 * be replaced. Its state is NODE_DISCONNECTED. n may be NULL. */
bool node_is_refused(const struct node *n);
#endif
