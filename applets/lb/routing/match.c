/* Implements match.h. The different ways in which servers may read a path are computed only when
 * they are needed. */
#include "applets/lb/routing/match.h"
#include "applets/lb/routing/normal_path.h"
#include "base/ascii.h"
#include "http/url.h"

enum { DECODINGS_MAX = 4 }; /* each proxy or framework on the way may decode once */
/* the most values of one header or parameter that are checked; each may cost PATTERN_STEPS_MAX */
enum { VALUES_MAX = 16 };
/* indexes of lb_question.readings */
enum { USUAL, EARLY_PARAMETERS, LATE_PARAMETERS, AS_URL, READINGS };
enum { LITERAL = 1, ANY_CASE = 2, EXACT = 4, ENCODED = 8 }; /* how to compare paths */
enum { WORDS = 16 }; /* when case differs, a raw prefix must not end inside a word */

/* Removes a path's next character. Returns '/' at the end. */
static int cut_path_char(struct slice *path, unsigned how)
{
	int c;

	if (!path->len)
		return '/';
	if (how & LITERAL) {
		*path = slice_skip(*path, 1);
		return path->data[-1];
	}
	c = normal_cut(path, how & ENCODED ? NORMAL_ENCODED : NORMAL_DECODED);
	return how & ANY_CASE ? ascii_lower((char)c) : c;
}

/* Returns true if the path matches a prefix that ends in '*' only in another letter case, and
 * continues the same word, as "/APIARY" does for "/api*". rest: the path after the prefix. */
static bool is_other_word(struct slice prefix, struct slice path, struct slice rest, unsigned how)
{
	if (!ascii_is_alnum(prefix.data[prefix.len - 1]))
		return false;
	/* An encoded prefix cannot be compared byte by byte. */
	if (strchr(prefix.data, '%'))
		return false;
	if (!ascii_is_alnum((char)cut_path_char(&rest, how)))
		return false;
	return path.len <= prefix.len || !slice_same(path.data, prefix.data, prefix.len);
}

/* Returns true if a route's path may end before `rest`. */
static bool may_end_before(struct slice rest, unsigned how)
{
	/* A backend that ignores the case may ignore a final slash, too. */
	if (how & EXACT)
		return !rest.len || ((how & ANY_CASE) && slice_is(rest, "/"));
	/* The cast drops the flag NORMAL_CODE of a percent-encoded character, so that "%2F" ends a
	 * segment, too. */
	const uint8_t next = (uint8_t)cut_path_char(&rest, how);

	/* A prefix matches whole segments. Parameters after ';' are not part of the segment. */
	return next == '/' || (next == ';' && !(how & LITERAL));
}

/* Returns how much of the path the route's path covers, or -1. With ANY_CASE, its own length. A
 * route's path that ends with '*' is a raw prefix, which may end within a segment. */
static int compare_route_path(struct slice own, struct slice path, unsigned how)
{
	const char last = own.data[own.len - 1];
	const bool is_raw = last == '*';
	const bool ignores_slash = last == '/' && (how & (EXACT | ANY_CASE)) != EXACT;
	const struct slice prefix = { own.data, own.len - (is_raw || ignores_slash) };
	/* If this is true, the end of the path counts as a slash. */
	const bool may_be_shorter = (how & ANY_CASE) || !(is_raw || (how & EXACT));
	struct slice rest = path;

	/* The final '*' stays in `own`, so that the path "/.*" is not read as ending in the segment
	 * ".". */
	own.len = prefix.len + is_raw;
	while (own.len > (size_t)is_raw) {
		if (!rest.len && !may_be_shorter)
			return -1;
		if (cut_path_char(&own, how) != cut_path_char(&rest, how))
			return -1;
	}
	if (is_raw && !(how & EXACT)) {
		if ((how & WORDS) && is_other_word(prefix, path, rest, how))
			return -1;
	} else if (!may_end_before(rest, how)) {
		return -1;
	}
	return (int)(how & ANY_CASE ? prefix.len : path.len - rest.len);
}

static int match_path_list(const struct strings *paths, struct slice path, unsigned how)
{
	int best = -1;

	for (uint32_t i = 0; i < paths->count; i++) {
		int n = compare_route_path(slice_of(paths->items[i]), path, how);

		best = n > best ? n : best;
	}
	return best;
}

int match_prefixes(const struct strings *prefixes, struct slice path)
{
	/* try the encoded form first, so that a "%2F" after the prefix is not stripped with it */
	int n = match_path_list(prefixes, path, ENCODED);

	return n < 0 ? match_path_list(prefixes, path, 0) : n;
}

/* ---- the readings ---- */

/* Each of these four changes a text in its place, and returns its new length. */

static size_t drop_path_parameters(char *text, size_t len)
{
	size_t n = 0;
	int is_parameter = 0;

	for (size_t i = 0; i < len; i++) {
		is_parameter = text[i] == ';' || (is_parameter && text[i] != '/');
		if (!is_parameter)
			text[n++] = text[i];
	}
	return n;
}

static size_t decode_path_usually(char *text, size_t len)
{
	size_t n = 0;

	for (struct slice rest = { text, len }; rest.len;)
		text[n++] = (char)cut_path_char(&rest, 0);
	return n;
}

static size_t decode_path_fully(char *text, size_t len)
{
	for (int i = 0; i < DECODINGS_MAX; i++)
		len = decode_path_usually(text, len);
	for (size_t i = 0; i < len; i++) {
		if (text[i] == '\0' || text[i] == '?' || text[i] == '#')
			return i;
		if (text[i] == '\\')
			text[i] = '/';
	}
	return len;
}

/* Drops blanks around the segments and dots at their ends, as Windows does, and empty segments. */
static size_t trim_path_segments(char *text, size_t len, int *has_parent)
{
	struct slice rest = { text, len };
	size_t n = 0;

	(void)slice_cut(&rest, '/'); /* what precedes the first segment */
	while (rest.data) {
		struct slice segment = slice_cut(&rest, '/');
		int dots = 0;

		while (segment.len && (uint8_t)*segment.data <= ' ')
			segment = slice_skip(segment, 1);
		while (segment.len && (segment.data[segment.len - 1] == '.' ||
				       (uint8_t)segment.data[segment.len - 1] <= ' '))
			dots += segment.data[--segment.len] == '.';
		*has_parent |= !segment.len && dots == 2;
		if (!segment.len && rest.data)
			continue;
		text[n++] = '/';
		memmove(text + n, segment.data, segment.len);
		n += segment.len;
	}
	return n;
}

static size_t count_path_run(struct slice path, int of_slashes)
{
	size_t n = 0;

	while (n < path.len && (path.data[n] == '/' || path.data[n] == '\\') == of_slashes)
		n++;
	return n;
}

/* Strips a leading "//HOST" from the path, because a URL parser such as that of Node.js reads
 * "//x/admin" as the host x and the path /admin. */
static struct slice skip_path_host(struct slice path)
{
	size_t slashes = count_path_run(path, 1);

	if (slashes < 2)
		return path;
	path = slice_skip(path, slashes);
	path = slice_skip(path, count_path_run(path, 0));
	return path.len ? path : SLICE("/");
}

static void read_question_path(struct lb_question *q)
{
	for (int i = USUAL; i < READINGS && !q->is_read; i++) {
		struct slice path = i == AS_URL ? skip_path_host(q->path) : q->path;
		char *text = arena_str(&q->arena, path);
		size_t n = path.len;

		if (i == EARLY_PARAMETERS)
			n = drop_path_parameters(text, n);
		if (i == USUAL) {
			n = decode_path_usually(text, n);
		} else {
			n = drop_path_parameters(text, decode_path_fully(text, n));
			n = trim_path_segments(text, n, &q->has_parent);
		}
		q->readings[i] = (struct slice){ text, n };
	}
	q->is_read = 1;
}

void match_done(struct lb_question *q)
{
	arena_done(&q->arena);
	q->is_read = 0;
}

/* ---- conditions ---- */

static int match_paths(const struct strings *paths, unsigned how, struct lb_question *q,
		       enum match_reading reading)
{
	int best;

	if (reading == MATCH_AS_TRAEFIK)
		return match_path_list(paths, q->traefik_path, how | LITERAL);
	if (!paths->count || reading == MATCH_USUALLY)
		return match_path_list(paths, q->path, how);
	read_question_path(q);
	if (reading == MATCH_SURELY)
		return q->has_parent ? -1 : match_path_list(paths, q->path, how | LITERAL);
	best = q->has_parent ? INT16_MAX : -1;
	for (int i = USUAL; i < READINGS; i++) {
		int n = match_path_list(paths, i == USUAL ? q->path : q->readings[i],
					how | ANY_CASE);

		best = n > best ? n : best;
	}
	return best;
}

static bool has_match(struct lb_question *q, const struct pattern *p, struct slice text)
{
	int found = q->is_too_costly ? ERR_LIMIT : pattern_matches(p, text);

	q->is_too_costly = found < 0;
	return found > 0;
}

static bool match_path_pattern(const struct lb_condition *c, struct lb_question *q,
			       enum match_reading reading)
{
	bool is_possibly = reading == MATCH_POSSIBLY;
	const struct pattern *p = is_possibly ? c->any_case : c->pattern;

	read_question_path(q);
	if (reading == MATCH_USUALLY)
		return has_match(q, p, q->readings[USUAL]);
	if (q->has_parent || has_match(q, p, q->path) == is_possibly)
		return is_possibly;
	for (int i = USUAL; i < READINGS; i++) {
		struct slice path = q->readings[i];

		if (!slice_equal(path, q->path) && has_match(q, p, path) == is_possibly)
			return is_possibly;
		if (is_possibly && i != USUAL && path.len > 1 && path.data[path.len - 1] == '/' &&
		    has_match(q, p, (struct slice){ path.data, path.len - 1 }))
			return true;
	}
	return !is_possibly;
}

static bool match_header_pattern(const struct lb_condition *c, struct lb_question *q)
{
	int count = 0;

	for (struct http_field f = { 0 }; message_next(q->request, &f);) {
		if (!slice_is_nocase(f.name, c->name))
			continue;
		q->is_too_costly |= ++count > VALUES_MAX;
		if (has_match(q, c->pattern, f.value))
			return true;
	}
	return false;
}

static bool match_query_pattern(const struct lb_condition *c, struct lb_question *q)
{
	struct slice rest = message_part(q->request, HTTP_TARGET), name, value;
	int count = 0;

	for ((void)slice_cut(&rest, '?'); rest.len;) {
		struct slice parameter = slice_cut(&rest, '&');

		if (http_query_next(&parameter, &q->arena, &name, &value) <= 0 ||
		    !slice_is(name, c->name))
			continue;
		q->is_too_costly |= ++count > VALUES_MAX;
		if (has_match(q, c->pattern, value))
			return true;
	}
	return false;
}

static bool match_condition(const struct lb_condition *c, struct lb_question *q,
			    enum match_reading reading)
{
	switch (c->part) {
	case WHEN_HOST:
		return has_match(q, c->pattern, q->host);
	case WHEN_PATH:
		if (reading == MATCH_AS_TRAEFIK)
			return has_match(q, c->pattern, q->traefik_path);
		return match_path_pattern(c, q, c->is_negated ? -reading : reading);
	case WHEN_METHOD:
		return has_match(q, c->pattern, message_part(q->request, HTTP_METHOD));
	case WHEN_HEADER:
		return match_header_pattern(c, q);
	case WHEN_QUERY:
		return match_query_pattern(c, q);
	case WHEN_CLIENT:
		return q->from && origin_is_in(q->from, c->clients);
	}
	return false;
}

static bool has_route_header(const struct http_message *request, struct slice value)
{
	struct slice name = slice_cut(&value, ':');

	for (struct http_field f = { 0 }; message_next(request, &f);)
		if (f.name.len == name.len && slice_same_nocase(f.name.data, name.data, name.len) &&
		    slice_equal(f.value, slice_trim(value)))
			return true;
	return false;
}

bool match_port(const struct lb_route *route, struct lb_listen at)
{
	for (const struct lb_listen *l = route->listens; l < route->listens + route->listen_count;
	     l++)
		if (l->port == at.port && l->kind == at.kind && ip_equal(l->address, at.address))
			return true;
	return false;
}

bool match_place(const struct lb_route *route, struct lb_question *q, enum match_reading reading)
{
	const struct lb_settings *s = &route->set;
	bool fits = match_port(route, q->at);

	if (fits && (s->path.count || s->exact_path.count))
		fits = match_paths(&s->path, 0, q, reading) >= 0 ||
		       match_paths(&s->exact_path, EXACT, q, reading) >= 0;
	for (uint32_t i = 0; fits && i < route->rules.condition_count; i++) {
		const struct lb_condition *c = &route->rules.conditions[i];

		if (c->part == WHEN_HOST || (c->part == WHEN_PATH && !c->is_negated))
			fits = match_condition(c, q, reading) != c->is_negated;
	}
	return fits;
}

/* This comparison is case-sensitive. Otherwise "!path ^/api" would refuse "/API-guide", and "!path
 * [A-Z]" would refuse every word. */
bool match_may_exclude(const struct lb_route *route, struct lb_question *q)
{
	for (uint32_t i = 0; i < route->rules.condition_count; i++) {
		const struct lb_condition *c = &route->rules.conditions[i];

		if (c->part != WHEN_PATH || !c->is_negated)
			continue;
		read_question_path(q);
		for (int k = EARLY_PARAMETERS; k < READINGS; k++)
			if (q->has_parent || (!slice_equal(q->readings[k], q->readings[USUAL]) &&
					      has_match(q, c->pattern, q->readings[k])))
				return true;
	}
	return false;
}

int64_t match_route(const struct lb_route *route, struct lb_question *q, enum match_reading reading,
		    size_t *prefix_len)
{
	const struct lb_settings *s = &route->set;
	const struct lb_rules *rules = &route->rules;
	int prefix = 0, exact = -1, fits = !s->method.count;
	int is_by_words = reading == MATCH_POSSIBLY && route->is_router;
	uint32_t conditions = s->header.count + !!s->method.count + rules->condition_count;

	if (s->passthrough > 0 || !match_port(route, q->at))
		return -1;
	if (reading == MATCH_AS_TRAEFIK && !route->is_router)
		reading = MATCH_USUALLY;
	if (s->path.count || s->exact_path.count) {
		prefix = match_paths(&s->path, is_by_words ? WORDS : 0, q, reading);
		exact = match_paths(&s->exact_path, EXACT, q, reading);
	}
	prefix = exact > prefix ? exact : prefix;
	for (uint32_t i = 0; i < s->method.count; i++)
		fits |= slice_is_nocase(message_part(q->request, HTTP_METHOD), s->method.items[i]);
	fits &= prefix >= 0;
	for (uint32_t i = 0; fits && i < s->header.count; i++)
		fits = has_route_header(q->request, slice_of(s->header.items[i]));
	for (uint32_t i = 0; fits && i < rules->condition_count; i++)
		fits = match_condition(&rules->conditions[i], q, reading) !=
		       rules->conditions[i].is_negated;
	if (!fits)
		return -1;
	*prefix_len = (size_t)prefix;
	return (int64_t)(2 * prefix + (exact == prefix)) << 20 | conditions << 1;
}
