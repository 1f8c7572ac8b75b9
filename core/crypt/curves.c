/* The curves for TLS with other people's programs: BearSSL's, but X25519 from libsodium, which is
 * several times as fast. A key's byte order does not matter, because keys are random and used only
 * here. */
#include <sodium.h>
#include "tls_private.h"

enum { X25519_LEN = crypto_scalarmult_curve25519_BYTES };

static uint32_t multiply_peer_point(unsigned char *point, size_t len, const unsigned char *key,
				    size_t key_len, int curve)
{
	unsigned char peer[X25519_LEN];

	if (curve != BR_EC_curve25519)
		return br_ec_all_m31.mul(point, len, key, key_len, curve);
	if (len != X25519_LEN || key_len != X25519_LEN)
		return 0;
	memcpy(peer, point, sizeof(peer));
	return crypto_scalarmult_curve25519(point, key, peer) == 0;
}

static size_t multiply_generator(unsigned char *point, const unsigned char *key, size_t key_len,
				 int curve)
{
	if (curve != BR_EC_curve25519)
		return br_ec_all_m31.mulgen(point, key, key_len, curve);
	return key_len == X25519_LEN && crypto_scalarmult_curve25519_base(point, key) == 0 ?
		       X25519_LEN :
		       0;
}

void curves_set(struct state *s)
{
	s->curves = br_ec_all_m31;
	s->curves.mul = multiply_peer_point;
	s->curves.mulgen = multiply_generator;
	br_ssl_engine_set_ec(&s->u.engine, &s->curves);
}
