/* Checks the strict grammar of RFC 8259, see json_private.h. */
#include <endian.h>
#include <string.h>
#include "json_private.h"

struct scan {
	const char *start, *at, *end;
	const char *copied;	/* out has the text up to here */
	struct buf *out;
	struct slice *bulk;
	struct errmsg *msg;
	uint64_t objects;	/* one bit for each level: an object */
	unsigned depth;
	size_t nodes;
};

_Static_assert(JSON_DEPTH_MAX <= 64, "one bit of `objects` per level");

static int fail_scan(const struct scan *s, const char *what)
{
	return errmsg_set(s->msg, ERR_INVALID, "invalid JSON at byte %zu: %s",
			  (size_t)(s->at - s->start), what);
}

/* Returns the next byte, or -1 at the end. */
static int peek_byte(const struct scan *s)
{
	return s->at < s->end ? (unsigned char)*s->at : -1;
}

static int take_byte(struct scan *s, int c)
{
	if (peek_byte(s) != c)
		return 0;
	s->at++;
	return 1;
}

static void skip_json_blanks(struct scan *s)
{
	for (;;) {
		int c = peek_byte(s);

		if (c != ' ' && c != '\t' && c != '\n' && c != '\r')
			return;
		s->at++;
	}
}

/* Inserts a byte into the output, before s->at. */
static void insert_byte(struct scan *s, char c)
{
	buf_add(s->out, s->copied, (size_t)(s->at - s->copied));
	buf_add_char(s->out, c);
	s->copied = s->at;
}

static int is_digit_at(int c)
{
	return c >= '0' && c <= '9';
}

static int skip_digits(struct scan *s)
{
	if (!is_digit_at(peek_byte(s)))
		return fail_scan(s, "a digit is missing");
	while (is_digit_at(peek_byte(s)))
		s->at++;
	return 0;
}

static int scan_number(struct scan *s)
{
	insert_byte(s, '"');
	insert_byte(s, JSON_MARK_NUMBER);
	take_byte(s, '-');
	if (take_byte(s, '0')) {
		if (is_digit_at(peek_byte(s)))
			return fail_scan(s, "a number with a leading zero");
	} else if (skip_digits(s) < 0) {
		return ERR_INVALID;
	}
	if (take_byte(s, '.') && skip_digits(s) < 0)
		return ERR_INVALID;
	if (take_byte(s, 'e') || take_byte(s, 'E')) {
		if (!take_byte(s, '+'))
			take_byte(s, '-');
		if (skip_digits(s) < 0)
			return ERR_INVALID;
	}
	insert_byte(s, '"');
	return 0;
}

/* Removes four hexadecimal digits. Returns their value, or -1. */
static int take_hex4(struct scan *s)
{
	int value = 0;

	for (int i = 0; i < 4; i++) {
		int c = peek_byte(s), lower = c | 0x20;

		if (is_digit_at(c))
			value = value * 16 + c - '0';
		else if (c >= 0 && lower >= 'a' && lower <= 'f')
			value = value * 16 + lower - 'a' + 10;
		else
			return -1;
		s->at++;
	}
	return value;
}

/* Checks the digits after "\u". Surrogates must come in pairs. */
static int scan_unicode(struct scan *s)
{
	int value = take_hex4(s);

	if (value < 0)
		return fail_scan(s, "four hexadecimal digits must follow \\u");
	if (value == 0)
		return fail_scan(s, "a NUL in a string");
	if (value >= 0xdc00 && value <= 0xdfff)
		return fail_scan(s, "half of a surrogate pair");
	if (value < 0xd800 || value > 0xdbff)
		return 0;
	if (take_byte(s, '\\') && take_byte(s, 'u')) {
		value = take_hex4(s);
		if (value >= 0xdc00 && value <= 0xdfff)
			return 0;
	}
	return fail_scan(s, "half of a surrogate pair");
}

static int scan_escape(struct scan *s)
{
	int c = peek_byte(s);

	switch (c) {
	case '"': case '\\': case '/': case 'b': case 'f': case 'n': case 'r': case 't':
		s->at++;
		return 0;
	case 'u':
		s->at++;
		return scan_unicode(s);
	default:
		return fail_scan(s, "an unknown escape in a string");
	}
}

static int is_continuation(char c)
{
	return ((unsigned char)c & 0xc0) == 0x80;
}

size_t json_utf8_length(struct slice s)
{
	unsigned char c = (unsigned char)s.data[0];
	unsigned char second = s.len > 1 ? (unsigned char)s.data[1] : 0;
	size_t n = c < 0x80 ? 1 : c < 0xc2 ? 0 : c < 0xe0 ? 2 : c < 0xf0 ? 3 : c < 0xf5 ? 4 : 0;

	if (n > s.len)
		return 0;
	for (size_t i = 1; i < n; i++) {
		if (!is_continuation(s.data[i]))
			return 0;
	}
	/* Refuse overlong forms, surrogates, and values beyond U+10FFFF. */
	if ((c == 0xe0 && second < 0xa0) || (c == 0xed && second > 0x9f) ||
	    (c == 0xf0 && second < 0x90) || (c == 0xf4 && second > 0x8f))
		return 0;
	return n;
}

enum { PLAIN_RUN = 128 };

/* Has no branch, so that compilers use vector instructions. */
static int is_plain_run(const unsigned char *c)
{
	unsigned char others = 0;

	for (int i = 0; i < PLAIN_RUN; i++)
		others |= ((unsigned char)(c[i] - 0x20) >= 0x5f) | (c[i] == '"') | (c[i] == '\\');
	return !others;
}

size_t json_plain_length(struct slice s)
{
	const unsigned char *c = (const unsigned char *)s.data;
	size_t n = 0;

	/* Eight bytes at once: each term sets the high bit of one kind of other byte. Its carry may
	 * also mark later bytes. */
	for (const uint64_t ones = UINT64_MAX / 255; s.len - n >= sizeof(ones); n += sizeof(ones)) {
		uint64_t w, marks;

		memcpy(&w, c + n, sizeof(w));
		w = le64toh(w);
		marks = ((w - ones * 0x20) | (w + ones) | ((w ^ ones * '"') - ones) |
			 ((w ^ ones * '\\') - ones)) & ones * 0x80;
		if (marks)
			return n + (size_t)__builtin_ctzll(marks) / 8;
		while (n && n % PLAIN_RUN == 0 && s.len - n >= sizeof(w) + PLAIN_RUN &&
		       is_plain_run(c + n + sizeof(w)))
			n += PLAIN_RUN;
	}
	while (n < s.len && c[n] >= 0x20 && c[n] < 0x7f && c[n] != '"' && c[n] != '\\')
		n++;
	return n;
}

/* Copies the string unchanged, with mark (unless 0) before its first byte. */
static int scan_string(struct scan *s, char mark)
{
	if (!take_byte(s, '"'))
		return fail_scan(s, "a string is missing");
	const struct slice rest = { s->at, (size_t)(s->end - s->at) };
	const size_t plain = json_plain_length(rest);

	if (plain >= JSON_BULK_MIN && mark && !s->bulk->len && plain < rest.len &&
	    s->at[plain] == '"') {
		insert_byte(s, JSON_MARK_BULK);
		*s->bulk = (struct slice){ s->at, plain };
		s->copied += plain;
	} else if (mark) {
		insert_byte(s, mark);
	}
	s->at += plain;
	while (!take_byte(s, '"')) {
		int c = peek_byte(s);
		size_t n;

		if (c < 0)
			return fail_scan(s, "the text ends inside a string");
		if (c < 0x20)
			return fail_scan(s, "a control character in a string");
		if (c == '\\') {
			s->at++;
			if (scan_escape(s) < 0)
				return ERR_INVALID;
			continue;
		}
		n = json_utf8_length((struct slice){ s->at, (size_t)(s->end - s->at) });
		if (n == 0)
			return fail_scan(s, "invalid UTF-8");
		s->at += n;
		s->at += json_plain_length((struct slice){ s->at, (size_t)(s->end - s->at) });
	}
	return 0;
}

static int scan_word(struct scan *s)
{
	static const char *const words[] = { "true", "false", "null" };
	struct slice rest = { s->at, (size_t)(s->end - s->at) };

	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		if (slice_has_prefix(rest, words[i])) {
			s->at += slice_of(words[i]).len;
			return 0;
		}
	}
	return fail_scan(s, s->at == s->end ? "the text ends where a value should be"
					  : "a value is missing");
}

static int scans_object(const struct scan *s)
{
	return s->depth && (s->objects >> (s->depth - 1) & 1);
}

/* Reads the key and the colon before a member's value. */
static int scan_key(struct scan *s)
{
	skip_json_blanks(s);
	if (scan_string(s, 0) < 0)
		return ERR_INVALID;
	skip_json_blanks(s);
	if (!take_byte(s, ':'))
		return fail_scan(s, "a ':' is missing after a key");
	return 0;
}

/* Handles '[' or '{'. Sets *open unless the closing bracket follows, which scan_after handles. */
static int scan_open(struct scan *s, char bracket, int *open)
{
	uint64_t bit;

	if (s->depth == JSON_DEPTH_MAX)
		return errmsg_set(s->msg, ERR_LIMIT, "JSON nested deeper than %d levels",
				  JSON_DEPTH_MAX);
	bit = UINT64_C(1) << s->depth++;
	s->objects = bracket == '{' ? s->objects | bit : s->objects & ~bit;
	skip_json_blanks(s);
	*open = peek_byte(s) != (bracket == '{' ? '}' : ']');
	return *open && bracket == '{' ? scan_key(s) : 0;
}

/* Reads one scalar or an opening bracket. Sets *open if a value must follow the bracket. */
static int scan_value(struct scan *s, int *open)
{
	int c;

	*open = 0;
	if (++s->nodes > JSON_NODES_MAX)
		return errmsg_set(s->msg, ERR_LIMIT, "JSON with more than %d values",
				  JSON_NODES_MAX);
	skip_json_blanks(s);
	c = peek_byte(s);
	if (take_byte(s, '{') || take_byte(s, '['))
		return scan_open(s, (char)c, open);
	if (c == '"')
		return scan_string(s, JSON_MARK_STRING);
	if (c == '-' || is_digit_at(c))
		return scan_number(s);
	return scan_word(s);
}

/* Reads closing brackets, and then a comma (returns 1) or the end of the value (0). */
static int scan_after(struct scan *s)
{
	for (;;) {
		char close = scans_object(s) ? '}' : ']';

		skip_json_blanks(s);
		if (s->depth == 0)
			return 0;
		if (take_byte(s, ','))
			return scans_object(s) && scan_key(s) < 0 ? ERR_INVALID : 1;
		if (!take_byte(s, close))
			return fail_scan(s, s->at == s->end ? "the text ends too early"
					  : scans_object(s) ? "',' or '}' is missing"
							 : "',' or ']' is missing");
		s->depth--;
	}
}

int json_scan(struct slice text, struct buf *out, struct slice *rest, struct slice *bulk,
	      struct errmsg *msg)
{
	/* Avoid computing with a NULL pointer. */
	const char *start = text.data ? text.data : "";
	struct scan s = { .start = start, .at = start, .end = start + text.len,
			  .copied = start, .out = out, .bulk = bulk, .msg = msg };
	int more, open;

	if (text.len > JSON_TEXT_MAX)
		return errmsg_set(msg, ERR_LIMIT, "JSON longer than %d bytes", JSON_TEXT_MAX);
	do {
		do {
			int err = scan_value(&s, &open);

			if (err < 0)
				return err;
		} while (open);
		more = scan_after(&s);
	} while (more > 0);
	if (more < 0)
		return more;
	if (rest)
		*rest = slice_skip(text, (size_t)(s.at - start));
	else if (s.at != s.end)
		return fail_scan(&s, "text after the value");
	insert_byte(&s, '\0');
	return out->failed;
}
