/* match.h - whether a route takes a request, and how specific it is then. Pure.
 *
 * Servers read a path in different ways: for some, "/ADMIN", "/;x/admin", "/%2561dmin", "/admin.",
 * "//x/admin" and "/\admin" are "/admin". Routing follows the usual reading. The others keep a
 * request from passing a protected route by its spelling.
 *
 * A protected route may lack a port of the open route whose requests it takes, as when only the
 * open route has a certificate. The protected route then also takes those requests by HTTPS, or
 * redirects them there; if it cannot, they get `400 (ambiguous_path)`.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_LB_ROUTING_MATCH_H
#define SB_APPLETS_LB_ROUTING_MATCH_H
#include "applets/lb/routing/origin.h"
#include "applets/lib/routes/route.h"
#include "applets/lb/http/message.h"

enum match_reading {
	MATCH_SURELY = -1, /* the route matches however a server reads the path */
	MATCH_USUALLY, /* in the form NORMAL_DECODED (normal_path.h) */
	MATCH_POSSIBLY, /* the route matches as some server may read the path */
	MATCH_AS_TRAEFIK, /* Traefik's routers see traefik_path; other routes match usually */
};

/* A request as the routes see it. Zero the members that you do not set, and call match_done
 * afterwards. */
struct lb_question {
	const struct http_message *request;
	struct slice host; /* in lower case, without a port */
	struct slice path; /* without a query */
	struct slice traefik_path; /* in the form NORMAL_RESERVED; router_find sets it */
	struct lb_listen at;
	const struct origin *from; /* or NULL */
	size_t prefix_len; /* result of router_find: how much of the path the route names */
	int is_ambiguous; /* result of router_find: the request might be for a protected route */
	int is_too_costly; /* result: a regular expression has reached its limit */
	int is_read, has_parent; /* private from here on */
	struct slice readings[4];
	struct arena arena;
};

/* Returns -1 if the route does not match the request. Otherwise returns an even rank below 2^40,
 * which prefers a longer path, then an exact path, then more conditions. Ignores the host list.
 * Sets *prefix_len to the length of the matched part of the path. */
int64_t match_route(const struct lb_route *route, struct lb_question *q, enum match_reading reading,
		    size_t *prefix_len);
/* Returns true if the route has the request's port, host and path, whatever its other conditions
 * and its excluded paths say. The host list is not looked at. */
bool match_place(const struct lb_route *route, struct lb_question *q, enum match_reading reading);
/* Returns true if a server may take an oddly spelt path for an excluded path. */
bool match_may_exclude(const struct lb_route *route, struct lb_question *q);
void match_done(struct lb_question *q);
/* Returns the length of the longest prefix that matches the path in its usual reading, or -1. A
 * prefix matches whole segments, unless its last character is '*'. */
int match_prefixes(const struct strings *prefixes, struct slice path);
/* Returns true if the route listens at the port `at`. */
bool match_port(const struct lb_route *route, struct lb_listen at);
#endif
