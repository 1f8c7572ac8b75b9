/* acme.h - the swarm's ACME settings for the certificates of Traefik's routers. Pure.
 *
 * Traefik has its resolvers in its static configuration, which lb cannot see. The swarm's setting
 * is a list such as "url=https://ca/directory,email=a@example.org". Each KEY is the setting
 * acme-KEY of a route.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_ACME_H
#define SB_APPLETS_ROUTES_TRAEFIK_ACME_H
#include "base/buf.h"
#include "base/err.h"
#include "applets/lib/model/table.h"

/* the most tls.domains in a swarm that other routers can share */
enum { TRAEFIK_DOMAINS_MAX = 256 };

/* Appends the list to a route's text. list: may be NULL. ERR_INVALID with msg: an unknown key, or
 * a control character. with_domains: 0 leaves out domain=. */
[[nodiscard]] int traefik_acme_add(const char *list, int with_domains, struct buf *text,
				   struct errmsg *msg);
/* Checks the keys and their values. Returns 0, or ERR_INVALID with msg. */
[[nodiscard]] int traefik_acme_check(const char *list, struct errmsg *msg);
/* Returns true if the list, which may be NULL, has the key. */
bool traefik_acme_has(const char *list, const char *key);
/* Adds the names in a router's options tls.domains to *names, in a. */
void traefik_acme_domains(struct arena *a, const struct labels *options, struct strings *names);
#endif
