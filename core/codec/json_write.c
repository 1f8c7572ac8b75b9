/* Implements the writer of json.h. */
#include <assert.h>
#include <string.h>
#include "codec/json.h"
#include "json_private.h"

_Static_assert(JSON_DEPTH_MAX <= 64, "one bit of `filled` and `objects` per level");

void json_begin(struct json_writer *w, struct buf *out)
{
	*w = (struct json_writer){ .out = out };
}

static uint64_t level_bit(const struct json_writer *w)
{
	return UINT64_C(1) << (w->depth - 1);
}

static int writes_object(const struct json_writer *w)
{
	return w->depth && (w->objects & level_bit(w));
}

static void write_comma(struct json_writer *w)
{
	if (w->depth == 0)
		return;
	if (w->filled & level_bit(w))
		buf_add_char(w->out, ',');
	w->filled |= level_bit(w);
}

/* Writes the comma before a value, unless its key has done that. */
static void begin_value(struct json_writer *w)
{
	assert(writes_object(w) == w->have_key);
	if (!w->have_key)
		write_comma(w);
	w->have_key = 0;
}

static void open_level(struct json_writer *w, int object)
{
	begin_value(w);
	assert(w->depth < JSON_DEPTH_MAX);
	w->depth++;
	w->filled &= ~level_bit(w);
	if (object)
		w->objects |= level_bit(w);
	else
		w->objects &= ~level_bit(w);
	buf_add_char(w->out, object ? '{' : '[');
}

static void close_level(struct json_writer *w, int object)
{
	assert(w->depth > 0 && writes_object(w) == object && !w->have_key);
	w->depth--;
	buf_add_char(w->out, object ? '}' : ']');
}

void json_open_object(struct json_writer *w)
{
	open_level(w, 1);
}

void json_close_object(struct json_writer *w)
{
	close_level(w, 1);
}

void json_open_array(struct json_writer *w)
{
	open_level(w, 0);
}

void json_close_array(struct json_writer *w)
{
	close_level(w, 0);
}

/* Writes a byte that a string cannot contain unescaped. */
static void add_escape(struct buf *out, unsigned char c)
{
	static const char hex[] = "0123456789abcdef";
	static const char short_forms[] = "\b\f\n\r\t\"\\";
	static const char letters[] = "bfnrt\"\\";
	const char *found = c ? strchr(short_forms, c) : NULL;

	buf_add_char(out, '\\');
	if (found) {
		buf_add_char(out, letters[found - short_forms]);
		return;
	}
	buf_add_str(out, "u00");
	buf_add_char(out, hex[c >> 4]);
	buf_add_char(out, hex[c & 15]);
}

static void add_string(struct buf *out, struct slice s)
{
	size_t at = json_plain_length(s);
	size_t plain = 0;	/* s[plain..at) still has to be copied, unchanged */
	char *to = at && at == s.len ? buf_reserve(out, at + 2) : NULL;

	if (to) {
		to[0] = to[at + 1] = '"';
		memcpy(to + 1, s.data, at);
		out->len += at + 2;
		return;
	}
	buf_add_char(out, '"');
	while (at < s.len) {
		struct slice rest = { s.data + at, s.len - at };
		unsigned char c = (unsigned char)s.data[at];
		size_t n = json_utf8_length(rest);

		if (n && c != '"' && c != '\\' && !slice_control(rest)) {
			at += n + json_plain_length(slice_skip(rest, n));
			continue;
		}
		buf_add(out, s.data + plain, at - plain);
		if (n == 0)
			buf_add_str(out, "\xef\xbf\xbd");
		else if (n < 3)
			add_escape(out, (unsigned char)s.data[at + n - 1]);
		else	/* U+2028 to U+2069: escaped because clients print what they read */
			buf_printf(out, "\\u20%02x", (s.data[at + 1] & 1) << 6 |
							(s.data[at + 2] & 0x3f));
		at += n ? n : 1;
		plain = at;
	}
	if (at > plain)
		buf_add(out, s.data + plain, at - plain);
	buf_add_char(out, '"');
}

void json_write_key_slice(struct json_writer *w, struct slice key)
{
	assert(writes_object(w) && !w->have_key);
	write_comma(w);
	add_string(w->out, key);
	buf_add_char(w->out, ':');
	w->have_key = 1;
}

void json_write_key(struct json_writer *w, const char *key)
{
	json_write_key_slice(w, slice_of(key));
}

void json_write_plain_key(struct json_writer *w, const char *key)
{
	size_t n = strlen(key);
	char *to;

	assert(writes_object(w) && !w->have_key);
	write_comma(w);
	w->have_key = 1;
	to = buf_reserve(w->out, n + 3);
	if (!to)
		return;
	*to = '"';
	memcpy(to + 1, key, n);
	memcpy(to + 1 + n, "\":", 2);
	w->out->len += n + 3;
}

void json_write_string(struct json_writer *w, struct slice s)
{
	begin_value(w);
	add_string(w->out, s);
}

void json_write_str(struct json_writer *w, const char *s)
{
	json_write_string(w, slice_of(s));
}

void json_write_strings(struct json_writer *w, const char *const *items, size_t count)
{
	json_open_array(w);
	for (size_t i = 0; i < count; i++)
		json_write_str(w, items[i]);
	json_close_array(w);
}

void json_write_i64(struct json_writer *w, int64_t value)
{
	begin_value(w);
	buf_add_i64(w->out, value);
}

void json_write_u64(struct json_writer *w, uint64_t value)
{
	begin_value(w);
	buf_add_u64(w->out, value);
}

void json_write_nano(struct json_writer *w, int64_t value)
{
	uint64_t n = value < 0 ? 0 - (uint64_t)value : (uint64_t)value;
	uint64_t part = n % 1000000000, place = 100000000;

	begin_value(w);
	if (value < 0)
		buf_add_char(w->out, '-');
	buf_add_u64(w->out, n / 1000000000);
	if (part)
		buf_add_char(w->out, '.');
	for (; part; place /= 10) {
		buf_add_char(w->out, (char)('0' + part / place));
		part %= place;
	}
}

void json_write_bool(struct json_writer *w, int value)
{
	json_write_raw(w, value ? SLICE("true") : SLICE("false"));
}

void json_write_null(struct json_writer *w)
{
	json_write_raw(w, SLICE("null"));
}

void json_write_raw(struct json_writer *w, struct slice text)
{
	begin_value(w);
	buf_add_slice(w->out, text);
}

void json_write_members(struct json_writer *w, struct slice members)
{
	assert(writes_object(w) && !w->have_key);
	if (members.len == 0)
		return;
	write_comma(w);
	buf_add_slice(w->out, members);
}

static void write_scalar(struct json_writer *w, const struct json *node)
{
	switch (json_type(node)) {
	case JSON_NUMBER:
		json_write_raw(w, json_number(node));
		break;
	case JSON_STRING:
		json_write_string(w, json_string(node));
		break;
	case JSON_BOOL:
		json_write_bool(w, json_is_true(node));
		break;
	default:
		json_write_null(w);
	}
}

/* Visits the tree without recursion; json_parse has limited its depth. */
void json_write_node(struct json_writer *w, const struct json *node)
{
	const struct json *parents[JSON_DEPTH_MAX];
	unsigned depth = 0;

	for (;;) {
		enum json_type type = json_type(node);

		int container = type == JSON_OBJECT || type == JSON_ARRAY;

		if (container && w->depth == JSON_DEPTH_MAX) {
			/* This value from outside would nest too deep here for json_parse: make the
			 * buf fail. */
			buf_reserve(w->out, SIZE_MAX);
			container = 0;
		}
		if (container) {
			open_level(w, type == JSON_OBJECT);
			parents[depth++] = node;
			node = json_first(node);
		} else {
			write_scalar(w, node);
			node = depth ? json_next(node) : NULL;
		}
		while (depth && !node) {
			node = parents[--depth];
			close_level(w, json_type(node) == JSON_OBJECT);
			node = depth ? json_next(node) : NULL;
		}
		if (depth == 0)
			return;
		if (writes_object(w))
			json_write_key_slice(w, json_key(node));
	}
}

void json_put_str(struct json_writer *w, const char *key, const char *s)
{
	json_put_slice(w, key, slice_of(s));
}

void json_put_slice(struct json_writer *w, const char *key, struct slice s)
{
	json_write_key(w, key);
	json_write_string(w, s);
}

void json_put_i64(struct json_writer *w, const char *key, int64_t value)
{
	json_write_key(w, key);
	json_write_i64(w, value);
}

void json_put_u64(struct json_writer *w, const char *key, uint64_t value)
{
	json_write_key(w, key);
	json_write_u64(w, value);
}

void json_put_bool(struct json_writer *w, const char *key, int value)
{
	json_write_key(w, key);
	json_write_bool(w, value);
}

void json_put_strings(struct json_writer *w, const char *key, const char *const *items,
		      size_t count)
{
	json_write_key(w, key);
	json_write_strings(w, items, count);
}

void json_put_array(struct json_writer *w, const char *key)
{
	json_write_key(w, key);
	json_open_array(w);
}

void json_put_object(struct json_writer *w, const char *key)
{
	json_write_key(w, key);
	json_open_object(w);
}

void json_put_member(struct json_writer *w, const struct json *member)
{
	json_write_key_slice(w, json_key(member));
	json_write_node(w, member);
}

/* Appends the format up to its next conversion, and returns that length. */
static size_t add_format_text(struct buf *out, const char *format)
{
	size_t n = strcspn(format, "%");
	char *to = buf_reserve(out, n);

	for (size_t i = 0; to && i < n; i++)
		to[i] = format[i] == '\'' ? '"' : format[i];
	out->len += to ? n : 0;
	return n;
}

void json_printf(struct json_writer *w, const char *format, ...)
{
	va_list args;

	if (!w->have_key)
		write_comma(w);
	w->have_key = 0;
	va_start(args, format);
	for (const char *p = format; *p; p++) {
		if (*p != '%')
			p += add_format_text(w->out, p) - 1;
		else if (*++p == 's')
			add_string(w->out, slice_of(va_arg(args, const char *)));
		else if (*p == 'd')
			buf_add_i64(w->out, va_arg(args, int));
		else if (*++p == 'd')
			buf_add_i64(w->out, va_arg(args, intmax_t));
		else
			buf_add_u64(w->out, va_arg(args, uintmax_t));
	}
	va_end(args);
}
