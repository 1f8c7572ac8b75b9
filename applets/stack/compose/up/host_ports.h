/* host_ports.h - finds published ports that another program of the manager's host holds. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_HOST_PORTS_H
#define SB_APPLETS_STACK_COMPOSE_UP_HOST_PORTS_H
#include "applets/stack/compose/project/project.h"

/* Returns true if a program on the host uses a port that is new to the project. Call it before the
 * deploy. */
bool host_ports_has_busy(const struct project *p, const struct host *host);
/* Fails if the host does not serve a chosen service's port after the deploy. Returns an exit
 * status. */
[[nodiscard]] int host_ports_check(const struct project *p, const struct host *host, int was_busy);
/* Sends the first request of host_ports_check in advance (lib/cli/prefetch.h). */
void host_ports_announce(const struct project *p);
#endif
