/* Implements noise.h. The names in the comments are those of the WireGuard paper, section 5.4. */
#include "crypt/noise.h"
#include <assert.h>
#include <sodium.h>
#include <string.h>
#include <tomcrypt.h>
#include "base/bytes.h"
#include "base/err.h"
#include "base/mem.h"

/* Offsets in the messages. */
enum {
	SENDER = 4,
	HELLO_EPHEMERAL = 8, HELLO_STATIC = 40, HELLO_TIME = 88,
	ANSWER_RECEIVER = 8, ANSWER_EPHEMERAL = 12, ANSWER_EMPTY = 44,
	COOKIE_RECEIVER = 4, COOKIE_NONCE = 8, COOKIE_TEXT = 32,
	SIGNATURES = 2 * NOISE_MAC_LEN,		/* at the end of a message */
};

static struct slice key_slice(const struct noise_key *key)
{
	return (struct slice){ (const char *)key->bytes, sizeof(key->bytes) };
}

static struct slice bytes_slice(const void *bytes, size_t n)
{
	return (struct slice){ bytes, n };
}

/* ---- Curve25519 ---- */

/* Computes DH(secret, point). ERR_INVALID: the point is one of the few that make the result 0. */
static int multiply_point(const struct noise_key *secret, const struct noise_key *point,
			  struct noise_key *out)
{
	*out = (struct noise_key){ 0 };
	if (crypto_scalarmult_curve25519(out->bytes, secret->bytes, point->bytes) != 0)
		return ERR_INVALID;
	return 0;
}

void noise_identity(struct noise_identity *id, const struct noise_key *random)
{
	static const struct noise_key base = { { 9 } };

	id->secret = *random;
	(void)multiply_point(&id->secret, &base, &id->open);	/* the base is a valid point */
}

/* ---- hashes ---- */

/* Hashes `first || second` into n bytes; key.data NULL: without a key. */
static void hash_texts(uint8_t *out, size_t n, struct slice key, struct slice first,
		       struct slice second)
{
	hash_state state;
	int err = blake2s_init(&state, n, (const uint8_t *)key.data, key.len);

	assert(err == CRYPT_OK);	/* all lengths are constants of the protocol */
	(void)blake2s_process(&state, (const uint8_t *)first.data, first.len);
	(void)blake2s_process(&state, (const uint8_t *)second.data, second.len);
	(void)blake2s_done(&state, out);
	mem_wipe(&state, sizeof(state));
}

/* HASH(first || second) */
static void hash_pair(struct noise_key *out, struct slice first, struct slice second)
{
	hash_texts(out->bytes, sizeof(out->bytes), (struct slice){ NULL, 0 }, first, second);
}

/* MAC(key, text) */
static void compute_keyed(uint8_t out[NOISE_MAC_LEN], struct slice key, struct slice text)
{
	hash_texts(out, NOISE_MAC_LEN, key, text, SLICE(""));
}

/* KDFn(chain, input), which is HKDF (RFC 5869): the first output replaces the chain, the others, at
 * most two, go to out. */
static void derive_keys(struct noise_key *chain, struct slice input, struct noise_key *out,
			unsigned count)
{
	struct noise_key keys[3];
	int err = hkdf(register_hash(&blake2s_256_desc), chain->bytes, sizeof(chain->bytes), NULL,
		       0, (const uint8_t *)input.data, input.len, keys[0].bytes,
		       (count + 1) * sizeof(keys[0]));

	assert(err == CRYPT_OK);	/* else no memory is left */
	*chain = keys[0];
	if (count)
		memcpy(out, &keys[1], count * sizeof(*out));
	mem_wipe(keys, sizeof(keys));
}

/* ---- the handshake ---- */

static void start_handshake(struct noise_handshake *h, const struct noise_key *responder)
{
	hash_pair(&h->chain, SLICE("Noise_IKpsk2_25519_ChaChaPoly_BLAKE2s"), SLICE(""));
	hash_pair(&h->hash, key_slice(&h->chain), SLICE("WireGuard v1 zx2c4 Jason@zx2c4.com"));
	hash_pair(&h->hash, key_slice(&h->hash), key_slice(responder));
}

static void mix_hash(struct noise_handshake *h, const void *text, size_t n)
{
	hash_pair(&h->hash, key_slice(&h->hash), bytes_slice(text, n));
}

/* Mixes DH(secret, point) into the chain, and derives the key of the next field. key: NULL if no
 * field follows. */
static int mix_secret(struct noise_handshake *h, const struct noise_key *secret,
		      const struct noise_key *point, struct noise_key *key)
{
	struct noise_key shared;
	int err = multiply_point(secret, point, &shared);

	derive_keys(&h->chain, key_slice(&shared), key, key ? 1 : 0);
	mem_wipe(&shared, sizeof(shared));
	return err;
}

static void mix_ephemeral(struct noise_handshake *h, const uint8_t ephemeral[NOISE_KEY_LEN])
{
	derive_keys(&h->chain, bytes_slice(ephemeral, NOISE_KEY_LEN), NULL, 0);
	mix_hash(h, ephemeral, NOISE_KEY_LEN);
}

static const uint8_t first_nonce[SEAL_NONCE_LEN];

/* Encrypts a field of n bytes, and wipes its key. */
static void seal_field(struct noise_handshake *h, struct noise_key *key, const void *plain,
		       size_t n, uint8_t *out)
{
	struct seal_key by;

	memcpy(&by, key, sizeof(by));
	seal_close(&by, first_nonce, key_slice(&h->hash), bytes_slice(plain, n), out);
	mix_hash(h, out, n + SEAL_TAG_LEN);
	mem_wipe(&by, sizeof(by));
	mem_wipe(key, sizeof(*key));
}

/* Decrypts a field into n bytes, and wipes its key. 0 or ERR_CORRUPT. */
static int open_field(struct noise_handshake *h, struct noise_key *key, const uint8_t *in,
		      void *out, size_t n)
{
	struct seal_key by;
	int err;

	memcpy(&by, key, sizeof(by));
	err = seal_open(&by, first_nonce, key_slice(&h->hash), bytes_slice(in, n + SEAL_TAG_LEN),
			out);
	mix_hash(h, in, n + SEAL_TAG_LEN);
	mem_wipe(&by, sizeof(by));
	mem_wipe(key, sizeof(*key));
	return err;
}

int noise_begin(struct noise_handshake *h, const struct noise_identity *own,
		const struct noise_key *peer, const struct noise_key *random,
		const uint8_t time[NOISE_TIME_LEN], uint8_t out[NOISE_HELLO_LEN])
{
	struct noise_identity ephemeral;
	struct noise_key key;
	int err;

	noise_identity(&ephemeral, random);
	memset(out, 0, NOISE_HELLO_LEN);
	out[0] = NOISE_HELLO;
	bytes_put(out + SENDER, 4, h->own);
	memcpy(out + HELLO_EPHEMERAL, &ephemeral.open, NOISE_KEY_LEN);
	start_handshake(h, peer);
	h->ephemeral = ephemeral.secret;
	mem_wipe(&ephemeral, sizeof(ephemeral));
	mix_ephemeral(h, out + HELLO_EPHEMERAL);
	err = mix_secret(h, &h->ephemeral, peer, &key);
	seal_field(h, &key, &own->open, NOISE_KEY_LEN, out + HELLO_STATIC);
	(void)mix_secret(h, &own->secret, peer, &key);	/* fails only if the last one did */
	seal_field(h, &key, time, NOISE_TIME_LEN, out + HELLO_TIME);
	return err;
}

int noise_read(struct noise_handshake *h, const struct noise_identity *own,
	       const uint8_t in[NOISE_HELLO_LEN], struct noise_key *peer,
	       uint8_t time[NOISE_TIME_LEN])
{
	struct noise_key key;

	h->peer = bytes_get_u32(in + SENDER);
	start_handshake(h, &own->open);
	memcpy(&h->ephemeral, in + HELLO_EPHEMERAL, NOISE_KEY_LEN);
	mix_ephemeral(h, in + HELLO_EPHEMERAL);
	if (mix_secret(h, &own->secret, &h->ephemeral, &key) < 0 ||
	    open_field(h, &key, in + HELLO_STATIC, peer, NOISE_KEY_LEN) < 0 ||
	    mix_secret(h, &own->secret, peer, &key) < 0)
		return ERR_CORRUPT;
	return open_field(h, &key, in + HELLO_TIME, time, NOISE_TIME_LEN);
}

/* Mixes in the pre-shared key, for which WireGuard takes zeros if the peers share no key. */
static void mix_shared_key(struct noise_handshake *h, struct noise_key *key)
{
	static const struct noise_key none;
	struct noise_key out[2];

	derive_keys(&h->chain, key_slice(&none), out, 2);
	mix_hash(h, &out[0], sizeof(out[0]));
	*key = out[1];
	mem_wipe(out, sizeof(out));
}

/* Derives the keys of the session. The initiator sends with the first one. */
static void split_chain(struct noise_handshake *h, struct seal_key *first, struct seal_key *second)
{
	struct noise_key key;

	derive_keys(&h->chain, SLICE(""), &key, 1);
	memcpy(first, &h->chain, sizeof(*first));
	memcpy(second, &key, sizeof(*second));
	mem_wipe(&key, sizeof(key));
}

int noise_answer(struct noise_handshake *h, const struct noise_key *peer,
		 const struct noise_key *random, uint8_t out[NOISE_ANSWER_LEN],
		 struct noise_session *session)
{
	struct noise_identity ephemeral;
	struct noise_key key;
	int err;

	noise_identity(&ephemeral, random);
	memset(out, 0, NOISE_ANSWER_LEN);
	out[0] = NOISE_ANSWER;
	bytes_put(out + SENDER, 4, h->own);
	bytes_put(out + ANSWER_RECEIVER, 4, h->peer);
	memcpy(out + ANSWER_EPHEMERAL, &ephemeral.open, NOISE_KEY_LEN);
	mix_ephemeral(h, out + ANSWER_EPHEMERAL);
	err = mix_secret(h, &ephemeral.secret, &h->ephemeral, NULL);
	if (err == 0)
		err = mix_secret(h, &ephemeral.secret, peer, NULL);
	mem_wipe(&ephemeral, sizeof(ephemeral));
	mix_shared_key(h, &key);
	seal_field(h, &key, NULL, 0, out + ANSWER_EMPTY);
	split_chain(h, &session->receive, &session->send);
	return err;
}

int noise_end(struct noise_handshake *begun, const struct noise_identity *own,
	      const uint8_t in[NOISE_ANSWER_LEN], struct noise_session *session)
{
	struct noise_handshake h = *begun;
	struct noise_key peer, key;
	int err;

	memcpy(&peer, in + ANSWER_EPHEMERAL, NOISE_KEY_LEN);
	mix_ephemeral(&h, in + ANSWER_EPHEMERAL);
	err = mix_secret(&h, &h.ephemeral, &peer, NULL);
	if (err == 0)
		err = mix_secret(&h, &own->secret, &peer, NULL);
	mix_shared_key(&h, &key);
	if (open_field(&h, &key, in + ANSWER_EMPTY, &peer, 0) < 0)
		err = ERR_CORRUPT;
	if (err == 0) {
		begun->peer = bytes_get_u32(in + SENDER);
		split_chain(&h, &session->send, &session->receive);
	}
	mem_wipe(&h, sizeof(h));
	return err < 0 ? ERR_CORRUPT : 0;
}

/* ---- signatures and cookies ---- */

/* Computes the field mac1, which proves that the sender knows the receiver's public key. */
static void compute_signature(const uint8_t *message, size_t n, const struct noise_key *receiver,
			uint8_t mac[NOISE_MAC_LEN])
{
	struct noise_key key;

	hash_pair(&key, SLICE("mac1----"), key_slice(receiver));
	compute_keyed(mac, key_slice(&key), bytes_slice(message, n - SIGNATURES));
}

void noise_sign(uint8_t *message, size_t n, const struct noise_key *peer, const uint8_t *cookie)
{
	compute_signature(message, n, peer, message + n - SIGNATURES);
	if (cookie)
		compute_keyed(message + n - NOISE_MAC_LEN, bytes_slice(cookie, NOISE_MAC_LEN),
			  bytes_slice(message, n - NOISE_MAC_LEN));
}

int noise_is_signed(const uint8_t *message, size_t n, const struct noise_key *own)
{
	uint8_t mac[NOISE_MAC_LEN];

	compute_signature(message, n, own, mac);
	return mem_equal_secret(mac, message + n - SIGNATURES, sizeof(mac));
}

int noise_has_cookie(const uint8_t *message, size_t n, const uint8_t cookie[NOISE_MAC_LEN])
{
	uint8_t mac[NOISE_MAC_LEN];

	compute_keyed(mac, bytes_slice(cookie, NOISE_MAC_LEN),
		      bytes_slice(message, n - NOISE_MAC_LEN));
	return mem_equal_secret(mac, message + n - NOISE_MAC_LEN, sizeof(mac));
}

void noise_cookie(const struct noise_key *secret, struct slice address,
		  uint8_t cookie[NOISE_MAC_LEN])
{
	compute_keyed(cookie, key_slice(secret), address);
}

static struct noise_key derive_cookie_key(const struct noise_key *peer)
{
	struct noise_key key;

	hash_pair(&key, SLICE("cookie--"), key_slice(peer));
	return key;
}

void noise_send_cookie(const uint8_t *message, size_t n, const struct noise_key *own,
		       const uint8_t cookie[NOISE_MAC_LEN],
		       const uint8_t nonce[NOISE_COOKIE_NONCE_LEN], uint8_t out[NOISE_COOKIE_LEN])
{
	const struct noise_key key = derive_cookie_key(own);

	memset(out, 0, NOISE_COOKIE_LEN);
	out[0] = NOISE_COOKIE;
	memcpy(out + COOKIE_RECEIVER, message + SENDER, 4);
	memcpy(out + COOKIE_NONCE, nonce, NOISE_COOKIE_NONCE_LEN);
	(void)crypto_aead_xchacha20poly1305_ietf_encrypt(out + COOKIE_TEXT, NULL, cookie,
		NOISE_MAC_LEN, message + n - SIGNATURES, NOISE_MAC_LEN, NULL, nonce, key.bytes);
}

int noise_read_cookie(const uint8_t in[NOISE_COOKIE_LEN], const struct noise_key *peer,
		      const uint8_t signature[NOISE_MAC_LEN], uint8_t cookie[NOISE_MAC_LEN])
{
	const struct noise_key key = derive_cookie_key(peer);
	uint8_t opened[NOISE_MAC_LEN];

	if (crypto_aead_xchacha20poly1305_ietf_decrypt(opened, NULL, NULL, in + COOKIE_TEXT,
		NOISE_MAC_LEN + SEAL_TAG_LEN, signature, NOISE_MAC_LEN, in + COOKIE_NONCE,
		key.bytes) != 0)
		return ERR_CORRUPT;
	memcpy(cookie, opened, sizeof(opened));
	return 0;
}
