/* payload_renewal.h - gives containers the present content of secrets and configs in place. Pure.
 *
 * Under Compose, a restart shows a changed file to the same container. So a start or restart may
 * name outdated versions, and both the service and its tasks get the present ones in the desired
 * state's transaction. No task is replaced: each node writes the files again before the container
 * starts.
 *
 * docs/reference/secrets.md has the rules that users see, and api.md the request.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_PAYLOAD_RENEWAL_H
#define SB_APPLETS_MANAGER_API_SERVICES_PAYLOAD_RENEWAL_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"

/* Puts a service with its new desired state, and applies the request's {"Renew":["ID"]}. Nothing is
 * renewed unless each container can get the content by this desired state, so the client reads the
 * result from the service. An open update keeps its state. Returns 0, or -1 after replying with an
 * error. */
[[nodiscard]] int payload_renewal_put_service(struct call *c, const struct service *service,
					      enum desired_action kind);
/* For a rotation: an update would run a resting program again that only a user may repeat. So such
 * a service gets the fresh content for its next start. Returns 1 if the service was put so. */
int payload_renewal_put_resting(struct call *c, const struct service *service,
				const struct payload *fresh);
#endif
