/* Implements site.h. BearSSL's policies know one certificate each. So our own policy chooses the
 * certificate when the client's hello has arrived, and then passes on to the library's policy. */
#include "crypt/site.h"
#include <string.h>
#include "base/mem.h"
#include "crypt/web.h"
#include "der.h"
#include "tls_private.h"

enum {
	IN_BYTES = 16384 + 325,		/* a client may send records of the full size */
	OUT_BYTES = 8192 + 85,
	SESSION_BYTES = 100,		/* of BearSSL's cache */
};

struct site_cert {
	struct web_identity identity;
	struct slice names;		/* the alternative names, in DER */
	int64_t begin_s, end_s;
	uint32_t users;
};

struct site_sessions {
	br_ssl_session_cache_lru cache;
	unsigned char store[SITE_SESSIONS * SESSION_BYTES];
};

struct site {
	struct tls tls;
	const br_ssl_server_policy_class *policy;
	struct site_config config;	/* cert: the chosen certificate */
	void *client_check;		/* from web_check_client, or NULL */
	unsigned char in[IN_BYTES], out[OUT_BYTES];
};

_Static_assert(sizeof(struct site) <= SITE_BYTES, "SITE_BYTES is too small");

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

static const char *read_site_cert(struct site_cert *c, struct slice chain, struct slice key)
{
	const br_x509_certificate *own = c->identity.chain;
	br_x509_decoder_context d;

	if (web_read_identity(&c->identity, chain, key) < 0)
		return c->identity.count ? "no RSA or ECDSA key in PEM without a password "
			"(RSA: up to 4096 bits)" :
			"no certificate in PEM";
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
	const char *why = read_site_cert(c, chain, key);

	c->users = 1;
	if (why) {
		site_cert_free(c);
		return errmsg_set(msg, ERR_INVALID, "%s", why);
	}
	*cert = c;
	return 0;
}

void site_cert_free(struct site_cert *cert)
{
	if (!cert || --cert->users)
		return;
	buf_done(&cert->identity.der);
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
		if (tag != DER_DNS_NAME)
			continue;
		if (is_same_dns_name(listed, name))
			return 2;
		covers |= slice_has_prefix(listed, "*.") &&
			  is_same_dns_name(slice_skip(listed, 2), parent);
	}
	return covers;
}

int64_t site_cert_age_s(const struct site_cert *cert, int percent)
{
	return cert->begin_s + (cert->end_s - cert->begin_s) * percent / 100;
}

struct site_sessions *site_sessions_new(void)
{
	struct site_sessions *s = mem_new(sizeof(*s));

	site_sessions_clear(s);
	return s;
}

void site_sessions_clear(struct site_sessions *s)
{
	mem_wipe(s->store, s->cache.store_ptr);
	br_ssl_session_cache_lru_init(&s->cache, s->store, sizeof(s->store));
}

void site_sessions_free(struct site_sessions *s)
{
	site_sessions_clear(s);
	mem_free(s);
}

static int choose_site_cert(const br_ssl_server_policy_class **policy,
			    const br_ssl_server_context *hello, br_ssl_server_choices *choices)
{
	struct site *s = (struct site *)(void *)((char *)policy - offsetof(struct site, policy));
	br_ssl_server_context *server = &state_of(&s->tls)->u.server;
	struct site_config *c = &s->config;
	const struct web_identity *own;

	if (!c->cert) {
		c->cert = c->choose(c->context, slice_of(hello->eng.server_name));
		if (!c->cert)
			return 0;
		c->cert->users++;
	}
	own = &c->cert->identity;
	if (br_skey_decoder_key_type(&own->key) == BR_KEYTYPE_RSA)
		br_ssl_server_set_single_rsa(server, own->chain, own->count, &own->key.key.rsa,
					     BR_KEYTYPE_SIGN, NULL, br_rsa_i31_pkcs1_sign);
	else
		br_ssl_server_set_single_ec(server, own->chain, own->count, &own->key.key.ec,
					    BR_KEYTYPE_SIGN, 0, &br_ec_all_m31,
					    br_ecdsa_i31_sign_asn1);
	return (*server->policy_vtable)->choose(server->policy_vtable, hello, choices);
}

struct tls *site_new(const struct site_config *c)
{
	static const br_ssl_server_policy_class policy = { .choose = choose_site_cert };
	static const char *protocols[] = { "http/1.1" };
	struct site *s = mem_new(sizeof(*s));
	struct state *state = state_of(&s->tls);
	br_ssl_engine_context *e = &state->u.engine;

	s->config = *c;
	s->policy = &policy;
	if (c->cert)
		c->cert->users++;
	web_set_engine(e);
	br_ssl_engine_set_hash(e, br_sha256_ID, &br_sha256_vtable);
	br_ssl_engine_set_protocol_names(e, protocols, 1);
	br_ssl_engine_set_buffers_bidi(e, s->in, sizeof(s->in), s->out, sizeof(s->out));
	br_ssl_engine_inject_entropy(e, c->seed, sizeof(c->seed));
	br_ssl_server_set_policy(&state->u.server, &s->policy);
	if (c->sessions)
		br_ssl_server_set_cache(&state->u.server, &c->sessions->cache.vtable);
	if (c->clients)
		s->client_check = web_check_client(state, c->clients, c->now_s);
	br_ssl_server_reset(&state->u.server);
	return &s->tls;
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
