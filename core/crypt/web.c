/*
 * Implements web.h. BearSSL looks for names in a certificate, but not for IP addresses. So for a
 * server that is addressed by IP, this module keeps the server's certificate and looks itself.
 */
#include "crypt/web.h"
#include <assert.h>
#include <string.h>
#include "base/buf.h"
#include "base/mem.h"
#include "crypt/x509.h"
#include "der.h"
#include "tls_private.h"

enum { ADDRESS_LEN = 4, EXTENSION_NAMES = 17, EXTENSION_USAGES = 37 };

struct inside {
	const br_x509_class *class;	/* the class that the engine calls */
	struct state *tls;
	int of_client;			/* 1: a server checks its client's certificate */
	int is_misused;			/* one of the client's certificates is not for clients */
	int by_address;			/* 1: the server is addressed by IP, and this is its
					 * address */
	uint8_t address[ADDRESS_LEN];
	uint8_t shown[WEB_CERT_MAX];	/* the server's certificate */
	size_t shown_len;
	uint32_t count;
	struct web_identity own;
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

static void add_anchor(struct web_trust *t, struct slice der)
{
	struct name name = { .len = 0 };
	br_x509_decoder_context d;
	const br_x509_pkey *key;
	br_x509_trust_anchor *anchor;

	br_x509_decoder_init(&d, add_name_bytes, &name);
	br_x509_decoder_push(&d, der.data, der.len);
	key = br_x509_decoder_get_pkey(&d);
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

uint32_t web_trust_add(struct web_trust *t, struct slice pem)
{
	struct buf der;
	int err;

	buf_init(&der, WEB_CERT_MAX);
	do {
		buf_reset(&der);
		err = pem_next(&pem, "CERTIFICATE", &der);
		if (err == 0 && !der.failed)
			add_anchor(t, buf_slice(&der));
	} while (err != ERR_NOT_FOUND);
	buf_done(&der);
	return t->count;
}

/* ---- the server's certificate ---------------------------------------------------------- */

static struct inside *of_class(const br_x509_class **class)
{
	return (struct inside *)(void *)class;	/* `class` is its first member */
}

static const br_x509_class **minimal_of(const br_x509_class **class)
{
	return &of_class(class)->tls->x509.vtable;
}

static void start_chain(const br_x509_class **class, const char *server_name)
{
	of_class(class)->count = 0;
	of_class(class)->shown_len = 0;
	(*minimal_of(class))->start_chain(minimal_of(class), server_name);
}

static void start_cert(const br_x509_class **class, uint32_t length)
{
	of_class(class)->count++;
	if (of_class(class)->of_client)		/* then each certificate is checked */
		of_class(class)->shown_len = 0;
	(*minimal_of(class))->start_cert(minimal_of(class), length);
}

static void append_shown(const br_x509_class **class, const unsigned char *bytes, size_t n)
{
	struct inside *in = of_class(class);

	/* A truncated certificate does not parse, and is refused. */
	if ((in->count == 1 || in->of_client) && n <= sizeof(in->shown) - in->shown_len) {
		memcpy(in->shown + in->shown_len, bytes, n);
		in->shown_len += n;
	}
	(*minimal_of(class))->append(minimal_of(class), bytes, n);
}

static struct slice next_any(struct slice *in, uint8_t *tag)
{
	struct slice content = { NULL, 0 };

	*tag = in->len ? (uint8_t)in->data[0] : 0;
	if (der_next(in, *tag, &content) < 0)
		*in = content;
	return content;
}

/* Returns the list in the certificate's extension 2.5.29.number, or the empty slice. */
static struct slice find_extension(struct slice der, char number)
{
	const char wanted[] = { 0x55, 0x1d, number };
	struct slice none = { NULL, 0 }, cert, body, outer, list, one, oid, value, names;
	uint8_t tag = 0;

	if (der_next(&der, DER_SEQUENCE, &cert) < 0 || der_next(&cert, DER_SEQUENCE, &body) < 0)
		return none;
	while (body.len && tag != (DER_CONTEXT | 3))
		outer = next_any(&body, &tag);
	if (tag != (DER_CONTEXT | 3) || der_next(&outer, DER_SEQUENCE, &list) < 0)
		return none;
	while (der_next(&list, DER_SEQUENCE, &one) == 0) {
		if (der_next(&one, DER_OID, &oid) < 0 ||
		    !slice_equal(oid, (struct slice){ wanted, sizeof(wanted) }))
			continue;
		do
			value = next_any(&one, &tag);
		while (one.len && tag != DER_OCTET_STRING);
		return der_next(&value, DER_SEQUENCE, &names) < 0 ? none : names;
	}
	return none;
}

struct slice web_find_names(struct slice der)
{
	return find_extension(der, EXTENSION_NAMES);
}

/* BearSSL ignores the extended key usage (RFC 5280, 4.2.1.12). Without this check, each server of
 * an authority could be a client of all other servers. */
static int shows_client_usage(const struct inside *in)
{
	struct slice der = { (const char *)in->shown, in->shown_len }, oid;
	struct slice usages = find_extension(der, EXTENSION_USAGES);
	int allowed = !usages.data && der_next(&der, DER_SEQUENCE, &oid) == 0;

	while (der_next(&usages, DER_OID, &oid) == 0)
		allowed |= slice_is(oid, "\x2b\6\1\5\5\7\3\2");	/* id-kp-clientAuth */
	return allowed;
}

static int shows_address(const struct inside *in)
{
	struct slice names = web_find_names((struct slice){ (char *)in->shown, in->shown_len });
	struct slice wanted = { (const char *)in->address, ADDRESS_LEN };

	while (names.len) {
		uint8_t tag;
		struct slice name = next_any(&names, &tag);

		if (tag == DER_ADDRESS && slice_equal(name, wanted))
			return 1;
	}
	return 0;
}

static void end_cert(const br_x509_class **class)
{
	(*minimal_of(class))->end_cert(minimal_of(class));
	if (of_class(class)->of_client && !shows_client_usage(of_class(class)))
		of_class(class)->is_misused = 1;
}

static unsigned end_chain(const br_x509_class **class)
{
	unsigned err = (*minimal_of(class))->end_chain(minimal_of(class));

	if (err == 0 && of_class(class)->by_address && !shows_address(of_class(class)))
		return BR_ERR_X509_BAD_SERVER_NAME;
	if (err == 0 && of_class(class)->is_misused)
		return BR_ERR_X509_FORBIDDEN_KEY_USAGE;
	return err;
}

static const br_x509_pkey *get_pkey(const br_x509_class *const *class, unsigned *usages)
{
	const br_x509_class **x = minimal_of((const br_x509_class **)(uintptr_t)class);

	return (*x)->get_pkey(x, usages);
}

static const br_x509_class web_class = {
	sizeof(struct inside), start_chain, start_cert, append_shown, end_cert, end_chain, get_pkey,
};

/* ---- initialisation ---------------------------------------------------------------------- */

void web_set_engine(br_ssl_engine_context *e)
{
	static const uint16_t suites[] = {
		BR_TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
		BR_TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256,
		BR_TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256,
	};
	const br_block_ctr_class *aes = br_aes_x86ni_ctr_get_vtable();
	br_ghash ghash = br_ghash_pclmul_get();

	br_ssl_engine_set_versions(e, BR_TLS12, BR_TLS12);
	br_ssl_engine_set_prf_sha256(e, &br_tls12_sha256_prf);
	br_ssl_engine_set_ec(e, &br_ec_all_m31);
	br_ssl_engine_add_flags(e, BR_OPT_NO_RENEGOTIATION);
	br_ssl_engine_set_suites(e, suites, sizeof(suites) / sizeof(*suites));
	br_ssl_engine_set_default_chapol(e);
	br_ssl_engine_set_gcm(e, &br_sslrec_in_gcm_vtable, &br_sslrec_out_gcm_vtable);
	br_ssl_engine_set_aes_ctr(e, aes ? aes : &br_aes_ct64_ctr_vtable);
	br_ssl_engine_set_ghash(e, ghash ? ghash : br_ghash_ctmul64);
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

	br_x509_minimal_init(x, &br_sha256_vtable, c->trust->anchors, c->trust->count);
	br_x509_minimal_set_ecdsa(x, &br_ec_prime_i31, br_ecdsa_i31_vrfy_asn1);
	br_x509_minimal_set_rsa(x, br_rsa_i31_pkcs1_vrfy);
	br_x509_minimal_set_time(x, (uint32_t)(now_s / DAY_S) + DAYS_TO_1970,
				 (uint32_t)(now_s % DAY_S));
}

static int read_key(struct web_identity *in, struct slice pem)
{
	static const char *const labels[] = { "EC PRIVATE KEY", "RSA PRIVATE KEY", "PRIVATE KEY" };
	struct buf der;
	int err = ERR_NOT_FOUND;

	buf_init(&der, WEB_CERT_MAX);
	for (int i = 0; i < 3 && err == ERR_NOT_FOUND; i++) {
		struct slice rest = pem;

		err = pem_next(&rest, labels[i], &der);
	}
	br_skey_decoder_init(&in->key);
	br_skey_decoder_push(&in->key, der.data, der.len);
	if (der.data)
		mem_wipe(der.data, der.len);
	buf_done(&der);
	return err == 0 && br_skey_decoder_last_error(&in->key) == 0 ? 0 : ERR_INVALID;
}

int web_read_identity(struct web_identity *own, struct slice chain, struct slice key)
{
	size_t ends[WEB_CHAIN_MAX], begin = 0;

	buf_init(&own->der, WEB_CERT_MAX * WEB_CHAIN_MAX);
	while (own->count < WEB_CHAIN_MAX && pem_next(&chain, "CERTIFICATE", &own->der) == 0)
		ends[own->count++] = own->der.len;
	if (own->der.len == 0 || own->count == 0 || own->der.failed || read_key(own, key) < 0)
		return ERR_INVALID;
	for (size_t i = 0; i < own->count; begin = ends[i++])
		own->chain[i] = (br_x509_certificate){ (unsigned char *)own->der.data + begin,
						       ends[i] - begin };
	return 0;
}

/* Sets our own certificate and key. 0 or ERR_INVALID. */
static int set_web_identity(struct inside *in, const struct web_config *c)
{
	br_ssl_client_context *client = &in->tls->u.client;
	struct web_identity *own = &in->own;

	if (web_read_identity(own, c->cert, c->key) < 0)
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

/* Parses host as an address such as "192.0.2.1". Returns 1 if it is one. */
static int read_host_address(const char *host, uint8_t address[ADDRESS_LEN])
{
	struct slice rest = slice_of(host);

	for (int i = 0; i < ADDRESS_LEN; i++) {
		uint64_t value;

		if (slice_to_u64(slice_cut(&rest, '.'), 255, &value) < 0)
			return 0;
		address[i] = (uint8_t)value;
	}
	return rest.data == NULL;
}

int web_init(struct web *w, const struct web_config *c, void *buffer, struct errmsg *msg)
{
	struct inside *in = inside_of(w);
	struct state *s = state_of(&w->tls);
	br_ssl_engine_context *e = &s->u.engine;

	memset(w, 0, sizeof(*w));
	br_ssl_client_zero(&s->u.client);
	in->class = &web_class;
	in->tls = s;
	in->by_address = read_host_address(c->host, in->address);
	if (c->cert.len && set_web_identity(in, c) < 0) {
		web_done(w);
		return errmsg_set(msg, ERR_INVALID, "our own certificate or its key cannot be "
			"read");
	}
	s->buffer = buffer;
	s->size = TLS_BUFFER_FULL;
	br_ssl_engine_set_ecdsa(e, br_ecdsa_i31_vrfy_asn1);
	br_ssl_engine_set_rsavrfy(e, br_rsa_i31_pkcs1_vrfy);
	web_set_engine(e);
	set_web_checks(s, c);
	set_hashes(e, &s->x509);
	br_ssl_engine_set_x509(e, &in->class);
	br_ssl_engine_set_buffers_bidi(e, buffer, 16384 + 325, (char *)buffer + 16384 + 325,
				       16384 + 85);
	br_ssl_engine_inject_entropy(e, c->seed, sizeof(c->seed));
	br_ssl_client_reset(&s->u.client, in->by_address ? NULL : c->host, 0);
	return 0;
}

void *web_check_client(struct state *s, const struct web_trust *trust, int64_t now_s)
{
	struct inside *in = mem_new(sizeof(*in));
	br_ssl_engine_context *e = &s->u.engine;

	in->class = &web_class;
	in->tls = s;
	in->of_client = 1;
	br_ssl_engine_set_ecdsa(e, br_ecdsa_i31_vrfy_asn1);
	br_ssl_engine_set_rsavrfy(e, br_rsa_i31_pkcs1_vrfy);
	set_web_checks(s, &(struct web_config){ .trust = trust, .now_s = now_s });
	set_hashes(e, &s->x509);
	br_ssl_engine_set_x509(e, &in->class);
	br_ssl_server_set_trust_anchor_names_alt(&s->u.server, trust->anchors, trust->count);
	return in;
}

void web_done(struct web *w)
{
	struct inside *in = inside_of(w);

	buf_done(&in->own.der);
	mem_wipe(w->words, sizeof(w->words));
	tls_done(&w->tls);
}

int64_t web_end_s(struct slice pem)
{
	br_x509_decoder_context d;
	int64_t end_s = 0;
	struct buf der;

	buf_init(&der, WEB_CERT_MAX);
	br_x509_decoder_init(&d, NULL, NULL);
	if (pem_next(&pem, "CERTIFICATE", &der) == 0) {
		br_x509_decoder_push(&d, der.data, der.len);
		if (br_x509_decoder_get_pkey(&d))
			end_s = ((int64_t)d.notafter_days - DAYS_TO_1970) * DAY_S +
				d.notafter_seconds;
	}
	buf_done(&der);
	return end_s;
}

static int error_of(int err, struct errmsg *msg)
{
	switch (err) {
	case BR_ERR_X509_EXPIRED:
		return errmsg_set(msg, ERR_DENIED, "the server's certificate has expired or is not "
				  "valid yet (or the clock of this host is wrong)");
	case BR_ERR_X509_NOT_TRUSTED:
	case BR_ERR_X509_BAD_SIGNATURE:
		return errmsg_set(msg, ERR_DENIED, "the server's certificate is from an authority "
				  "that is not trusted here");
	case BR_ERR_X509_BAD_SERVER_NAME:
		return errmsg_set(msg, ERR_DENIED, "the server's certificate is for another name "
				"or address");
	default:
		return 0;
	}
}

int web_check(struct slice pem, const struct web_config *c, struct errmsg *msg)
{
	struct web w = { .words = { 0 } };
	struct inside *in = inside_of(&w);
	const br_x509_class **class = &in->class;
	struct buf der;
	unsigned err = BR_ERR_X509_EMPTY_CHAIN;

	in->class = &web_class;
	in->tls = state_of(&w.tls);
	in->by_address = read_host_address(c->host, in->address);
	set_web_checks(in->tls, c);
	set_hashes(&in->tls->u.engine, &in->tls->x509);
	buf_init(&der, WEB_CERT_MAX);
	if (pem_next(&pem, "CERTIFICATE", &der) == 0) {
		start_chain(class, in->by_address ? NULL : c->host);
		start_cert(class, (uint32_t)der.len);
		append_shown(class, (const unsigned char *)der.data, der.len);
		end_cert(class);
		err = end_chain(class);
	}
	buf_done(&der);
	if (err == 0)
		return 0;
	return error_of((int)err, msg) < 0 ? ERR_DENIED :
		errmsg_set(msg, ERR_INVALID, "the certificate cannot be read");
}

int web_error(const struct web *w, struct errmsg *msg)
{
	int err = error_of(br_ssl_engine_last_error(&state_in(&w->tls)->u.engine), msg);

	return err < 0 ? err : tls_error(&w->tls, msg);
}
