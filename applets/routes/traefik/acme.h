/* acme.h - the swarm's authority for the automatic certificates of Traefik's routers. Pure.
 *
 * Traefik has its resolvers in its static configuration, which lb cannot see. The swarm's setting
 * is a list such as "url=https://ca/directory,email=a@example.org". Each KEY is the setting
 * acme-KEY of a route.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_ACME_H
#define SB_APPLETS_ROUTES_TRAEFIK_ACME_H
#include "base/buf.h"
#include "base/err.h"

/* Appends the list to a route's text. list: may be NULL. ERR_INVALID with msg: an unknown key, or
 * a control character. */
int traefik_acme_add(const char *list, struct buf *text, struct errmsg *msg);
/* Checks the keys and their values. 0, or ERR_INVALID with msg. */
int traefik_acme_check(const char *list, struct errmsg *msg);
#endif
