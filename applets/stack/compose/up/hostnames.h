/* hostnames.h - keeps the default host names of containers that have data. Pure.
 *
 * A generated host name stays the same through moves, updates and `down`. A replica with a writable
 * mount that was taken over from Compose or a stack keeps its old host name until `down`. A replica
 * that mounts docker.sock uses its container's id.
 *
 * Errors are as in project/project.h. docs/reference/projects.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_UP_HOSTNAMES_H
#define SB_APPLETS_STACK_COMPOSE_UP_HOSTNAMES_H
#include "applets/stack/compose/project/project.h"

/* Lets the chosen services with data keep the host names that the engine gave to Compose's
 * containers, or to tasks that did not restart in place. */
[[nodiscard]] int hostnames_inherit(struct project *p, const struct json *containers,
				    struct errmsg *msg);
#endif
