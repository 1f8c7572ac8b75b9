/* Implements base64.h. */
#include "codec/base64.h"
#include <endian.h>
#include <string.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

enum { PAIRS = 64 * 64, BULK_BYTES = 4 * PAIRS /* then a table of all pairs pays */ };

/* Encodes six bytes at a time, and returns how many in all. */
static size_t encode_bulk(struct slice bytes, char *text)
{
	char pairs[PAIRS][2];
	size_t i = 0;

	for (unsigned n = 0; n < PAIRS; n++) {
		pairs[n][0] = alphabet[n / 64];
		pairs[n][1] = alphabet[n % 64];
	}
	for (; i + 8 <= bytes.len; i += 6, text += 8) {
		uint64_t v = __builtin_bswap64(bytes_get_u64(bytes.data + i));

		memcpy(text, pairs[v >> 52], 2);
		memcpy(text + 2, pairs[(v >> 40) % PAIRS], 2);
		memcpy(text + 4, pairs[(v >> 28) % PAIRS], 2);
		memcpy(text + 6, pairs[(v >> 16) % PAIRS], 2);
	}
	return i;
}

void base64_encode(struct slice bytes, struct buf *out)
{
	const unsigned char *p = (const unsigned char *)bytes.data;
	size_t len = (bytes.len + 2) / 3 * 4;
	char *text = len ? buf_reserve(out, len) : NULL;

	if (!text)
		return;
	size_t i = bytes.len < BULK_BYTES ? 0 : encode_bulk(bytes, text);

	for (text += i / 3 * 4; i < bytes.len; i += 3, text += 4) {
		size_t n = bytes.len - i;
		unsigned v = (unsigned)p[i] << 16 | (n > 1 ? (unsigned)p[i + 1] << 8 : 0) |
			     (n > 2 ? p[i + 2] : 0U);

		text[0] = alphabet[v >> 18];
		text[1] = alphabet[v >> 12 & 63];
		text[2] = n > 1 ? alphabet[v >> 6 & 63] : '=';
		text[3] = n > 2 ? alphabet[v & 63] : '=';
	}
	out->len += len;
}

enum { NO_DIGIT = 64, RUN_BYTES = 3 * 256 };

/* Decodes a group of four characters, the last `pad` of which are '='. Returns 0 if it is
 * invalid. */
static int decode_group(const uint8_t *values, const char *text, size_t pad, unsigned char *bytes)
{
	const unsigned char *p = (const unsigned char *)text;
	unsigned a = values[p[0]], b = values[p[1]];
	unsigned c = pad < 2 ? values[p[2]] : 0, d = pad < 1 ? values[p[3]] : 0;
	unsigned v = a << 18 | b << 12 | c << 6 | d;

	bytes[0] = (unsigned char)(v >> 16);
	bytes[1] = (unsigned char)(v >> 8);
	bytes[2] = (unsigned char)v;
	return !((a | b | c | d) & NO_DIGIT) && !(v & ((1U << 8 * pad) - 1));
}

/* Decodes all groups but the last, and returns their characters; 0 if one is invalid. */
static size_t decode_bulk(const uint8_t *values, struct slice text, struct buf *out)
{
	const unsigned char *p = (const unsigned char *)text.data;
	const size_t groups = text.len / 4 - 1;
	char *to = buf_reserve(out, 3 * groups + 1);
	uint32_t bits[4][256], all = 0;

	if (!to)
		return 0;
	for (unsigned i = 0; i < 4 * 256; i++) {
		uint32_t value = values[i % 256];

		bits[i / 256][i % 256] =
			htobe32(value == NO_DIGIT ? 1 : value << (26 - i / 256 * 6));
	}
	for (size_t i = 0; i < groups; i++, p += 4) {
		uint32_t v = bits[0][p[0]] | bits[1][p[1]] | bits[2][p[2]] | bits[3][p[3]];

		memcpy(to + 3 * i, &v, sizeof(v));
		all |= v;
	}
	if (be32toh(all) & 1) {
		mem_wipe(to, 3 * groups);
		return 0;
	}
	out->len += 3 * groups;
	return 4 * groups;
}

int base64_decode(struct slice text, struct buf *out)
{
	unsigned char run[RUN_BYTES];
	uint8_t values[256];
	size_t len = 0;
	int err = text.len % 4 ? ERR_INVALID : 0;

	memset(values, NO_DIGIT, sizeof(values));
	for (uint8_t i = 0; i < NO_DIGIT; i++)
		values[(unsigned char)alphabet[i]] = i;
	if (text.len >= BULK_BYTES && err == 0)
		text = slice_skip(text, decode_bulk(values, text, out));
	for (size_t i = 0; i < text.len && err == 0; i += 4) {
		size_t pad = 0;

		if (i + 4 == text.len && text.data[i + 3] == '=')
			pad = text.data[i + 2] == '=' ? 2 : 1;
		if (!decode_group(values, text.data + i, pad, run + len))
			err = ERR_INVALID;
		len += 3 - pad;
		if (err == 0 && (len == RUN_BYTES || i + 4 == text.len)) {
			buf_add(out, run, len);
			len = 0;
		}
	}
	mem_wipe(run, sizeof(run));	/* it may have a part of a key */
	return err < 0 ? err : out->failed;
}
