/* port_limits.h - limits a project's published ports as its networks do under Compose. Pure.
 *
 * The engine publishes a container's ports in the network of its default route. So that network's
 * binding address applies to ports without an address, and a container with only internal networks
 * has no published port. The managers block outgoing traffic (manager/pass/confinement.h).
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_PORT_LIMITS_H
#define SB_APPLETS_STACK_COMPOSE_UP_PORT_LIMITS_H
#include "applets/stack/compose/project/project.h"

/* Applies the limits to the services' ports, and refuses a limit that the swarm cannot enforce.
 * `engines` lists the networks of the manager's engine, or is NULL. Returns 0, or an error with
 * msg. */
[[nodiscard]] int port_limits_apply(const struct project *p, const struct host *host,
				    const struct json *engines, struct errmsg *msg);
/* Prints the ports that the deploy of the chosen services closes. Call it after all checks. */
void port_limits_tell(const struct project *p);
#endif
