/* The rule of `health` about the tokens of the web page. Implements a part of private.h. */
#include "applets/manager/health/private.h"
#include "applets/manager/health/volume_rules.h"

#define DAY_NS (86400 * SECOND_NS)

enum { NOTICE_DAYS = 14 }; /* how long before a token expires the notice begins */

void logins_judge(const struct volume_rules *rules, const char **object)
{
	const struct list *all = &state_cluster(rules->api_context->state)->logins;
	const struct leader_clock clock = rules->api_context->leader_clock;
	struct arena *a = rules->api_context->arena;
	char time[TIME_TEXT_MAX];

	for (uint32_t i = 0; i < all->count; i++) {
		const struct web_login *l = LIST_AT(all, struct web_login, i);
		const int64_t ends_ns = web_login_by_clock(l, clock).expires_at;
		const int64_t left_ns = ends_ns - clock.now_ns;

		if (!web_login_is_token(l) || !l->used_at || left_ns <= 0 ||
		    left_ns > NOTICE_DAYS * DAY_NS)
			continue;
		*object = arena_printf(a, "%.*s", WEB_ID_LEN, l->hash);
		time_format(ends_ns, time);
		rules->found(
			rules->context, SEVERITY_NOTICE, RULE_TOKEN,
			arena_printf(
				a,
				"the token %s is in use, and expires at %.19sZ: create a new one "
				"with 'swarmbox web token', then run 'swarmbox web rm %s'",
				l->name, time, *object));
	}
}
