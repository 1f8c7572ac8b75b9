/* chain.h - a router's middlewares, as settings of lb's route. Pure.
 *
 * lb has each middleware once, in a fixed order. A chain that would protect less in that order is
 * refused, and so is every middleware and option that this module does not know.
 * Source: doc.traefik.io/traefik/reference/routing-configuration/http/middlewares/overview/
 *
 * A chain is refused if it:
 * - changes the credentials before a check;
 * - changes the path before forwardAuth, or a header that its server receives;
 * - limits the rate by a header that an earlier middleware sets;
 * - strips a prefix after another change of the path;
 * - has two different middlewares of the kind basicAuth, forwardAuth, ipAllowList, buffering,
 *   stripPrefix, addPrefix or CORS.
 *
 * docs/reference/middlewares.md has lb's order.
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_CHAIN_H
#define SB_APPLETS_ROUTES_TRAEFIK_CHAIN_H
#include "applets/lib/routes/traefik/labels.h"

enum {
	TRAEFIK_CHAIN_MAX = 64, /* middlewares of one router, counting chains too */
	TRAEFIK_NOTES_MAX = 32, /* more than the API's answer can show; further ones are dropped */
};

struct traefik_chain {
	const char *text; /* lines of a route's text */
	struct strings notes; /* where lb differs, without a loss of protection */
	/* regular expressions; Traefik refuses a host that fails one of them */
	struct strings hosts;
	int is_protected; /* by a password, another service or the client's address */
	int redirects_to_https;
};

/* Converts a list of names, with commas, into a. Returns 0, or ERR_UNSUPPORTED with msg.
 * route_parse checks the values. */
[[nodiscard]] int traefik_chain_convert(struct arena *a, const struct traefik_shared *shared,
					const char *names, struct traefik_chain *chain,
					struct errmsg *msg);
#endif
