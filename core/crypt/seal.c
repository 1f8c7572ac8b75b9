/*
 * Implements seal.h. The cipher is libsodium's, which seals a tunnel's packets more than twice as
 * fast as BearSSL's.
 */
#include "crypt/seal.h"
#include <assert.h>
#include <bearssl.h>
#include <sodium.h>
#include <string.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"

void seal_init(void)
{
	int err = sodium_init();

	assert(err >= 0);	/* it fails only if its own lock does */
}

void seal_derive(const struct seal_key *master, const uint8_t salt[SEAL_SALT_LEN],
		 const char *purpose, struct seal_key *key)
{
	br_hkdf_context hkdf;

	br_hkdf_init(&hkdf, &br_sha256_vtable, salt, SEAL_SALT_LEN);
	br_hkdf_inject(&hkdf, master->bytes, SEAL_KEY_LEN);
	br_hkdf_flip(&hkdf);
	br_hkdf_produce(&hkdf, purpose, strlen(purpose), key->bytes, SEAL_KEY_LEN);
	mem_wipe(&hkdf, sizeof(hkdf));
}

void seal_nonce(uint32_t domain, uint64_t counter, uint8_t nonce[SEAL_NONCE_LEN])
{
	bytes_put(nonce, 4, domain);
	bytes_put(nonce + 4, 8, counter);
}

void seal_close(const struct seal_key *key, const uint8_t nonce[SEAL_NONCE_LEN],
		struct slice aad, struct slice plain, uint8_t *out)
{
	/* It always returns 0. */
	(void)crypto_aead_chacha20poly1305_ietf_encrypt(out, NULL, (const uint8_t *)plain.data,
							plain.len, (const uint8_t *)aad.data,
							aad.len, NULL, nonce, key->bytes);
}

int seal_open(const struct seal_key *key, const uint8_t nonce[SEAL_NONCE_LEN],
	      struct slice aad, struct slice sealed, uint8_t *out)
{
	const uint8_t *text = (const uint8_t *)sealed.data;

	/* Only checks the tag: given an output, libsodium would clear it if the tag is wrong. */
	if (sealed.len < SEAL_TAG_LEN ||
	    crypto_aead_chacha20poly1305_ietf_decrypt(NULL, NULL, NULL, text, sealed.len,
						      (const uint8_t *)aad.data, aad.len, nonce,
						      key->bytes) != 0)
		return ERR_CORRUPT;
	(void)crypto_stream_chacha20_ietf_xor_ic(out, text, sealed.len - SEAL_TAG_LEN, nonce, 1,
						 key->bytes);
	return 0;
}
