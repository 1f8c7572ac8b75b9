/* port_limits.h - limits a project's published ports as its networks do under Compose. Pure.
 *
 * The engine publishes a container's ports in the network of its default route. So that network's
 * binding address holds for ports without an address, and a container with only internal networks
 * has no published port. The managers take the way out (manager/pass/confinement.h).
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_PORT_LIMITS_H
#define SB_APPLETS_STACK_COMPOSE_UP_PORT_LIMITS_H
#include "applets/stack/compose/project/project.h"

/* Changes the services' ports. Refuses a limit that the swarm cannot keep. engines: the networks of
 * the manager's engine, or NULL. 0 or an error with msg. */
[[nodiscard]] int port_limits_apply(const struct project *p, const struct host *host,
				    const struct json *engines, struct errmsg *msg);
/* Names the ports that the deploy of the chosen services closes. Comes after all checks. */
void port_limits_tell(const struct project *p);
#endif
