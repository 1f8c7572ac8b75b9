/* legacy.h - refuses the routes that a swarm of level 6 cannot keep closed. Pure.
 *
 * In such a swarm, 0.7 may lead again. It serves Traefik's labels unless the swarm's setting says
 * otherwise, and none of its routes inherits a guard.
 */
#ifndef SB_APPLETS_MANAGER_API_SERVICES_LEGACY_H
#define SB_APPLETS_MANAGER_API_SERVICES_LEGACY_H
#include "applets/manager/api/private.h"

/* Checks a spec that a request deploys; a rollback or a restore passes. stored: the service before
 * the request, or NULL. Returns 0, or -1 after replying with an error. */
int legacy_check_routes(struct call *c, const struct service *stored,
			const struct service_spec *spec);
#endif
