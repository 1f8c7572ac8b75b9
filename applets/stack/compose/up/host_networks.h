/* host_networks.h - fits a project to the networks of hosts. Pure.
 *
 * Errors are as in project/project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_HOST_NETWORKS_H
#define SB_APPLETS_STACK_COMPOSE_UP_HOST_NETWORKS_H
#include "applets/stack/compose/project/project.h"

/* Finds the external networks that are local networks of nodes, and sets each service's lan_needs.
 * Changes nothing outside of p. */
[[nodiscard]] int host_networks_prepare(struct project *p, const struct host *host,
					struct errmsg *msg);
#endif
