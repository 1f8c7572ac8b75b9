/* openings.h - limits a project's published ports as its networks do under Compose. Pure.
 *
 * The engine publishes a container's ports in the network of its default route. So that network's
 * binding address holds for ports without an address, and a container with only internal networks
 * has no published port. The managers take the way out (manager/pass/confinement.h).
 */
#ifndef SB_COMPOSE_STEPS_OPENINGS_H
#define SB_COMPOSE_STEPS_OPENINGS_H
#include "applets/stack/compose/private.h"

/* Changes the members' ports. Refuses a limit that the swarm cannot keep. engines: the networks of
 * the manager's engine, or NULL. 0 or an error with msg. */
int openings_limit(const struct project *p, const struct host *host, const struct json *engines,
		   struct errmsg *msg);
/* Names the ports that the deploy of the chosen members closes. Comes after all checks. */
void openings_tell(const struct project *p);
#endif
