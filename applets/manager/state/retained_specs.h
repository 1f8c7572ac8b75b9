/* retained_specs.h - the specs to which services may return. Pure.
 *
 * Besides Docker's previous spec, a service stores its last working spec: the newest that has been
 * seen to run. orchestrate/last_good.h decides which that is.
 *
 * All these versions keep their configs, files and images, but `service rollback` warns of a secret
 * whose earlier content is gone. If one tag has several versions, `service ps` adds the column
 * `VERSION`, and `compose ps` and the web page show the version after an `@`.
 */
#ifndef SB_APPLETS_MANAGER_STATE_RETAINED_SPECS_H
#define SB_APPLETS_MANAGER_STATE_RETAINED_SPECS_H
#include "applets/manager/state/state.h"

struct retained_spec {
	const struct service *service; /* has the digests of the spec's pushed image */
	const struct service_spec *spec;
};

/* Returns the spec to which a failed update returns: the last good one before the current spec, or
 * the previous spec if none is known. May return NULL. */
const struct service_spec *retained_specs_fallback(const struct service *s);
/* Appends the service's current, previous and last working spec, and the older fallback spec
 * (reserve_spec), as struct retained_spec. */
void retained_specs_add(struct arena *a, const struct service *s, struct list *all);
/* Appends the retained specs of a service or a revision. object may be NULL, or of any other
 * kind. */
void retained_specs_add_object(struct arena *a, enum object_kind kind, const void *object,
			       struct list *all);
/* Returns all specs whose configs and images must stay: struct retained_spec, in a. */
struct list retained_specs_all(struct arena *a, const struct state *state);
/* Returns true if the secret only carries a file of one of the container's read-only binds
 * (model/projected.h). Such a secret belongs to its spec, like a config. */
bool retained_specs_is_file(const struct state *state, const struct container_spec *c,
			    const struct payload_reference *secret);
/* Adds the ids of all retained specs' configs and files as keys. a: scratch memory. */
void retained_specs_payloads(struct arena *a, const struct state *state, struct map *ids);
#endif
