/* router.h - the routers in a service's labels, as routes of lb. Pure.
 *
 * A service gets all its HTTP routers or none, because otherwise an open router could take the
 * requests of a protected one. docs/reference/traefik.md has the rules for entry points, TLS and
 * ports.
 *
 * This folder converts Traefik's settings for labelled.h. It may call route.h and all that route.h
 * uses.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_ROUTER_H
#define SB_APPLETS_ROUTES_TRAEFIK_ROUTER_H
#include "applets/lib/routes/labelled.h"
#include "applets/lib/routes/traefik/labels.h"

/* Adds the service's routes and notes to *out, in a, or sets its refusal. own: swarmbox's labels,
 * whose port and certificate are the routers' defaults. */
void traefik_router_convert(struct arena *a, const struct service_spec *spec,
			    const struct traefik_shared *shared, const struct labels *own,
			    struct labelled *out);
#endif
