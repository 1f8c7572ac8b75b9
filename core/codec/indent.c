/* Implements indent.h. */
#include "codec/indent.h"
#include "base/ascii.h"

static void new_line(struct buf *out, unsigned level)
{
	buf_add_char(out, '\n');
	for (unsigned i = 0; i < level; i++)
		buf_add_str(out, "    ");
}

/* Returns the next character after i that is not a blank, or 0. */
static char next_sign(struct slice s, size_t i)
{
	for (i++; i < s.len; i++)
		if (!ascii_is_blank(s.data[i]))
			return s.data[i];
	return 0;
}

static size_t string_end(struct slice s, size_t i)
{
	for (i++; i < s.len && s.data[i] != '"'; i++)
		if (s.data[i] == '\\')
			i++;
	return i < s.len ? i : s.len - 1;
}

void indent_json(struct buf *out, struct slice text, unsigned level)
{
	int is_empty = 0;

	for (size_t i = 0; i < text.len; i++) {
		char c = text.data[i];
		size_t end;

		switch (c) {
		case '"':
			end = string_end(text, i);
			buf_add(out, text.data + i, end - i + 1);
			i = end;
			break;
		case '{':
		case '[':
			buf_add_char(out, c);
			is_empty = next_sign(text, i) == '}' || next_sign(text, i) == ']';
			if (!is_empty)
				new_line(out, ++level);
			break;
		case '}':
		case ']':
			if (!is_empty)
				new_line(out, --level);
			is_empty = 0;
			buf_add_char(out, c);
			break;
		case ',':
			buf_add_char(out, c);
			new_line(out, level);
			break;
		case ':':
			buf_add_str(out, ": ");
			break;
		default:
			if (!ascii_is_blank(c))
				buf_add_char(out, c);
		}
	}
}
