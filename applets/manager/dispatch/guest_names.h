/* guest_names.h - finds the sidecars that share a service's network, for its netmap record. Pure.
 *
 * Such a sidecar (a "guest", model/share.h) has no address of its own, so its DNS names resolve to
 * the main container (its "owner").
 *
 * docs/reference/groups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_DISPATCH_GUEST_NAMES_H
#define SB_APPLETS_MANAGER_DISPATCH_GUEST_NAMES_H
#include "applets/manager/state/state.h"

struct guest_names {
	struct strings names; /* read: the names of the sidecars, including sidecars of sidecars */
	struct map running; /* private: id of a main task -> number of its running sidecars */
	uintptr_t most; /* private: the highest number in `running` */
};

/* Collects the sidecars that share the network of the service `owner`, which may be NULL. The names
 * are borrowed from the state, or allocated in `a`. */
void guest_names_init(struct guest_names *g, struct arena *a, const struct state *s,
		      const struct service *owner);
void guest_names_done(struct guest_names *g);
/* Returns true if no other task of the main service has more running sidecars than t. */
bool guest_names_all_run(const struct guest_names *g, const struct task *t);
/* Returns true if a change has taken a sidecar out of its main container's network. now may be
 * NULL. */
bool guest_names_has_left(const struct service *old, const struct service *now);
/* Returns the service whose netmap record contains the sidecar's names. Returns NULL if that
 * service does not exist, or if `guest` is NULL or not a sidecar. */
const struct service *guest_names_find_owner(const struct state *s, const struct service *guest);
#endif
