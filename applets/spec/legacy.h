/* legacy.h - keeps settings from managers that would ignore them. Pure. */
#ifndef SB_APPLETS_SPEC_LEGACY_H
#define SB_APPLETS_SPEC_LEGACY_H
#include "applets/cli/cli.h"
#include "model/service.h"

/* A leader of level 1 stores a port's address, and opens the port at all addresses. It also stores
 * the options of model/run.h as mere labels. If the spec has either, asks for the swarm's level.
 * 0; ERR_UNSUPPORTED or the request's error, with msg. */
int legacy_check_spec(struct cli *cli, const struct service_spec *spec, struct errmsg *msg);
#endif
