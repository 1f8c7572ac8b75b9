/* autonomous.h - what the API refuses and tells about autonomous nodes. Pure. */
#ifndef SB_APPLETS_MANAGER_API_AUTONOMOUS_H
#define SB_APPLETS_MANAGER_API_AUTONOMOUS_H
#include "applets/manager/api/private.h"

#define AUTONOMOUS_LOCKED "an autonomous node's disk has secrets that autolock cannot protect"

/* Check a changed spec, and add warnings. They return 0, or -1 after replying with an error. */
[[nodiscard]] int autonomous_check_node(struct call *c, const struct node *stored,
					const struct node_spec *spec);
[[nodiscard]] int autonomous_check_swarm(struct call *c, const struct cluster_spec *spec);
/* Returns autonomy_awaited_node. */
const struct node *autonomous_awaited(const struct api_context *turn, const struct task *t);
/* The same, unless the node is connected, and so known not to work. */
const struct node *autonomous_unreached(const struct api_context *turn, const struct task *t);
/* Returns what an absent autonomous node has missed, in the turn's arena; or NULL. */
const char *autonomous_missed(const struct api_context *turn, const struct node *n);
/* Returns the services that an autonomous worker would not start by itself, although it starts
 * others of their stacks; or NULL. */
const char *autonomous_left_out(const struct api_context *turn, const struct node *n);
#endif
