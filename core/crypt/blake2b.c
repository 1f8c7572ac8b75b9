/* Implements blake2b.h with libsodium, whose calls fail only for a wrong length of the hash. */
#include "crypt/blake2b.h"
#include <sodium.h>
#include "base/mem_spill.h"

void blake2b_hash(struct slice bytes, uint8_t out[BLAKE2B_LEN])
{
	crypto_generichash_blake2b_state state;

	(void)crypto_generichash_blake2b_init(&state, NULL, 0, BLAKE2B_LEN);
	for (; bytes.len > MEM_PASS_BYTES; bytes = slice_skip(bytes, MEM_PASS_BYTES)) {
		(void)crypto_generichash_blake2b_update(&state, (const uint8_t *)bytes.data,
							MEM_PASS_BYTES);
		mem_passed(MEM_PASS_BYTES);
	}
	(void)crypto_generichash_blake2b_update(&state, (const uint8_t *)bytes.data, bytes.len);
	(void)crypto_generichash_blake2b_final(&state, out, BLAKE2B_LEN);
}
