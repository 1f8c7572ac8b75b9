/* Implements path_rule.h. Targets stay percent-encoded throughout, so no step can make a blank or a
 * line break. */
#include "applets/lb/middleware/path_rule.h"
#include "applets/lb/routing/normal_path.h"

/* Applies the rule to one spelling of the path. Returns 1 with the new text in rule->out, else 0 or
 * ERR_LIMIT. A redirect that leaves the URL unchanged counts as no match. */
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

int path_rule_apply(const struct path_rule *rule, struct slice sent)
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

void path_rule_refuse(struct lb_exchange *x, int err)
{
	exchange_refuse(x, err == ERR_AMBIGUOUS ? LB_AMBIGUOUS : LB_LARGE_TARGET);
}

/* Returns 0, or an error of path_rule_apply. */
static int replace_request_path(struct lb_exchange *x, const struct lb_patterns *lines)
{
	struct buf *target = &x->caller.host->scratch;
	int is_first = 1;

	for (uint32_t i = 0; i < lines->count; i++) {
		struct slice path = rewrite_path(&x->request);
		struct arena a;
		struct path_rule rule = { &lines->items[i], SLICE(""), SLICE(""), &a, target };

		arena_init(&a);
		int found = path_rule_apply(&rule, path);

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

void path_rule_change(struct lb_exchange *x)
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
		path_rule_refuse(x, err);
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
