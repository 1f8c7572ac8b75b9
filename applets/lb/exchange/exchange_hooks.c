/* Implements exchange_hooks.h. */
#include "applets/lb/exchange/exchange_hooks.h"
#include "applets/lb/routing/normal_path.h"

bool exchange_hooks_may_apply(const struct lb_pool *p, enum lb_kind kind)
{
	const struct lb_settings *s = &p->route->set;

	return p->guard || p->has_guests || p->route->rules.is_used || s->sticky ||
	       s->client_rate.given || s->strip_path > 0 ||
	       (kind != LB_HTTPS && s->listen_tls.count);
}

/* Returns true if the normal form drops a segment of the path, or decodes a character. */
static bool is_path_shortened(struct slice path)
{
	while (path.len) {
		size_t len = path.len;

		if (normal_cut(&path, NORMAL_ENCODED) < NORMAL_CODE && len - path.len > 1)
			return true;
	}
	return false;
}

/* Returns true if a backend that reads the path literally may serve something that the rules did
 * not admit. lb does not know the rules of forward-auth. `prefix` is the part that the route
 * matched, in normal form. */
static bool may_pass_literally(const struct lb_pool *p, struct slice sent, struct slice prefix)
{
	const struct lb_rules *rules = &p->route->rules;

	if (p->guard && p->guard->route->set.forward_auth && is_path_shortened(sent))
		return true;
	for (uint32_t i = 0; i < rules->condition_count; i++) {
		const struct lb_condition *c = &rules->conditions[i];

		if (c->part == WHEN_PATH && pattern_matches(c->pattern, sent) != !c->is_negated)
			return true;
	}
	return p->route->is_router &&
	       (sent.len < prefix.len || memcmp(sent.data, prefix.data, prefix.len) != 0);
}

enum lb_reason exchange_hooks_normalise_path(struct lb_exchange *x)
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

enum lb_reason exchange_hooks_attempt(struct lb_exchange *x, struct http_message **head)
{
	struct http_message *copy = &x->caller.host->answer;
	enum lb_reason refusal = LB_FINE;

	/* Another stack's backends may have joined the pool while the request waited. They must not
	 * receive headers that were set for a different route. */
	if (x->has_route_headers)
		return x->backend->member->route->guest_rank == x->guest_rank ? LB_FINE :
										LB_NO_BACKEND;
	if (!x->has_late_headers)
		return LB_FINE;
	struct buf bytes = copy->bytes;

	buf_reset(&bytes);
	buf_add_slice(&bytes, buf_slice(&x->request.bytes));
	*copy = x->request;
	copy->bytes = bytes;
	for (const struct lb_middleware *m = x->caller.host->middlewares; m->name && !refusal; m++)
		refusal = m->attempt ? m->attempt(x, copy) : LB_FINE;
	*head = copy;
	return copy->bytes.failed ? LB_LARGE_HEAD : refusal;
}
