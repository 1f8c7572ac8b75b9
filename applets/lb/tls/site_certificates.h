/* site_certificates.h - the certificates of lb's routes: which a client gets, and their dates.
 * Pure.
 *
 * This folder chooses by the name that a client asks for. It calls no other folder of lb.
 *
 * For `health`, an expired certificate is critical. docs/reference/load-balancer.md has the order
 * of preference.
 */
#ifndef SB_APPLETS_LB_TLS_SITE_CERTIFICATES_H
#define SB_APPLETS_LB_TLS_SITE_CERTIFICATES_H
#include "applets/lib/routes/route.h"
#include "base/map.h"
#include "crypt/sha256.h"
#include "crypt/site.h"

/* The functions below take a map of these. Its keys are the names as people know them: the value of
 * the setting "certificate", or acme-HOST. */
struct lb_certificate {
	struct site_cert *cert; /* NULL: none has been loaded */
	uint8_t hash[SHA256_LEN]; /* the hash of the PEM texts */
	struct errmsg fault; /* why the present texts cannot be loaded, or "" */
	struct lb_listen *ports; /* the ports of the routes that use the certificate */
	uint32_t port_count;
	char missing[ROUTE_HOST_MAX + 1]; /* a host of its routes without a certificate, or "" */
};

enum certificate_state {
	CERTIFICATE_VALID,
	CERTIFICATE_ENDING, /* a tenth of its lifetime is left, and at most 30 days */
	CERTIFICATE_ENDED,
	CERTIFICATE_EARLY, /* its lifetime begins in more than an hour */
};

/* Notes that the route uses the certificate. */
void site_certificates_add_route(struct lb_certificate *c, const struct lb_route *route);
/* Frees the certificates and empties the map. */
void site_certificates_done(struct map *all);
/* Returns the best certificate of the port's own routes (site_cert_rank), borrowed. NULL: they have
 * none. now_s: Unix time, here and below. */
struct site_cert *site_certificates_choose(const struct map *all, struct lb_listen at,
					   const struct site_hello *hello, int64_t now_s);
/* Looks for a host of the route that no certificate of its port covers, and records it in the
 * route's first certificate. Records nothing while one of the route's certificates is not
 * loaded. */
void site_certificates_note_missing(const struct map *all, const struct lb_route *route);
enum certificate_state site_certificates_judge(const struct site_cert *cert, int64_t now_s);
/* Returns true if the route takes HTTPS at that port for this server name, at any path. */
bool site_certificates_serves_name(const struct lb_route *route, struct lb_listen at,
				   struct slice name);
/* Appends the expiry time of each certificate in Prometheus' text format. */
void site_certificates_metrics(const struct map *all, struct buf *out);
#endif
