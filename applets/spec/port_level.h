/* port_level.h - keeps a port's address from managers that would ignore it. Pure. */
#ifndef SB_APPLETS_SPEC_PORT_LEVEL_H
#define SB_APPLETS_SPEC_PORT_LEVEL_H
#include "applets/cli/cli.h"
#include "model/service.h"

/* A leader of level 1 stores a port's address, and opens the port at all addresses. If a port has
 * an address, asks for the swarm's level. 0; ERR_UNSUPPORTED or the request's error, with msg. */
int port_level_check(struct cli *cli, const struct service_spec *spec, struct errmsg *msg);
#endif
