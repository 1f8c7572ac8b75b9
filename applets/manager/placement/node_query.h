/* node_query.h - simple questions about a node, for code that places tasks or data. Pure. */
#ifndef SB_APPLETS_MANAGER_PLACEMENT_NODE_QUERY_H
#define SB_APPLETS_MANAGER_PLACEMENT_NODE_QUERY_H
#include "applets/manager/state/state.h"

/* Returns true for a node of the swarm that is not down. node_id may be nullptr. */
bool node_query_is_up(const struct state *s, const char *node_id);
/* Returns true for a node that takes new tasks: it is ready and active. n may be nullptr. */
bool node_query_is_open(const struct node *n);
/* Returns true if the node meets the spec's constraints and platforms. n may be nullptr. */
bool node_query_fits(const struct state *s, const struct task_spec *spec, const struct node *n);
/* Returns true if `is` has joined later than `was`, from the same address. `is` may be nullptr. */
bool node_query_has_rejoined(const struct node *was, const struct node *is);
/* Returns the node's hostname; without one, node_id. */
const char *node_query_name(const struct state *s, const char *node_id);
/* Returns the protocol level for the leader's instructions to the node: the highest that both the
 * swarm and the node support. Returns LEVEL_OLDEST for a node that can receive none, because it was
 * removed or is too old. */
uint32_t node_query_level(const struct state *s, const char *node_id);
#endif
