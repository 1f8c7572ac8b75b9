/* host_ports.h - finds published ports that another program of the manager's host holds. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_HOST_PORTS_H
#define SB_APPLETS_STACK_COMPOSE_UP_HOST_PORTS_H
#include "applets/stack/compose/project/project.h"

/* Before the deploy: returns 1 if a program of the host has a port that is new to the project. */
int host_ports_has_busy(const struct project *p, const struct host *host);
/* After it: fails if the host does not serve a chosen service's port. Returns an exit status. */
[[nodiscard]] int host_ports_check(const struct project *p, const struct host *host, int was_busy);
/* Announces its first read (lib/cli/prefetch.h). */
void host_ports_announce(const struct project *p);
#endif
