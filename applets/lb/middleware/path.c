/* Implements path.h. Targets stay percent-encoded throughout, so no step can make a blank or a
 * line break. */
#include "applets/lb/middleware/path.h"

/* Returns 0, or ERR_LIMIT. */
static int replace_request_path(struct lb_exchange *x, const struct lb_patterns *lines)
{
	struct buf *target = &x->caller.host->scratch;
	int is_first = 1;

	for (uint32_t i = 0; i < lines->count; i++) {
		struct slice path = rewrite_path(&x->request);
		int found;

		buf_reset(target);
		found = pattern_replace(lines->items[i].pattern, path, lines->items[i].replacement,
					target);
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

void path_change(struct lb_exchange *x)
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
	if (replace_request_path(x, &route->rules.paths) < 0) {
		exchange_refuse(x, LB_LARGE_TARGET);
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
