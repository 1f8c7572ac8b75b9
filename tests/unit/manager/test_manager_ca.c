/* Rotation of the root certificate: which roots nodes trust, what they must have, and when the
 * rotation ends. Uses certificates made by authority.c, and real TLS connections. */
#include <stdlib.h>
#include <string.h>
#include "applets/manager/state/state.h"
#include "base/mem.h"
#include "crypt/tls.h"
#include "manager_root.h"
#include "unit.h"

enum { NOW_S = 1800000000 };

static const struct manager_config config = { .secrets = { { 1, 2, 3 } } };

/* A node: its certificate and its trusted roots. */
struct one {
	struct tls_identity who;
	struct tls_anchor anchors[TLS_ANCHORS_MAX];
	uint32_t anchor_count;
};

struct bench {
	struct arena arena;
	struct rng rng;
	struct cluster cluster;
	struct tls_pin pin;
	struct tls client, server;
	char client_buffer[TLS_BUFFER_FULL], server_buffer[TLS_BUFFER_FULL];
};

static struct bench *open_ca_bench(void)
{
	struct bench *b = mem_new(sizeof(*b));

	arena_init(&b->arena);
	rng_init(&b->rng, 1);
	b->cluster.meta.id = "swarm1";
	manager_root(&b->cluster, &config, &b->rng, &b->arena);
	return b;
}

static void close_ca_bench(struct bench *b)
{
	arena_done(&b->arena);
	mem_free(b);
}

static void rotate_authority(struct bench *b)
{
	if (authority_rotate(&b->cluster, &config, &b->rng, NOW_S, &b->arena) < 0)
		abort();
}

static void end_authority_rotation(struct bench *b)
{
	if (authority_rotation_end(&b->cluster, &config, &b->rng, &b->arena) < 0)
		abort();
}

/* Returns certificate number i of a text, in the arena; empty if there are fewer. */
static struct slice nth_cert(struct bench *b, const char *pem, int i)
{
	struct slice text = slice_of(pem), der = { NULL, 0 };
	struct buf one;

	for (int k = 0; k <= i; k++) {
		buf_init(&one, X509_DER_MAX);
		der = pem_next(&text, "CERTIFICATE", &one) == 0 ?
			arena_copy(&b->arena, buf_slice(&one)) : (struct slice){ NULL, 0 };
		buf_done(&one);
	}
	return der;
}

static const char *certify_node1(struct bench *b, uint8_t start)
{
	struct ca_request what = {
		.csr = slice_of(manager_root_request(start, "", &b->arena)),
		.node_id = "node1",
		.unit = authority_manager_unit,
		.now_s = NOW_S,
	};
	const char *text;
	struct buf pem;

	buf_init(&pem, 1 << 14);
	if (authority_certify(&b->cluster, &what, &b->rng, &pem, NULL) < 0)
		abort();
	text = arena_str(&b->arena, buf_slice(&pem));
	buf_done(&pem);
	return text;
}

static void trust_only(struct bench *b, struct one *o, const char *roots)
{
	struct slice der;

	o->anchor_count = 0;
	while ((der = nth_cert(b, roots, (int)o->anchor_count)).len) {
		if (tls_anchor_init(&o->anchors[o->anchor_count++], der, NULL) < 0)
			abort();
	}
}

/* Creates a node with a certificate issued now. */
static struct one *enrol_one(struct bench *b)
{
	struct one *o = arena_new(&b->arena, sizeof(*o));
	const char *chain = certify_node1(b, 7);
	struct slice der;

	manager_root_key(7, o->who.key);
	while ((der = nth_cert(b, chain, (int)o->who.chain_count)).len) {
		if (o->who.chain_count == TLS_CHAIN_MAX)
			abort();
		o->who.chain[o->who.chain_count++] = der;
	}
	trust_only(b, o, authority_trust(&b->cluster, &b->arena));
	return o;
}

static struct tls_config one_tls_config(const struct one *o, uint8_t seed)
{
	return (struct tls_config){
		.identity = &o->who, .anchors = o->anchors, .anchor_count = o->anchor_count,
		.now_s = NOW_S, .seed = { seed },
	};
}

/* Returns 1 if there were bytes. */
static int carry_bytes(struct tls *from, struct tls *to)
{
	size_t n = tls_feed(to, tls_out(from));

	tls_sent(from, n);
	return n > 0;
}

/* Returns 1 if the two ends open a connection. */
static int meet_as(struct bench *b, const struct tls_config *client,
		   const struct tls_config *server)
{
	int moved, opened;

	tls_init_client(&b->client, client, b->client_buffer, TLS_BUFFER_FULL);
	tls_init_server(&b->server, server, b->server_buffer, TLS_BUFFER_FULL);
	do {
		moved = carry_bytes(&b->client, &b->server);
		moved |= carry_bytes(&b->server, &b->client);
	} while (moved);
	opened = tls_is_open(&b->client) && tls_is_open(&b->server);
	tls_done(&b->client);
	tls_done(&b->server);
	return opened;
}

static int meet_ends(struct bench *b, const struct one *client, const struct one *server)
{
	struct tls_config c = one_tls_config(client, 1), s = one_tls_config(server, 2);

	return meet_as(b, &c, &s);
}

/* Tries both directions. */
#define CHECK_MEET(b, one, other, opens) do { \
	CHECK_INT(meet_ends(b, one, other), opens); \
	CHECK_INT(meet_ends(b, other, one), opens); \
} while (0)

TEST(a_next_root_is_one_and_the_old_one_signed_it_too)
{
	struct bench *b = open_ca_bench();
	struct x509_cert old, next, cross;
	struct slice old_der, next_der, cross_der;
	uint8_t key[X509_KEY_LEN], point[X509_POINT_LEN];

	rotate_authority(b);
	old_der = nth_cert(b, b->cluster.root_cert, 0);
	next_der = nth_cert(b, b->cluster.rotation->next_cert, 0);
	cross_der = nth_cert(b, b->cluster.rotation->cross_signed, 0);
	CHECK_INT(x509_read(old_der, &old, NULL), 0);
	CHECK_INT(x509_read(next_der, &next, NULL), 0);
	CHECK_INT(x509_read(cross_der, &cross, NULL), 0);
	CHECK(next.is_authority && cross.is_authority);
	CHECK_STR(next.subject.common_name, "swarm-ca");
	CHECK_STR(cross.subject.common_name, "swarm-ca");
	CHECK(x509_is_signed_by(next_der, next_der) && !x509_is_signed_by(next_der, old_der));
	CHECK(x509_is_signed_by(cross_der, old_der) && !x509_is_signed_by(cross_der, next_der));
	CHECK(memcmp(next.point, old.point, sizeof(point)) != 0);
	CHECK(memcmp(next.point, cross.point, sizeof(point)) == 0);
	CHECK_INT(next.not_before_s, NOW_S - CA_BEFORE_S);
	CHECK_INT(next.not_after_s, (int64_t)NOW_S + CA_ROOT_S);
	CHECK_INT(cross.not_after_s, next.not_after_s);
	CHECK_INT(pem_read_key(slice_of(b->cluster.rotation->next_key), key), 0);
	CHECK_INT(x509_point(key, point), 0);
	CHECK(memcmp(point, next.point, sizeof(point)) == 0);
	close_ca_bench(b);
}

TEST(no_two_roots_are_the_same)
{
	static const struct manager_config other = { .secrets = { { 1, 2, 4 } } };
	struct bench *b = open_ca_bench();
	const char *first, *second;
	struct rng rng;

	rng = b->rng;
	rotate_authority(b);
	first = b->cluster.rotation->next_key;
	rotate_authority(b);
	second = b->cluster.rotation->next_key;
	CHECK(strcmp(first, second) != 0);
	/* An attacker may guess the random numbers, but not the secret. */
	b->rng = rng;
	CHECK_INT(authority_rotate(&b->cluster, &other, &b->rng, NOW_S, &b->arena), 0);
	CHECK(strcmp(b->cluster.rotation->next_key, first) != 0);
	close_ca_bench(b);
}

TEST(nodes_of_both_roots_trust_a_node_of_the_new_root)
{
	struct bench *b = open_ca_bench();
	struct one *before = enrol_one(b), *during, *after, dockers;

	rotate_authority(b);
	during = enrol_one(b);
	CHECK_INT(during->who.chain_count, TLS_CHAIN_MAX);
	CHECK_INT(during->anchor_count, 2);
	/* A node that trusts only the new root, with a certificate issued during the rotation. */
	dockers = *during;
	trust_only(b, &dockers, b->cluster.rotation->next_cert);
	end_authority_rotation(b);
	after = enrol_one(b);
	CHECK_INT(after->anchor_count, 1);
	CHECK_INT(after->who.chain_count, 2);
	CHECK_MEET(b, before, before, 1);
	CHECK_MEET(b, before, during, 1);
	CHECK_MEET(b, during, during, 1);
	CHECK_MEET(b, during, after, 1);
	CHECK_MEET(b, after, after, 1);
	CHECK_MEET(b, &dockers, during, 1);
	CHECK_MEET(b, &dockers, after, 1);
	/* Afterwards the old root is not trusted. */
	CHECK_MEET(b, before, after, 0);
	CHECK_MEET(b, before, &dockers, 0);
	close_ca_bench(b);
}

/* Its node was disconnected while the first rotation was replaced by another one. */
TEST(a_root_that_was_replaced_on_its_way_is_still_linked_to_the_old_one)
{
	struct bench *b = open_ca_bench();
	struct one *before = enrol_one(b), *first, *second, *after;

	rotate_authority(b);
	first = enrol_one(b);
	rotate_authority(b);
	second = enrol_one(b);
	CHECK_INT(second->who.chain_count, TLS_CHAIN_MAX);
	CHECK(x509_is_signed_by(nth_cert(b, b->cluster.rotation->cross_signed, 0),
				nth_cert(b, b->cluster.root_cert, 0)));
	CHECK_MEET(b, before, first, 1);
	CHECK_MEET(b, before, second, 1);
	CHECK_MEET(b, first, second, 1);
	end_authority_rotation(b);
	after = enrol_one(b);
	CHECK_MEET(b, second, after, 1);
	CHECK_MEET(b, first, after, 0);
	close_ca_bench(b);
}

/* A joining node knows only one root's digest; during a rotation managers send both roots. */
TEST(the_roots_of_all_tokens_that_count_are_in_the_chain)
{
	struct bench *b = open_ca_bench();
	struct slice old = nth_cert(b, b->cluster.root_cert, 0), next;
	struct one *managers[3];

	managers[0] = enrol_one(b);
	rotate_authority(b);
	next = nth_cert(b, b->cluster.rotation->next_cert, 0);
	managers[1] = enrol_one(b);
	end_authority_rotation(b);
	managers[2] = enrol_one(b);
	for (int i = 0; i < 6; i++) {
		static const int opens[6] = { 1, 1, 0, 0, 1, 1 };
		struct tls_config c = { .now_s = NOW_S, .pin = &b->pin };
		struct tls_config s = one_tls_config(managers[i % 3], 2);

		s.strangers = 1;
		token_digest(i < 3 ? old : next, b->pin.digest);
		CHECK_INT(meet_as(b, &c, &s), opens[i]);
	}
	close_ca_bench(b);
}

TEST(the_end_of_a_rotation_makes_its_root_the_swarms_and_new_tokens)
{
	struct bench *b = open_ca_bench();
	const struct cluster old = b->cluster;
	struct root_rotation *rotation;
	struct token worker, manager, other;
	uint8_t digest[TOKEN_DIGEST_LEN];

	rotate_authority(b);
	rotation = b->cluster.rotation;
	CHECK_STR(b->cluster.root_cert, old.root_cert);
	CHECK_STR(b->cluster.worker_token, old.worker_token);
	end_authority_rotation(b);
	CHECK(!b->cluster.rotation);
	CHECK_STR(b->cluster.root_cert, rotation->next_cert);
	CHECK_STR(b->cluster.root_key, rotation->next_key);
	CHECK_INT(token_parse(slice_of(b->cluster.worker_token), &worker), 0);
	CHECK_INT(token_parse(slice_of(b->cluster.manager_token), &manager), 0);
	CHECK_INT(token_parse(slice_of(old.worker_token), &other), 0);
	token_digest(nth_cert(b, rotation->next_cert, 0), digest);
	CHECK(memcmp(worker.digest, digest, sizeof(digest)) == 0);
	CHECK(memcmp(manager.digest, digest, sizeof(digest)) == 0);
	CHECK(memcmp(worker.secret, manager.secret, sizeof(worker.secret)) != 0);
	CHECK(memcmp(worker.secret, other.secret, sizeof(worker.secret)) != 0);
	CHECK(!authority_token_fits(b->cluster.worker_token, slice_of(old.worker_token)));
	close_ca_bench(b);
}

TEST(an_authority_that_cannot_be_used_is_not_replaced)
{
	struct bench *b = open_ca_bench();
	const struct cluster good = b->cluster;
	struct tls_info wanted;
	struct cluster none = { .meta.id = "swarm1" };

	CHECK_INT(authority_rotate(&none, &config, &b->rng, NOW_S, &b->arena), ERR_INVALID);
	CHECK(!none.rotation && !none.root_cert);
	CHECK_INT(authority_wanted(&none, &b->arena, &wanted), ERR_INVALID);
	CHECK(!authority_trust(&none, &b->arena));
	/* Uses another root's key. */
	rotate_authority(b);
	b->cluster.root_key = b->cluster.rotation->next_key;
	b->cluster.rotation = NULL;
	CHECK_INT(authority_rotate(&b->cluster, &config, &b->rng, NOW_S, &b->arena), ERR_INVALID);
	CHECK(!b->cluster.rotation);
	b->cluster = good;
	b->cluster.root_key = "x";
	CHECK_INT(authority_rotate(&b->cluster, &config, &b->rng, NOW_S, &b->arena), ERR_INVALID);
	close_ca_bench(b);
}

TEST(a_node_must_renew_while_it_reports_a_wrong_issuer)
{
	struct bench *b = open_ca_bench();
	struct tls_info old, during, after;
	struct node n = { .meta.id = "node1" };

	CHECK_INT(authority_wanted(&b->cluster, &b->arena, &old), 0);
	CHECK_STR(old.trust_root, b->cluster.root_cert);
	rotate_authority(b);
	CHECK_INT(authority_wanted(&b->cluster, &b->arena, &during), 0);
	CHECK(slice_has_prefix(slice_of(during.trust_root), b->cluster.root_cert));
	CHECK_STR(during.trust_root + strlen(b->cluster.root_cert),
		  b->cluster.rotation->next_cert);
	CHECK_STR(during.cert_issuer_subject, old.cert_issuer_subject);
	CHECK(strcmp(during.cert_issuer_public_key, old.cert_issuer_public_key) != 0);
	end_authority_rotation(b);
	CHECK_INT(authority_wanted(&b->cluster, &b->arena, &after), 0);
	CHECK_STR(after.cert_issuer_public_key, during.cert_issuer_public_key);
	CHECK_STR(after.trust_root, b->cluster.root_cert);

	/* Nothing is known about the node yet. */
	CHECK(!authority_must_renew(&old, &n) && !authority_has_changed(&old, &n));
	n.description.tls_info = old;
	CHECK(!authority_must_renew(&old, &n) && authority_has_changed(&old, &n));
	CHECK(authority_must_renew(&during, &n) && !authority_has_changed(&during, &n));
	n.description.tls_info = during;
	CHECK(!authority_must_renew(&during, &n) && authority_has_changed(&during, &n));
	/* The end of a rotation changes only the trusted roots. */
	CHECK(!authority_must_renew(&after, &n) && !authority_has_changed(&after, &n));
	n.description.tls_info = after;
	CHECK(!authority_must_renew(&after, &n) && authority_has_changed(&after, &n));
	/* Right roots and a wrong issuer (in either part); and the reverse. */
	n.description.tls_info = old;
	n.description.tls_info.trust_root = during.trust_root;
	CHECK(authority_must_renew(&during, &n) && !authority_has_changed(&during, &n));
	n.description.tls_info = during;
	n.description.tls_info.cert_issuer_subject = "b3RoZXI=";
	CHECK(authority_must_renew(&during, &n) && !authority_has_changed(&during, &n));
	n.description.tls_info = during;
	n.description.tls_info.trust_root = old.trust_root;
	CHECK(!authority_must_renew(&during, &n) && !authority_has_changed(&during, &n));
	close_ca_bench(b);
}

/* The issuer in authority_certify's chain is the issuer that nodes must report. */
TEST(a_chains_second_certificate_is_the_issuer)
{
	struct bench *b = open_ca_bench();
	struct tls_info wanted, told = { NULL, NULL, NULL };

	for (int i = 0; i < 3; i++) {
		if (i == 1)
			rotate_authority(b);
		if (i == 2)
			end_authority_rotation(b);
		CHECK_INT(authority_wanted(&b->cluster, &b->arena, &wanted), 0);
		CHECK_INT(authority_tell_issuer(nth_cert(b, certify_node1(b, 7), 1), &b->arena,
						&told), 0);
		CHECK_STR(told.cert_issuer_subject, wanted.cert_issuer_subject);
		CHECK_STR(told.cert_issuer_public_key, wanted.cert_issuer_public_key);
	}
	CHECK_INT(authority_tell_issuer(SLICE("no certificate"), &b->arena, &told), ERR_INVALID);
	close_ca_bench(b);
}
