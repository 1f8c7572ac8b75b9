/* stacks.h - finds the services of one stack or project without reading the others. Pure.
 *
 * The index follows from the stored services alone, and borrows them. A service without the label
 * VOLUME_STACK_LABEL is a stack of its own, whose name is the service's id.
 *
 *	for (s = stacks_first(&state->stacks, name, &it); s; s = stacks_next(&it))
 */
#ifndef SB_APPLETS_MANAGER_STATE_STACKS_H
#define SB_APPLETS_MANAGER_STATE_STACKS_H
#include "base/map.h"

struct service;

/* Zeroed at first. Each value is a const struct service *. */
struct stacks {
	/* private: all services, by a key of the stack's name, a NUL, and the service's id */
	struct map members;
	/* Callers may read the next two maps, whose keys are service ids. Their services may draw
	 * other projects to their host. */
	struct map
		/* the services that must share a host with others: AFFINITY_NEIGHBOURS
		 * (model/affinity_label.h) */
		sharers;
	/* the services that see their host's containers or volumes: AFFINITY_ENGINE */
	struct map watchers;
};

struct stacks_cursor {
	const struct map_entry *entry; /* private */
};

void stacks_done(struct stacks *x);
void stacks_add(struct stacks *x, const struct service *s);
void stacks_remove(struct stacks *x, const struct service *s);

const char *stacks_name_of(const struct service *s);
/* These two iterate over the services of a stack, sorted by id. name may be NULL. */
const struct service *stacks_first(const struct stacks *x, const char *name,
				   struct stacks_cursor *it);
const struct service *stacks_next(struct stacks_cursor *it);
/* Returns the name of the next stack in the order of strcmp, or NULL. If name is NULL, returns the
 * first. */
const char *stacks_after(const struct stacks *x, const char *name);
#endif
