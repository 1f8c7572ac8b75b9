/* Implements route_rules.h. These values end up in headers and targets, so none may have a control
 * character, and a target no blank. */
#include "applets/lib/routes/route_rules.h"
#include "applets/lib/routes/htpasswd.h"
#include "applets/lib/routes/restrictions.h"
#include "base/ascii.h"
#include "base/timefmt.h"
#include "http/parse.h"

#define AT(member) offsetof(struct lb_settings, member)

/* Returns true if the text is ASCII, without blanks and without these characters. */
static bool is_url_part(struct slice text, const char *excluded)
{
	for (size_t i = 0; i < text.len; i++)
		if ((uint8_t)text.data[i] <= ' ' || (uint8_t)text.data[i] > '~' ||
		    strchr(excluded, text.data[i]))
			return false;
	return text.len > 0;
}

static int parse_url_port(struct slice text, uint16_t *port)
{
	uint64_t number;

	if (slice_to_u64(text, UINT16_MAX, &number) < 0 || !number)
		return ERR_INVALID;
	*port = (uint16_t)number;
	return 0;
}

static int parse_limit_option(struct lb_route *r, struct slice value, struct lb_limit *l)
{
	struct slice key = slice_cut(&value, '=');

	if (slice_is(key, "burst"))
		return slice_to_u64(value, RULES_RATE_MAX, &l->burst) < 0 || !l->burst ?
			       ERR_INVALID :
			       0;
	if (!slice_is(key, "by"))
		return ERR_INVALID;
	if (slice_is(value, "address") || slice_is(value, "host")) {
		l->by = slice_is(value, "host") ? LIMIT_BY_HOST : LIMIT_BY_ADDRESS;
		return 0;
	}
	if (!slice_is(slice_cut(&value, ':'), "header") || !http_is_token(value))
		return ERR_INVALID;
	l->by = LIMIT_BY_HEADER;
	l->header = arena_str(&r->arena, value);
	return 0;
}

static const char *take_rate_limit(struct lb_route *r, struct slice text)
{
	static const char wanted[] = "a limit such as '100/1m burst=20 by=header:X-Key', with a "
				     "period of up to 744h";
	struct slice period = slice_word(&text), count = slice_cut(&period, '/');
	struct lb_rules *rules = &r->rules;
	struct lb_limit l = { 0 };
	int64_t period_ns = SECOND_NS;

	if (period.len == 1) /* "10/s" */
		period = slice_of(arena_printf(&r->arena, "1%c", *period.data));
	if (slice_to_u64(count, RULES_RATE_MAX, &l.burst) < 0 || !l.burst ||
	    (period.data && duration_parse(period, &period_ns) < 0) || period_ns < MS_NS ||
	    period_ns > SECOND_NS * 3600 * RULES_PERIOD_MAX_H)
		return wanted;
	l.interval_us = (uint64_t)period_ns / 1000 / l.burst;
	for (struct slice word = slice_word(&text); word.len; word = slice_word(&text))
		if (parse_limit_option(r, word, &l) < 0)
			return wanted;
	if (l.interval_us > INT64_MAX / 2 / l.burst)
		return "a limit whose burst can be refilled: lower the burst";
	rules->limits = arena_grow(&r->arena, rules->limits, rules->limit_count, sizeof(l));
	rules->limits[rules->limit_count++] = l;
	return NULL;
}

static const char *compile_rule(struct lb_route *r, struct slice text, unsigned flags,
				const struct pattern **pattern)
{
	const char *fault =
		text.len ? pattern_compile(&r->arena, text, flags, pattern) : "it is empty";

	return fault ? arena_printf(&r->arena, "a regular expression: %s", fault) : NULL;
}

static const char *take_condition(struct lb_route *r, struct slice text)
{
	static const char parts[][7] = { "host", "path", "method", "header", "query", "client" };
	struct lb_condition c = { .is_negated = slice_has_prefix(text, "!") };
	struct slice name = slice_skip(slice_word(&text), (size_t)c.is_negated);
	struct slice part = slice_cut(&name, ':');
	struct lb_rules *rules = &r->rules;
	const char *wanted = NULL;

	while (c.part < WHEN_CLIENT && !slice_is(part, parts[c.part]))
		c.part++;
	text = slice_trim(text);
	if (!slice_is(part, parts[c.part]) || !text.len ||
	    (c.part == WHEN_HEADER || c.part == WHEN_QUERY) != (name.len > 0))
		return "'PART REGEX' with host, path, method, header:NAME or query:NAME, "
		       "or 'client NET'";
	c.name = arena_str(&r->arena, name);
	if (c.part == WHEN_CLIENT)
		c.clients = arena_new(&r->arena, sizeof(*c.clients));
	else
		wanted =
			compile_rule(r, text, c.part == WHEN_HOST ? PATTERN_NOCASE : 0, &c.pattern);
	if (c.part == WHEN_PATH && !wanted)
		wanted = compile_rule(r, text, PATTERN_NOCASE, &c.any_case);
	while (c.clients && text.len && !wanted)
		wanted = route_take_network(r, slice_trim(slice_cut(&text, ',')), c.clients);
	rules->conditions =
		arena_grow(&r->arena, rules->conditions, rules->condition_count, sizeof(c));
	rules->conditions[rules->condition_count++] = c;
	return wanted;
}

static const char *take_pattern(struct lb_route *r, struct lb_patterns *to, struct slice text,
				unsigned flags, struct lb_pattern line)
{
	const char *wanted = compile_rule(r, text, flags, &line.pattern);

	if (wanted)
		return wanted;
	to->items = arena_grow(&r->arena, to->items, to->count, sizeof(line));
	to->items[to->count++] = line;
	return NULL;
}

/* Reads the optional word "permanent" at the end of a redirect's line. Returns false if `rest`
 * contains anything else. */
static bool read_permanence(struct slice rest, int *is_permanent)
{
	rest = slice_trim(rest);
	*is_permanent = slice_is(rest, "permanent");
	return *is_permanent || !rest.len;
}

static const char *take_redirect_regex(struct lb_route *r, struct slice text)
{
	struct slice expression = slice_word(&text);
	struct lb_pattern line = { .replacement = slice_word(&text) };

	if (!line.replacement.len || !read_permanence(text, &line.is_permanent))
		return "'REGEX REPLACEMENT' or 'REGEX REPLACEMENT permanent'";
	return take_pattern(r, &r->rules.redirects, expression, 0, line);
}

static const char *take_replace_path(struct lb_route *r, struct slice text)
{
	struct slice expression = slice_word(&text);
	struct lb_pattern line = { .replacement = slice_word(&text) };

	if (!line.replacement.len && slice_has_prefix(expression, "/")) {
		char *escaped = arena_new(&r->arena, 2 * expression.len + 1), *to = escaped;

		for (size_t i = 0; i < expression.len; i++) {
			*to++ = expression.data[i];
			if (to[-1] == '$')
				*to++ = '$';
		}
		line.replacement = slice_of(escaped);
		expression = SLICE("^.*");
	}
	if (!is_url_part(line.replacement, "?#") || slice_trim(text).len)
		return "'/PATH' or 'REGEX REPLACEMENT', without a query";
	return take_pattern(r, &r->rules.paths, expression, 0, line);
}

static const char *take_redirect_scheme(struct lb_route *r, struct slice text)
{
	struct slice port = slice_word(&text), scheme = slice_cut(&port, ':');
	struct lb_rules *rules = &r->rules;

	rules->scheme.is_secure = slice_is(scheme, "https");
	if ((!rules->scheme.is_secure && !slice_is(scheme, "http")) ||
	    (port.data && parse_url_port(port, &rules->scheme.port) < 0) ||
	    !read_permanence(text, &rules->scheme.is_permanent))
		return "a scheme such as 'https' or 'https:8443 permanent'";
	if (rules->scheme.port == (rules->scheme.is_secure ? 443 : 80))
		rules->scheme.port = 0;
	return NULL;
}

/* Returns a name in lower case, or an IP address in its usual form; NULL if it is neither. */
static const char *take_url_host(struct arena *a, struct slice authority, uint16_t *port)
{
	struct ip address;
	struct slice host;
	char *lower;

	if (ip_split(authority, &host, port) < 0 || host.len > ROUTE_HOST_MAX)
		return NULL;
	if (slice_has_prefix(authority, "[") && ip_parse(host, &address) == 0)
		return ip_format(address, arena_new(a, IP_TEXT_MAX));
	lower = arena_str(a, host);
	for (char *c = lower; *c; c++) {
		*c = ascii_lower(*c);
		if (!ascii_is_alnum(*c) && !strchr(".-_", *c))
			return NULL;
	}
	return lower;
}

static const char *take_forward_address(struct lb_route *r, struct slice text)
{
	static const char wanted[] = "an address such as http://auth:9091/verify";
	struct lb_rules *rules = &r->rules;
	struct slice authority;

	rules->forward.is_secure = slice_has_prefix(text, "https://");
	if ((!rules->forward.is_secure && !slice_has_prefix(text, "http://")) ||
	    !is_url_part(text, "#"))
		return wanted;
	text = slice_after(text, rules->forward.is_secure ? "https://" : "http://");
	authority = (struct slice){ text.data, slice_find(text, '/') };
	authority.len = slice_find(authority, '?');
	text = slice_skip(text, authority.len);
	rules->forward.authority = authority;
	rules->forward.port = rules->forward.is_secure ? 443 : 80;
	rules->forward.target = arena_printf(
		&r->arena, "%s%.*s", slice_has_prefix(text, "/") ? "" : "/", SLICE_ARGS(text));
	rules->forward.host = take_url_host(&r->arena, authority, &rules->forward.port);
	return rules->forward.host ? NULL : wanted;
}

static const char *check_field_name(struct slice name)
{
	char text[24] = "";

	if (!http_is_token(name))
		return "a header's name";
	memcpy(text, name.data, name.len < sizeof(text) ? name.len : 0);
	if (*text && http_list_has(SLICE("connection,content-length,keep-alive,proxy-connection,te,"
					 "transfer-encoding,upgrade"),
				   text))
		return "allowed: lb sets the headers of the connection and of the length";
	return NULL;
}

static const char *check_field_line(struct slice value)
{
	struct slice name = slice_cut(&value, ':');

	if (!value.data || !http_is_token(name))
		return "'Name: value', or 'Name:' to remove it; in YAML, put it in quotes";
	if (slice_is_nocase(name, "host") && !is_url_part(slice_trim(value), "/?#@\\"))
		return "'Host: NAME'";
	return check_field_name(name);
}

static const char *take_header_secret(struct lb_route *r, struct slice file)
{
	struct slice name = slice_cut(&file, ':');

	file = slice_trim(file);
	if (!is_url_part(file, "") || slice_is_nocase(name, "host"))
		return "'Name: SECRET' for another header than Host; in YAML, put it in quotes";
	r->rules.header_secrets =
		strings_with(&r->arena, &r->rules.header_secrets, arena_str(&r->arena, file));
	return check_field_name(name);
}

static const char *check_hsts(struct slice text)
{
	struct slice age = slice_trim(slice_cut(&text, ';'));
	uint64_t seconds;
	int is_valid = slice_is_nocase(slice_cut(&age, '='), "max-age") &&
		       slice_to_u64(age, UINT64_MAX, &seconds) == 0;

	while (text.len) {
		struct slice word = slice_trim(slice_cut(&text, ';'));

		is_valid &= slice_is_nocase(word, "includeSubDomains") ||
			    slice_is_nocase(word, "preload");
	}
	return is_valid ? NULL : "a value such as 'max-age=31536000; includeSubDomains; preload'";
}

static const char *check_origin(struct slice text)
{
	if (slice_is(text, "*") || slice_is(text, "null"))
		return NULL;
	if (http_is_token(slice_cut(&text, ':')) && slice_has_prefix(text, "//") &&
	    is_url_part(slice_skip(text, 2), "/?#*"))
		return NULL;
	return "* or an origin such as https://example.org; for more, use cors-origin-regex";
}

static const char *check_media_type(struct slice text)
{
	return http_is_token(slice_cut(&text, '/')) && http_is_token(text) ?
		       NULL :
		       "a media type such as text/html or text/*";
}

const char *route_rules_take(struct lb_route *r, size_t offset, struct slice text)
{
	static const struct lb_pattern plain;
	const unsigned whole = PATTERN_WHOLE | PATTERN_NOCASE;

	for (size_t i = 0; i < text.len; i++)
		if ((uint8_t)text.data[i] < ' ' || text.data[i] == 0x7f)
			return "a text without control characters";
	switch (offset) {
	case AT(when):
		return take_condition(r, text);
	case AT(cors_origin_regex):
		return take_pattern(r, &r->rules.origins, text, whole, plain);
	case AT(forward_auth_response_regex):
		return take_pattern(r, &r->rules.answer_names, text, PATTERN_NOCASE, plain);
	case AT(rate_limit):
		return take_rate_limit(r, text);
	case AT(redirect_scheme):
		return take_redirect_scheme(r, text);
	case AT(redirect_regex):
		return take_redirect_regex(r, text);
	case AT(replace_path):
		return take_replace_path(r, text);
	case AT(forward_auth):
		return take_forward_address(r, text);
	case AT(basic_auth_users):
		return htpasswd_parse(text, &(struct htpasswd_user){ 0 }) == 1 ? NULL :
										 HTPASSWD_WANTED
			       "; in a compose file, write $$ for each $";
	case AT(request_header):
	case AT(response_header):
		return check_field_line(text);
	case AT(request_header_secret):
		return take_header_secret(r, text);
	case AT(hsts):
		return check_hsts(text);
	case AT(cors_origin):
		return check_origin(text);
	case AT(compress_type):
	case AT(compress_except):
		return check_media_type(text);
	case AT(add_prefix):
	case AT(strip_prefix):
		return is_url_part(text, "?#") && *text.data == '/' ? NULL : "a path such as /api";
	case AT(basic_auth_header):
	case AT(forward_auth_response_header):
		return check_field_name(text);
	case AT(basic_auth):
	case AT(basic_auth_realm):
	case AT(forward_auth_ca):
		return text.len ? NULL : "a name";
	default:
		return http_is_token(text) ? NULL : "a name without blanks";
	}
}

/* Returns what the setting needs in order to have an effect, if that is missing. */
static const char *find_missing_setting(const struct lb_settings *s, struct slice name)
{
	if (s->mode.value != LB_HTTP)
		return "the mode http";
	if (slice_has_prefix(name, "basic-auth-") && !s->basic_auth.count &&
	    !s->basic_auth_users.count)
		return "basic-auth or basic-auth-users";
	if (slice_has_prefix(name, "forward-auth-") && !s->forward_auth)
		return "forward-auth";
	if ((slice_is(name, "forward-auth-ca") || slice_is(name, "forward-auth-verify")) &&
	    !slice_has_prefix(slice_of(s->forward_auth), "https:"))
		return "an address with https:// in forward-auth";
	if (slice_is(name, "forward-auth-ca") && s->forward_auth_verify == OPTION_NO)
		return "forward-auth-verify";
	return slice_has_prefix(name, "compress-") && !s->compress ? "compress" : NULL;
}

static void describe_setting(const struct lb_settings *s, const struct option *o, struct buf *out)
{
	const void *value = (const char *)s + o->offset;
	const struct strings *list = value;

	buf_add_str(out, o->name);
	if (o->kind == OPTION_FLAG)
		buf_add_i64(out, *(const int *)value);
	if (o->kind == OPTION_STRING)
		buf_add_str(out, *(const char *const *)value);
	for (uint32_t i = 0; o->kind == OPTION_LIST && i < list->count; i++) {
		buf_add_char(out, '\t');
		buf_add_str(out, list->items[i]);
	}
	buf_add_char(out, '\n');
}

/* Hashes "SERVICE.ROUTER", with which the names of a router's routes begin. */
static uint32_t hash_router_name(struct slice name)
{
	size_t start = slice_find(name, '.') + 1;

	name.len = start + slice_find(slice_skip(name, start), '.');
	return route_hash(name);
}

int route_rules_complete(struct lb_route *r, struct errmsg *msg)
{
	struct buf text;
	int err = 0;

	/* no real limit is needed: the text only repeats settings that are in memory already */
	buf_init(&text, SIZE_MAX / 2);
	for (const struct option *o = route_options; o->name && err == 0; o++) {
		struct slice name = slice_of(o->name);

		if (o->offset < AT(exact_path) || !route_is_given(&r->set, o))
			continue;
		if (find_missing_setting(&r->set, name))
			err = errmsg_set(msg, ERR_INVALID, "%s: needs %s", o->name,
					 find_missing_setting(&r->set, name));
		r->rules.is_used |= o->offset >= AT(allow);
		if (restrictions_has_trait(name, RESTRICTION_PROTECTS))
			describe_setting(&r->set, o, &text);
	}
	r->rules.router_hash = r->is_router ? hash_router_name(slice_of(r->set.name)) : 0;
	r->rules.has_path_rules = r->is_router || r->set.forward_auth;
	for (uint32_t i = 0; i < r->rules.condition_count; i++)
		r->rules.has_path_rules |= r->rules.conditions[i].part == WHEN_PATH;
	if (text.len)
		r->rules.protection = arena_str(&r->arena, buf_slice(&text));
	buf_done(&text);
	return err;
}
