/* SHA-256 and its HMAC: published test vectors. */
#include "crypt/sha256.h"
#include "unit.h"

TEST(hashes_agree_with_the_standards)
{
	uint8_t hash[SHA256_LEN];
	char text[SHA256_HEX];

	/* FIPS 180-4, and RFC 4231, 4.3 */
	sha256(SLICE("abc"), hash);
	sha256_hex(hash, text);
	CHECK_STR(text, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
	sha256_hmac(SLICE("Jefe"), SLICE("what do ya want for nothing?"), hash);
	sha256_hex(hash, text);
	CHECK_STR(text, "5bdcc146bf60754e6a042426089575c75a003f089d2739839dec58b964ec3843");
}
