/*
 * Implements web.h. A server's certificates are collected, and then checked by chain.h. A client's
 * go to BearSSL as they arrive: anybody may connect, and gets neither a buffer nor a search.
 */
#include "crypt/web.h"
#include <assert.h>
#include <string.h>
#include "base/buf.h"
#include "base/mem.h"
#include "chain.h"
#include "base/ip.h"
#include "crypt/channel_build.h"
#include "crypt/x509.h"
#include "der.h"
#include "tls_private.h"

struct inside {
	const br_x509_class *class;	/* the class that the engine calls */
	struct state *tls;
	const struct web_trust *trust;	/* for a client, as the next two */
	struct chain_host host;
	struct buf sent;		/* the server's certificates */
	struct web_identity own;
};

/* For a server that checks its client. */
struct client_check {
	const br_x509_class *class;	/* as in struct inside */
	struct state *tls;
	int is_misused;			/* one of the client's certificates is not for clients */
	uint8_t shown[WEB_CERT_MAX];	/* the certificate that arrives */
	size_t shown_len;
	br_name_element names[2];	/* its own certificate's common name and organisation */
	char texts[2][4 * 64 + 1];	/* RFC 5280 allows each 64 characters */
};

_Static_assert(sizeof(struct inside) <= sizeof(((struct web *)0)->words), "WEB_WORDS is too small");

static struct inside *inside_of(struct web *w)
{
	return (struct inside *)(void *)w->words;
}

/* ---- authorities --------------------------------------------------------------------- */

struct name {
	uint8_t bytes[TLS_DN_MAX * 2];
	size_t len;
};

static void add_name_bytes(void *context, const void *bytes, size_t n)
{
	struct name *name = context;

	if (n <= sizeof(name->bytes) - name->len)
		memcpy(name->bytes + name->len, bytes, n);
	name->len += n > sizeof(name->bytes) - name->len ? sizeof(name->bytes) - name->len : n;
}

static unsigned char *keep_bytes(struct arena *a, const void *bytes, size_t n)
{
	return (unsigned char *)(uintptr_t)arena_copy(a, (struct slice){ bytes, n }).data;
}

static void copy_public_key(struct arena *a, const br_x509_pkey *from, br_x509_pkey *to)
{
	*to = *from;
	if (from->key_type == BR_KEYTYPE_RSA) {
		to->key.rsa.n = keep_bytes(a, from->key.rsa.n, from->key.rsa.nlen);
		to->key.rsa.e = keep_bytes(a, from->key.rsa.e, from->key.rsa.elen);
	} else {
		to->key.ec.q = keep_bytes(a, from->key.ec.q, from->key.ec.qlen);
	}
}

static void add_anchor(struct web_trust *t, struct slice der, int is_system)
{
	struct name name = { .len = 0 };
	br_x509_decoder_context d;
	const br_x509_pkey *key;
	br_x509_trust_anchor *anchor;

	br_x509_decoder_init(&d, add_name_bytes, &name);
	br_x509_decoder_push(&d, der.data, der.len);
	key = br_x509_decoder_get_pkey(&d);
	if (key && !br_x509_decoder_isCA(&d) && is_system) {
		t->servers = arena_grow(t->arena, t->servers, t->server_count, sizeof(*t->servers));
		t->servers[t->server_count++] = arena_copy(t->arena, der);
	}
	if (!key || !br_x509_decoder_isCA(&d) || name.len == sizeof(name.bytes))
		return;
	if (t->count == t->capacity) {
		uint32_t capacity = t->capacity ? t->capacity * 2 : 8;
		void *more = arena_array(t->arena, capacity, sizeof(*anchor));

		if (t->count)
			memcpy(more, t->anchors, t->count * sizeof(*anchor));
		t->anchors = more;
		t->capacity = capacity;
	}
	anchor = (br_x509_trust_anchor *)t->anchors + t->count++;
	anchor->dn = (br_x500_name){ keep_bytes(t->arena, name.bytes, name.len), name.len };
	anchor->flags = BR_X509_TA_CA;
	copy_public_key(t->arena, key, &anchor->pkey);
}

void web_trust_init(struct web_trust *t, struct arena *a)
{
	*t = (struct web_trust){ .arena = a };
}

static void add_anchors(struct web_trust *t, struct slice pem, int is_system)
{
	struct buf der;
	int err;

	buf_init(&der, WEB_DER_MAX);
	do {
		buf_reset(&der);
		err = pem_next(&pem, "CERTIFICATE", &der);
		if (err == 0 && !der.failed)
			add_anchor(t, buf_slice(&der), is_system);
	} while (err != ERR_NOT_FOUND);
	buf_done(&der);
}

uint32_t web_trust_add(struct web_trust *t, struct slice pem)
{
	add_anchors(t, pem, 0);
	return t->count;
}

void web_trust_add_system(struct web_trust *t, struct slice pem)
{
	t->is_system = 1;
	if (t->copy)
		buf_printf(t->copy, "%.*s\n", SLICE_ARGS(pem));
	add_anchors(t, pem, 1);
}

int web_trust_is_empty(const struct web_trust *t)
{
	return t->count == 0 && t->server_count == 0;
}

/* ---- the server's certificate ---------------------------------------------------------- */

static struct inside *of_class(const br_x509_class **class)
{
	return (struct inside *)(void *)class;	/* `class` is its first member */
}

static void start_collecting(const br_x509_class **class, const char *server_name)
{
	(void)server_name;
	buf_reset(&of_class(class)->sent);
}

static void start_collected(const br_x509_class **class, uint32_t length)
{
	(void)class;
	(void)length;
}

/* Bytes beyond the maximum are dropped: the certificates before them may be enough. */
static void collect_bytes(const br_x509_class **class, const unsigned char *bytes, size_t n)
{
	buf_add(&of_class(class)->sent, bytes, n);
}

static void end_collected(const br_x509_class **class)
{
	(void)class;
}

/* Takes the key of the first certificate, and checks nothing. */
static unsigned take_unchecked_key(br_x509_minimal_context *x, struct slice sent)
{
	struct slice rest = sent, content;
	br_x509_decoder_context d;
	const br_x509_pkey *key;

	if (der_next(&rest, DER_SEQUENCE, &content) < 0)
		return BR_ERR_X509_EMPTY_CHAIN;
	br_x509_decoder_init(&d, NULL, NULL);
	br_x509_decoder_push(&d, sent.data, sent.len - rest.len);
	key = br_x509_decoder_get_pkey(&d);
	if (!key)
		return (unsigned)br_x509_decoder_last_error(&d);
	_Static_assert(sizeof(d.pkey_data) == sizeof(x->ee_pkey_data), "the key must fit");
	memcpy(x->ee_pkey_data, d.pkey_data, sizeof(d.pkey_data));
	x->pkey = *key;
	if (key->key_type == BR_KEYTYPE_RSA) {
		x->pkey.key.rsa.n = x->ee_pkey_data + (key->key.rsa.n - d.pkey_data);
		x->pkey.key.rsa.e = x->ee_pkey_data + (key->key.rsa.e - d.pkey_data);
	} else {
		x->pkey.key.ec.q = x->ee_pkey_data + (key->key.ec.q - d.pkey_data);
	}
	x->key_usages = BR_KEYTYPE_SIGN;
	x->err = BR_ERR_X509_OK;
	return 0;
}

static unsigned check_collected(const br_x509_class **class)
{
	struct inside *in = of_class(class);

	if (!in->trust)
		return take_unchecked_key(&in->tls->x509, buf_slice(&in->sent));
	return chain_check(&in->tls->x509, in->trust, &in->host, buf_slice(&in->sent));
}

static const br_x509_pkey *get_server_key(const br_x509_class *const *class, unsigned *usages)
{
	const br_x509_minimal_context *x =
		&of_class((const br_x509_class **)(uintptr_t)class)->tls->x509;

	return x->vtable->get_pkey(&x->vtable, usages);
}

static const br_x509_class server_class = {
	sizeof(struct inside), start_collecting, start_collected, collect_bytes, end_collected,
	check_collected, get_server_key,
};

struct slice web_find_names(struct slice der)
{
	return chain_find_list(der, CHAIN_NAMES);
}

/* ---- a client's certificate -------------------------------------------------------------- */

static struct client_check *check_of(const br_x509_class **class)
{
	return (struct client_check *)(void *)class;
}

static const br_x509_class **minimal_of(const br_x509_class **class)
{
	return &check_of(class)->tls->x509.vtable;
}

static void start_chain(const br_x509_class **class, const char *server_name)
{
	(*minimal_of(class))->start_chain(minimal_of(class), server_name);
}

static void start_cert(const br_x509_class **class, uint32_t length)
{
	check_of(class)->shown_len = 0;
	(*minimal_of(class))->start_cert(minimal_of(class), length);
}

static void append_shown(const br_x509_class **class, const unsigned char *bytes, size_t n)
{
	struct client_check *in = check_of(class);

	/* A truncated certificate does not parse, and is refused. */
	if (n <= sizeof(in->shown) - in->shown_len) {
		memcpy(in->shown + in->shown_len, bytes, n);
		in->shown_len += n;
	}
	(*minimal_of(class))->append(minimal_of(class), bytes, n);
}

/* BearSSL ignores the extended key usage (RFC 5280, 4.2.1.12). Without this check, each server of
 * an authority could be a client of all other servers. */
static int shows_client_usage(const struct client_check *in)
{
	struct slice der = { (const char *)in->shown, in->shown_len }, oid;
	struct slice usages = chain_find_list(der, CHAIN_USAGES);
	int allowed = !usages.data && der_next(&der, DER_SEQUENCE, &oid) == 0;

	while (der_next(&usages, DER_OID, &oid) == 0)
		allowed |= slice_is(oid, "\x2b\6\1\5\5\7\3\2");	/* id-kp-clientAuth */
	return allowed;
}

static void end_cert(const br_x509_class **class)
{
	(*minimal_of(class))->end_cert(minimal_of(class));
	if (!shows_client_usage(check_of(class)))
		check_of(class)->is_misused = 1;
}

static unsigned end_chain(const br_x509_class **class)
{
	unsigned err = (*minimal_of(class))->end_chain(minimal_of(class));

	return err == 0 && check_of(class)->is_misused ? BR_ERR_X509_FORBIDDEN_KEY_USAGE : err;
}

static const br_x509_pkey *get_pkey(const br_x509_class *const *class, unsigned *usages)
{
	const br_x509_class **x = minimal_of((const br_x509_class **)(uintptr_t)class);

	return (*x)->get_pkey(x, usages);
}

static const br_x509_class client_class = {
	sizeof(struct client_check), start_chain, start_cert, append_shown, end_cert, end_chain,
	get_pkey,
};

/* ---- initialisation ---------------------------------------------------------------------- */

/* AES in software that does not leak its key is slower than ChaCha20. */
static void set_web_ciphers(br_ssl_engine_context *e)
{
	static const uint16_t suites[] = {
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384,
		BR_TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384,
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	};
	const br_block_ctr_class *aes = br_aes_x86ni_ctr_get_vtable();
	br_ghash ghash = br_ghash_pclmul_get();

	br_ssl_engine_set_suites(e, suites + (aes && ghash ? 2 : 0),
				 sizeof(suites) / sizeof(*suites) - 2);
	br_ssl_engine_set_default_chapol(e);
	br_ssl_engine_set_gcm(e, &br_sslrec_in_gcm_vtable, &br_sslrec_out_gcm_vtable);
	br_ssl_engine_set_aes_ctr(e, aes ? aes : &br_aes_ct64_ctr_vtable);
	br_ssl_engine_set_ghash(e, ghash ? ghash : br_ghash_ctmul64);
}

void web_set_engine(struct state *s, unsigned protocols)
{
	static const char *names[] = { "h2", "http/1.1" };
	br_ssl_engine_context *e = &s->u.engine;
	size_t has_http2 = (protocols & SITE_HTTP2) != 0;

	br_ssl_engine_set_versions(e, BR_TLS12, BR_TLS12);
	br_ssl_engine_set_hash(e, br_sha256_ID, &br_sha256_vtable);
	br_ssl_engine_set_hash(e, br_sha384_ID, &br_sha384_vtable);
	br_ssl_engine_set_prf_sha256(e, &br_tls12_sha256_prf);
	br_ssl_engine_set_prf_sha384(e, &br_tls12_sha384_prf);
	br_ssl_engine_add_flags(e, BR_OPT_NO_RENEGOTIATION);
	br_ssl_engine_set_protocol_names(e, names + !has_http2,
					 has_http2 + ((protocols & SITE_HTTP1) != 0));
	curves_set(s);
	set_web_ciphers(e);
}

static void set_hashes(br_ssl_engine_context *e, br_x509_minimal_context *x)
{
	static const struct {
		int id;
		const br_hash_class *class;
	} hashes[] = {
		{ br_sha256_ID, &br_sha256_vtable }, { br_sha384_ID, &br_sha384_vtable },
		{ br_sha512_ID, &br_sha512_vtable },
	};

	for (size_t i = 0; i < sizeof(hashes) / sizeof(*hashes); i++) {
		br_ssl_engine_set_hash(e, hashes[i].id, hashes[i].class);
		br_x509_minimal_set_hash(x, hashes[i].id, hashes[i].class);
	}
}

static void set_web_checks(struct state *s, const struct web_config *c)
{
	int64_t now_s = c->now_s > 0 ? c->now_s : 0;
	br_x509_minimal_context *x = &s->x509;

	br_x509_minimal_init(x, &br_sha256_vtable, c->trust ? c->trust->anchors : NULL,
			     c->trust ? c->trust->count : 0);
	br_x509_minimal_set_ecdsa(x, &br_ec_prime_i31, br_ecdsa_i31_vrfy_asn1);
	br_x509_minimal_set_rsa(x, br_rsa_i31_pkcs1_vrfy);
	br_x509_minimal_set_time(x, (uint32_t)(now_s / DAY_S) + DAYS_TO_1970,
				 (uint32_t)(now_s % DAY_S));
}

static int read_key(struct web_identity *in, struct slice pem)
{
	static const char *const labels[] = { "EC PRIVATE KEY", "RSA PRIVATE KEY", "PRIVATE KEY" };
	struct buf *der = &in->key_der;
	int err = ERR_NOT_FOUND;

	buf_init(der, WEB_CERT_MAX);
	for (int i = 0; i < 3 && err == ERR_NOT_FOUND; i++) {
		struct slice rest = pem;

		err = pem_next(&rest, labels[i], der);
	}
	br_skey_decoder_init(&in->key);
	br_skey_decoder_push(&in->key, der->data, der->len);
	return err == 0 && br_skey_decoder_last_error(&in->key) == 0 ? 0 : ERR_INVALID;
}

int web_read_identity(struct web_identity *own, struct slice chain, struct slice key,
		      struct errmsg *msg)
{
	size_t ends[WEB_CHAIN_MAX], begin = 0;

	buf_init(&own->der, WEB_DER_MAX);
	for (;;) {
		size_t before = own->der.len;
		int err = pem_next_shown(&chain, &own->der);

		if (own->der.failed || (err == 0 && own->count == WEB_CHAIN_MAX))
			return errmsg_set(msg, ERR_INVALID, "the chain has more than %d "
				"certificates or %d KiB: keep only the server's own and its "
				"issuers", WEB_CHAIN_MAX, WEB_DER_MAX >> 10);
		if (err < 0 || own->der.len == before)
			break;
		ends[own->count++] = own->der.len;
	}
	if (own->count == 0)
		return errmsg_set(msg, ERR_INVALID, "no certificate in PEM");
	if (read_key(own, key) < 0)
		return errmsg_set(msg, ERR_INVALID, "no RSA or ECDSA key in PEM without a password "
			"(RSA: up to 4096 bits)");
	for (size_t i = 0; i < own->count; begin = ends[i++])
		own->chain[i] = (br_x509_certificate){ (unsigned char *)own->der.data + begin,
						       ends[i] - begin };
	return 0;
}

void web_identity_done(struct web_identity *own)
{
	buf_done(&own->der);
	buf_wipe(&own->key_der);
}

/* Sets our own certificate and key. 0 or ERR_INVALID. */
static int set_web_identity(struct inside *in, const struct web_config *c)
{
	br_ssl_client_context *client = &in->tls->u.client;
	struct web_identity *own = &in->own;

	if (web_read_identity(own, c->cert, c->key, NULL) < 0)
		return ERR_INVALID;
	if (br_skey_decoder_key_type(&own->key) == BR_KEYTYPE_RSA)
		br_ssl_client_set_single_rsa(client, own->chain, own->count, &own->key.key.rsa,
					     br_rsa_i31_pkcs1_sign);
	else
		br_ssl_client_set_single_ec(client, own->chain, own->count, &own->key.key.ec,
					    BR_KEYTYPE_SIGN, BR_KEYTYPE_EC, &br_ec_prime_i31,
					    br_ecdsa_i31_sign_asn1);
	return 0;
}

/* Prepares the check of a server's certificates. */
static void expect_server(struct inside *in, struct state *s, const struct web_config *c)
{
	struct ip address;

	in->class = &server_class;
	in->tls = s;
	in->trust = c->trust;
	buf_init(&in->sent, CHAIN_BYTES_MAX);
	if (ip_parse(slice_of(c->host), &address) == 0) {
		const struct slice packed = ip_packed(&address);

		memcpy(in->host.address, packed.data, packed.len);
		in->host.address_len = (uint8_t)packed.len;
	} else {
		in->host.name = c->host;
	}
	set_web_checks(s, c);
	set_hashes(&s->u.engine, &s->x509);
}

int web_init(struct web *w, const struct web_config *c, void *buffer, struct errmsg *msg)
{
	struct inside *in = inside_of(w);
	struct state *s = state_of(&w->tls);
	br_ssl_engine_context *e = &s->u.engine;

	memset(w, 0, sizeof(*w));
	br_ssl_client_zero(&s->u.client);
	expect_server(in, s, c);
	if (c->cert.len && set_web_identity(in, c) < 0) {
		web_done(w);
		return errmsg_set(msg, ERR_INVALID, "our own certificate or its key cannot be "
			"read");
	}
	s->buffer = buffer;
	s->size = TLS_BUFFER_FULL;
	br_ssl_engine_set_ecdsa(e, br_ecdsa_i31_vrfy_asn1);
	br_ssl_engine_set_rsavrfy(e, br_rsa_i31_pkcs1_vrfy);
	web_set_engine(s, c->protocols);
	br_ssl_engine_set_x509(e, &in->class);
	br_ssl_engine_set_buffers_bidi(e, buffer, 16384 + 325, (char *)buffer + 16384 + 325,
				       16384 + 85);
	br_ssl_engine_inject_entropy(e, c->seed, sizeof(c->seed));
	br_ssl_client_reset(&s->u.client, in->host.name, 0);
	return 0;
}

void *web_check_client(struct state *s, const struct web_trust *trust, int64_t now_s)
{
	static const unsigned char common_name[] = { 3, 0x55, 0x04, 0x03 };	/* 2.5.4.3 */
	static const unsigned char organisation[] = { 3, 0x55, 0x04, 0x0a };	/* 2.5.4.10 */
	struct client_check *in = mem_new(sizeof(*in));
	br_ssl_engine_context *e = &s->u.engine;

	in->class = &client_class;
	in->tls = s;
	br_ssl_engine_set_ecdsa(e, br_ecdsa_i31_vrfy_asn1);
	br_ssl_engine_set_rsavrfy(e, br_rsa_i31_pkcs1_vrfy);
	set_web_checks(s, &(struct web_config){ .trust = trust, .now_s = now_s });
	set_hashes(e, &s->x509);
	in->names[0] = (br_name_element){ common_name, in->texts[0], sizeof(*in->texts), 0 };
	in->names[1] = (br_name_element){ organisation, in->texts[1], sizeof(*in->texts), 0 };
	br_x509_minimal_set_name_elements(&s->x509, in->names, 2);
	br_ssl_engine_set_x509(e, &in->class);
	br_ssl_server_set_trust_anchor_names_alt(&s->u.server, trust->anchors, trust->count);
	return in;
}

void *web_check_client_sent(struct slice sent, const struct web_trust *trust, int64_t now_s)
{
	struct tls unused = { .words = { 0 } };
	struct client_check *in = web_check_client(state_of(&unused), trust, now_s);
	struct slice rest = sent, content;

	start_chain(&in->class, NULL);
	for (; der_next(&rest, DER_SEQUENCE, &content) == 0; sent = rest) {
		start_cert(&in->class, (uint32_t)(sent.len - rest.len));
		append_shown(&in->class, (const unsigned char *)sent.data, sent.len - rest.len);
		end_cert(&in->class);
	}
	const bool is_valid =
		end_chain(&in->class) == 0 && (in->tls->x509.key_usages & BR_KEYTYPE_SIGN);

	in->tls = NULL;
	if (is_valid)
		return in;
	mem_free(in);
	return NULL;
}

const char *web_client_name(const void *check)
{
	const struct client_check *in = check;

	if (in->names[0].status == 1 && *in->texts[0])
		return in->texts[0];
	/* docker-machine's certificates have only an organisation. */
	return in->names[1].status == 1 ? in->texts[1] : "";
}

void web_done(struct web *w)
{
	struct inside *in = inside_of(w);

	web_identity_done(&in->own);
	buf_done(&in->sent);
	mem_wipe(w->words, sizeof(w->words));
	tls_done(&w->tls);
}

int64_t web_end_s(struct slice pem)
{
	br_x509_decoder_context d;
	int64_t end_s = 0;
	struct buf der;

	buf_init(&der, WEB_DER_MAX);
	br_x509_decoder_init(&d, NULL, NULL);
	if (pem_next_shown(&pem, &der) == 0) {
		br_x509_decoder_push(&d, der.data, der.len);
		if (br_x509_decoder_get_pkey(&d))
			end_s = ((int64_t)d.notafter_days - DAYS_TO_1970) * DAY_S +
				d.notafter_seconds;
	}
	buf_done(&der);
	return end_s;
}

/* ---- errors ------------------------------------------------------------------------------ */

/* Returns what is wrong with the server's certificate, or NULL if it cannot be read. */
static const char *explain_certificate(unsigned err)
{
	switch (err) {
	case BR_ERR_X509_EXPIRED:
		return "has expired or is not valid yet (or the clock of this host is wrong)";
	case BR_ERR_X509_NOT_TRUSTED:
	case BR_ERR_X509_BAD_SIGNATURE:
	case BR_ERR_X509_WRONG_KEY_TYPE:
		return "is from an authority that is not trusted here";
	case CHAIN_ERR_SELF_SIGNED:
		return "is self-signed, and so from an authority that is not trusted here";
	case BR_ERR_X509_BAD_SERVER_NAME:
		return "is for another name or address";
	case CHAIN_ERR_OUTSIDE:
		return "is from an authority that may not sign for this name or address";
	case BR_ERR_X509_NOT_CA:
		return "is signed by a certificate that may not act as an authority there";
	case BR_ERR_X509_FORBIDDEN_KEY_USAGE:
		return "or its authority's is for another purpose than a TLS server";
	case BR_ERR_X509_CRITICAL_EXTENSION:
		return "or its authority's has a critical extension that swarmbox cannot check";
	case BR_ERR_X509_WEAK_PUBLIC_KEY:
		return "or its authority's has an RSA key of less than 1024 bits";
	case BR_ERR_X509_LIMIT_EXCEEDED:
		return "or its authority's has a key that is too large: RSA may have 4096 bits";
	case BR_ERR_X509_UNSUPPORTED:
		return "or its authority's uses an algorithm that swarmbox lacks, such as SHA-1, "
			"RSA-PSS or Ed25519: it needs RSA or ECDSA with SHA-2";
	case BR_ERR_X509_EMPTY_CHAIN:
		return "is missing";
	default:
		return NULL;
	}
}

static int refuse_certificate(const struct web_trust *trust, unsigned err, struct errmsg *msg)
{
	const char *why = explain_certificate(err), *advice = "";

	if (trust && trust->is_system && err == CHAIN_ERR_SELF_SIGNED)
		advice = ": to trust it, set $SSL_CERT_FILE to a file that contains it";
	if (trust && trust->is_system && err == BR_ERR_X509_NOT_TRUSTED)
		advice = ": for a private authority, set $SSL_CERT_FILE to its certificate file; "
			"otherwise the server may omit an intermediate certificate, or "
			"ca-certificates is old";
	return errmsg_set(msg, ERR_DENIED, "the server's certificate %s%s",
		why ? why : "is damaged", advice);
}

int web_check(struct slice pem, const struct web_config *c, struct errmsg *msg)
{
	struct web w = { .words = { 0 } };
	struct inside *in = inside_of(&w);
	unsigned err;

	expect_server(in, state_of(&w.tls), c);
	while (pem_next(&pem, "CERTIFICATE", &in->sent) == 0)
		;
	err = check_collected(&in->class);
	buf_done(&in->sent);
	if (err == 0)
		return 0;
	return explain_certificate(err) && err != BR_ERR_X509_EMPTY_CHAIN ?
		refuse_certificate(c->trust, err, msg) :
		errmsg_set(msg, ERR_INVALID, "the certificate cannot be read");
}

int web_check_sent(struct slice sent, const struct web_config *c, struct errmsg *msg)
{
	struct web w = { .words = { 0 } };
	struct inside *in = inside_of(&w);
	unsigned err;

	expect_server(in, state_of(&w.tls), c);
	err = chain_check(&in->tls->x509, c->trust, &in->host, sent);
	if (err == 0 && !(in->tls->x509.key_usages & BR_KEYTYPE_SIGN))
		err = BR_ERR_X509_FORBIDDEN_KEY_USAGE;
	return err ? refuse_certificate(c->trust, err, msg) : 0;
}

/* RFC 5246, 7.2.2; RFC 6066, 3; RFC 8446, 6.2. */
int web_explain_alert(int alert, int has_certificate, struct errmsg *msg)
{
	switch (alert) {
	case 70:
		return errmsg_set(msg, ERR_UNSUPPORTED, "the server refuses TLS 1.2%s",
			channel_has_openssl() ? " and 1.3: allow one of them there" :
			", the only version that this binary supports: allow it there, or install "
			"the binary with OpenSSL ('swarmbox upgrade --build openssl')");
	case 40:
	case 71:
		return errmsg_set(msg, ERR_UNSUPPORTED, "the server refuses the handshake: it has "
			"no cipher in common with swarmbox (TLS 1.2%s, ECDHE, AES-GCM or "
			"ChaCha20)%s", channel_has_openssl() ? " or 1.3" : "",
			has_certificate ? "" : ", or wants a client's certificate");
	case 42: case 43: case 44: case 45: case 46: case 48: case 49: case 116:
		return errmsg_set(msg, ERR_DENIED, !has_certificate ? "the server wants a client's "
			"certificate" : alert == 45 ? "the server says that our certificate has "
			"expired" : "the server does not accept our certificate");
	case 80:
	case 112:
		return errmsg_set(msg, ERR_DENIED, "the server has no certificate for this name%s",
			alert == 80 ? ", or an internal error" : "");
	default:
		return errmsg_set(msg, ERR_DENIED, "the server ends the handshake, because it does "
			"not understand or accept our messages (TLS alert %d)", alert);
	}
}

int web_error(const struct web *w, struct errmsg *msg)
{
	const struct inside *in = (const void *)w->words;
	int err = br_ssl_engine_last_error(&state_in(&w->tls)->u.engine);

	if (err >= BR_ERR_RECV_FATAL_ALERT && err < BR_ERR_SEND_FATAL_ALERT)
		return web_explain_alert(err - BR_ERR_RECV_FATAL_ALERT, in->own.count > 0, msg);
	if (err > BR_ERR_X509_OK && err <= CHAIN_ERR_OUTSIDE)
		return refuse_certificate(in->trust, (unsigned)err, msg);
	if (err == BR_ERR_UNSUPPORTED_VERSION || err == BR_ERR_BAD_VERSION)
		return errmsg_set(msg, ERR_CORRUPT, "the other end does not use TLS 1.2: it has an "
			"older version, or this is a port for plain HTTP");
	return tls_error(&w->tls, msg);
}
