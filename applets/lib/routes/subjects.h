/* subjects.h - the names for which a route orders automatic certificates. Pure.
 *
 * Each subject gets a certificate of its own. The subjects are the names of acme-domain, and the
 * hosts that these do not cover.
 *
 * docs/reference/load-balancer.md says how routes share a wildcard.
 */
#ifndef SB_APPLETS_ROUTES_SUBJECTS_H
#define SB_APPLETS_ROUTES_SUBJECTS_H
#include "applets/lib/routes/route.h"

/* The image for acme-dns, unless its secret has the variable LEGO_IMAGE. */
#define LEGO_IMAGE "docker.io/goacme/lego:v5.10.3"

/* For route.c: sets r->subjects. ERR_INVALID: msg begins with the wrong setting's name. */
[[nodiscard]] int subjects_complete(struct lb_route *r, struct errmsg *msg);
/* Returns the name or wildcard in the list whose certificate is valid for the host, or NULL. */
const char *subjects_find(const struct strings *names, const char *host);
/* Returns true if a certificate authority must reach the route at port 80 for an ACME challenge. */
bool subjects_need_http(const struct lb_settings *s);
/* Returns true if the route's port may stay closed: it only redirects, and DNS proves the names. */
bool subjects_spare_port(const struct lb_route *r, const struct lb_listen *at);
/* Returns the secret or file that acme-dns names, or NULL. */
const char *subjects_dns_secret(const struct lb_settings *s);
/* Returns the secret with the default certificate of a Traefik router that also orders certificates
 * by ACME, in a; or NULL. As in Traefik, no first certificate is ordered for a host that the
 * default one covers. */
const char *subjects_stand_in(struct arena *a, const struct lb_route *r);
#endif
