/* A TLS connection that continues in another process. */
#include <bearssl.h>
#include "base/mem.h"
#include "crypt/tls.h"
#include "devcert.h"
#include "unit.h"

struct moving_end {
	struct tls tls;
	char buffer[TLS_BUFFER_FULL];
};

static void exchange_records(struct tls *a, struct tls *b)
{
	for (size_t n = 1; n;) {
		size_t there = tls_feed(b, tls_out(a));

		tls_sent(a, there);
		n = tls_feed(a, tls_out(b));
		tls_sent(b, n);
		n += there;
	}
}

/* Removes a cipher's pointers to code, because another process has its code at other addresses. */
static void spoil_cipher(void *context, int is_gcm)
{
	br_sslrec_chapol_context *chapol = context;
	br_sslrec_gcm_context *gcm = context;

	if (is_gcm) {
		gcm->vtable.gen = NULL;
		gcm->bc.vtable = NULL;
		gcm->gh = NULL;
	} else {
		chapol->vtable.gen = NULL;
		chapol->ichacha = NULL;
		chapol->ipoly = NULL;
	}
}

TEST(a_moved_connection_continues_with_either_cipher_at_other_addresses)
{
	static const uint16_t chacha = BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256;
	struct tls_identity own;
	struct tls_anchor anchor;
	struct tls_config config = { .identity = &own, .anchors = &anchor, .anchor_count = 1 };

	devcert_identity(&own);
	CHECK_INT(tls_anchor_init(&anchor, devcert_authority(), NULL), 0);
	for (int only_chacha = 0; only_chacha < 2; only_chacha++) {
		struct moving_end *client = mem_new(3 * sizeof(*client));
		struct moving_end *server = client + 1, *next = client + 2;
		struct tls_moved moved;
		char *in = (char *)&moved.parked + offsetof(br_ssl_engine_context, in);

		tls_init_client(&client->tls, &config, client->buffer, TLS_BUFFER_FULL);
		tls_init_server(&server->tls, &config, server->buffer, TLS_BUFFER_FULL);
		if (only_chacha)
			br_ssl_engine_set_suites((void *)&server->tls, &chacha, 1);
		exchange_records(&client->tls, &server->tls);
		CHECK(tls_is_idle(&server->tls));
		tls_move_out(&server->tls, &moved);
		CHECK(!only_chacha || !moved.is_gcm);
		spoil_cipher(in, moved.is_gcm);
		spoil_cipher(in + sizeof(br_sslrec_gcm_context), moved.is_gcm);
		tls_move_in(&next->tls, &moved, next->buffer);
		CHECK_INT(tls_write(&client->tls, SLICE("there")), 5);
		CHECK_INT(tls_write(&next->tls, SLICE("back")), 4);
		tls_flush(&client->tls);
		tls_flush(&next->tls);
		exchange_records(&client->tls, &next->tls);
		CHECK(slice_is(tls_read(&next->tls), "there"));
		CHECK(slice_is(tls_read(&client->tls), "back"));
		tls_done(&client->tls);
		tls_done(&next->tls);
		mem_free(client);
	}
}
