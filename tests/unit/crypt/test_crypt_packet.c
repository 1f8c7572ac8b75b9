/* A tunnel's packets, beside libsodium's own function for the same cipher. */
#include <string.h>
#include "base/err.h"
#include "crypt/packet.h"
#include "unit.h"

enum { ROOM = PACKET_BYTES_MAX + SEAL_TAG_LEN };

static const struct seal_key packet_key = { { 7, 1 } };

static struct slice first_bytes(const uint8_t *bytes, size_t n)
{
	return (struct slice){ (const char *)bytes, n };
}

TEST(a_packet_of_each_length_is_sealed_as_the_library_seals_it)
{
	uint8_t plain[ROOM], ours[ROOM], theirs[ROOM], nonce[SEAL_NONCE_LEN];

	seal_init();
	for (size_t n = 0; n <= PACKET_BYTES_MAX; n++) {
		const size_t text_bytes = n - n % 7;
		const uint64_t counter = n * UINT64_C(0x123456789abc);

		for (size_t i = 0; i < n; i++)
			plain[i] = i < text_bytes ? (uint8_t)(i * 7 + n) : 0;
		seal_nonce(0, counter, nonce);
		seal_close(&packet_key, nonce, SLICE(""), first_bytes(plain, n), theirs);
		packet_seal(&packet_key, counter,
			    first_bytes(unit_guard(plain, text_bytes), text_bytes), n, ours);
		CHECK(memcmp(ours, theirs, n + SEAL_TAG_LEN) == 0);
		const size_t all = n + SEAL_TAG_LEN;

		CHECK_INT(packet_open(&packet_key, counter,
				      first_bytes(unit_guard(theirs, all), all), ours),
			  0);
		CHECK(memcmp(ours, plain, n) == 0);
	}
}

TEST(a_changed_packet_does_not_open)
{
	static uint8_t sealed[ROOM + 1], out[ROOM], untouched[ROOM];
	const struct slice all = first_bytes(sealed, 21 + SEAL_TAG_LEN);

	packet_seal(&packet_key, 5, SLICE("twenty-one characters"), 21, sealed);
	for (size_t bit = 0; bit < 8 * all.len; bit++) {
		sealed[bit / 8] ^= (uint8_t)(1 << bit % 8);
		CHECK_INT(packet_open(&packet_key, 5, all, out), ERR_CORRUPT);
		sealed[bit / 8] ^= (uint8_t)(1 << bit % 8);
	}
	for (size_t n = 0; n <= sizeof(sealed); n++) {
		if (n != all.len)
			CHECK_INT(packet_open(&packet_key, 5, first_bytes(sealed, n), out),
				  ERR_CORRUPT);
	}
	CHECK_INT(packet_open(&packet_key, 6, all, out), ERR_CORRUPT);
	CHECK(memcmp(out, untouched, sizeof(out)) == 0);
	CHECK_INT(packet_open(&packet_key, 5, all, out), 0);
}
