/* sharing.h - checks a new or changed service against the others that share its volumes. Pure.
 *
 * Services that are pinned to the same volume, and a service and its sidecars, run on one node;
 * they are called sharers here. So one node must meet all their placement constraints. A request
 * must not add a conflict between these constraints; an existing conflict blocks no update.
 *
 * `swarmbox stack deploy` can change the constraints of several such services at once.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_SHARING_H
#define SB_APPLETS_MANAGER_API_VOLUMES_SHARING_H
#include "applets/manager/state/state.h"

struct sharing {
	struct arena *arena; /* for the results */
	const struct state *before; /* without the request's changes */
	/* the state with the request's changes, except perhaps those of the checked service */
	const struct state *after;
	struct strings warnings; /* the result, for the caller to read */
	struct strings warned; /* private: names of the volumes that have a warning */
	/* private: ids of services for which one node is known to fit them and all services that
	 * must run with them */
	struct strings settled;
	/* private: a project already known not to have too many volumes for a copy */
	const char *counted;
};

/* Returns the error if the service adds a conflict, is a second server for a database, or asks for
 * a copy of too many volumes; else NULL. s: the service with the request's changes. */
[[nodiscard]] const char *sharing_conflict(struct sharing *sh, const struct service *s);
/* Returns an error text if the spec adds a bind of a folder whose newest files are on another node,
 * as part of an inner or outer folder (nested.h); else NULL. stored may be NULL. */
[[nodiscard]] const char *sharing_stale_folder(struct arena *a, const struct state *state,
					       const struct service *stored,
					       const struct service_spec *spec);
/* Adds the warnings for the service, at most one for each volume. */
void sharing_warn(struct sharing *sh, const struct service *s);
#endif
