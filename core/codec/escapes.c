/* Implements escapes.h. The output must not form a sequence from bytes that a dropped sequence has
 * separated, so only whole characters pass. */
#include "codec/escapes.h"
#include <assert.h>
#include <string.h>

#define COLOURS_OFF "\033[0m"

enum token_kind {
	TOKEN_TEXT,
	TOKEN_LINE_END,
	TOKEN_COLOUR,
	TOKEN_SEQUENCE,
	TOKEN_UNSAFE,
	TOKEN_UNFINISHED, /* needs more bytes; if none come, the first byte is unsafe */
};

struct escape_token {
	enum token_kind kind;
	size_t len;
};

static const struct escape_token unsafe_byte = { TOKEN_UNSAFE, 1 },
				 unfinished = { TOKEN_UNFINISHED, 1 };

/* Finds "concealed" among the parameters of SGR. After 38, 48 or 58, an 8 may be part of a colour:
 * 5;INDEX or 2;RED;GREEN;BLUE. */
static bool has_concealment(struct slice parameters)
{
	bool is_colour_next = false;

	while (parameters.len) {
		struct slice parts = slice_cut(&parameters, ';');
		const bool has_parts = slice_find(parts, ':') < parts.len;
		const struct slice digits = slice_cut(&parts, ':');
		uint64_t n = 0;

		/* Treat a huge number as "concealed" too, because a terminal may wrap it around to
		 * 8. */
		if (digits.len && (slice_to_u64(digits, UINT8_MAX, &n) < 0 || n == 8))
			return true;
		for (int i = n == 5 ? 1 : n == 2 ? 3 : 0; is_colour_next && i > 0; i--)
			slice_cut(&parameters, ';');
		is_colour_next = !is_colour_next && !has_parts && (n == 38 || n == 48 || n == 58);
	}
	return false;
}

/* Reads a control sequence (ECMA-48, 5.4). The text begins with ESC. */
static struct escape_token measure_sequence(struct slice text)
{
	bool is_numeric = true;

	if (text.len > 1 && text.data[1] != '[')
		return unsafe_byte;
	for (size_t n = 2; n < ESCAPES_SEQUENCE_MAX; n++) {
		if (n >= text.len)
			return unfinished;
		const char c = text.data[n];

		if (c < ' ' || c > '~')
			break;
		if (c == 'm' && is_numeric &&
		    !has_concealment((struct slice){ text.data + 2, n - 2 }))
			return (struct escape_token){ TOKEN_COLOUR, n + 1 };
		if (c >= '@')
			return (struct escape_token){ TOKEN_SEQUENCE, n + 1 };
		is_numeric = is_numeric && c >= '0' && c <= ';';
	}
	return unsafe_byte;
}

/* Reads one character, and accepts only valid UTF-8. A terminal may mistake a stray byte, or an
 * overlong form (RFC 3629, 3), for a C1 control. */
static struct escape_token measure_character(struct slice text)
{
	const uint8_t *c = (const uint8_t *)text.data;
	const size_t n = c[0] < 0x80 ? 1 : c[0] < 0xe0 ? 2 : c[0] < 0xf0 ? 3 : 4;

	if (n > 1 && (c[0] < 0xc2 || c[0] > 0xf4))
		return unsafe_byte;
	for (size_t i = 1; i < n; i++) {
		if (i == text.len)
			return unfinished;
		if ((c[i] & 0xc0) != 0x80)
			return unsafe_byte;
	}
	const bool is_overlong = (c[0] == 0xe0 && c[1] < 0xa0) || (c[0] == 0xf0 && c[1] < 0x90);
	const bool is_no_character = (c[0] == 0xed && c[1] > 0x9f) || (c[0] == 0xf4 && c[1] > 0x8f);

	if (is_overlong || is_no_character || slice_control(text))
		return (struct escape_token){ TOKEN_UNSAFE, n };
	return (struct escape_token){ TOKEN_TEXT, n };
}

static struct escape_token measure_token(struct slice text)
{
	switch (text.data[0]) {
	case '\033':
		return measure_sequence(text);
	case '\t':
		return (struct escape_token){ TOKEN_TEXT, 1 };
	case '\n':
		return (struct escape_token){ TOKEN_LINE_END, 1 };
	case '\r':
		if (text.len == 1)
			return unfinished;
		return text.data[1] == '\n' ? (struct escape_token){ TOKEN_LINE_END, 2 } :
					      unsafe_byte;
	default:
		return measure_character(text);
	}
}

static void end_colours(struct escapes *e, struct buf *out)
{
	if (e->is_coloured)
		buf_add_str(out, COLOURS_OFF);
	e->is_coloured = false;
}

static void release_held(struct escapes *e, bool is_end, struct buf *out)
{
	while (e->held_len) {
		const struct escape_token t = measure_token((struct slice){ e->held, e->held_len });
		const struct slice bytes = { e->held, t.len };

		if (t.kind == TOKEN_UNFINISHED && !is_end)
			return;
		if (t.kind == TOKEN_LINE_END)
			end_colours(e, out);
		if (t.kind == TOKEN_COLOUR)
			e->is_coloured =
				!slice_is(bytes, COLOURS_OFF) && !slice_is(bytes, "\033[m");
		if (t.kind == TOKEN_UNSAFE || t.kind == TOKEN_UNFINISHED)
			buf_add_char(out, '?');
		else if (t.kind != TOKEN_SEQUENCE)
			buf_add_slice(out, bytes);
		e->held_len -= t.len;
		memmove(e->held, e->held + t.len, e->held_len);
	}
}

void escapes_feed(struct escapes *e, struct slice text, struct buf *out)
{
	for (size_t i = 0; i < text.len; i++) {
		assert(e->held_len < sizeof(e->held));
		e->held[e->held_len++] = text.data[i];
		release_held(e, false, out);
	}
}

void escapes_end(struct escapes *e, struct buf *out)
{
	release_held(e, true, out);
	end_colours(e, out);
}
