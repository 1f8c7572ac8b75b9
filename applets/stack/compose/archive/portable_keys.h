/* portable_keys.h - makes the file of stored/as_compose_file.h independent of its swarm. Pure. */
#ifndef SB_APPLETS_STACK_COMPOSE_ARCHIVE_PORTABLE_KEYS_H
#define SB_APPLETS_STACK_COMPOSE_ARCHIVE_PORTABLE_KEYS_H
#include "applets/lib/cli/tree.h"
#include "applets/stack/compose/project/project.h"

/* Removes the names that are derived from the project's name, and the ids and subnets that the
 * swarm has chosen. Turns labels back into the Compose keys from which `up` has generated them. */
void portable_keys_apply(const struct project *p, struct tree *file);
#endif
