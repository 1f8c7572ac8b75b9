/* WireGuard's cryptography: golden bytes, computed with another implementation that agrees with the
 * test vectors of RFC 7693 and draft-irtf-cfrg-xchacha; and altered messages. */
#include <stdio.h>
#include <string.h>
#include "base/err.h"
#include "crypt/noise.h"
#include "unit.h"

static const char hello_hex[] =
	"010000004433221134e42d4af5ef94a07a3a84201b889d4cd1a743cb27b11b6a"
	"10438a8feb8e584781e5cf984d44b0c39fa7f778d608493d4a7dffc0fac484ff"
	"ad46a084ba50723f5255b9774fa5484af9ef5dfbb7d2282e783aaf98b0957f7d"
	"e6cef2205a30d6b3dba13938cdd66b354df97fe15fe195ed3e1afab0a6cfdab3"
	"8a6701c3f0e02632ccdccd7fc0a3d0e9d25b6ac3";
static const char answer_hex[] =
	"02000000887766554433221179a631eede1bf9c98f12032cdeadd0e7a079398f"
	"c786b88cc846ec89af85a51adb1a1c3e2dfe862a6280e1beb9008664bf5a7720"
	"39a5bde5729a5ecd3c59898a00000000000000000000000000000000";
static const char first_key_hex[] =
	"8c2294d1d4a118120e89bc8b05c879662e22dbb09421c55b8995cffd5fdf6692";
static const char second_key_hex[] =
	"37b6068769b79a5e8eeb9ac436fc98f56a5e8dad7e546df1c027b26393334df2";
static const char cookie_hex[] =
	"03000000443322116465666768696a6b6c6d6e6f707172737475767778797a7b"
	"ea441c282785738ef4cdba6a99d0a2e59436a63e7fb6f2583691ee82b8c13c84";
static const uint8_t time_bytes[NOISE_TIME_LEN] = { 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11 };
static const uint8_t cookie_bytes[NOISE_MAC_LEN] = {
	0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15,
};

/* Two ends of a connection, whose random numbers are rising bytes. */
struct two_ends {
	struct noise_identity initiator, responder;
	struct noise_handshake begun, read;
	uint8_t hello[NOISE_HELLO_LEN], answer[NOISE_ANSWER_LEN];
	struct noise_session ours, theirs;
};

static struct noise_key rising_bytes(int first)
{
	struct noise_key key;

	for (int i = 0; i < NOISE_KEY_LEN; i++)
		key.bytes[i] = (uint8_t)(first + i);
	return key;
}

static const char *to_hex(const void *bytes, size_t n)
{
	static char text[2 * NOISE_HELLO_LEN + 1];

	for (size_t i = 0; i < n; i++)
		snprintf(text + 2 * i, 3, "%02x", ((const uint8_t *)bytes)[i]);
	return text;
}

static void run_handshake(struct two_ends *e)
{
	struct noise_key random[4], peer;
	uint8_t time[NOISE_TIME_LEN];

	for (int i = 0; i < 4; i++)
		random[i] = rising_bytes(16 * (i + 1));
	noise_identity(&e->initiator, &random[0]);
	noise_identity(&e->responder, &random[1]);
	e->begun.own = 0x11223344;
	CHECK_INT(noise_begin(&e->begun, &e->initiator, &e->responder.open, &random[2], time_bytes,
			      e->hello), 0);
	noise_sign(e->hello, sizeof(e->hello), &e->responder.open, cookie_bytes);
	CHECK_INT(noise_read(&e->read, &e->responder, e->hello, &peer, time), 0);
	CHECK(memcmp(&peer, &e->initiator.open, sizeof(peer)) == 0);
	CHECK(memcmp(time, time_bytes, sizeof(time)) == 0);
	e->read.own = 0x55667788;
	CHECK_INT(noise_answer(&e->read, &peer, &random[3], e->answer, &e->theirs), 0);
	noise_sign(e->answer, sizeof(e->answer), &peer, NULL);
}

TEST(a_handshake_has_the_same_bytes_as_elsewhere)
{
	struct two_ends e;

	run_handshake(&e);
	CHECK_STR(to_hex(e.hello, sizeof(e.hello)), hello_hex);
	CHECK_STR(to_hex(e.answer, sizeof(e.answer)), answer_hex);
	CHECK_INT(noise_end(&e.begun, &e.initiator, e.answer, &e.ours), 0);
	CHECK_INT(e.begun.peer, 0x55667788);
	CHECK_STR(to_hex(&e.ours.send, sizeof(e.ours.send)), first_key_hex);
	CHECK_STR(to_hex(&e.ours.receive, sizeof(e.ours.receive)), second_key_hex);
	CHECK(memcmp(&e.ours.send, &e.theirs.receive, sizeof(e.ours.send)) == 0);
	CHECK(memcmp(&e.ours.receive, &e.theirs.send, sizeof(e.ours.send)) == 0);
}

TEST(an_altered_handshake_is_refused)
{
	struct noise_key peer;
	uint8_t time[NOISE_TIME_LEN];
	struct two_ends e;

	run_handshake(&e);
	for (size_t i = 8; i < sizeof(e.hello) - NOISE_MAC_LEN; i++) {
		int is_field = i < sizeof(e.hello) - 2 * NOISE_MAC_LEN;

		e.hello[i] ^= 1;
		CHECK(!noise_is_signed(e.hello, sizeof(e.hello), &e.responder.open));
		CHECK(!is_field || noise_read(&e.read, &e.responder, e.hello, &peer, time) ==
				   ERR_CORRUPT);
		e.hello[i] ^= 1;
	}
	for (size_t i = 12; i < sizeof(e.answer) - 2 * NOISE_MAC_LEN; i++) {
		e.answer[i] ^= 1;
		CHECK_INT(noise_end(&e.begun, &e.initiator, e.answer, &e.ours), ERR_CORRUPT);
		e.answer[i] ^= 1;
	}
	CHECK_INT(noise_end(&e.begun, &e.initiator, e.answer, &e.ours), 0);
}

TEST(a_key_that_makes_the_secret_zero_is_refused)
{
	struct noise_key zero = { { 0 } }, random = rising_bytes(3);
	struct two_ends e;

	run_handshake(&e);
	CHECK_INT(noise_begin(&e.begun, &e.initiator, &zero, &random, time_bytes, e.hello),
		  ERR_INVALID);
}

TEST(a_cookie_has_the_same_bytes_as_elsewhere)
{
	uint8_t nonce[NOISE_COOKIE_NONCE_LEN], message[NOISE_COOKIE_LEN], cookie[NOISE_MAC_LEN];
	struct two_ends e;
	const uint8_t *signature = e.hello + NOISE_HELLO_LEN - 2 * NOISE_MAC_LEN;

	for (size_t i = 0; i < sizeof(nonce); i++)
		nonce[i] = (uint8_t)(100 + i);
	run_handshake(&e);
	noise_send_cookie(e.hello, sizeof(e.hello), &e.responder.open, cookie_bytes, nonce,
			  message);
	CHECK_STR(to_hex(message, sizeof(message)), cookie_hex);
	CHECK_INT(noise_read_cookie(message, &e.responder.open, signature, cookie), 0);
	CHECK(memcmp(cookie, cookie_bytes, sizeof(cookie)) == 0);
	CHECK(noise_has_cookie(e.hello, sizeof(e.hello), cookie));
	message[40] ^= 1;
	CHECK_INT(noise_read_cookie(message, &e.responder.open, signature, cookie), ERR_CORRUPT);
}
