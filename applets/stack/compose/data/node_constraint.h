/* node_constraint.h - keeps a service on one host by the constraint "node.id==ID". Pure.
 *
 * This is the last resort, for a bind that the managers cannot treat as a volume (binds.h).
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_NODE_CONSTRAINT_H
#define SB_APPLETS_STACK_COMPOSE_DATA_NODE_CONSTRAINT_H
#include "applets/stack/compose/project/project.h"

/* Returns the id of the node to which an earlier `up` has constrained the service, or NULL. */
const char *node_constraint_find(const struct declared_service *d, const struct host *host);
/* Constrains the service to the node from node_constraint_find, or else to the manager that
 * answers. */
void node_constraint_add(struct arena *a, struct declared_service *d, const struct host *host);
#endif
