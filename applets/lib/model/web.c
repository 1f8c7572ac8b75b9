/* Implements web.h. */
#include "applets/lib/model/web.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "model_private.h"

const char *const web_role_names[] = { "read-only", "operator", "program", "deploy", NULL };

static const struct field login_fields[] = {
	ROW(web_login, hash, "Hash", FIELD_STRING, 0),
	ROW(web_login, name, "Name", FIELD_STRING, 0),
	{ .name = "Role", .kind = FIELD_ENUM, .offset = offsetof(struct web_login, role),
	  .names = web_role_names },
	ROW(web_login, is_link, "Link", FIELD_BOOL, OMIT),
	ROW(web_login, expires_at, "ExpiresAt", FIELD_TIME, OMIT),
	ROW(web_login, stack, "Stack", FIELD_STRING, OMIT),
	ROW(web_login, stacks, "Stacks", FIELD_STRINGS, OMIT),
	ROW(web_login, life_ns, "Lifetime", FIELD_I64, OMIT),
	ROW(web_login, maker, "Maker", FIELD_STRING, OMIT),
	ROW(web_login, maker_claimed, "MakerClaimed", FIELD_STRING, OMIT),
	ROW(web_login, used_at, "UsedAt", FIELD_TIME, OMIT),
	ROW(web_login, ahead_ns, "Ahead", FIELD_I64, OMIT),
	{ 0 },
};
const struct table web_login_table = {
	"Login", sizeof(struct web_login), TABLE_NO_EXTRA, login_fields,
};

/* Returns the time from the login's making to its end; 0 if it has no end, or a fixed date. */
static int64_t span_of_login(const struct web_login *l)
{
	if (!l->expires_at)
		return 0;
	if (l->is_link)
		return WEB_LINK_S * SECOND_NS;
	if (l->life_ns || web_login_is_token(l))
		return l->life_ns;
	return WEB_SESSION_S * SECOND_NS;
}

int web_login_is_postdated(const struct web_login *l, struct leader_clock clock)
{
	const int64_t span_ns = span_of_login(l);

	return span_ns && l->expires_at - span_ns > clock.now_ns &&
	       clock.ahead_ns - l->ahead_ns >= LEADER_CLOCK_JUMP_NS;
}

/* The swarm's time also loses a little of its lead while no manager runs. That is no jump. */
static int has_clock_caught_up(const struct web_login *l, struct leader_clock clock)
{
	return span_of_login(l) && clock.ahead_ns < l->ahead_ns / 2;
}

struct web_login web_login_by_clock(const struct web_login *l, struct leader_clock clock)
{
	struct web_login dated = *l;

	if (web_login_is_postdated(l, clock) || has_clock_caught_up(l, clock)) {
		const int64_t ends_ns = l->expires_at + (l->ahead_ns - clock.ahead_ns);

		dated.expires_at = ends_ns > 0 ? ends_ns : 1;
		dated.ahead_ns = clock.ahead_ns;
	}
	if (l->used_at - clock.now_ns >= LEADER_CLOCK_JUMP_NS && l->used_at > clock.ahead_ns)
		dated.used_at -= clock.ahead_ns;
	return dated;
}

int web_login_has_expired(const struct web_login *l, struct leader_clock clock)
{
	return l->expires_at && web_login_by_clock(l, clock).expires_at <= clock.now_ns;
}

const struct web_login *web_login_find(const struct list *logins, const char *hash,
				       struct leader_clock clock)
{
	for (uint32_t i = 0; i < logins->count && slice_of(hash).len == WEB_HASH_LEN; i++) {
		const struct web_login *l = LIST_AT(logins, struct web_login, i);

		if (slice_of(l->hash).len == WEB_HASH_LEN &&
		    mem_equal_secret(l->hash, hash, WEB_HASH_LEN))
			return web_login_has_expired(l, clock) ? NULL : l;
	}
	return NULL;
}

int web_login_is_token(const struct web_login *l)
{
	return l->role == WEB_PROGRAM || l->role == WEB_DEPLOYER;
}

int web_login_is_use_due(const struct web_login *l, int64_t now_ns)
{
	const int64_t age_ns = now_ns - l->used_at;	/* negative after the clock was ahead */

	return !l->is_link && (age_ns >= WEB_USE_S * SECOND_NS || age_ns <= -WEB_USE_S * SECOND_NS);
}
