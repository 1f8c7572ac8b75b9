/* certificate.h - chooses the certificates of a router's route. Pure.
 *
 * Traefik takes certificates from resolvers and files in its static configuration, which labels do
 * not show. So the swarm's settings stand in for that, and must_order in certificate.c decides
 * between ACME and a secret.
 *
 * As in Traefik, the names in one router's tls.domains also serve the hosts of other routers.
 *
 * With the swarm's dns=, a router without Host needs tls.domains, domain= or the default secret.
 * Without dns=, a router with a wildcard takes the default secret; otherwise lb orders the rule's
 * hosts, with a warning.
 *
 * docs/reference/traefik.md has the rules that users see.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_CERTIFICATE_H
#define SB_APPLETS_ROUTES_TRAEFIK_CERTIFICATE_H
#include "applets/lib/routes/traefik/labels.h"

struct traefik_certificate {
	const struct traefik_shared *shared;
	const struct labels *options; /* the router's options */
	const struct strings *hosts;
	int has_resolver;
	const char *own, *own_dns, *own_domain; /* swarmbox's labels for the router, or NULL */
	const char *note; /* out: a warning for the deploy, or NULL */
};

/* Appends the settings to the route's text. Returns 1, 0 if the route gets no certificate, or an
 * error of route_add. */
[[nodiscard]] int traefik_certificate_write(struct arena *a, struct traefik_certificate *c,
					    struct buf *text, struct errmsg *msg);
#endif
