/* Implements middleware.h. The order matters: hooks that refuse a request come before expensive
 * ones, and the path is changed last, so that the other hooks see what the client asked for. */
#include "applets/lb/middleware/middleware.h"
#include "applets/lb/middleware/access.h"
#include "applets/lb/middleware/headers.h"
#include "applets/lb/middleware/notes.h"
#include "applets/lb/middleware/path_rule.h"
#include "applets/lb/middleware/rate.h"
#include "applets/lb/middleware/redirect.h"

static void limit_client_rate(struct lb_exchange *x)
{
	if (rate_is_exceeded(x->caller.host->rates, x->pool, x->source, x->now_ms))
		exchange_refuse(x, LB_CLIENT_RATE);
}

static void read_sticky_cookie(struct lb_exchange *x)
{
	if (x->pool->route->set.sticky)
		x->cookie = rewrite_read_cookie(&x->request, x->pool->route->set.sticky);
}

static void set_sticky_cookie(struct lb_exchange *x, struct http_message *head)
{
	const char *name = x->pool->route->set.sticky;
	struct buf *value = &x->caller.host->scratch;

	/* lb's own responses have no version. They set no cookie, because the backend has just
	 * failed. */
	if (!name || !head->version || !x->backend || x->cookie == x->backend->id)
		return;
	buf_reset(value);
	buf_printf(value, "%s=%llu; Path=/; HttpOnly; SameSite=Lax%s", name,
		   (unsigned long long)x->backend->id,
		   x->caller.at.kind == LB_HTTPS ? "; Secure" : "");
	message_add(head, SLICE("Set-Cookie"), buf_slice(value));
}

const struct lb_middleware middleware_table[] = {
	{ .name = "accept", .request = headers_note_request, .end = notes_end },
	{ .name = "redirect", .request = redirect_to_https },
	{ .name = "allow", .request = access_by_address },
	{ .name = "client-rate", .request = limit_client_rate },
	{ .name = "rate-limit", .request = access_by_rate },
	{ .name = "redirect-regex", .request = redirect_by_rules },
	{ .name = "cors", .request = headers_preflight },
	{ .name = "body-limit", .request = access_by_size },
	{ .name = "basic-auth", .request = access_by_password },
	{ .name = "forward-auth", .request = access_by_forward_auth },
	{ .name = "sticky", .request = read_sticky_cookie, .response = set_sticky_cookie },
	{ .name = "headers",
	  .request = headers_request,
	  .attempt = headers_attempt,
	  .response = headers_response },
	{ .name = "path", .request = path_rule_change },
	{ .name = "compress", .body = headers_compress_body },
	{ .name = NULL },
};
