/* scope.h - finds an object's stack, and limits a login to the objects of its stacks. Pure.
 *
 * The page's gate decides which API routes a login may use; this file decides which objects.
 * find_object checks each object in a path, and the lists check each element.
 */
#ifndef SB_APPLETS_MANAGER_API_SCOPE_H
#define SB_APPLETS_MANAGER_API_SCOPE_H
#include "applets/manager/state/state.h"

struct call;

/* Returns the object's stack, borrowed; NULL if it has none, like a node. object may be NULL.
 * s may be NULL for a service, a network, a secret and a config. */
const char *scope_stack_of(const struct state *s, enum object_kind kind, const void *object);
/* Returns the name of a service, network, volume, secret or config; borrowed. */
const char *scope_name_of(enum object_kind kind, const void *object);
/* Returns true if an author with these stacks may reach what belongs to `stack`, which may be
 * NULL. */
bool scope_allows(const struct strings *stacks, const char *stack);
/* Applies scope_allows to the call's author. Returns 0, or -1 after replying with an error. */
[[nodiscard]] int scope_check(struct call *c, const char *stack);
/* Returns a copy of the list of stack names, allocated in `a`. */
struct strings scope_copy(struct arena *a, const struct strings *stacks);
#endif
