/* Implements site.h. BearSSL's policies know one certificate each. So our own policy chooses the
 * certificate when the client's hello has arrived, and then passes on to the library's policy. */
#include "crypt/site.h"
#include <string.h>
#include "base/mem.h"
#include "chain.h"
#include "crypt/web.h"
#include "crypt/x509.h"
#include "der.h"
#include "tls_private.h"

enum {
	HANDSHAKE_BYTES = 4096 + 325,	/* in each direction; unencrypted records pass in pieces */
	LOG_TEXT_MAX = 14,
	SESSION_BYTES = 100,		/* of BearSSL's cache */
};

struct site_cert {
	struct web_identity identity;
	struct slice names;		/* the alternative names, in DER */
	int64_t begin_s, end_s;
	uint32_t users;
	struct site_attachment attached;
};

struct site_sessions {
	struct site_attachment attached;
	br_ssl_session_cache_lru cache;
	unsigned char store[SITE_SESSIONS * SESSION_BYTES];
};

struct site {
	struct tls tls;
	const br_ssl_server_policy_class *policy;
	struct site_config config;	/* cert: the chosen certificate */
	void *client_check;		/* from web_check_client, or NULL */
	struct site_signature *signature;
	unsigned char buffers[2][HANDSHAKE_BYTES];
};

_Static_assert(sizeof(struct site) <= SITE_HANDSHAKE_BYTES, "too small");

static int is_key_of(const br_skey_decoder_context *key, const br_x509_pkey *public)
{
	const br_rsa_private_key *rsa = br_skey_decoder_get_rsa(key);
	unsigned char bytes[WEB_CERT_MAX];
	size_t n;

	if (br_skey_decoder_key_type(key) != public->key_type)
		return 0;
	if (rsa) {
		n = br_rsa_i31_compute_modulus(bytes, rsa);
		return n == public->key.rsa.nlen && memcmp(bytes, public->key.rsa.n, n) == 0;
	}
	n = br_ec_compute_pub(&br_ec_all_m31, NULL, bytes, br_skey_decoder_get_ec(key));
	return n == public->key.ec.qlen && memcmp(bytes, public->key.ec.q, n) == 0;
}

static const char *read_site_cert(struct site_cert *c)
{
	const br_x509_certificate *own = c->identity.chain;
	br_x509_decoder_context d;

	br_x509_decoder_init(&d, NULL, NULL);
	br_x509_decoder_push(&d, own->data, own->data_len);
	if (!br_x509_decoder_get_pkey(&d))
		return "the certificate is damaged, or its RSA key has more than 4096 bits";
	/* A system's BearSSL may lack the fix in tools/patches. */
	if (br_skey_decoder_get_rsa(&c->identity.key) &&
	    !br_rsa_i31_compute_modulus(NULL, br_skey_decoder_get_rsa(&c->identity.key)))
		return "the RSA key is too large for this build's BearSSL: use 3072 bits, or ECDSA";
	if (!is_key_of(&c->identity.key, br_x509_decoder_get_pkey(&d)))
		return "the key does not belong to the first certificate";
	c->names = web_find_names((struct slice){ (const char *)own->data, own->data_len });
	c->begin_s = ((int64_t)d.notbefore_days - DAYS_TO_1970) * DAY_S + d.notbefore_seconds;
	c->end_s = ((int64_t)d.notafter_days - DAYS_TO_1970) * DAY_S + d.notafter_seconds;
	return NULL;
}

int site_cert_new(struct slice chain, struct slice key, struct site_cert **cert, struct errmsg *msg)
{
	struct site_cert *c = mem_new(sizeof(*c));
	int err = web_read_identity(&c->identity, chain, key, msg);
	const char *why = err < 0 ? NULL : read_site_cert(c);

	c->users = 1;
	if (err < 0 || why) {
		site_cert_free(c);
		return why ? errmsg_set(msg, ERR_INVALID, "%s", why) : err;
	}
	*cert = c;
	return 0;
}

struct site_attachment *site_cert_attachment(struct site_cert *cert)
{
	return &cert->attached;
}

struct site_attachment *site_sessions_attachment(struct site_sessions *sessions)
{
	return &sessions->attached;
}

const struct web_identity *site_cert_identity(const struct site_cert *cert)
{
	return &cert->identity;
}

static void end_attachment(struct site_attachment *a)
{
	if (a->data)
		a->end(a->data);
	a->data = NULL;
}

void site_cert_free(struct site_cert *cert)
{
	if (!cert || --cert->users)
		return;
	end_attachment(&cert->attached);
	web_identity_done(&cert->identity);
	mem_wipe(cert, sizeof(*cert));
	mem_free(cert);
}

static int is_same_dns_name(struct slice a, struct slice b)
{
	return a.len == b.len && slice_same_nocase(a.data, b.data, a.len);
}

int site_cert_covers(const struct site_cert *cert, struct slice name)
{
	struct slice rest = cert->names, parent = name, listed;
	int covers = 0;

	slice_cut(&parent, '.');
	while (rest.len) {
		uint8_t tag = (uint8_t)rest.data[0];

		if (der_next(&rest, tag, &listed) < 0)
			break;
		covers |= tag == DER_ADDRESS && !name.len;
		if (tag != DER_DNS_NAME || !name.len)
			continue;
		if (is_same_dns_name(listed, name))
			return 2;
		covers |= slice_has_prefix(listed, "*.") &&
			  is_same_dns_name(slice_skip(listed, 2), parent);
	}
	return covers;
}

int site_chain_covers(struct slice pem, struct slice name)
{
	struct site_cert cert = { .users = 0 };
	struct buf der;
	int covers;

	buf_init(&der, WEB_DER_MAX);
	if (pem_next_shown(&pem, &der) == 0)
		cert.names = web_find_names(buf_slice(&der));
	covers = site_cert_covers(&cert, name);
	buf_done(&der);
	return covers;
}

int64_t site_cert_rank(const struct site_cert *cert, const struct site_hello *hello, int64_t now_s)
{
	const br_ec_private_key *ec = br_skey_decoder_get_ec(&cert->identity.key);
	int covers = site_cert_covers(cert, hello->name);
	int64_t rank = covers > 0;

	rank = 2 * rank + (ec ? hello->curves >> ec->curve & 1 : hello->takes_rsa != 0);
	rank = 2 * rank + (cert->begin_s <= now_s && now_s < cert->end_s);
	rank = 2 * rank + (covers == 2);
	rank = 2 * rank + (ec != NULL);
	return (rank << 48) + cert->end_s;
}

int64_t site_cert_age_s(const struct site_cert *cert, int percent)
{
	return cert->begin_s + (cert->end_s - cert->begin_s) * percent / 100;
}

int site_cert_id(const struct site_cert *cert, struct slice *key_id, struct slice *serial)
{
	const br_x509_certificate *own = cert->identity.chain;
	struct slice der = { (const char *)own->data, own->data_len }, outer, body, version;
	struct slice issuer = chain_find_list(der, CHAIN_ISSUER_KEY);

	return der_next(&der, DER_SEQUENCE, &outer) < 0 ||
			       der_next(&outer, DER_SEQUENCE, &body) < 0 ||
			       der_next(&body, DER_CONTEXT, &version) < 0 ||
			       der_next(&body, DER_INTEGER, serial) < 0 ||
			       der_next(&issuer, DER_KEY_ID, key_id) < 0 ?
		       ERR_NOT_FOUND :
		       0;
}

struct site_sessions *site_sessions_new(void)
{
	struct site_sessions *s = mem_new(sizeof(*s));

	site_sessions_clear(s);
	return s;
}

void site_sessions_clear(struct site_sessions *s)
{
	end_attachment(&s->attached);
	mem_wipe(s->store, s->cache.store_ptr);
	br_ssl_session_cache_lru_init(&s->cache, s->store, sizeof(s->store));
}

static struct site *site_of_policy(const br_ssl_server_policy_class **policy)
{
	return (struct site *)(void *)((char *)policy - offsetof(struct site, policy));
}

static struct site_hello read_site_hello(const br_ssl_server_context *server)
{
	struct site_hello hello = { .name = slice_of(server->eng.server_name) };
	size_t count;
	const br_suite_translated *suites = br_ssl_server_get_client_suites(server, &count);

	/* The engine has left out the suites whose signatures the client cannot check. */
	for (size_t i = 0; i < count; i++)
		if (suites[i][1] >> 12 == BR_SSLKEYX_ECDHE_RSA)
			hello.takes_rsa = 1;
		else
			hello.curves = br_ssl_server_get_client_curves(server);
	return hello;
}

/* The 62-bit code needs a compiler with 128-bit numbers. */
static br_rsa_pkcs1_sign best_rsa_sign(void)
{
	br_rsa_pkcs1_sign wide = br_rsa_i62_pkcs1_sign_get();

	return wide ? wide : br_rsa_i31_pkcs1_sign;
}

static int choose_site_cert(const br_ssl_server_policy_class **policy,
			    const br_ssl_server_context *hello, br_ssl_server_choices *choices)
{
	struct site *s = site_of_policy(policy);
	br_ssl_server_context *server = &state_of(&s->tls)->u.server;
	struct site_config *c = &s->config;
	const struct web_identity *own;
	int is_rsa, is_chosen;

	if (c->needs_tls13 && c->needs_tls13(c->context, slice_of(hello->eng.server_name)))
		return 0;
	if (!c->cert) {
		struct site_hello wish = read_site_hello(hello);

		c->cert = c->choose(c->context, &wish);
		if (!c->cert)
			return 0;
		c->cert->users++;
	}
	own = &c->cert->identity;
	is_rsa = br_skey_decoder_key_type(&own->key) == BR_KEYTYPE_RSA;
	if (is_rsa)
		br_ssl_server_set_single_rsa(server, own->chain, own->count, &own->key.key.rsa,
					     BR_KEYTYPE_SIGN, NULL, best_rsa_sign());
	else
		br_ssl_server_set_single_ec(server, own->chain, own->count, &own->key.key.ec,
					    BR_KEYTYPE_SIGN, 0, &br_ec_all_m31,
					    br_ecdsa_i31_sign_asn1);
	is_chosen = (*server->policy_vtable)->choose(server->policy_vtable, hello, choices);
	if (is_rsa)
		br_ssl_server_set_policy(server, policy);
	return is_chosen;
}

/* Replaces the hash in `data` by its signature, if that is ready. Else notes the hash. */
static size_t take_site_signature(const br_ssl_server_policy_class **policy, unsigned algorithm,
				  unsigned char *data, size_t hash_len, size_t room)
{
	struct site *s = site_of_policy(policy);
	struct site_signature *g = s->signature;

	if (g->is_made && g->len <= room && hash_len == g->hash_len &&
	    memcmp(data, g->hash, hash_len) == 0) {
		memcpy(data, g->bytes, g->len);
		return g->len;
	}
	if (g->cert || hash_len > sizeof(g->hash))
		return 0;
	*g = (struct site_signature){ s->config.cert, algorithm, .hash_len = hash_len };
	g->cert->users++;
	memcpy(g->hash, data, hash_len);
	return 0;
}

void site_sign(struct site_signature *g)
{
	const br_rsa_private_key *key = &g->cert->identity.key.key.rsa;
	const unsigned char *oid = (g->algorithm & 0xff) == br_sha384_ID ? BR_HASH_OID_SHA384 :
									   BR_HASH_OID_SHA256;
	size_t len = (key->n_bitlen + 7) / 8;

	if (len <= sizeof(g->bytes) && best_rsa_sign()(oid, g->hash, g->hash_len, key, g->bytes))
		g->len = len;
	g->is_made = 1;
}

struct tls *site_new_handshake(const struct site_config *c, struct site_signature *signature)
{
	static const br_ssl_server_policy_class policy = { .choose = choose_site_cert,
							   .do_sign = take_site_signature };
	struct site *s = mem_new(sizeof(*s));
	struct state *state = state_of(&s->tls);
	br_ssl_engine_context *e = &state->u.engine;

	s->config = *c;
	s->policy = &policy;
	s->signature = signature;
	if (c->cert)
		c->cert->users++;
	web_set_engine(state, SITE_HTTP1 | (c->has_http2 ? SITE_HTTP2 : 0));
	br_ssl_engine_add_flags(e, BR_OPT_ENFORCE_SERVER_PREFERENCES);
	br_ssl_engine_set_buffers_bidi(e, s->buffers[0], HANDSHAKE_BYTES, s->buffers[1],
				       HANDSHAKE_BYTES);
	br_ssl_engine_inject_entropy(e, c->seed, sizeof(c->seed));
	br_ssl_server_set_policy(&state->u.server, &s->policy);
	if (c->sessions)
		br_ssl_server_set_cache(&state->u.server, &c->sessions->cache.vtable);
	if (c->clients)
		s->client_check = web_check_client(state, c->clients, c->now_s);
	br_ssl_server_reset(&state->u.server);
	/* Later records have the full size: so grant any wish for smaller ones (RFC 6066, 4). */
	e->log_max_frag_len = LOG_TEXT_MAX;
	return &s->tls;
}

const char *site_client_name(const struct tls *t)
{
	const struct site *s = (const struct site *)(const void *)t;

	return s->client_check ? web_client_name(s->client_check) : "";
}

void site_free(struct tls *t)
{
	struct site *s = (struct site *)(void *)t;

	if (!s)
		return;
	site_cert_free(s->config.cert);
	mem_free(s->client_check);
	mem_wipe(s, sizeof(*s));
	mem_free(s);
}
