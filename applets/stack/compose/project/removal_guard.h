/* removal_guard.h - keeps `docker-compose` from removing anything on an unexpected host. Pure.
 *
 * A user who types docker's command expects docker's address, but $SWARMBOX_HOST overrides that
 * address. An option such as --host overrides both, and so leaves no doubt.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_REMOVAL_GUARD_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_REMOVAL_GUARD_H
#include "applets/lib/cli/cli.h"

/* Call it before the first change of a command that removes services, replicas or volumes. Under
 * the name docker-compose, it prints the address if that is remote. Returns 0, or ERR_DENIED with
 * msg if docker's variables or its current context may lead to another host. */
[[nodiscard]] int removal_guard_check(struct cli *cli, struct errmsg *msg);
#endif
