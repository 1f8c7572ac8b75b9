/* Implements packet.h. The key stream's first block is the tag's key; the text gets the others. */
#include "crypt/packet.h"
#include <assert.h>
#include <sodium.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"

enum {
	BLOCK = 64, /* of ChaCha20 */
	AVX2_BYTES = 8 * BLOCK, /* take about as long as two single blocks */
	STREAM_MAX = PACKET_BYTES_MAX + AVX2_BYTES,
	TAG_BLOCK = 16, /* of Poly1305 */
};

static const uint8_t zeros[STREAM_MAX];

/* libsodium's calls in this file always return 0. */
static void make_key_stream(const struct seal_key *key, uint64_t counter, size_t text_bytes,
			    uint8_t stream[STREAM_MAX])
{
	uint8_t nonce[SEAL_NONCE_LEN];
	size_t n = BLOCK + text_bytes;

	if (sodium_runtime_has_avx2())
		n = (n + AVX2_BYTES - 1) / AVX2_BYTES * AVX2_BYTES;
	seal_nonce(0, counter, nonce);
	(void)crypto_stream_chacha20_ietf_xor(stream, zeros, n, nonce, key->bytes);
}

/* The inner loop has a fixed length, so the compiler uses vectors. */
static void apply_key_stream(uint8_t *restrict out, const uint8_t *restrict in,
			     const uint8_t *restrict stream, size_t n)
{
	size_t at = 0;

	for (; at + TAG_BLOCK <= n; at += TAG_BLOCK) {
		for (size_t i = 0; i < TAG_BLOCK; i++)
			out[at + i] = in[at + i] ^ stream[at + i];
	}
	for (; at < n; at++)
		out[at] = in[at] ^ stream[at];
}

/* Wipes the tag's key. */
static void make_tag(uint8_t stream[STREAM_MAX], const uint8_t *text, size_t n,
		     uint8_t tag[SEAL_TAG_LEN])
{
	const size_t padding = (TAG_BLOCK - n % TAG_BLOCK) % TAG_BLOCK;
	uint8_t end[2 * TAG_BLOCK] = { 0 }; /* padding, and the lengths of no data and the text */
	crypto_onetimeauth_poly1305_state state;

	bytes_put(end + sizeof(end) - 8, 8, n);
	(void)crypto_onetimeauth_poly1305_init(&state, stream);
	(void)crypto_onetimeauth_poly1305_update(&state, text, n);
	(void)crypto_onetimeauth_poly1305_update(&state, end + TAG_BLOCK - padding,
						 TAG_BLOCK + padding);
	(void)crypto_onetimeauth_poly1305_final(&state, tag); /* wipes the state */
	mem_wipe(stream, crypto_onetimeauth_poly1305_KEYBYTES);
}

void packet_seal(const struct seal_key *key, uint64_t counter, struct slice plain, size_t padded,
		 uint8_t *out)
{
	uint8_t stream[STREAM_MAX];

	assert(plain.len <= padded && padded <= PACKET_BYTES_MAX);
	make_key_stream(key, counter, padded, stream);
	apply_key_stream(out, (const uint8_t *)plain.data, stream + BLOCK, plain.len);
	apply_key_stream(out + plain.len, zeros, stream + BLOCK + plain.len, padded - plain.len);
	make_tag(stream, out, padded, out + padded);
}

int packet_open(const struct seal_key *key, uint64_t counter, struct slice sealed, uint8_t *out)
{
	const uint8_t *text = (const uint8_t *)sealed.data;
	uint8_t stream[STREAM_MAX], tag[SEAL_TAG_LEN];

	if (sealed.len < SEAL_TAG_LEN || sealed.len > PACKET_BYTES_MAX + SEAL_TAG_LEN)
		return ERR_CORRUPT;
	const size_t n = sealed.len - SEAL_TAG_LEN;

	make_key_stream(key, counter, n, stream);
	make_tag(stream, text, n, tag);
	if (crypto_verify_16(tag, text + n) != 0)
		return ERR_CORRUPT;
	apply_key_stream(out, text, stream + BLOCK, n);
	return 0;
}
