/* limits.h - what containers may use, as text, for flags and compose files. Pure. */
#ifndef SB_APPLETS_SPEC_LIMITS_H
#define SB_APPLETS_SPEC_LIMITS_H
#include "base/arena.h"
#include "base/err.h"
#include "applets/lib/model/service.h"

/* --ulimit: "name=soft[:hard]". 0, or ERR_INVALID with msg. */
int limits_parse_ulimit(struct arena *a, const char *text, struct ulimit *out, struct errmsg *msg);
/* Sorts struct ulimit by name, as Docker's client does. */
void limits_sort(struct list *ulimits);

/* --generic-resource: "kind=count". 0, or ERR_INVALID with msg. */
int limits_parse_generic(struct arena *a, const char *text, struct generic_resource *out,
			 struct errmsg *msg);

/* Names of capabilities as the engine has them ("net_admin" is CAP_NET_ADMIN), sorted, each once;
 * ALL stands alone. */
struct strings limits_capabilities(struct arena *a, const struct strings *names);
/* drop without what add has. */
struct strings limits_dropped(struct arena *a, const struct strings *add,
			      const struct strings *drop);
#endif
