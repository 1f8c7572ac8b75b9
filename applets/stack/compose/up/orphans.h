/* orphans.h - the services that the files no longer have, and those of an ended `run`. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_ORPHANS_H
#define SB_APPLETS_STACK_COMPOSE_UP_ORPHANS_H
#include "applets/stack/compose/up/up.h"

/* Returns true if the swarm has a service of the project that is not an active service in the
 * files. */
bool orphans_exist(const struct project *p);
/* Warns of orphaned services and of finished `run` services. With `removes`, it removes the `run`
 * services instead, and the deploy prunes the others. Returns an exit status. */
[[nodiscard]] int orphans_remove_or_warn(struct up *u, int removes);
#endif
