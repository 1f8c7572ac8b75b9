/* packet.h - seals the short messages of a tunnel. Pure.
 *
 * The result is that of seal.h without associated data (RFC 8439, 2.8), and the primitives are
 * libsodium's. Its own function computes the tag's key and the end of a text in single blocks,
 * which for a packet takes longer than the rest. Here one call makes the whole key stream.
 */
#ifndef SB_CRYPT_PACKET_H
#define SB_CRYPT_PACKET_H
#include "crypt/seal.h"

enum { PACKET_BYTES_MAX = 2048 }; /* of a text with its padding: more than any usual MTU */

/* Encrypts the text and zeros after it, `padded` bytes in all, and appends the tag. counter: as for
 * seal_nonce, in the domain 0. out does not overlap the text. */
void packet_seal(const struct seal_key *key, uint64_t counter, struct slice plain, size_t padded,
		 uint8_t *out);
/* Decrypts: writes sealed.len - SEAL_TAG_LEN bytes to out, which does not overlap them.
 * ERR_CORRUPT: too short, too long, or not sealed with this key and counter; out is then unchanged.
 * Compares the tag in constant time. */
int packet_open(const struct seal_key *key, uint64_t counter, struct slice sealed, uint8_t *out);
#endif
