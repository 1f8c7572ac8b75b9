/* Implements rule.h. The parser expands the rule into alternatives of conjunctions while it reads.
 * A negation moves down to the matchers (De Morgan), so inside it && and || exchange their
 * meanings. */
#include "applets/lib/routes/traefik/rule.h"
#include <stdio.h>
#include "applets/lib/routes/redact.h"
#include "base/ascii.h"

enum matcher_form {
	FORM_EXACT,
	FORM_PREFIX,
	FORM_REGEX,
	FORM_NETWORKS,
};

static const struct matcher {
	/* a subject with a colon needs a header's or parameter's name */
	const char *name, *subject;
	enum matcher_form form;
} matchers[] = {
	{ "Host", "host", FORM_EXACT },
	{ "HostHeader", "host", FORM_EXACT },
	{ "HostRegexp", "host", FORM_REGEX },
	{ "Path", "path", FORM_EXACT },
	{ "PathPrefix", "path", FORM_PREFIX },
	{ "PathRegexp", "path", FORM_REGEX },
	{ "Method", "method", FORM_EXACT },
	{ "Header", "header:", FORM_EXACT },
	{ "Headers", "header:", FORM_EXACT },
	{ "HeaderRegexp", "header:", FORM_REGEX },
	{ "HeadersRegexp", "header:", FORM_REGEX },
	{ "Query", "query:", FORM_EXACT },
	{ "QueryRegexp", "query:", FORM_REGEX },
	{ "ClientIP", "client", FORM_NETWORKS },
};

/* The parser's state within one pair of parentheses: `sum` has the finished alternatives, and
 * `product` the current && sequence. An empty rule means "nothing yet". */
struct rule_level {
	struct traefik_rule sum, product;
	int is_negated;
};

struct rule_reader {
	struct arena *arena;
	struct slice rest;
	int is_v2;
	struct errmsg *msg;
	struct slice whole;
};

static char *add_escaped_byte(char *to, char c)
{
	return to + snprintf(to, sizeof("\\x00"), "\\x%02x", (uint8_t)c);
}

const char *traefik_rule_quote(struct arena *a, struct slice text)
{
	char *quoted = arena_new(a, 4 * text.len + 1), *to = quoted;

	for (size_t i = 0; i < text.len; i++) {
		if ((uint8_t)text.data[i] <= ' ') {
			to = add_escaped_byte(to, text.data[i]);
			continue;
		}
		if (strchr("\\.+*?()|[]{}^$", text.data[i]))
			*to++ = '\\';
		*to++ = text.data[i];
	}
	return quoted;
}

const char *traefik_rule_regex(struct arena *a, const char *regex)
{
	char *whole = arena_new(a, 4 * strlen(regex) + 1), *to = whole;
	int is_escaped = 0;

	for (const char *at = regex; *at; at++) {
		if ((uint8_t)*at <= ' ')
			to = add_escaped_byte(to - is_escaped, *at);
		else
			*to++ = *at;
		is_escaped = !is_escaped && *at == '\\';
	}
	return *whole ? whole : "^";
}

/* ---- matchers ---- */

/* Returns where the first variable of Traefik 2 begins, as in "/{id:[0-9]+}"; or text.len. */
static size_t find_rule_variable(struct slice text)
{
	for (size_t i = 0; i + 1 < text.len; i++)
		if (text.data[i] == '{' && ascii_is_letter(text.data[i + 1]))
			return i;
	return text.len;
}

/* Converts a text with variables. usual: the pattern of a variable that only has a name. */
static const char *convert_rule_template(struct arena *a, struct slice text, const char *usual)
{
	const char *regex = "";

	for (size_t at = find_rule_variable(text); at < text.len; at = find_rule_variable(text)) {
		size_t end = at + 1;

		for (int depth = 1; end < text.len && depth; end++)
			depth += (text.data[end] == '{') - (text.data[end] == '}');
		struct slice pattern = { text.data + at + 1, end - at - 2 };

		if (text.data[end - 1] != '}')
			break;
		(void)slice_cut(&pattern, ':'); /* skips the variable's name */
		regex = arena_printf(a, "%s%s(?:%s)", regex,
				     traefik_rule_quote(a, (struct slice){ text.data, at }),
				     pattern.len ? traefik_rule_regex(a, arena_str(a, pattern)) :
						   usual);
		text = slice_skip(text, end);
	}
	return arena_printf(a, "%s%s", regex, traefik_rule_quote(a, text));
}

static const char *convert_rule_value(const struct rule_reader *r, const struct matcher *m,
				      const char *value)
{
	struct arena *a = r->arena;
	struct slice text = slice_of(value);
	int is_host = strcmp(m->subject, "host") == 0;

	if (m->form == FORM_NETWORKS)
		return value;
	if (m->form == FORM_REGEX && is_host && (r->is_v2 || find_rule_variable(text) < text.len))
		return arena_printf(a, "(?i:^%s$)", convert_rule_template(a, text, "[^.]+"));
	if (m->form == FORM_REGEX)
		return arena_printf(a, "(?:%s)", traefik_rule_regex(a, value));
	if (is_host && slice_is(text, "*"))
		return "^";
	if (is_host && slice_has_prefix(text, "*."))
		return arena_printf(a, "(?i:^[^.]+%s$)",
				    traefik_rule_quote(a, slice_skip(text, 1)));
	if (strcmp(m->subject, "path") == 0)
		return arena_printf(a, "^%s%s", convert_rule_template(a, text, "[^/]+"),
				    m->form == FORM_EXACT ? "$" : "");
	return arena_printf(a, strchr(m->subject, ':') ? "^%s$" : "(?i:^%s$)",
			    traefik_rule_quote(a, text));
}

/* Returns an expression that matches any of the values. */
static const char *convert_rule_values(const struct rule_reader *r, const struct matcher *m,
				       const struct strings *values)
{
	struct buf text;

	buf_init(&text, (size_t)16 * TRAEFIK_RULE_BYTES_MAX); /* more than values can need */
	for (uint32_t i = 0; i < values->count; i++) {
		if (i)
			buf_add_char(&text, m->form == FORM_NETWORKS ? ',' : '|');
		buf_add_str(&text, convert_rule_value(r, m, values->items[i]));
	}
	const char *all = arena_str(r->arena, buf_slice(&text));

	buf_done(&text);
	return all;
}

static bool is_rule_token(struct rule_reader *r, const char *token)
{
	r->rest = slice_trim(r->rest);
	if (!slice_has_prefix(r->rest, token))
		return false;
	r->rest = slice_after(r->rest, token);
	return true;
}

static int refuse_rule_here(const struct rule_reader *r, const char *expected)
{
	if (redact_is_due(SLICE("rule"), r->whole))
		errmsg_set(r->msg, 0, "expected %s after %zu characters", expected,
			   r->whole.len - r->rest.len);
	else
		errmsg_set(r->msg, 0, "expected %s at \"%.*s\"", expected, SLICE_SHOWN(r->rest));
	return ERR_INVALID;
}

/* Reads `text` or "text". Of Go's escapes, the second form has \\ and \". */
static int read_rule_string(struct rule_reader *r, const char **text)
{
	int quote = is_rule_token(r, "`") ? '`' : is_rule_token(r, "\"") ? '"' : 0;
	const char *in = r->rest.data;
	size_t end = 0, n = 0;

	for (; quote && end < r->rest.len && in[end] != quote; end++) {
		if (quote != '"' || in[end] != '\\')
			continue;
		end++;
		if (end == r->rest.len || (in[end] != '\\' && in[end] != '"'))
			return refuse_rule_here(r, "a value without escapes");
	}
	if (!quote || end == r->rest.len)
		return refuse_rule_here(r, "a value between backticks");
	char *value = arena_new(r->arena, end + 1);

	for (size_t i = 0; i < end; i++) {
		i += quote == '"' && in[i] == '\\';
		value[n++] = in[i];
	}
	r->rest = slice_skip(r->rest, end + 1);
	*text = value;
	return 0;
}

static int read_rule_values(struct rule_reader *r, struct strings *values)
{
	if (!is_rule_token(r, "("))
		return refuse_rule_here(r, "(");
	do {
		values->items = arena_grow(r->arena, values->items, values->count, sizeof(char *));
		if (read_rule_string(r, &values->items[values->count++]) < 0)
			return ERR_INVALID;
	} while (is_rule_token(r, ","));
	return is_rule_token(r, ")") ? 0 : refuse_rule_here(r, ")");
}

/* Moves the name of a header or parameter from the values to the subject. Returns the subject, or
 * NULL if the values do not fit the matcher. */
static const char *take_rule_subject(struct arena *a, const struct matcher *m,
				     struct strings *values)
{
	struct slice value = slice_of(values->items[0]), name = value;

	if (!strchr(m->subject, ':')) {
		for (uint32_t i = 0; i < values->count; i++) {
			const char *one = values->items[i];

			if (m->form != FORM_REGEX &&
			    (*m->subject == 'p' ? *one != '/' :
						  !*one || one[strcspn(one, ", \t\r\n")]))
				return NULL;
		}
		return m->subject;
	}
	if (values->count == 1 && strcmp(m->name, "Query") == 0) {
		name = slice_cut(&value, '=');
		values->items[0] = arena_str(a, value);
	} else if (values->count == 2 && slice_find(name, '=') == name.len) {
		*values = (struct strings){ values->items + 1, 1 };
	} else {
		return NULL;
	}
	const char *subject = arena_printf(a, "%s%.*s", m->subject, SLICE_ARGS(name));

	return name.len && !subject[strcspn(subject, " \t\r\n")] ? subject : NULL;
}

static struct strings list_plain_paths(struct arena *a, const struct matcher *m,
				       const struct strings *values)
{
	struct strings lines = { arena_array(a, values->count, sizeof(char *)), values->count };

	for (uint32_t i = 0; i < values->count; i++) {
		for (const char *at = values->items[i]; *at; at++)
			if (!ascii_is_alnum(*at) && !strchr("/.-_~", *at))
				return (struct strings){ 0 };
		lines.items[i] = arena_printf(
			a, m->form == FORM_EXACT ? "exact-path=%s" : "path=%s*", values->items[i]);
	}
	return lines;
}

static int read_rule_matcher(struct rule_reader *r, int is_negated, struct traefik_rule *rule)
{
	const struct matcher *m = matchers, *end = m + sizeof(matchers) / sizeof(*m);
	struct traefik_match *match = arena_new(r->arena, sizeof(*match));
	struct slice name = { r->rest.data, 0 };
	struct strings values = { 0 };

	while (name.len < r->rest.len && ascii_is_letter(name.data[name.len]))
		name.len++;
	while (m < end && !slice_is_nocase(name, m->name))
		m++;
	if (m == end)
		return refuse_rule_here(r, "a matcher such as Host or PathPrefix");
	r->rest = slice_skip(r->rest, name.len);
	if (read_rule_values(r, &values) < 0)
		return ERR_INVALID;
	const char *subject = take_rule_subject(r->arena, m, &values);

	if (!subject)
		return errmsg_set(r->msg, ERR_INVALID, "%s cannot take these values", m->name);
	const char *regex = convert_rule_values(r, m, &values);

	match->path = "";
	if (!is_negated && strcmp(subject, "path") == 0 && m->form != FORM_REGEX)
		match->paths = list_plain_paths(r->arena, m, &values);
	if (!is_negated && strcmp(subject, "path") == 0)
		match->path = regex;
	else if (!is_negated && strcmp(subject, "host") == 0 && m->form == FORM_EXACT &&
		 !strings_have(&values, "*"))
		match->hosts = values;
	else
		match->others = strings_with(
			r->arena, &match->others,
			arena_printf(r->arena, "%s%s %s", is_negated ? "!" : "", subject, regex));
	*rule = (struct traefik_rule){ match, 1 };
	return 0;
}

/* ---- && and || ---- */

static struct strings join_rule_lists(struct arena *a, const struct strings *first,
				      const struct strings *second)
{
	struct strings all = { arena_array(a, first->count + second->count, sizeof(char *)), 0 };

	for (uint32_t i = 0; i < first->count; i++)
		all.items[all.count++] = first->items[i];
	for (uint32_t i = 0; i < second->count; i++)
		if (!strings_have(&all, second->items[i]))
			all.items[all.count++] = second->items[i];
	return all;
}

/* Adds an alternative to the rule. Merges it with an alternative that differs only in its hosts,
 * or only in its path. */
static int add_rule_match(struct rule_reader *r, struct traefik_rule *rule,
			  const struct traefik_match *new)
{
	if (new->others.count > TRAEFIK_RULE_CONDITIONS_MAX)
		return errmsg_set(r->msg, ERR_LIMIT, "joins more than %d conditions with &&",
				  TRAEFIK_RULE_CONDITIONS_MAX);
	for (struct traefik_match *m = rule->items; m && m < rule->items + rule->count; m++) {
		if (!strings_equal(&m->others, &new->others))
			continue;
		if (m->hosts.count && new->hosts.count && strcmp(m->path, new->path) == 0) {
			m->hosts = join_rule_lists(r->arena, &m->hosts, &new->hosts);
			return 0;
		}
		if (strings_equal(&m->hosts, &new->hosts) &&
		    strlen(m->path) < TRAEFIK_RULE_BYTES_MAX) {
			m->path = *m->path && *new->path ?
					  arena_printf(r->arena, "%s|%s", m->path, new->path) :
					  "";
			m->paths = m->paths.count && new->paths.count ?
					   join_rule_lists(r->arena, &m->paths, &new->paths) :
					   (struct strings){ 0 };
			return 0;
		}
	}
	if (rule->count == TRAEFIK_RULE_ROUTES_MAX)
		return errmsg_set(r->msg, ERR_LIMIT, "needs more than %d routes: divide it",
				  TRAEFIK_RULE_ROUTES_MAX);
	rule->items = arena_grow(r->arena, rule->items, rule->count, sizeof(*new));
	rule->items[rule->count++] = *new;
	return 0;
}

static struct traefik_match require_both_matches(const struct rule_reader *r,
						 const struct traefik_match *a,
						 const struct traefik_match *b)
{
	struct traefik_match both = { a->hosts.count ? a->hosts : b->hosts,
				      *a->path ? a->path : b->path, *a->path ? a->paths : b->paths,
				      join_rule_lists(r->arena, &a->others, &b->others) };

	if (a->hosts.count && b->hosts.count)
		both.others =
			strings_with(r->arena, &both.others,
				     arena_printf(r->arena, "host %s",
						  convert_rule_values(r, matchers, &b->hosts)));
	if (*a->path && *b->path)
		both.others = strings_with(r->arena, &both.others,
					   arena_printf(r->arena, "path %s", b->path));
	return both;
}

/* Joins `other` to *rule, with && if is_and, else with ||. */
static int join_rules(struct rule_reader *r, struct traefik_rule *rule,
		      const struct traefik_rule *other, int is_and)
{
	struct traefik_rule all = { 0 };
	int err = 0;

	if (!rule->count) {
		*rule = *other;
		return 0;
	}
	for (uint32_t i = 0; !is_and && i < rule->count + other->count && err == 0; i++)
		err = add_rule_match(r, &all,
				     i < rule->count ? &rule->items[i] :
						       &other->items[i - rule->count]);
	for (uint32_t i = 0; is_and && i < rule->count * other->count && err == 0; i++) {
		struct traefik_match both = require_both_matches(r, &rule->items[i / other->count],
								 &other->items[i % other->count]);

		err = add_rule_match(r, &all, &both);
	}
	*rule = all;
	return err;
}

/* Ends a sequence of operands joined by &&, and adds it to the level's alternatives. */
static int end_rule_product(struct rule_reader *r, struct rule_level *level)
{
	int err = join_rules(r, &level->sum, &level->product, level->is_negated);

	level->product = (struct traefik_rule){ 0 };
	return err;
}

/* Reads a matcher with the parentheses that open before it and close after it. */
static int read_rule_operand(struct rule_reader *r, struct rule_level *levels, int *depth)
{
	int is_negated = levels[*depth].is_negated;
	struct traefik_rule operand = { 0 };

	for (;;) {
		if (is_rule_token(r, "!")) {
			is_negated = !is_negated;
			continue;
		}
		if (!is_rule_token(r, "("))
			break;
		if (*depth == TRAEFIK_RULE_DEPTH_MAX)
			return errmsg_set(r->msg, ERR_LIMIT,
					  "has more than %d levels of parentheses",
					  TRAEFIK_RULE_DEPTH_MAX);
		levels[++*depth] = (struct rule_level){ .is_negated = is_negated };
	}
	int err = read_rule_matcher(r, is_negated, &operand);

	while (err == 0) {
		struct rule_level *level = &levels[*depth];

		err = join_rules(r, &level->product, &operand, !level->is_negated);
		if (err < 0 || !*depth || !is_rule_token(r, ")"))
			break;
		err = end_rule_product(r, level);
		operand = level->sum;
		--*depth;
	}
	return err;
}

int traefik_rule_parse(struct arena *a, const char *text, int is_v2, struct traefik_rule *rule,
		       struct errmsg *msg)
{
	struct rule_level levels[TRAEFIK_RULE_DEPTH_MAX + 1] = { 0 };
	struct rule_reader r = { a, slice_of(text), is_v2, msg, slice_of(text) };
	int depth = 0, err = 0;

	if (r.rest.len > TRAEFIK_RULE_BYTES_MAX)
		return errmsg_set(msg, ERR_LIMIT, "is longer than %d bytes: divide it",
				  TRAEFIK_RULE_BYTES_MAX);
	for (int has_more = 1; has_more && err == 0;) {
		err = read_rule_operand(&r, levels, &depth);
		if (err < 0 || is_rule_token(&r, "&&"))
			continue;
		has_more = is_rule_token(&r, "||");
		err = end_rule_product(&r, &levels[depth]);
	}
	if (err == 0 && (depth || r.rest.len))
		return refuse_rule_here(&r, depth ? "&&, || or )" : "&& or ||");
	if (err == 0)
		*rule = levels[0].sum;
	return err;
}

static bool may_share_host(const struct strings *a, const struct strings *b)
{
	for (uint32_t i = 0; i < a->count; i++)
		for (uint32_t k = 0; k < b->count; k++)
			if (*a->items[i] == '*' || *b->items[k] == '*' ||
			    slice_is_nocase(slice_of(a->items[i]), b->items[k]))
				return true;
	return !a->count || !b->count;
}

bool traefik_rule_may_overlap(const struct traefik_rule *a, const struct traefik_rule *b)
{
	for (uint32_t i = 0; i < a->count; i++)
		for (uint32_t k = 0; k < b->count; k++)
			if (may_share_host(&a->items[i].hosts, &b->items[k].hosts))
				return true;
	return false;
}
