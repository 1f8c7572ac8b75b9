/* seal.h - encrypts and authenticates ("seals") data on disk. Pure.
 *
 * ChaCha20-Poly1305 (RFC 8439) with keys derived by HKDF-SHA256 (RFC 5869). Never seal two
 * different texts with the same key and nonce: derive a new key for each file from a random salt,
 * and number the items.
 */
#ifndef SB_CRYPT_SEAL_H
#define SB_CRYPT_SEAL_H
#include <stdint.h>
#include "base/slice.h"

enum { SEAL_KEY_LEN = 32, SEAL_NONCE_LEN = 12, SEAL_TAG_LEN = 16, SEAL_SALT_LEN = 32 };

struct seal_key {
	uint8_t bytes[SEAL_KEY_LEN];
};

/* Lets libsodium choose the fastest code for this processor; before that, it runs portable code
 * with the same results. Only for the edge, before a sandbox: libsodium asks the kernel for random
 * bytes. */
void seal_init(void);

/* Derives the key for one purpose (a short text) and one salt. Wipe it with mem_wipe. */
void seal_derive(const struct seal_key *master, const uint8_t salt[SEAL_SALT_LEN],
		 const char *purpose, struct seal_key *key);

/* Writes the nonce of item `counter`. Sequences that share a key need different domains. */
void seal_nonce(uint32_t domain, uint64_t counter, uint8_t nonce[SEAL_NONCE_LEN]);

/* Encrypts: writes plain.len + SEAL_TAG_LEN bytes to out, ciphertext and then tag. aad is
 * authenticated but not stored. out may equal plain.data, but must not overlap it otherwise. */
void seal_close(const struct seal_key *key, const uint8_t nonce[SEAL_NONCE_LEN],
		struct slice aad, struct slice plain, uint8_t *out);

/* Decrypts: writes sealed.len - SEAL_TAG_LEN bytes to out, which may equal sealed.data.
 * ERR_CORRUPT: too short, or not sealed with this key, nonce and aad; out is then unchanged.
 * Compares the tag in constant time. */
int seal_open(const struct seal_key *key, const uint8_t nonce[SEAL_NONCE_LEN],
	      struct slice aad, struct slice sealed, uint8_t *out);
#endif
