/* pinning.h - chooses the node for a task with local data. Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_PINNING_H
#define SB_APPLETS_MANAGER_VOLUMES_PINNING_H
#include "applets/manager/pass/service_pass.h"

struct placing;
struct volume_control;

struct pinning {
	struct candidate *node; /* NULL if the task waits */
	const char *why; /* why it waits; if this and `node` are NULL, ask again in the next pass */
	uint64_t causes;
};

/* Decides where a task with these pinned volumes runs, and writes what follows for the volumes. */
struct pinning pinning_place(struct volume_control *c, struct placing *all, struct task *t,
			     const struct list *volumes);
/* Returns the id of the node where the replica last ran with local data, or NULL. */
const char *pinning_find_slot_home(const struct service_pass *sc, const struct slot *slot);
/* Returns true if an earlier task of t's replica has yet to end on t->home, the node where the
 * replica last had local data. */
bool pinning_is_home_being_freed(const struct state *s, const struct task *t);
#endif
