/* Implements slice.h. */
#include "base/slice.h"
#include <stdckdint.h>
#include <string.h>
#include "base/ascii.h"
#include "base/err.h"
#include "base/word.h"

/* Returns the length of the common prefix, comparing word by word. The C library's memcmp takes
 * several instructions a byte, and every lookup in a map needs a dozen comparisons. */
static size_t same_bytes(const char *a, const char *b, size_t n)
{
	size_t i = 0;
	uint64_t x, y;

	for (; i + sizeof(x) <= n; i += sizeof(x)) {
		memcpy(&x, a + i, sizeof(x));
		memcpy(&y, b + i, sizeof(y));
		if (x != y)
			break;
	}
	while (i < n && a[i] == b[i])
		i++;
	return i;
}

int slice_same(const char *a, const char *b, size_t n)
{
	return same_bytes(a, b, n) == n;
}

int slice_same_nocase(const char *a, const char *b, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (a[i] != b[i] && ascii_lower(a[i]) != ascii_lower(b[i]))
			return 0;
	}
	return 1;
}

int slice_compare(struct slice a, struct slice b)
{
	size_t n = a.len < b.len ? a.len : b.len;
	size_t i = same_bytes(a.data, b.data, n);

	if (i < n)
		return (unsigned char)a.data[i] < (unsigned char)b.data[i] ? -1 : 1;
	return (a.len > b.len) - (a.len < b.len);
}

size_t slice_find(struct slice s, char c)
{
	size_t i = 0;

	for (; s.len - i >= WORD_BYTES; i += WORD_BYTES) {
		uint64_t marks = word_mark_equal(bytes_get_u64(s.data + i), (uint8_t)c);

		if (marks)
			return i + word_first(marks);
	}
	while (i < s.len && s.data[i] != c)
		i++;
	return i;
}

size_t slice_control(struct slice s)
{
	const unsigned char *c = (const unsigned char *)s.data;

	if (s.len == 0 || (c[0] >= 0x20 && c[0] < 0x7f))
		return 0;
	if (c[0] <= 0x7f)
		return 1;
	if (s.len >= 2 && c[0] == 0xc2 && c[1] < 0xa0)
		return 2;
	if (s.len >= 3 && c[0] == 0xe2 && ((c[1] == 0x80 && c[2] >= 0xa8 && c[2] <= 0xae) ||
					   (c[1] == 0x81 && c[2] >= 0xa6 && c[2] <= 0xa9)))
		return 3;
	return 0;
}

char slice_cut_shown(struct slice *text)
{
	size_t control = slice_control(*text), n = control ? control : 1;
	char c = control ? '?' : text->data[0];

	*text = (struct slice){ text->data + n, text->len - n };
	return c;
}

struct slice slice_trim(struct slice s)
{
	while (s.len && ascii_is_blank(s.data[0])) {
		s.data++;
		s.len--;
	}
	while (s.len && ascii_is_blank(s.data[s.len - 1]))
		s.len--;
	return s;
}

struct slice slice_trim_pasted(struct slice s)
{
	static const char *const unseen[] = { "\xef\xbb\xbf", "\xc2\xa0", "\xe2\x80\xaf",
					      "\xe2\x80\x8b" };

	for (size_t before = 0; before != s.len;) {
		before = s.len;
		s = slice_trim(s);
		for (size_t i = 0; i < sizeof(unseen) / sizeof(*unseen); i++) {
			size_t n = strlen(unseen[i]);

			if (slice_has_prefix(s, unseen[i]))
				s = slice_skip(s, n);
			if (s.len >= n && slice_is(slice_skip(s, s.len - n), unseen[i]))
				s.len -= n;
		}
	}
	return s;
}

struct slice slice_word(struct slice *rest)
{
	struct slice word = slice_trim(*rest);
	size_t n = 0;

	while (n < word.len && !ascii_is_blank(word.data[n]))
		n++;
	*rest = n ? slice_skip(word, n) : word;
	word.len = n;
	return word;
}

struct slice slice_cut(struct slice *rest, char c)
{
	struct slice head = *rest;
	size_t at = slice_find(*rest, c);

	if (at == rest->len) {
		*rest = (struct slice){ NULL, 0 };
		return head;
	}
	head.len = at;
	rest->data += at + 1;
	rest->len -= at + 1;
	return head;
}

int slice_to_u64(struct slice s, uint64_t max, uint64_t *value)
{
	uint64_t n = 0;

	if (s.len == 0)
		return ERR_INVALID;
	for (size_t i = 0; i < s.len; i++) {
		unsigned digit = (unsigned)(unsigned char)s.data[i] - '0';

		if (digit > 9 || ckd_mul(&n, n, 10) || ckd_add(&n, n, digit))
			return ERR_INVALID;
	}
	if (n > max)
		return ERR_INVALID;
	*value = n;
	return 0;
}

int slice_to_i64(struct slice s, int64_t *value)
{
	int negative = s.len > 0 && s.data[0] == '-';
	uint64_t n;

	if (negative) {
		s.data++;
		s.len--;
	}
	if (slice_to_u64(s, (uint64_t)INT64_MAX + (uint64_t)negative, &n) < 0)
		return ERR_INVALID;
	*value = negative ? (int64_t)(0 - n) : (int64_t)n;
	return 0;
}

int slice_to_fixed(struct slice s, unsigned places, int64_t *value)
{
	struct slice fraction = s;
	struct slice whole = slice_cut(&fraction, '.');
	uint64_t n = 0, part = 0, scale = 1;

	for (unsigned i = 0; i < places; i++)
		scale *= 10;
	if (whole.len == 0 && fraction.len == 0)
		return ERR_INVALID;
	if (whole.len && slice_to_u64(whole, INT64_MAX / scale, &n) < 0)
		return ERR_INVALID;
	if (fraction.len > places || (fraction.len && slice_to_u64(fraction, scale, &part) < 0))
		return ERR_INVALID;
	for (size_t i = fraction.len; i < places; i++)
		part *= 10;
	if (n * scale > (uint64_t)INT64_MAX - part)
		return ERR_INVALID;
	*value = (int64_t)(n * scale + part);
	return 0;
}

struct slice slice_head_utf8(struct slice s, size_t max)
{
	if (s.len <= max)
		return s;
	while (max && (s.data[max] & 0xc0) == 0x80)
		max--;
	return (struct slice){ s.data, max };
}
