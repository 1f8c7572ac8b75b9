/* orphans.h - the services that the files no longer have, and those of an ended `run`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_ORPHANS_H
#define SB_APPLETS_STACK_COMPOSE_UP_ORPHANS_H
#include "applets/stack/compose/up/up.h"

/* Returns 1 if the swarm has a service of the project that no active service of the files is. */
int orphans_exist(const struct project *p);
/* Warns of both kinds; or, with `removes`, removes those of `run`: the deploy prunes the others.
 * Returns an exit status. */
[[nodiscard]] int orphans_remove_or_warn(struct up *u, int removes);
#endif
