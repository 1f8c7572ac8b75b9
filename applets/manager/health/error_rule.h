/* error_rule.h - the rule `route_errors` of `health`: a route answers nearly only with 5xx. Pure.
 *
 * It looks only at the routes of failing_routes.h, so it costs nothing while all routes work.
 *
 * A short burst raises no warning: the first and the last error must be alert-after apart, and at
 * least 10 seconds. The warning blames a release if the errors began within a day after it, and the
 * route has not worked since 30 seconds after its rollout. A service has only one such problem,
 * even if several of its routes fail.
 *
 * docs/reference/health.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_ERROR_RULE_H
#define SB_APPLETS_MANAGER_HEALTH_ERROR_RULE_H
#include "applets/manager/health/failing_routes.h"

struct call;

struct error_finding {
	const char *service_id;
	bool is_late; /* the errors have lasted for the service's alert-after */
	const char *text;
};

/* Returns at most one struct error_finding for each service that the call's author may see; in the
 * API context's arena. */
struct list error_rule_find(struct call *c, const struct failing_routes *all);
#endif
