/* Implements buf.h. */
#include "base/buf.h"
#include <assert.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"
#include "base/word.h"

enum { BUF_FIRST = 256, BUF_PRINTF_USUAL = 512 };

void buf_init(struct buf *b, size_t max)
{
	*b = (struct buf){ .max = max };
}

void buf_done(struct buf *b)
{
	mem_free(b->data);
	buf_init(b, b->max);
}

void buf_wipe(struct buf *b)
{
	if (b->data)
		mem_wipe(b->data, b->len);
	buf_done(b);
}

void buf_reset(struct buf *b)
{
	b->len = 0;
	b->failed = 0;
}

/* Not inline: most writes fit, and then need no stack frame. */
__attribute__((noinline))
static void grow_buffer(struct buf *b, size_t need)
{
	size_t capacity = b->capacity ? b->capacity : BUF_FIRST;

	while (capacity < need)
		capacity += capacity / 2;
	b->data = mem_resize(b->data, capacity);
	b->capacity = capacity;
}

/* Makes room for n more bytes, and one for the NUL of buf_str. */
static inline int make_room(struct buf *b, size_t n)
{
	if (b->failed)
		return b->failed;
	if (n > b->max || b->len > b->max - n) {
		b->failed = ERR_LIMIT;
		return b->failed;
	}
	if (b->len + n >= b->capacity)
		grow_buffer(b, b->len + n + 1);
	return 0;
}

void buf_add(struct buf *b, const void *data, size_t n)
{
	if (n == 0 || make_room(b, n) < 0)
		return;
	b->len += n;
	word_copy(b->data + b->len - n, data, n);
}

void buf_add_slice(struct buf *b, struct slice s)
{
	buf_add(b, s.data, s.len);
}

void buf_add_str(struct buf *b, const char *text)
{
	buf_add(b, text, strlen(text));
}

void buf_add_char(struct buf *b, char c)
{
	if (!b->failed && b->len < b->max && b->len + 1 < b->capacity)
		b->data[b->len++] = c;
	else
		buf_add(b, &c, 1);
}

void buf_add_u64(struct buf *b, uint64_t value)
{
	char digits[20];
	size_t n = sizeof(digits);

	do {
		digits[--n] = (char)('0' + value % 10);
		value /= 10;
	} while (value);
	buf_add(b, digits + n, sizeof(digits) - n);
}

void buf_add_i64(struct buf *b, int64_t value)
{
	if (value < 0)
		buf_add_char(b, '-');
	buf_add_u64(b, value < 0 ? 0 - (uint64_t)value : (uint64_t)value);
}

void buf_add_uint(struct buf *b, unsigned n, uint64_t value)
{
	uint8_t bytes[8];

	bytes_put(bytes, n, value);
	buf_add(b, bytes, n);
}

void buf_vprintf(struct buf *b, const char *format, va_list args)
{
	char text[BUF_PRINTF_USUAL], *all;
	va_list first;
	int n;

	va_copy(first, args);
	n = vsnprintf(text, sizeof(text), format, first);
	va_end(first);
	assert(n >= 0);
	if ((size_t)n < sizeof(text)) {
		buf_add(b, text, (size_t)n);
		return;
	}
	/* Not straight into the buffer: it may move, and an argument may point into it. */
	all = mem_new((size_t)n + 1);
	vsnprintf(all, (size_t)n + 1, format, args);
	buf_add(b, all, (size_t)n);
	mem_wipe(all, (size_t)n);
	mem_free(all);
}

void buf_printf(struct buf *b, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	buf_vprintf(b, format, args);
	va_end(args);
}

char *buf_reserve(struct buf *b, size_t n)
{
	return make_room(b, n) < 0 ? NULL : b->data + b->len;
}

void buf_consume(struct buf *b, size_t n)
{
	assert(n <= b->len);
	if (n == 0)
		return;
	memmove(b->data, b->data + n, b->len - n);
	b->len -= n;
}

struct slice buf_slice(const struct buf *b)
{
	return (struct slice){ b->data, b->len };
}

const char *buf_str(struct buf *b)
{
	if (!b->data)
		return "";
	assert(b->len < b->capacity);
	b->data[b->len] = '\0';
	return b->data;
}
