/* Implements redirect.h. Targets stay percent-encoded throughout, so no step can make a blank or a
 * line break. */
#include "applets/lb/middleware/redirect.h"
#include "applets/lb/routing/normal_path.h"

static void send_redirect(struct lb_exchange *x, int status, struct slice location)
{
	struct http_message *head = exchange_new_answer(x, status);

	message_add(head, SLICE("Location"), location);
	exchange_answer(x, head, SLICE(""));
}

/* port 0: the scheme's own. */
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

/* After 301 and 302, clients turn other methods into GET (RFC 9110 15.4). */
static int status_of_redirect(const struct lb_exchange *x, int is_permanent)
{
	struct slice method = message_part(&x->request, HTTP_METHOD);

	if (slice_is(method, "GET") || slice_is(method, "HEAD"))
		return is_permanent ? 301 : 302;
	return is_permanent ? 308 : 307;
}

/* Finds the first line of redirect-regex that changes the URL with this path, and leaves the new
 * URL in the scratch buffer. Returns the line's number from 1, else 0 or ERR_LIMIT. */
static int find_redirect_line(struct lb_exchange *x, struct slice path)
{
	const struct lb_patterns *lines = &x->pool->route->rules.redirects;
	struct slice target = message_part(&x->request, HTTP_TARGET);
	struct buf url, *location = &x->caller.host->scratch;
	int found = 0;

	buf_init(&url, MESSAGE_BYTES_MAX);
	buf_add_str(&url, x->is_secure ? "https://" : "http://");
	exchange_add_authority(x, &url);
	buf_add_slice(&url, slice_is(path, "*") ? SLICE("/") : path);
	buf_add_slice(&url, slice_skip(target, slice_find(target, '?')));
	for (uint32_t i = 0; i < lines->count && !found; i++) {
		buf_reset(location);
		found = pattern_replace(lines->items[i].pattern, buf_slice(&url),
					lines->items[i].replacement, location);
		if (found > 0)
			found = slice_equal(buf_slice(location), buf_slice(&url)) ? 0 : (int)i + 1;
	}
	buf_done(&url);
	return found > 0 && location->len > MESSAGE_HEAD_MAX ? ERR_LIMIT : found;
}

/* Returns 1 if only its encoding keeps the path from a redirect, as in "/%2Fadmin". */
static int is_redirect_evaded(struct lb_exchange *x, struct slice path)
{
	struct arena a;

	arena_init(&a);
	struct slice decoded = normal_path(&a, path, NORMAL_DECODED);
	int is_evaded = !slice_equal(decoded, path) && find_redirect_line(x, decoded) != 0;

	arena_done(&a);
	return is_evaded;
}

void redirect_by_rules(struct lb_exchange *x)
{
	const struct lb_rules *rules = &x->pool->route->rules;

	if (x->pool->route->set.redirect_scheme && rules->scheme.is_secure != x->is_secure) {
		redirect_to_scheme(x, status_of_redirect(x, rules->scheme.is_permanent),
				   rules->scheme.is_secure, rules->scheme.port);
		return;
	}
	if (!rules->redirects.count)
		return;
	int line = find_redirect_line(x, rewrite_path(&x->request));

	if (line < 0)
		exchange_refuse(x, LB_LARGE_TARGET);
	else if (line)
		send_redirect(x,
			      status_of_redirect(x, rules->redirects.items[line - 1].is_permanent),
			      buf_slice(&x->caller.host->scratch));
	else if (is_redirect_evaded(x, rewrite_path(&x->request)))
		exchange_refuse(x, LB_AMBIGUOUS);
}
