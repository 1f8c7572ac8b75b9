/* rule.h - a rule of Traefik, as the conditions of lb's routes. Pure.
 *
 * All conditions of a route must hold, so a rule with || may need several routes. The syntax is
 * that of Traefik 3, with the lists of values and the {name:pattern} of Traefik 2.
 * Source: doc.traefik.io/traefik/reference/routing-configuration/http/routing/rules-and-priority/
 */
#ifndef SB_APPLETS_ROUTES_TRAEFIK_RULE_H
#define SB_APPLETS_ROUTES_TRAEFIK_RULE_H
#include "applets/lib/model/table.h"

enum {
	/* routes per rule; hosts or paths joined by || need only one */
	TRAEFIK_RULE_ROUTES_MAX = 16,
	TRAEFIK_RULE_CONDITIONS_MAX = 64, /* per route, besides its hosts and its path */
	TRAEFIK_RULE_DEPTH_MAX = 16, /* nested parentheses */
	TRAEFIK_RULE_BYTES_MAX = 8192, /* some hundred hosts */
};

/* One way to match the rule. */
struct traefik_match {
	struct strings hosts; /* values of the setting "host"; empty: any host */
	const char *path; /* a regular expression; "": any path */
	/* `path` as lines "path=" and "exact-path=", if these can express it */
	struct strings paths;
	struct strings others; /* values of the setting "when" */
};

struct traefik_rule {
	struct traefik_match *items;
	uint32_t count;
};

/* Parses a rule into a. is_v2: the router has ruleSyntax=v2. Returns 0; else ERR_INVALID or
 * ERR_LIMIT, with msg. route_parse checks the hosts and the regular expressions. */
[[nodiscard]] int traefik_rule_parse(struct arena *a, const char *text, int is_v2,
				     struct traefik_rule *rule, struct errmsg *msg);
/* Returns true if the rules may take requests for the same host. */
bool traefik_rule_may_overlap(const struct traefik_rule *a, const struct traefik_rule *b);
/* Returns a regular expression for exactly this text, without a blank, in a. */
const char *traefik_rule_quote(struct arena *a, struct slice text);
/* Returns a regular expression that is equivalent to `regex`, with blanks and control characters
 * written as escapes; in a. */
const char *traefik_rule_regex(struct arena *a, const char *regex);
#endif
