/* near.h - narrows a list to the objects that concern one stack: ?near=STACK. Pure.
 *
 * A deploy must see its own objects, and those of others with which it may collide. Docker's
 * filters cannot say that, because an object must match all of them.
 */
#ifndef SB_APPLETS_MANAGER_API_NEAR_H
#define SB_APPLETS_MANAGER_API_NEAR_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

struct near;

/* Reads the parameters near, names, networks and keys into a. Returns NULL if `near` is absent. */
struct near *near_read(struct arena *a, struct slice query);
/*
 * Returns true if the object concerns the stack: it belongs to the stack, or its name begins with
 * "STACK_" or is among `names`. Also returns true for:
 *
 * - a service in a network that belongs to the stack, begins with "STACK_", or is among `networks`;
 * - a service that has mounts, and whose name in its compose file is among `keys`;
 * - a task whose service belongs to the stack, or was removed;
 * - a folder, a volume that the stack has mounted, and a volume that no stack has mounted;
 * - any object that is not a service, task, volume, network, secret or config.
 */
bool near_includes(const struct near *n, const struct state *s, enum object_kind kind,
		   const void *object);
#endif
