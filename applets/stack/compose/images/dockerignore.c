/* Implements dockerignore.h. Matching keeps the set of positions in the path that the pattern has
 * reached so far, so its time is at most the product of both lengths. */
#include "applets/stack/compose/images/dockerignore.h"
#include <string.h>
#include "applets/stack/load/load.h"
#include "base/path.h"

struct dockerignore dockerignore_parse(struct arena *a, struct slice text)
{
	struct dockerignore rules = { .has_exceptions = 0 };
	struct strings *all = &rules.patterns;

	if (slice_has_prefix(text, "\xef\xbb\xbf"))
		text = slice_skip(text, 3);
	while (text.len) {
		struct slice raw = slice_cut(&text, '\n'), line = slice_trim(raw);
		int is_exception = slice_has_prefix(line, "!");
		const char *path;

		if (!line.len || raw.data[0] == '#')
			continue;
		path = path_clean(a, "/", slice_trim(slice_skip(line, (size_t)is_exception)));
		if (!path[1])
			continue;
		all->items = arena_grow(a, all->items, all->count, sizeof(char *));
		all->items[all->count++] = is_exception ? arena_printf(a, "!%s", path + 1) : path;
		rules.has_exceptions |= is_exception;
	}
	return rules;
}

static bool is_continuation_byte(char c)
{
	return ((uint8_t)c & 0xc0) == 0x80;
}

/* Removes the first character of UTF-8 from a text that is not empty. Returns a number that sorts
 * as the character does. */
static uint32_t take_utf8_character(struct slice *text)
{
	uint32_t bytes = (uint8_t)text->data[0];
	size_t n = 1;

	while (n < text->len && n < sizeof(bytes) && is_continuation_byte(text->data[n]))
		bytes = bytes << 8 | (uint8_t)text->data[n++];
	*text = slice_skip(*text, n);
	return bytes;
}

/* Returns the length of the pattern's first element that stands for one character. */
static size_t element_length(const char *pattern)
{
	const char *end = *pattern == '[' && pattern[1] ? strchr(pattern + 2, ']') : NULL;
	struct slice rest = slice_of(pattern + (*pattern == '\\' && pattern[1]));

	if (end)
		return (size_t)(end - pattern) + 1;
	(void)take_utf8_character(&rest); /* only its length counts */
	return (size_t)(rest.data - pattern);
}

/* Returns true if c matches a character class; `members` is the text between [ and ]. */
static bool is_in_class(struct slice members, uint32_t c)
{
	const bool is_negated = slice_has_prefix(members, "^");
	bool has = false;

	for (members = slice_skip(members, is_negated); members.len;) {
		const uint32_t low = take_utf8_character(&members);
		uint32_t high = low;

		if (members.len > 1 && members.data[0] == '-') {
			members = slice_skip(members, 1);
			high = take_utf8_character(&members);
		}
		has |= low <= c && c <= high;
	}
	return has != is_negated;
}

static bool is_element_of(struct slice element, uint32_t c)
{
	if (slice_is(element, "?"))
		return c != '/';
	if (element.data[0] == '[' && element.len > 2 && element.data[element.len - 1] == ']')
		return is_in_class((struct slice){ element.data + 1, element.len - 2 }, c);
	element = slice_skip(element, element.data[0] == '\\' && element.len > 1);
	return take_utf8_character(&element) == c;
}

/* Moves each reached position over one character that matches. Returns true if any is left. */
static bool pass_element(struct slice element, struct slice path, uint8_t *reached)
{
	bool is_alive = false;

	for (size_t i = path.len + 1; i-- > 0;) {
		struct slice rest = slice_skip(path, i);
		const bool is_at_character =
			reached[i] && rest.len && (i == 0 || !is_continuation_byte(rest.data[0]));

		reached[i] = 0;
		if (is_at_character && is_element_of(element, take_utf8_character(&rest))) {
			reached[path.len - rest.len] = 1;
			is_alive = true;
		}
	}
	return is_alive;
}

/* Extends the reached positions over * or **, and returns the pattern's rest. */
static const char *pass_stars(const char *pattern, int is_first, struct slice path,
			      uint8_t *reached)
{
	const char *rest = pattern + 2;
	int is_open = 0, is_any;

	if (pattern[1] != '*') {
		for (size_t i = 0; i < path.len; i++)
			reached[i + 1] |= reached[i] && path.data[i] != '/';
		return pattern + 1;
	}
	is_any = !*rest || (is_first && !rest[strcspn(rest, "*?[\\")] && *rest != '/');
	for (size_t i = 0; i < path.len; i++) {
		is_open |= reached[i];
		reached[i + 1] |= is_open && (is_any || path.data[i] == '/');
	}
	return rest + (*rest == '/');
}

static bool is_matched_by(const char *pattern, struct slice path)
{
	uint8_t reached[DOCKERIGNORE_PATH_MAX + 1];
	int is_alive = 1;

	memset(reached, 0, path.len + 1);
	reached[0] = 1;
	for (const char *at = pattern; *at && is_alive;) {
		size_t n = element_length(at);

		if (*at == '*') {
			at = pass_stars(at, at == pattern, path, reached);
			continue;
		}
		is_alive = pass_element((struct slice){ at, n }, path, reached);
		at += n;
	}
	for (size_t i = 1; i <= path.len; i++)
		if (reached[i] && (i == path.len || path.data[i] == '/'))
			return true;
	return false;
}

bool dockerignore_has(const struct dockerignore *rules, struct slice path)
{
	for (uint32_t i = rules->patterns.count; i > 0 && path.len <= DOCKERIGNORE_PATH_MAX; i--) {
		const char *pattern = rules->patterns.items[i - 1];

		if (is_matched_by(pattern + 1, path))
			return *pattern != '!';
	}
	return false;
}
