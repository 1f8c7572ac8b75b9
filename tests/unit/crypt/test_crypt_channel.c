/* Tests of crypt/channel.h: a client and a server in memory. tests/lab/balancer/tls.py has other
 * makers' clients, and RSA. */
#include <string.h>
#include "crypt/channel.h"
#include "crypt/web.h"
#include "crypt/x509.h"
#include "devcert.h"
#include "unit.h"

enum { CLIENT, SERVER, BYTES_MAX = 1 << 20, NOW_S = 1800000000 };

static struct pair {
	struct site_cert *cert;
	struct tls_channel *end[2];
	struct buf flight[2], text[2]; /* records and plaintext on the way to each end */
	char name[64];
} pair;

static struct site_cert *choose_only_cert(void *context, const struct site_hello *hello)
{
	(void)context;
	memcpy(pair.name, hello->name.data, hello->name.len);
	return pair.cert;
}

static void end_channel_pair(void)
{
	for (int i = 0; i < 2; i++) {
		channel_free(pair.end[i]);
		buf_done(&pair.flight[i]);
		buf_done(&pair.text[i]);
	}
	site_cert_free(pair.cert);
	memset(&pair, 0, sizeof(pair));
}

/* Gives one end its records, `step` bytes at a time, with the memory layout that lb uses. */
static void deliver_records(int to, size_t step)
{
	static char memory[CHANNEL_RECORD_MAX + BYTES_MAX];
	struct buf *flight = &pair.flight[to];

	for (size_t at = 0; at < flight->len; at += step) {
		size_t n = flight->len - at < step ? flight->len - at : step;

		memcpy(memory + CHANNEL_RECORD_MAX, flight->data + at, n);
		n = channel_decrypt(pair.end[to], memory + CHANNEL_RECORD_MAX, n, memory,
				    &pair.flight[!to]);
		buf_add(&pair.text[to], memory, n);
	}
	buf_reset(flight);
}

static void begin_channel_pair(struct web_config client, int has_http2, size_t step)
{
	struct tls_identity who;
	struct buf pem;

	end_channel_pair();
	unit_after_test(end_channel_pair);
	devcert_identity(&who);
	buf_init(&pem, BYTES_MAX);
	pem_write(&pem, "CERTIFICATE", who.chain[0]);
	pem_write_key(&pem, who.key);
	(void)site_cert_new(buf_slice(&pem), buf_slice(&pem), &pair.cert,
			    NULL); /* a failure shows in the handshake */
	buf_done(&pem);
	for (int i = 0; i < 2; i++) {
		buf_init(&pair.flight[i], BYTES_MAX);
		buf_init(&pair.text[i], BYTES_MAX);
	}
	client.host = "shop.test";
	client.now_s = NOW_S;
	pair.end[SERVER] = channel_accept(
		&(struct site_config){ .choose = choose_only_cert, .has_http2 = has_http2 });
	CHECK_INT(channel_connect(&client, &pair.flight[SERVER], &pair.end[CLIENT], NULL), 0);
	for (int to = SERVER; pair.flight[to].len; to = !to)
		deliver_records(to, step);
}

static void open_channel_pair(void)
{
	begin_channel_pair((struct web_config){ 0 }, 0, BYTES_MAX);
	CHECK_INT(channel_phase(pair.end[CLIENT]), CHANNEL_OPEN);
}

TEST(text_passes_both_ways_wherever_the_records_are_split)
{
	static const size_t steps[] = { 1, 2, 4, 5, 6, 29, 16413, 16414, 32768, BYTES_MAX };
	static char text[40000];

	for (size_t i = 0; i < sizeof(text); i++)
		text[i] = (char)(i % 251);
	for (size_t i = 0; i < sizeof(steps) / sizeof(*steps); i++) {
		size_t len = steps[i] < 29 ? 700 : sizeof(text);

		begin_channel_pair((struct web_config){ 0 }, 0, steps[i]);
		CHECK_STR(pair.name, "shop.test");
		for (int to = 0; to < 2; to++) {
			CHECK_INT(channel_encrypt(pair.end[!to], (struct slice){ text, len }, 0,
						  &pair.flight[to]),
				  0);
			deliver_records(to, steps[i]);
			CHECK_INT((int)pair.text[to].len, (int)len);
			CHECK(memcmp(pair.text[to].data, text, len) == 0);
		}
	}
}

TEST(alpn_prefers_http2_if_both_ends_have_it)
{
	static const unsigned cases[][3] = {
		{ SITE_HTTP1 | SITE_HTTP2, 1, SITE_HTTP2 },
		{ SITE_HTTP2, 1, SITE_HTTP2 },
		{ SITE_HTTP1 | SITE_HTTP2, 0, SITE_HTTP1 },
		{ SITE_HTTP1, 1, SITE_HTTP1 },
		{ SITE_HTTP2, 0, 0 },
		{ 0, 1, 0 },
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		begin_channel_pair((struct web_config){ .protocols = cases[i][0] },
				   (int)cases[i][1], BYTES_MAX);
		CHECK_INT(channel_phase(pair.end[CLIENT]), CHANNEL_OPEN);
		CHECK_INT(channel_protocol(pair.end[CLIENT]), cases[i][2]);
		CHECK_INT(channel_protocol(pair.end[SERVER]), cases[i][2]);
	}
}

TEST(a_client_with_authorities_refuses_another_certificate)
{
	struct web_trust none = { 0 };

	begin_channel_pair((struct web_config){ .trust = &none }, 0, BYTES_MAX);
	CHECK_INT(channel_phase(pair.end[CLIENT]), CHANNEL_FAILED);
	CHECK(strstr(channel_fault(pair.end[CLIENT]), "the server's certificate"));
	CHECK_INT(channel_encrypt(pair.end[CLIENT], SLICE("a"), 0, &pair.flight[SERVER]),
		  ERR_UNAVAILABLE);
}

TEST(an_open_channel_keeps_no_buffer)
{
	open_channel_pair();
	CHECK(channel_bytes(pair.end[CLIENT]) < 1024);
}

TEST(the_other_end_may_answer_after_a_close)
{
	open_channel_pair();
	CHECK_INT(channel_encrypt(pair.end[CLIENT], SLICE("ask"), 1, &pair.flight[SERVER]), 0);
	deliver_records(SERVER, BYTES_MAX);
	CHECK_INT(channel_phase(pair.end[SERVER]), CHANNEL_ENDED);
	CHECK_INT(channel_encrypt(pair.end[SERVER], SLICE("answer"), 1, &pair.flight[CLIENT]), 0);
	deliver_records(CLIENT, BYTES_MAX);
	CHECK_STR(buf_str(&pair.text[SERVER]), "ask");
	CHECK_STR(buf_str(&pair.text[CLIENT]), "answer");
}

TEST(a_changed_or_repeated_record_gives_no_text)
{
	for (size_t at = 0, len = 1; at <= len; at++) {
		struct buf *flight = &pair.flight[SERVER];
		char record[64];

		open_channel_pair();
		CHECK_INT(channel_encrypt(pair.end[CLIENT], SLICE("a"), 0, flight), 0);
		len = flight->len;
		memcpy(record, flight->data, len);
		buf_add(flight, record, len);
		if (at < len)
			flight->data[at] ^= at == 3 ? 0x70 : 1;
		deliver_records(SERVER, BYTES_MAX);
		CHECK_STR(buf_str(&pair.text[SERVER]), at < len ? "" : "a");
		CHECK_INT(channel_phase(pair.end[SERVER]), CHANNEL_FAILED);
	}
}

TEST(plain_http_and_an_endless_hello_fail)
{
	static const char empty_record[] = { 22, 3, 1, 0, 0 };

	for (int is_http = 0; is_http < 2; is_http++) {
		open_channel_pair();
		channel_free(pair.end[SERVER]);
		pair.end[SERVER] =
			channel_accept(&(struct site_config){ .choose = choose_only_cert });
		buf_add_str(&pair.flight[SERVER], is_http ? "GET / HTTP/1.1\r\n" : "");
		while (!is_http && pair.flight[SERVER].len <= CHANNEL_HELLO_MAX)
			buf_add(&pair.flight[SERVER], empty_record, sizeof(empty_record));
		deliver_records(SERVER, BYTES_MAX);
		CHECK_INT(channel_phase(pair.end[SERVER]), CHANNEL_FAILED);
	}
}
