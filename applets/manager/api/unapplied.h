/* unapplied.h - the settings that the API accepts, and the swarm does not apply. Pure.
 *
 * Each function adds warnings to the call (warnings.h). tests/unit/manager/api/test_api_effects.c
 * fails for a field of the model that has neither an effect nor a warning.
 *
 * docs/reference/containers.md lists what Podman may ignore.
 */
#ifndef SB_APPLETS_MANAGER_API_UNAPPLIED_H
#define SB_APPLETS_MANAGER_API_UNAPPLIED_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"

/* Removes what the swarm must not store from a spec that has just been read: swap settings that are
 * invalid or above the swarm's level, and unknown top-level members that `stored` lacks. stored:
 * the spec that is being replaced, or NULL. */
void unapplied_remove(struct call *c, struct service_spec *spec, const struct service_spec *stored);
/* Warns about a service's spec, which must be valid and refer to its networks by id. */
void unapplied_service(struct call *c, const struct service_spec *spec);
/* These functions warn about a spec as the client has sent it. */
void unapplied_network(struct call *c, const struct network_spec *spec);
void unapplied_payload(struct call *c, const struct payload_spec *spec);
void unapplied_swarm(struct call *c, const struct cluster_spec *spec);
#endif
