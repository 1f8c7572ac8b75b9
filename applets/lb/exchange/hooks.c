/* Implements hooks.h. */
#include "applets/lb/exchange/hooks.h"
#include "applets/lb/routing/normal_path.h"

int hooks_may_apply(const struct lb_pool *p, enum lb_kind kind)
{
	const struct lb_settings *s = &p->route->set;

	return p->guard || p->route->rules.is_used || s->sticky || s->client_rate.given ||
	       s->strip_path > 0 || (kind != LB_HTTPS && s->listen_tls.count);
}

enum lb_reason hooks_normalise_path(struct lb_exchange *x)
{
	const struct lb_member *guard = x->pool->guard;

	if (!x->pool->route->rules.has_path_rules && !(guard && guard->route->rules.has_path_rules))
		return LB_FINE;
	struct slice sent = rewrite_path(&x->request);
	struct slice query = slice_skip(message_part(&x->request, HTTP_TARGET), sent.len);
	struct arena a;

	arena_init(&a);
	struct slice path = normal_path(&a, sent, NORMAL_ENCODED);

	if (!slice_equal(path, sent)) {
		sent.len = x->prefix_len;
		x->prefix_len = (uint32_t)normal_path(&a, sent, NORMAL_ENCODED).len;
		message_join_part(&x->request, HTTP_TARGET, path, query);
	}
	arena_done(&a);
	return x->request.bytes.failed || path.len > MESSAGE_HEAD_MAX ? LB_LARGE_HEAD : LB_FINE;
}
