/* Implements restrictions.h. */
#include "applets/lib/routes/restrictions.h"

#define SETTING(key, member, type) \
	{ .name = (key), .kind = OPTION_##type, .offset = offsetof(struct lb_settings, member) }

/* clang-format off */
const struct restriction restrictions_table[] = {
	{ "allow", RESTRICTION_PROTECTS, "192.0.2.0/24", { SETTING("allow", allow, LIST) } },
	{ "basic-auth", RESTRICTION_PROTECTS | RESTRICTION_HAS_OPTIONS, "users",
	  { SETTING("basic-auth", basic_auth, LIST),
	    SETTING("basic-auth-users", basic_auth_users, LIST) } },
	{ "forward-auth", RESTRICTION_PROTECTS | RESTRICTION_HAS_OPTIONS, "http://auth:9091/verify",
	  { SETTING("forward-auth", forward_auth, STRING) } },
	{ "rate-limit", RESTRICTION_LIMITS | RESTRICTION_ADDS_UP, "100/1m",
	  { SETTING("rate-limit", rate_limit, LIST) } },
	{ "client-rate", RESTRICTION_LIMITS, "10", { SETTING("client-rate", client_rate, COUNT) } },
	{ "body-limit", RESTRICTION_LIMITS, "1m", { SETTING("body-limit", body_limit, SIZE) } },
	{ "require-tls13", RESTRICTION_LIMITS, "true",
	  { SETTING("require-tls13", require_tls13, FLAG) } },
	{ "client-limit", RESTRICTION_LIMITS | RESTRICTION_OF_PORT, "100",
	  { SETTING("client-limit", client_limit, COUNT) } },
	{ "hsts", RESTRICTION_FOR_BROWSERS, "max-age=31536000", { SETTING("hsts", hsts, STRING) } },
	{ "cors", RESTRICTION_FOR_BROWSERS | RESTRICTION_HAS_OPTIONS, "https://example.org",
	  { SETTING("cors-origin", cors_origin, LIST),
	    SETTING("cors-origin-regex", cors_origin_regex, LIST) } },
	{ "response-header", RESTRICTION_FOR_BROWSERS | RESTRICTION_ADDS_UP,
	  "X-Frame-Options: DENY", { SETTING("response-header", response_header, LIST) } },
	{ "trust", RESTRICTION_OF_PORT, "10.0.0.0/8", { SETTING("trust", trust, LIST) } },
	{ "accept-proxy", RESTRICTION_OF_PORT, "10.0.0.0/8",
	  { SETTING("accept-proxy", accept_proxy, LIST) } },
	{ "header-timeout", RESTRICTION_OF_PORT, "5s",
	  { SETTING("header-timeout", header_timeout, DURATION) } },
	{ "http2", RESTRICTION_OF_PORT, nullptr, { SETTING("http2", http2, FLAG) } },
	{ "certificate", RESTRICTION_ACCOMPANIES, ROUTE_ACME,
	  { SETTING("certificate", certificate, LIST) } },
	{ "redirect-scheme", RESTRICTION_ACCOMPANIES, "https",
	  { SETTING("redirect-scheme", redirect_scheme, STRING) } },
	{ "request-header", RESTRICTION_ACCOMPANIES, "X-User:",
	  { SETTING("request-header", request_header, LIST) } },
	{ "request-header-secret", RESTRICTION_ACCOMPANIES, nullptr,
	  { SETTING("request-header-secret", request_header_secret, LIST) } },
	{},
};
/* clang-format on */

const struct restriction *restrictions_find(struct slice key)
{
	for (const struct restriction *r = restrictions_table; r->name; r++)
		if (r->traits & RESTRICTION_HAS_OPTIONS ? slice_has_prefix(key, r->name) :
							  slice_is(key, r->name))
			return r;
	return nullptr;
}

static uint32_t count_settings(const struct restriction *r)
{
	uint32_t count = 0;

	while (count < RESTRICTION_SETTINGS_MAX && r->settings[count].name)
		count++;
	return count;
}

const struct restriction *restrictions_find_droppable(struct slice key)
{
	const struct restriction *r = restrictions_find(key);

	for (uint32_t i = 0; r && r->example && i < count_settings(r); i++)
		if (slice_is(key, r->settings[i].name))
			return r;
	return nullptr;
}

bool restrictions_has_trait(struct slice key, unsigned traits)
{
	const struct restriction *r = restrictions_find(key);

	return r && r->traits & traits;
}

bool restrictions_is_set(const struct restriction *r, const struct lb_settings *s)
{
	for (uint32_t i = 0; i < count_settings(r); i++)
		if (route_is_given(s, &r->settings[i]))
			return true;
	return false;
}

bool restrictions_has_any(const struct lb_settings *s, unsigned traits)
{
	for (const struct restriction *r = restrictions_table; r->name; r++)
		if (r->traits & traits && restrictions_is_set(r, s))
			return true;
	return false;
}

static const void *value_of_setting(const struct lb_settings *s, const struct option *o)
{
	return (const char *)s + o->offset;
}

bool restrictions_is_lower(struct slice key, const struct lb_settings *own,
			   const struct lb_settings *other)
{
	const struct restriction *r = restrictions_find(key);

	if (!r || r->traits != RESTRICTION_LIMITS || r->settings->kind == OPTION_FLAG)
		return false;
	const struct option_number *a = value_of_setting(own, r->settings);
	const struct option_number *b = value_of_setting(other, r->settings);

	return a->value > 0 && a->value < b->value;
}

static bool has_all_entries(const struct strings *own, const struct strings *wanted)
{
	for (uint32_t i = 0; i < wanted->count; i++)
		if (!strings_have(own, wanted->items[i]))
			return false;
	return true;
}

static bool is_number_within(const struct option_number *own, const struct option_number *wanted)
{
	return !wanted->given || (own->given && own->value <= wanted->value);
}

static bool is_setting_kept(const struct restriction *r, const struct option *o, const void *own,
			    const void *wanted)
{
	if (o->kind == OPTION_LIST)
		return r->traits & RESTRICTION_ADDS_UP ? has_all_entries(own, wanted) :
							 strings_equal(own, wanted);
	if (o->kind == OPTION_STRING)
		return slice_equal(slice_of(*(const char *const *)own),
				   slice_of(*(const char *const *)wanted));
	if (o->kind == OPTION_FLAG)
		return *(const int *)wanted != OPTION_YES || *(const int *)own == OPTION_YES;
	return is_number_within(own, wanted);
}

bool restrictions_are_kept(const struct lb_settings *own, const struct lb_settings *wanted,
			   unsigned traits)
{
	for (const struct restriction *r = restrictions_table; r->name; r++) {
		if (!(r->traits & traits) || r->traits & RESTRICTION_OF_PORT ||
		    !restrictions_is_set(r, wanted))
			continue;
		for (const struct option *o = r->settings; o < r->settings + count_settings(r); o++)
			if (!is_setting_kept(r, o, value_of_setting(own, o),
					     value_of_setting(wanted, o)))
				return false;
	}
	return true;
}
