/* Implements steer.h. Targets stay percent-encoded throughout, so no step can make a blank or a
 * line break. */
#include "applets/lb/steer.h"
#include "applets/lb/normal.h"

/* Returns 1 if the normal form drops a segment of the path, or decodes a character. */
static int is_path_shortened(struct slice path)
{
	while (path.len) {
		size_t len = path.len;

		if (normal_cut(&path, NORMAL_ENCODED) < NORMAL_CODE && len - path.len > 1)
			return 1;
	}
	return 0;
}

/* Returns 1 if a backend that takes the path literally may serve what the rules have not admitted.
 * lb does not know the rules of forward-auth. prefix: what the route names, in its normal form. */
static int may_pass_literally(const struct lb_pool *p, struct slice sent, struct slice prefix)
{
	const struct lb_rules *rules = &p->route->rules;

	if (p->guard && p->guard->route->set.forward_auth && is_path_shortened(sent))
		return 1;
	for (uint32_t i = 0; i < rules->condition_count; i++) {
		const struct lb_condition *c = &rules->conditions[i];

		if (c->part == WHEN_PATH && pattern_matches(c->pattern, sent) != !c->is_negated)
			return 1;
	}
	return p->route->is_router &&
	       (sent.len < prefix.len || memcmp(sent.data, prefix.data, prefix.len) != 0);
}

enum lb_reason steer_normalise(struct lb_exchange *x)
{
	const struct lb_member *guard = x->pool->guard;

	if (!x->pool->route->rules.has_path_rules && !(guard && guard->route->rules.has_path_rules))
		return LB_FINE;
	struct slice sent = rewrite_path(&x->request);
	struct slice query = slice_skip(message_part(&x->request, HTTP_TARGET), sent.len);
	struct arena a;

	arena_init(&a);
	struct slice path = normal_path(&a, sent, NORMAL_ENCODED);
	struct slice prefix =
		normal_path(&a, (struct slice){ sent.data, x->prefix_len }, NORMAL_ENCODED);

	if (!slice_equal(path, sent) && may_pass_literally(x->pool, sent, prefix)) {
		x->prefix_len = (uint32_t)prefix.len;
		message_join_part(&x->request, HTTP_TARGET, path, query);
	}
	arena_done(&a);
	return x->request.bytes.failed || path.len > MESSAGE_HEAD_MAX ? LB_LARGE_HEAD : LB_FINE;
}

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

void steer_to_https(struct lb_exchange *x)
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

/* A line of redirect-regex or replace-path, and what it sees around the path. */
struct path_rule {
	const struct lb_pattern *line;
	struct slice origin, query;
	struct arena *arena;
	struct buf *out;
};

/* Returns 1 with the new text in rule->out, else 0 or ERR_LIMIT. A redirect must change the URL. */
static int replace_spelling(const struct path_rule *rule, struct slice path, const char *below)
{
	struct slice text =
		slice_of(arena_printf(rule->arena, "%.*s%.*s%s%.*s", SLICE_ARGS(rule->origin),
				      SLICE_ARGS(path), below, SLICE_ARGS(rule->query)));

	buf_reset(rule->out);
	int found = pattern_replace(rule->line->pattern, text, rule->line->replacement, rule->out);

	if (found <= 0)
		return found;
	if (rule->out->len > MESSAGE_HEAD_MAX)
		return ERR_LIMIT;
	return !rule->origin.len || !slice_equal(buf_slice(rule->out), text);
}

/* Tries the client's spelling, then the normal one. ERR_AMBIGUOUS if encoding hides the path's
 * start from the rule ("/%2Fadmin"), or a folder that it takes as a whole ("/admin%2Fx"). Other
 * encoded characters are data. */
static int apply_path_rule(const struct path_rule *rule, struct slice sent)
{
	struct slice normal = normal_path(rule->arena, sent, NORMAL_ENCODED);
	struct slice decoded = normal_path(rule->arena, sent, NORMAL_DECODED);
	int found = replace_spelling(rule, sent, "");

	if (!found && !slice_equal(normal, sent))
		found = replace_spelling(rule, normal, "");
	if (found || slice_equal(decoded, normal) || !replace_spelling(rule, decoded, ""))
		return found;
	if (slice_has_prefix(normal, "/%2F") || slice_has_prefix(normal, "/.%2F"))
		return ERR_AMBIGUOUS;
	return replace_spelling(rule, decoded, "/x") ? ERR_AMBIGUOUS : 0;
}

/* Returns the scheme and the host, with lb's own port: routes ignore the client's port. */
static const char *write_normal_origin(const struct lb_exchange *x, struct arena *a)
{
	uint16_t port = x->caller.at.port;

	return arena_printf(a, "http%s://%.*s%s", x->is_secure ? "s" : "", (int)x->host_len,
			    x->host, port == 80 || port == 443 ? "" : arena_printf(a, ":%u", port));
}

/* Applies a line of redirect-regex, and leaves the new URL in the scratch buffer. Returns as
 * apply_path_rule does. */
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
	int found = apply_path_rule(&rule, path);

	rule.origin = slice_of(write_normal_origin(x, a));
	if (!found && !slice_is(rule.origin, sent))
		found = apply_path_rule(&rule, path);
	if (found <= 0)
		return found;
	/* A redirect to the client's own spelling would never end. */
	return !slice_is(buf_slice(rule.out), arena_printf(a, "%s%.*s%.*s", sent, SLICE_ARGS(path),
							   SLICE_ARGS(rule.query)));
}

static void refuse_by_rule(struct lb_exchange *x, int err)
{
	exchange_refuse(x, err == ERR_AMBIGUOUS ? LB_AMBIGUOUS : LB_LARGE_TARGET);
}

void steer_by_rules(struct lb_exchange *x)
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
			refuse_by_rule(x, found);
		else if (found)
			send_redirect(x, status_of_redirect(x, line->is_permanent),
				      buf_slice(&x->caller.host->scratch));
	}
}

/* Returns 0, or an error of apply_path_rule. */
static int replace_request_path(struct lb_exchange *x, const struct lb_patterns *lines)
{
	struct buf *target = &x->caller.host->scratch;
	int is_first = 1;

	for (uint32_t i = 0; i < lines->count; i++) {
		struct slice path = rewrite_path(&x->request);
		struct arena a;
		struct path_rule rule = { &lines->items[i], SLICE(""), SLICE(""), &a, target };

		arena_init(&a);
		int found = apply_path_rule(&rule, path);

		arena_done(&a);
		if (found < 0)
			return found;
		if (!found)
			continue;
		buf_add_slice(target, slice_skip(message_part(&x->request, HTTP_TARGET), path.len));
		if (target->failed || target->len > MESSAGE_HEAD_MAX)
			return ERR_LIMIT;
		if (is_first)
			rewrite_set_field(&x->request, SLICE("X-Replaced-Path"), path);
		is_first = 0;
		rewrite_set_target(&x->request, buf_slice(target));
	}
	if (is_first && lines->count)
		rewrite_set_field(&x->request, SLICE("X-Replaced-Path"), SLICE(""));
	return 0;
}

void steer_path(struct lb_exchange *x)
{
	const struct lb_route *route = x->pool->route;
	const struct lb_settings *s = &route->set;
	int n;

	if ((s->strip_path <= 0 && !route->rules.is_used) ||
	    !slice_has_prefix(message_part(&x->request, HTTP_TARGET), "/"))
		return;
	if (s->strip_path > 0 && x->prefix_len)
		rewrite_strip_path(&x->request, x->prefix_len);
	n = match_prefixes(&s->strip_prefix, rewrite_path(&x->request));
	if (n > 0)
		rewrite_strip_path(&x->request, (size_t)n);
	int err = replace_request_path(x, &route->rules.paths);

	if (err < 0) {
		refuse_by_rule(x, err);
		return;
	}
	if (s->add_prefix) {
		struct slice prefix = slice_of(s->add_prefix);

		prefix.len -= prefix.data[prefix.len - 1] == '/';
		message_join_part(&x->request, HTTP_TARGET, prefix,
				  message_part(&x->request, HTTP_TARGET));
	}
	if (rewrite_has_parent(rewrite_path(&x->request)))
		exchange_refuse(x, LB_AMBIGUOUS);
}
