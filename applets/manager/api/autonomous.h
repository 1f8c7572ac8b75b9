/* autonomous.h - the API's checks, warnings and status texts for autonomous nodes. Pure.
 *
 * An autonomous node stores its tasks on its disk, so that it can start them without a manager. */
#ifndef SB_APPLETS_MANAGER_API_AUTONOMOUS_H
#define SB_APPLETS_MANAGER_API_AUTONOMOUS_H
#include "applets/manager/api/private.h"

#define AUTONOMOUS_LOCKED "an autonomous node's disk has secrets that autolock cannot protect"

/* These functions check a changed spec of a node or of the swarm for conflicts with autonomous
 * nodes, and add warnings. They return 0, or -1 after replying with an error. */
[[nodiscard]] int autonomous_check_node(struct call *c, const struct node *stored,
					const struct node_spec *spec);
[[nodiscard]] int autonomous_check_swarm(struct call *c, const struct cluster_spec *spec);
/* Returns the autonomous node that the task waits for, or NULL; see autonomy_awaited_node. */
const struct node *autonomous_awaited(const struct api_context *context, const struct task *t);
/* Returns the same node as autonomous_awaited, but NULL if that node is connected: then it is known
 * not to work. */
const struct node *autonomous_unreached(const struct api_context *context, const struct task *t);
/* Returns a text about the service changes and the upgrade that a disconnected autonomous node has
 * missed, in the API context's arena; or NULL. */
const char *autonomous_missed(const struct api_context *context, const struct node *n);
/* Returns the names of the services that an autonomous worker would not start by itself, although
 * it starts other services of their stacks; or NULL. */
const char *autonomous_left_out(const struct api_context *context, const struct node *n);
#endif
