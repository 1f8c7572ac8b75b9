/* guest_names.h - the guests in the network of a service's tasks, for its record in the netmap.
 * Pure.
 *
 * Such a guest (model/share.h) has no address of its own, so its names lead to its owner.
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_GUEST_NAMES_H
#define SB_APPLETS_MANAGER_DISPATCH_GUEST_NAMES_H
#include "applets/manager/state/state.h"

struct guest_names {
	struct strings names; /* read: of the guests, and of their guests */
	struct map running; /* private: id of the owner's task -> number of its guests that run */
	uintptr_t most; /* private: the highest such number */
};

/* owner may be NULL. The names are borrowed from the state, or in a. */
void guest_names_init(struct guest_names *g, struct arena *a, const struct state *s,
		      const struct service *owner);
void guest_names_done(struct guest_names *g);
/* Returns 1 unless another task of the owner has more guests that run. */
int guest_names_all_run(const struct guest_names *g, const struct task *t);
/* Returns 1 if a change has taken a service out of its owner's network. now may be NULL. */
int guest_names_has_left(const struct service *old, const struct service *now);
/* Returns the service whose record has the guest's names; NULL if that does not exist, or for a
 * service that is no guest. guest may be NULL. */
const struct service *guest_names_find_owner(const struct state *s, const struct service *guest);
#endif
