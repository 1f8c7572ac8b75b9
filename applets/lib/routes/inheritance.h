/* inheritance.h - gives each route the restrictions of the route whose requests it takes. Pure.
 *
 * That route is its *owner*, and the route is the owner's *heir* (guest_route.h writes its text).
 * If owners are nested, only the nearest one is used, because it has already inherited or dropped
 * the restrictions of the others. Traefik's routers can be owners, but inherit nothing.
 *
 * The same rule runs in three scopes, one after the other. A service's own routes come first, so
 * that their result can be cached. A stack's services follow. Routes of other stacks come last, so
 * that a label "off" cannot drop what is inherited from them.
 *
 * Routes of one stack with the same conditions share a pool in lb. They are *mates*: each gets the
 * others' restrictions as its own, because lb applies the settings of only one.
 *
 * If two owners would pass on different protection of one kind, the heir answers 403 until it sets
 * or drops that protection. An heir with `passthrough` is not served until it drops the protection.
 *
 * docs/reference/load-balancer.md has the rules that users see.
 */
#ifndef SB_APPLETS_LIB_ROUTES_INHERITANCE_H
#define SB_APPLETS_LIB_ROUTES_INHERITANCE_H
#include "applets/lib/routes/route.h"

enum inheritance_scope {
	INHERITANCE_IN_SERVICE,
	INHERITANCE_IN_STACK,
	INHERITANCE_BETWEEN_STACKS,
};

struct inheritance_route {
	const char *service; /* the service's id */
	const char *stack; /* "" outside stacks */
	const struct lb_route *present; /* the route after the previous scopes */
	/* for INHERITANCE_IN_STACK: its text before any inheritance; NULL if unchanged */
	const char *written;
	const char *dropped; /* names of the restrictions that it drops, with commas; or NULL */
	bool is_first; /* it is its service's first route, which has no name of its own */
	/* if false, the route stays unchanged, and `lacking` lists what it would inherit */
	bool may_inherit;

	/* The results, zeroed at first. The lists have sentences for the user. */
	bool is_rewritten;
	const char *text; /* set if is_rewritten; NULL if the route must not be served */
	const char *closed; /* why it answers 403 or is not served; or NULL */
	struct strings inherited; /* what it inherits from the routes that this scope adds */
	struct strings lacking;
};

/* Fills in the results, in a. The routes of each service must be adjacent. */
void inheritance_settle(struct arena *a, enum inheritance_scope scope,
			struct inheritance_route *routes, uint32_t count);
#endif
