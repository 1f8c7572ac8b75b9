/* path_rule.h - the middlewares that change a request's path: a hook of middleware.h. Pure.
 *
 * docs/reference/middlewares.md has the rules that users see.
 */
#ifndef SB_APPLETS_LB_MIDDLEWARE_PATH_RULE_H
#define SB_APPLETS_LB_MIDDLEWARE_PATH_RULE_H
#include "applets/lb/exchange/exchange.h"

/* One rule of redirect-regex or replace-path, with the parts of the URL before and after the
 * path. */
struct path_rule {
	const struct lb_pattern *line;
	struct slice origin, query;
	struct arena *arena;
	struct buf *out;
};

/* Applies the rule to the path as sent, and then to its normal form. Returns 1 with the new text in
 * rule->out, 0 without a match, or ERR_LIMIT. Returns ERR_AMBIGUOUS if encoding hides from the rule
 * the path's start ("/%2Fadmin"), or a folder that the rule matches as a whole ("/admin%2Fx").
 * Other encoded characters are data. */
[[nodiscard]] int path_rule_apply(const struct path_rule *rule, struct slice sent);
/* Refuses the request because of an error from path_rule_apply. */
void path_rule_refuse(struct lb_exchange *x, int err);
/* Applies strip-path, strip-prefix, replace-path and add-prefix, in this order. Refuses the request
 * if that gives the path a segment "..". */
void path_rule_change(struct lb_exchange *x);
#endif
