/* sha256.h - SHA-256 (FIPS 180-4) and HMAC-SHA-256 (RFC 2104). Pure. */
#ifndef SB_CRYPT_SHA256_H
#define SB_CRYPT_SHA256_H
#include <stdint.h>
#include "base/slice.h"

enum { SHA256_LEN = 32, SHA256_HEX = 2 * SHA256_LEN + 1 };

void sha256(struct slice bytes, uint8_t out[SHA256_LEN]);
void sha256_hmac(struct slice key, struct slice bytes, uint8_t out[SHA256_LEN]);
/* Writes a hash in lower-case hexadecimal digits, with a NUL. */
void sha256_hex(const uint8_t hash[SHA256_LEN], char out[SHA256_HEX]);

/* A hash of bytes that come in pieces. */
struct sha256_stream;

/* Returns a stream for sha256_free. */
struct sha256_stream *sha256_new(void);
void sha256_free(struct sha256_stream *s);
void sha256_feed(struct sha256_stream *s, struct slice bytes);
/* Gives the hash of the bytes so far. */
void sha256_out(const struct sha256_stream *s, uint8_t out[SHA256_LEN]);
#endif
