/* Implements web.h. */
#include "model/web.h"
#include "base/mem.h"
#include "base/timefmt.h"
#include "model_private.h"

const char *const web_role_names[] = { "read-only", "operator", "program", "deploy", NULL };
static const uint8_t web_role_levels[] = { 1, 1, 1, 3 };

static const struct field login_fields[] = {
	ROW(web_login, hash, "Hash", FIELD_STRING, 0),
	ROW(web_login, name, "Name", FIELD_STRING, 0),
	{ .name = "Role", .kind = FIELD_ENUM, .offset = offsetof(struct web_login, role),
	  .names = web_role_names, .levels = web_role_levels },
	ROW(web_login, is_link, "Link", FIELD_BOOL, OMIT),
	ROW(web_login, expires_at, "ExpiresAt", FIELD_TIME, OMIT),
	ROW(web_login, stack, "Stack", FIELD_STRING, SINCE(3)),
	ROW(web_login, stacks, "Stacks", FIELD_STRINGS, SINCE(WEB_TEAM_LEVEL)),
	ROW(web_login, life_ns, "Lifetime", FIELD_I64, SINCE(WEB_TEAM_LEVEL)),
	ROW(web_login, maker, "Maker", FIELD_STRING, SINCE(WEB_TEAM_LEVEL)),
	ROW(web_login, maker_claimed, "MakerClaimed", FIELD_STRING, SINCE(WEB_TEAM_LEVEL)),
	ROW(web_login, used_at, "UsedAt", FIELD_TIME, SINCE(WEB_TEAM_LEVEL)),
	{ 0 },
};
const struct table web_login_table = {
	"Login", sizeof(struct web_login), TABLE_NO_EXTRA, login_fields,
};

const struct web_login *web_login_find(const struct list *logins, const char *hash, int64_t now_ns)
{
	for (uint32_t i = 0; i < logins->count && slice_of(hash).len == WEB_HASH_LEN; i++) {
		const struct web_login *l = LIST_AT(logins, struct web_login, i);

		if (slice_of(l->hash).len == WEB_HASH_LEN &&
		    mem_equal_secret(l->hash, hash, WEB_HASH_LEN))
			return !l->expires_at || now_ns < l->expires_at ? l : NULL;
	}
	return NULL;
}

int web_login_is_token(const struct web_login *l)
{
	return l->role == WEB_PROGRAM || l->role == WEB_DEPLOYER;
}

int web_login_is_use_due(const struct web_login *l, int64_t now_ns)
{
	return !l->is_link && now_ns - l->used_at >= WEB_USE_S * SECOND_NS;
}
