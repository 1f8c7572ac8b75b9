/* Feeds arbitrary bytes, split anywhere, to a server's TLS channel: as a handshake, or after a
 * handshake with our own client. The channel must yield no plaintext, because the input was made
 * without the keys, and it must stay within its memory limit. */
#include <stdint.h>
#include <string.h>
#include "base/mem.h"
#include "crypt/channel.h"
#include "crypt/web.h"
#include "crypt/x509.h"
#include "fuzz.h"
/* NOLINTNEXTLINE(bugprone-suspicious-include): the fuzzers' archive has no file of the tests */
#include "tests/unit/support/devcert.c"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { SAYS_MAX = 1 << 16, HELD_MAX = 128 << 10, OPEN_EVERY = 16 };

static struct site_cert *choose_fuzzed_cert(void *context, const struct site_hello *hello)
{
	static struct site_cert *cert;
	struct tls_identity who;
	struct buf pem;

	(void)context;
	(void)hello;
	if (cert)
		return cert;
	devcert_identity(&who);
	buf_init(&pem, SAYS_MAX);
	pem_write(&pem, "CERTIFICATE", who.chain[0]);
	pem_write_key(&pem, who.key);
	fuzz_require(site_cert_new(buf_slice(&pem), buf_slice(&pem), &cert, NULL) == 0);
	buf_done(&pem);
	return cert;
}

static void feed_fuzzed_channel(struct tls_channel *c, struct slice records, struct buf *out)
{
	char *memory = mem_new(CHANNEL_RECORD_MAX + records.len);

	memcpy(memory + CHANNEL_RECORD_MAX, records.data, records.len);
	fuzz_require(channel_decrypt(c, memory + CHANNEL_RECORD_MAX, records.len, memory, out) ==
		     0);
	fuzz_require(!out->failed && channel_bytes(c) < HELD_MAX);
	mem_free(memory);
}

static void open_fuzzed_channel(struct tls_channel *server, struct buf flights[2])
{
	struct tls_channel *ends[2] = { server };

	fuzz_require(
		channel_connect(&(struct web_config){ .host = "a" }, flights, &ends[1], NULL) == 0);
	for (int to = 0; flights[to].len; to = !to) {
		feed_fuzzed_channel(ends[to], buf_slice(&flights[to]), &flights[!to]);
		buf_reset(&flights[to]);
	}
	fuzz_require(channel_phase(server) == CHANNEL_OPEN);
	channel_free(ends[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct tls_channel *server = channel_accept(
		&(struct site_config){ .choose = choose_fuzzed_cert, .has_http2 = 1 });
	struct slice in = { (const char *)data, size };
	size_t step = size % 7 ? size % 7 : size;
	struct buf flights[2];

	buf_init(&flights[0], SAYS_MAX);
	buf_init(&flights[1], SAYS_MAX);
	if (size % OPEN_EVERY == OPEN_EVERY - 1)
		open_fuzzed_channel(server, flights);
	while (in.len) {
		struct slice piece = { in.data, step < in.len ? step : in.len };

		feed_fuzzed_channel(server, piece, flights);
		in = slice_skip(in, piece.len);
	}
	channel_free(server);
	buf_done(&flights[0]);
	buf_done(&flights[1]);
	return 0;
}
