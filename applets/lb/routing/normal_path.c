/* Implements normal_path.h. A stray '%' is encoded, or else "%%32e" would become a new "%2e". */
#include "applets/lb/routing/normal_path.h"
#include "base/ascii.h"
#include "http/url.h"

static bool is_unreserved_char(int c)
{
	return ascii_is_alnum((char)c) || c == '-' || c == '.' || c == '_' || c == '~';
}

static bool is_reserved_char(int c)
{
	return c && strchr("/:?#[]@!$&'()*+,;=", c);
}

static bool begins_with_code(struct slice path)
{
	return path.len > 2 && *path.data == '%' && http_hex_value(path.data[1]) >= 0 &&
	       http_hex_value(path.data[2]) >= 0;
}

static inline int cut_one_char(struct slice *path, enum normal_form form)
{
	const char *at = path->data;
	int is_code = begins_with_code(*path);
	int c = is_code ? http_hex_value(at[1]) * 16 + http_hex_value(at[2]) : (uint8_t)*at;

	*path = slice_skip(*path, is_code ? 3 : 1);
	if (form == NORMAL_DECODED || is_unreserved_char(c))
		return c;
	if (is_reserved_char(c))
		return is_code ? c + NORMAL_CODE : c;
	return form == NORMAL_ENCODED || c == '%' ? c + NORMAL_CODE : c;
}

int normal_cut(struct slice *path, enum normal_form form)
{
	int c = cut_one_char(path, form);

	while (c == '/' && path->len) {
		struct slice rest = *path;
		int next = cut_one_char(&rest, form);

		if (next == '.')
			next = rest.len ? cut_one_char(&rest, form) : '/';
		if (next != '/')
			break;
		*path = rest;
	}
	return c;
}

/* Returns true for the usual paths, which are the same in every form. */
static bool is_plain_path(struct slice path)
{
	for (size_t i = 0; i < path.len; i++) {
		char c = path.data[i];

		if (c == '/' || c == '.' ? i && path.data[i - 1] == '/' : !is_unreserved_char(c))
			return false;
	}
	return true;
}

struct slice normal_path(struct arena *a, struct slice path, enum normal_form form)
{
	static const char digits[] = "0123456789ABCDEF";

	if (is_plain_path(path))
		return path;
	char *text = arena_new(a, 3 * path.len);
	size_t n = 0;

	while (path.len) {
		int c = normal_cut(&path, form);

		if (c < NORMAL_CODE) {
			text[n++] = (char)c;
			continue;
		}
		text[n++] = '%';
		text[n++] = digits[c / 16 % 16];
		text[n++] = digits[c % 16];
	}
	return (struct slice){ text, n };
}

bool normal_is_disputed(struct slice path)
{
	int before = 0, last = 0;

	while (path.len) {
		if (*path.data == '%' && !begins_with_code(path))
			return true;
		before = last;
		last = cut_one_char(&path, NORMAL_DECODED);
	}
	return before == '/' && last == '.';
}
