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
 * Returns true for an object of the stack, and for one whose name begins with "STACK_" or is among
 * `names`. Also for these:
 *
 *	a service in a network of the stack, with that prefix, or among `networks`
 *	a service with mounts whose key in its compose file is among `keys`
 *	a task whose service is the stack's, or was removed
 *	a folder, a volume that the stack has mounted, and a volume that no stack has mounted
 *	an object of any other kind than these, networks, secrets and configs
 */
bool near_includes(const struct near *n, const struct state *s, enum object_kind kind,
		   const void *object);
#endif
