/* blake2b.h - BLAKE2b with 256 bits (RFC 7693): five times as fast as our SHA-256. Pure. */
#ifndef SB_CRYPT_BLAKE2B_H
#define SB_CRYPT_BLAKE2B_H
#include <stdint.h>
#include "base/slice.h"

enum { BLAKE2B_LEN = 32 };

/* After seal_init (seal.h), it uses the processor's vector instructions. */
void blake2b_hash(struct slice bytes, uint8_t out[BLAKE2B_LEN]);
#endif
