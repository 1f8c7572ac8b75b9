/* Implements sha256.h with BearSSL. */
#include "crypt/sha256.h"
#include <bearssl.h>
#include "base/mem.h"

struct sha256_stream {
	br_sha256_context context;
};

void sha256(struct slice bytes, uint8_t out[SHA256_LEN])
{
	br_sha256_context c;

	br_sha256_init(&c);
	br_sha256_update(&c, bytes.data, bytes.len);
	br_sha256_out(&c, out);
}

void sha256_hmac(struct slice key, struct slice bytes, uint8_t out[SHA256_LEN])
{
	br_hmac_key_context k;
	br_hmac_context c;

	br_hmac_key_init(&k, &br_sha256_vtable, key.data, key.len);
	br_hmac_init(&c, &k, 0);
	br_hmac_update(&c, bytes.data, bytes.len);
	br_hmac_out(&c, out);
}

void sha256_hex(const uint8_t hash[SHA256_LEN], char out[SHA256_HEX])
{
	static const char digits[] = "0123456789abcdef";

	for (int i = 0; i < SHA256_LEN; i++) {
		out[2 * i] = digits[hash[i] >> 4];
		out[2 * i + 1] = digits[hash[i] & 15];
	}
	out[SHA256_HEX - 1] = '\0';
}

struct sha256_stream *sha256_new(void)
{
	struct sha256_stream *s = mem_new(sizeof(*s));

	br_sha256_init(&s->context);
	return s;
}

void sha256_free(struct sha256_stream *s)
{
	mem_free(s);
}

void sha256_feed(struct sha256_stream *s, struct slice bytes)
{
	br_sha256_update(&s->context, bytes.data, bytes.len);
}

void sha256_out(const struct sha256_stream *s, uint8_t out[SHA256_LEN])
{
	br_sha256_out(&s->context, out);
}
