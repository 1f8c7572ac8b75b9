/* Implements redirect.h. Targets stay percent-encoded throughout, so no step can make a blank or a
 * line break. */
#include "applets/lb/middleware/redirect.h"
#include "applets/lb/middleware/path_rule.h"

static void send_redirect(struct lb_exchange *x, int status, struct slice location)
{
	struct http_message *head = exchange_new_answer(x, status);

	message_add(head, SLICE("Location"), location);
	exchange_answer(x, head, SLICE(""));
}

/* Redirects the client to the same host and target, by HTTP or HTTPS. Port 0 means the scheme's
 * default port. */
static void redirect_to_scheme(struct lb_exchange *x, int status, int is_secure, uint16_t port)
{
	struct slice target = message_part(&x->request, HTTP_TARGET);
	struct buf *location = &x->caller.host->scratch;

	buf_reset(location);
	buf_printf(location, "http%s://%.*s", is_secure ? "s" : "", (int)x->host_len, x->host);
	if (port)
		buf_printf(location, ":%u", port);
	buf_add_slice(location, slice_is(target, "*") ? SLICE("/") : target);
	send_redirect(x, status, buf_slice(location));
}

void redirect_to_https(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->route;
	uint16_t port = x->is_secure ? 0 : route_port(route, LB_HTTPS);

	if (port && route->set.redirect != OPTION_NO)
		redirect_to_scheme(x, 308, 1, port == 443 ? 0 : port);
}

/* Returns the HTTP status for a redirect. Methods other than GET and HEAD get 307 or 308, because
 * after 301 and 302 clients would turn them into GET (RFC 9110 15.4). */
static int status_of_redirect(const struct lb_exchange *x, int is_permanent)
{
	struct slice method = message_part(&x->request, HTTP_METHOD);

	if (slice_is(method, "GET") || slice_is(method, "HEAD"))
		return is_permanent ? 301 : 302;
	return is_permanent ? 308 : 307;
}

/* Returns the scheme and the host, with lb's own port: routes ignore the client's port. */
static const char *write_normal_origin(const struct lb_exchange *x, struct arena *a)
{
	uint16_t port = x->caller.at.port;

	return arena_printf(a, "http%s://%.*s%s", x->is_secure ? "s" : "", (int)x->host_len,
			    x->host, port == 80 || port == 443 ? "" : arena_printf(a, ":%u", port));
}

/* Applies a line of redirect-regex, and leaves the new URL in the scratch buffer. Returns as
 * path_rule_apply does. */
static int apply_redirect_line(struct lb_exchange *x, const struct lb_pattern *line,
			       struct arena *a)
{
	struct slice path = rewrite_path(&x->request);
	struct path_rule rule = { .line = line, .arena = a, .out = &x->caller.host->scratch };

	rule.query = slice_skip(message_part(&x->request, HTTP_TARGET), path.len);
	path = slice_is(path, "*") ? SLICE("/") : path;
	buf_reset(rule.out);
	buf_add_str(rule.out, x->is_secure ? "https://" : "http://");
	exchange_add_authority(x, rule.out);
	const char *sent = arena_str(a, buf_slice(rule.out));

	rule.origin = slice_of(sent);
	int found = path_rule_apply(&rule, path);

	rule.origin = slice_of(write_normal_origin(x, a));
	if (!found && !slice_is(rule.origin, sent))
		found = path_rule_apply(&rule, path);
	if (found <= 0)
		return found;
	/* Do not redirect to the exact URL that the client sent, because that would loop. */
	return !slice_is(buf_slice(rule.out), arena_printf(a, "%s%.*s%.*s", sent, SLICE_ARGS(path),
							   SLICE_ARGS(rule.query)));
}

void redirect_by_rules(struct lb_exchange *x)
{
	const struct lb_rules *rules = &x->pool->route->rules;

	if (x->pool->route->set.redirect_scheme && rules->scheme.is_secure != x->is_secure) {
		redirect_to_scheme(x, status_of_redirect(x, rules->scheme.is_permanent),
				   rules->scheme.is_secure, rules->scheme.port);
		return;
	}
	int found = 0;

	for (uint32_t i = 0; i < rules->redirects.count && !found; i++) {
		const struct lb_pattern *line = &rules->redirects.items[i];
		struct arena a;

		arena_init(&a);
		found = apply_redirect_line(x, line, &a);
		arena_done(&a);
		if (found < 0)
			path_rule_refuse(x, found);
		else if (found)
			send_redirect(x, status_of_redirect(x, line->is_permanent),
				      buf_slice(&x->caller.host->scratch));
	}
}
