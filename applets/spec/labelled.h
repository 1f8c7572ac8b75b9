/* labelled.h - the routes that a service's labels ask for. Pure.
 *
 * swarmbox.MODE.KEY is a setting (route.h) of the service's route; MODE is http, tcp or udp.
 * swarmbox.MODE.NAME.KEY is a setting of a further route. Traefik's routers become routes, too, but
 * only if lb can do all that they say: a route without its password check would be an open door.
 */
#ifndef SB_APPLETS_SPEC_LABELLED_H
#define SB_APPLETS_SPEC_LABELLED_H
#include "model/service.h"

enum { LABELLED_ROUTES_MAX = 32, LABELLED_TEXT_MAX = 16 << 10 };	/* every node gets them */

/* Ends the name of a route from Traefik's labels. */
#define LABELLED_TRAEFIK ".traefik"

/* Returns 1 if a label's key begins with swarmbox.MODE. */
int labelled_is_route_key(const char *key);
/* Returns the port of the tasks in the service's own label for its first HTTP route, or -1. */
int64_t labelled_http_port(const struct service_spec *spec);
/* Returns 1 if the service may have routes: its tasks then need the ingress network. */
int labelled_has_routes(const struct service_spec *spec);
/* Lists the texts of the valid routes, in a. ERR_INVALID with msg: one of swarmbox's own labels is
 * wrong. After 0, a text in msg says why Traefik's routers were left out. */
int labelled_routes(struct arena *a, const struct service_spec *spec, struct strings *texts,
		    struct errmsg *msg);
/* Returns the highest level among the settings of the service's valid routes; 0 without a route.
 * a: scratch memory. */
unsigned labelled_level(struct arena *a, const struct service_spec *spec);
/* Returns 1 if the service may be Traefik, by its image or its port 80. lb leaves its labels to
 * it. */
int labelled_is_traefik(const struct service_spec *spec);
#endif
