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

/* Returns the length of the pattern's first element that stands for one byte. */
static size_t element_length(const char *pattern)
{
	const char *end = *pattern == '[' && pattern[1] ? strchr(pattern + 2, ']') : NULL;

	return end ? (size_t)(end - pattern) + 1 : *pattern == '\\' && pattern[1] ? 2 : 1;
}

static int is_element_of(const char *element, size_t n, uint8_t c)
{
	size_t first = n > 2 && element[1] == '^' ? 2 : 1;
	int has = 0;

	if (n <= 2)
		return *element == '?' ? c != '/' : (uint8_t)element[n - 1] == c;
	for (size_t i = first; i < n - 1; i++) {
		uint8_t low = (uint8_t)element[i];

		if (i + 2 < n - 1 && element[i + 1] == '-')
			i += 2;
		has |= low <= c && c <= (uint8_t)element[i];
	}
	return has != (first == 2);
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

static int is_matched_by(const char *pattern, struct slice path)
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
		is_alive = 0;
		for (size_t i = path.len; i > 0; i--) {
			reached[i] =
				reached[i - 1] && is_element_of(at, n, (uint8_t)path.data[i - 1]);
			is_alive |= reached[i];
		}
		reached[0] = 0;
		at += n;
	}
	for (size_t i = 1; i <= path.len; i++)
		if (reached[i] && (i == path.len || path.data[i] == '/'))
			return 1;
	return 0;
}

int dockerignore_has(const struct dockerignore *rules, struct slice path)
{
	for (uint32_t i = rules->patterns.count; i > 0 && path.len <= DOCKERIGNORE_PATH_MAX; i--) {
		const char *pattern = rules->patterns.items[i - 1];

		if (is_matched_by(pattern + 1, path))
			return *pattern != '!';
	}
	return 0;
}
