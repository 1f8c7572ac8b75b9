/* needs.h - what a service's settings need of its place (model/affinity.h). Pure.
 *
 * One table gives each key a class. Only what is known to be harmless needs nothing, so a key or a
 * value that the table does not know needs its host. tools/docs copies the table to
 * docs/reference/placement.md, and fails for a key of the loader that has no class.
 *
 * A need's text is stored, and shown to everyone who may read the service. So it has no password,
 * and nothing that differs between checkouts.
 */
#ifndef SB_STACK_NEEDS_H
#define SB_STACK_NEEDS_H
#include "applets/stack/load.h"
#include "model/affinity.h"

enum needs_class { NEEDS_UNKNOWN, NEEDS_NOTHING, NEEDS_HOST, NEEDS_NEIGHBOURS, NEEDS_BY_VALUE };

/* Returns the class of a service's key. mapping: the keys that lead to it, such as "volumes.bind";
 * "" for the service's own; NULL for any, as for the key of an option of model/run.h. */
enum needs_class needs_class_of(const char *mapping, struct slice key);
/* Returns the struct affinity_need of one of the stack's services, in a. spec: as it is deployed,
 * with its final binds. What an external network needs, only the swarm can tell. */
struct list needs_find(struct arena *a, const struct stack *stack,
		       const struct stack_service *details, const struct service_spec *spec);
/* Appends a need, unless the list has it. */
void needs_add(struct arena *a, struct list *needs, struct affinity_need need);
#endif
