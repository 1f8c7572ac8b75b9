/* route_rules.h - the values of a route's middlewares and conditions, checked and parsed. Pure.
 *
 * Their settings are rows of the one table in route.c, which hands each text to route_rules_take.
 * docs/reference/middlewares.md explains them.
 */
#ifndef SB_APPLETS_LIB_ROUTES_ROUTE_RULES_H
#define SB_APPLETS_LIB_ROUTES_ROUTE_RULES_H
#include "base/err.h"
#include "applets/lib/routes/pattern.h"
#include "applets/lib/model/table.h"

enum {
	RULES_RATE_MAX = 1000000000, /* the most requests in a period, and in a burst */
	RULES_PERIOD_MAX_H = 24 * 31,
};

/* A line of rate-limit. */
struct lb_limit {
	uint64_t interval_us; /* between two requests, on average */
	uint64_t burst;
	enum { LIMIT_BY_ADDRESS, LIMIT_BY_HOST, LIMIT_BY_HEADER } by;
	const char *header;
};

/* The parsed lines of a route's setting in which each line has a regular expression. */
struct lb_patterns {
	struct lb_pattern {
		const struct pattern *pattern;
		struct slice replacement; /* of redirect-regex and replace-path */
		int is_permanent;
	} *items;
	uint32_t count;
};

/* A line of the setting `when`. */
struct lb_condition {
	enum lb_part {
		WHEN_HOST,
		WHEN_PATH,
		WHEN_METHOD,
		WHEN_HEADER,
		WHEN_QUERY,
		WHEN_CLIENT
	} part;
	int is_negated;
	const char *name; /* of the header or the parameter */
	const struct pattern *pattern, *any_case; /* any_case: only for a path */
	struct lb_networks *clients;
};

/* A route's parsed middlewares and conditions; all zero if it has none. The texts last as long as
 * the route. */
struct lb_rules {
	int is_used; /* the route has a setting of ROUTE_MIDDLEWARES */
	/* the route's rules may depend on the whole path, not only on its prefix */
	int has_path_rules;
	/* a text that is equal for routes that admit the same clients; NULL if all are admitted */
	const char *protection;
	struct strings header_secrets; /* the file of each line of request-header-secret */
	uint32_t router_hash; /* equal for the routes of one router; 0 if it is not a router */
	struct lb_limit *limits;
	struct lb_condition *conditions;
	uint32_t limit_count, condition_count;
	struct lb_patterns redirects, paths, origins, answer_names;
	struct {
		int is_secure, is_permanent;
		uint16_t port; /* 0 for the scheme's default port */
	} scheme;
	struct {
		/* of the forward-auth server; host is in lower case, without the port */
		const char *host, *target;
		struct slice authority;
		uint16_t port;
		int is_secure;
	} forward;
};

struct lb_route;

/* Checks and stores one value of the setting at that offset in struct lb_settings. Returns NULL, or
 * a description of the expected value. */
const char *route_rules_take(struct lb_route *r, size_t offset, struct slice text);
/* Checks how these settings go together, and completes r->rules. ERR_INVALID with msg. */
[[nodiscard]] int route_rules_complete(struct lb_route *r, struct errmsg *msg);
#endif
