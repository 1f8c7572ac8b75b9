/* Implements read_only_api.h. Only a path in its normal form passes, so that the manager and the
 * engine find the same route as this file. */
#include "applets/daemon/server/read_only_api.h"
#include "applets/lib/routes/redact.h"
#include "http/url.h"
#include "applets/lib/model/settings.h"

/* clang-format off */
static const char *const reading_routes[] = {
	"/_ping", "/version", "/info", "/events", "/images/json",
	"/containers/json", "/containers/{}/json", "/containers/{}/stats",
	"/networks", "/networks/{}", "/nodes", "/nodes/{}",
	"/services", "/services/{}", "/tasks", "/tasks/{}", NULL,
};
/* clang-format on */

/* Returns the path without its version; empty if it is not in its normal form. */
static struct slice plain_path_of(struct slice target)
{
	struct slice path = slice_cut(&target, '?'), normal;
	struct arena a;

	arena_init(&a);
	if (!slice_has_prefix(path, "/") || http_path_normal(&a, path, &normal) < 0 ||
	    !slice_equal(normal, path))
		path = SLICE("");
	arena_done(&a);
	(void)http_path_version(&path); /* only strips the version */
	return path;
}

int read_only_api_check(const struct http_head *head, struct errmsg *msg)
{
	struct slice path = plain_path_of(head->target), part;
	int reads = slice_is(head->method, "GET") ||
		    (slice_is(head->method, "HEAD") && slice_is(path, "/_ping"));
	/* Refuse upgrades and bodies. An engine that declines an upgrade would parse the following
	 * bytes as another request. */
	int is_bare = !head->upgrade.len && !head->chunked && !head->content_length;

	for (const char *const *route = reading_routes; reads && is_bare && *route; route++) {
		if (http_path_match(path, *route, &part))
			return 0;
	}
	return errmsg_set(msg, ERR_DENIED,
			  "this socket only lists and inspects: for other requests, remove the "
			  "label " SOCKET_LABEL);
}

struct slice read_only_api_target(struct slice target)
{
	return slice_is(plain_path_of(target), "/info") ? SLICE("/info?" HIDDEN_PARAMETER "=1") :
							  target;
}
