/* legacy.h - Traefik's labels as level 1 reads them. Pure.
 *
 * A service keeps these routes until its next deploy, so this reading never changes.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_LEGACY_H
#define SB_APPLETS_ROUTES_TRAEFIK_LEGACY_H
#include "base/buf.h"
#include "model/service.h"

/* One route while its text is written. */
struct conversion {
	struct arena *arena;
	const struct service_spec *spec;
	const struct labels *labels;
	struct buf text;
	struct errmsg why; /* the first error */
};

/* Returns 1 if the label is the rule of a router, and the labels enable Traefik. */
int traefik_legacy_is_rule(const struct labels *labels, const char *key);
/* Writes the router whose labels begin with the prefix, or sets c->why. */
void traefik_legacy_convert(struct conversion *c, const char *prefix);
#endif
