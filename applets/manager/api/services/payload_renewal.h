/* payload_renewal.h - updates the secrets and configs of containers without replacing them. Pure.
 *
 * Under Compose, a restarted container sees a changed file. To match that, a start or restart
 * request may list outdated versions of secrets and configs. The service and its tasks then switch
 * to the current versions ("are renewed"), in the transaction that stores the start or restart. No
 * task is replaced: each node writes the files again before the container starts.
 *
 * docs/reference/secrets.md has the rules that users see, and api.md the request.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_PAYLOAD_RENEWAL_H
#define SB_APPLETS_MANAGER_API_SERVICES_PAYLOAD_RENEWAL_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/payload.h"

/* Stores a service with its new desired state, and applies the request's {"Renew":["ID"]}. Nothing
 * is renewed unless this start or restart brings the content to every container, so the client must
 * read the result from the service. An update in progress keeps its state. Returns 0, or -1 after
 * replying with an error. */
[[nodiscard]] int payload_renewal_put_service(struct call *c, const struct service *service,
					      enum desired_action kind);
/* Handles the rotation of a secret or config for a stopped service that only a user may start
 * again. An update would start the service, so this only stores the new version, `fresh`, for its
 * next start. Returns true if the service was stored in this way. */
bool payload_renewal_put_resting(struct call *c, const struct service *service,
				 const struct payload *fresh);
#endif
