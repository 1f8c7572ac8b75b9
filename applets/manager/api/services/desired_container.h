/* desired_container.h - stops, starts and restarts containers (model/in_place.h). Pure.
 *
 * docs/reference/api.md describes these requests.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_DESIRED_CONTAINER_H
#define SB_APPLETS_MANAGER_API_SERVICES_DESIRED_CONTAINER_H
#include "applets/manager/api/private.h"

/* Gives the containers a new desired state, with the timeout ?t=SECONDS. Returns 0, or -1 after
 * replying with an error: the timeout is invalid, or the service does not restart in place. */
[[nodiscard]] int desired_container_read(struct call *c, enum desired_action kind,
					 struct service *service);

/* POST /services/ID/stop, start and restart. ?slot=N or ?node=ID selects one replica.
 * Without the ID: for all of the body's "Services" in one change, or for none. */
[[nodiscard]] enum api_outcome desired_container_stop(struct call *c);
[[nodiscard]] enum api_outcome desired_container_start(struct call *c);
[[nodiscard]] enum api_outcome desired_container_restart(struct call *c);
/* For an update with ?stopped=1, records in the service that the replicas which its new spec adds
 * begin stopped. Any other update removes that record. Returns 0, or -1 after replying with an
 * error. */
[[nodiscard]] int desired_container_read_for_added(struct call *c, struct service *service);
#endif
