/* Implements base64.h. */
#include "codec/base64.h"
#include <string.h>
#include "base/err.h"
#include "base/mem.h"

static const char alphabet[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";

void base64_encode(struct slice bytes, struct buf *out)
{
	const unsigned char *p = (const unsigned char *)bytes.data;
	size_t len = (bytes.len + 2) / 3 * 4;
	char *text = len ? buf_reserve(out, len) : NULL;

	if (!text)
		return;
	for (size_t i = 0; i < bytes.len; i += 3, text += 4) {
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

int base64_decode(struct slice text, struct buf *out)
{
	unsigned char run[RUN_BYTES];
	uint8_t values[256];
	size_t len = 0;
	int err = text.len % 4 ? ERR_INVALID : 0;

	memset(values, NO_DIGIT, sizeof(values));
	for (uint8_t i = 0; i < NO_DIGIT; i++)
		values[(unsigned char)alphabet[i]] = i;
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
