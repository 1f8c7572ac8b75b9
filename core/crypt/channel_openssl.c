/*
 * channel.h with OpenSSL, for `make TLS=openssl`: TLS 1.3 and 1.2. It replaces the weak functions
 * of channel_bearssl.c when it is linked. Unlike the rest of this layer, OpenSSL reads the clock
 * and gets its own randomness.
 *
 * With an RSA key the handshake pauses when the certificate is chosen, and channel_sign runs its
 * next step, maybe in another thread.
 */
#include <assert.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <string.h>
#include <sys/auxv.h>
#include "base/ip.h"
#include "base/mem.h"
#include "chain.h"
#include "channel_private.h"
#include "crypt/channel_build.h"
#include "tls_private.h"

enum {
	HANDSHAKE_BYTES = 96 << 10, /* this and OPEN_BYTES estimate a connection's heap use */
	OPEN_BYTES = 16 << 10,
	FLIGHT_MAX = 2 * WEB_DER_MAX,
	SIGNATURE_RSA = 1, /* this and the next values are from RFC 5246, 7.4.1.4.1 */
	SIGNATURE_ECDSA = 3,
	HASH_SHA256 = 4,
	HASH_SHA512 = 6,
	/* RFC 8446, 4.2.3: with a signature byte of 4 to 6, this means RSA-PSS */
	HASH_INTRINSIC = 8,
	ARM64_HAS_AES = 1 << 3,
};

/* The cipher suites of TLS 1.2 and 1.3. version_has_openssl searches binaries for OLD_AES. */
#define OLD_AES	   "ECDHE+AES128+AESGCM:ECDHE+AESGCM"
#define OLD_CHACHA "ECDHE+CHACHA20"
#define NEW_AES	   "TLS_AES_128_GCM_SHA256:TLS_AES_256_GCM_SHA384"
#define NEW_CHACHA "TLS_CHACHA20_POLY1305_SHA256"

/* The state of a connection in which we are the TLS client. */
struct called {
	struct web_config config; /* without our certificate and key */
	char host[CHANNEL_HOST_MAX + 1];
};

struct served {
	struct tls_channel channel;
	SSL *ssl;
	struct site_config config;
	struct called *called; /* the client's state, or NULL for a server */
	struct slice in; /* during a call: the records to read; `out` gets the records to send */
	struct buf *out;
	size_t greeted; /* bytes received during the handshake */
	/* bytes received, and bytes to send, while channel_sign is pending */
	struct buf early, flight;
	int may_sign; /* the RSA certificate is set, so the paused handshake may sign */
	int is_signed;
};

/* A certificate as OpenSSL needs it. */
struct converted {
	X509 *own;
	STACK_OF(X509) * issuers;
	EVP_PKEY *key;
};

/* ---- memory ----
 * A handshake allocates a thousand blocks, and each record a buffer; musl would often ask the
 * kernel for those. So each thread keeps some freed blocks. */

enum {
	BLOCK_HEAD = 16,
	SMALL_STEP = 32,
	SMALL_MAX = 1024,
	LARGE_STEP = 512,
	LARGE_MAX = 24 << 10,
	SIZES = SMALL_MAX / SMALL_STEP + LARGE_MAX / LARGE_STEP + 1,
	SPARE_MAX = 2 << 20, /* bytes */
};

struct openssl_block {
	size_t size; /* the bytes that follow this header */
	struct openssl_block *next;
};

static _Thread_local struct openssl_block *spare_blocks[SIZES];
static _Thread_local size_t spare_bytes;

/* Rounds *size up to a size class, and returns the list of spare blocks of that class. Returns NULL
 * for a size above LARGE_MAX. */
static struct openssl_block **find_spare_list(size_t *size)
{
	if (*size > LARGE_MAX)
		return NULL;
	if (*size <= SMALL_MAX) {
		*size = (*size + SMALL_STEP - 1) / SMALL_STEP * SMALL_STEP;
		return &spare_blocks[*size / SMALL_STEP];
	}
	*size = (*size + LARGE_STEP - 1) / LARGE_STEP * LARGE_STEP;
	return &spare_blocks[(*size / LARGE_STEP) + (SMALL_MAX / SMALL_STEP)];
}

static void *take_block(size_t size, const char *file, int line)
{
	struct openssl_block **list = find_spare_list(&size), *b = list ? *list : NULL;

	(void)file;
	(void)line;
	if (!size || size > INT32_MAX)
		return NULL;
	if (b) {
		*list = b->next;
		spare_bytes -= size;
	} else {
		b = mem_resize(NULL, BLOCK_HEAD + size);
		b->size = size;
	}
	return (char *)b + BLOCK_HEAD;
}

static struct openssl_block *head_of_block(void *p)
{
	return (struct openssl_block *)p - 1;
}

_Static_assert(sizeof(struct openssl_block) == BLOCK_HEAD, "for 64 bits, with malloc's alignment");

static void return_block(void *p, const char *file, int line)
{
	struct openssl_block **list = p ? find_spare_list(&head_of_block(p)->size) : NULL;

	(void)file;
	(void)line;
	if (!list || spare_bytes > SPARE_MAX) {
		mem_free(p ? head_of_block(p) : NULL);
		return;
	}
	head_of_block(p)->next = *list;
	*list = head_of_block(p);
	spare_bytes += head_of_block(p)->size;
}

static void *resize_block(void *p, size_t size, const char *file, int line)
{
	if (p && size && size <= head_of_block(p)->size)
		return p;
	void *other = take_block(size, file, line);

	if (p && other)
		memcpy(other, p, head_of_block(p)->size);
	if (other || !size)
		return_block(p, file, line);
	return other;
}

/* ---- records ---- */

static int read_served_records(BIO *bio, char *to, size_t room, size_t *len)
{
	struct served *s = BIO_get_data(bio);

	BIO_clear_retry_flags(bio);
	*len = room < s->in.len ? room : s->in.len;
	if (*len == 0) {
		BIO_set_retry_read(bio);
		return 0;
	}
	memcpy(to, s->in.data, *len);
	s->in = slice_skip(s->in, *len);
	return 1;
}

static int write_served_records(BIO *bio, const char *bytes, size_t n, size_t *len)
{
	struct served *s = BIO_get_data(bio);

	buf_add(s->out, bytes, n);
	*len = n;
	return !s->out->failed;
}

static long control_served_records(BIO *bio, int command, long number, void *pointer)
{
	(void)bio;
	(void)number;
	(void)pointer;
	return command == BIO_CTRL_FLUSH;
}

/* ---- the choice of a certificate and a protocol ---- */

static void free_converted(void *data)
{
	struct converted *c = data;

	X509_free(c->own);
	sk_X509_pop_free(c->issuers, X509_free);
	EVP_PKEY_free(c->key);
	mem_free(c);
}

/* Converts a certificate, its issuers and its key to OpenSSL's types. Leaves out an issuer that
 * OpenSSL cannot read. */
static struct converted *convert_identity(const struct web_identity *from)
{
	const unsigned char *der = (const unsigned char *)from->key_der.data;
	struct converted *c = mem_new(sizeof(*c));

	c->key = d2i_AutoPrivateKey(NULL, &der, (long)from->key_der.len);
	c->issuers = sk_X509_new_null();
	for (size_t i = 0; i < from->count; i++) {
		X509 *one;

		der = from->chain[i].data;
		one = d2i_X509(NULL, &der, (long)from->chain[i].data_len);
		if (i == 0)
			c->own = one;
		else if (one && !sk_X509_push(c->issuers, one))
			X509_free(one);
	}
	ERR_clear_error();
	return c;
}

static const struct converted *convert_certificate(struct site_cert *cert)
{
	struct site_attachment *attached = site_cert_attachment(cert);

	if (!attached->data)
		*attached = (struct site_attachment){ convert_identity(site_cert_identity(cert)),
						      free_converted };
	return attached->data;
}

/* Returns true if the client offers a cipher suite for this kind of key. In TLS 1.2, the suite
 * determines the kind of key. */
static bool has_suite_for(SSL *ssl, int kind)
{
	const STACK_OF(SSL_CIPHER) *suites = SSL_get_client_ciphers(ssl);

	for (int i = 0; i < sk_SSL_CIPHER_num(suites); i++) {
		const SSL_CIPHER *suite = sk_SSL_CIPHER_value(suites, i);

		if (SSL_CIPHER_get_auth_nid(suite) == kind && SSL_CIPHER_is_aead(suite) &&
		    SSL_CIPHER_get_kx_nid(suite) == NID_kx_ecdhe)
			return true;
	}
	return false;
}

static struct site_hello read_served_hello(SSL *ssl)
{
	struct site_hello hello = { .name = slice_of(
					    SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name)) };
	int is_old = SSL_version(ssl) < TLS1_3_VERSION;
	unsigned char kind, hash;

	for (int i = 0; SSL_get_sigalgs(ssl, i, NULL, NULL, NULL, &kind, &hash) > i; i++) {
		int is_sha2 = hash >= HASH_SHA256 && hash <= HASH_SHA512;

		hello.takes_rsa |=
			(is_old && is_sha2 && kind == SIGNATURE_RSA) ||
			(hash == HASH_INTRINSIC && kind >= HASH_SHA256 && kind <= HASH_SHA512);
		/* In TLS 1.3 the hash names the curve. */
		if (is_sha2 && kind == SIGNATURE_ECDSA)
			hello.curves |=
				is_old ? UINT32_MAX : 1U << (BR_EC_secp256r1 + hash - HASH_SHA256);
	}
	if (is_old && !has_suite_for(ssl, NID_auth_rsa))
		hello.takes_rsa = 0;
	if (is_old && !has_suite_for(ssl, NID_auth_ecdsa))
		hello.curves = 0;
	return hello;
}

/* Returns 1 to continue, 0 to refuse, or -1 to pause and be called again. */
static int choose_served_certificate(SSL *ssl, void *unused)
{
	struct served *s = BIO_get_data(SSL_get_rbio(ssl));
	struct site_hello hello;
	const struct converted *c;
	struct site_cert *cert;

	(void)unused;
	if (s->may_sign) {
		s->may_sign = 0;
		return 1;
	}
	hello = read_served_hello(ssl);
	cert = s->config.choose(s->config.context, &hello);
	c = cert ? convert_certificate(cert) : NULL;
	if (!c || !c->own || !c->key || !SSL_use_cert_and_key(ssl, c->own, c->key, c->issuers, 1))
		return 0;
	s->may_sign = EVP_PKEY_get_base_id(c->key) == EVP_PKEY_RSA;
	return s->may_sign ? -1 : 1;
}

/* Refuses a client below TLS 1.3 if the requested server name requires 1.3. The check is in this
 * callback because OpenSSL skips the certificate callback for a resumed session. */
static int check_served_version(SSL *ssl, int *alert, void *unused)
{
	const struct site_config *c = &((struct served *)BIO_get_data(SSL_get_rbio(ssl)))->config;
	const struct slice name = slice_of(SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name));

	(void)unused;
	if (SSL_version(ssl) >= TLS1_3_VERSION || !c->needs_tls13 ||
	    !c->needs_tls13(c->context, name))
		return SSL_TLSEXT_ERR_OK; /* confirms the name, as RFC 6066, 3 demands */
	*alert = SSL_AD_PROTOCOL_VERSION;
	return SSL_TLSEXT_ERR_ALERT_FATAL;
}

static int choose_served_protocol(SSL *ssl, const unsigned char **chosen, unsigned char *len,
				  const unsigned char *offered, unsigned offered_len, void *unused)
{
	const struct served *s = BIO_get_data(SSL_get_rbio(ssl));

	(void)unused;
	*len = 0;
	/* OpenSSL has checked the list: each name follows its length. */
	for (unsigned at = 0; at < offered_len; at += 1U + offered[at]) {
		struct slice name = { (const char *)offered + at + 1, offered[at] };

		if ((s->config.has_http2 && slice_is(name, "h2")) ||
		    (!*len && slice_is(name, "http/1.1"))) {
			*chosen = offered + at + 1;
			*len = offered[at];
		}
	}
	return *len ? SSL_TLSEXT_ERR_OK : SSL_TLSEXT_ERR_NOACK;
}

/* ---- the other end's certificates ---- */

static bool is_trusted_server(struct served *s, struct slice sent)
{
	struct errmsg why;

	if (!s->called->config.trust)
		return true;
	s->channel.err = web_check_sent(sent, &s->called->config, &why);
	if (s->channel.err < 0)
		channel_fail(&s->channel, why.text);
	return s->channel.err == 0;
}

static bool is_trusted_client(struct served *s, struct slice sent)
{
	void *check = web_check_client_sent(sent, s->config.clients, s->config.now_s);

	if (!check)
		return false;
	channel_name_client(&s->channel, web_client_name(check));
	mem_free(check);
	return true;
}

/* Replaces OpenSSL's check of the peer's certificates, so that the builds with OpenSSL and with
 * BearSSL trust the same certificates. */
static int check_sent_chain(X509_STORE_CTX *store, void *unused)
{
	SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
	/* the peer's own certificate is first */
	const STACK_OF(X509) *chain = X509_STORE_CTX_get0_untrusted(store);
	struct served *s = BIO_get_data(SSL_get_rbio(ssl));
	struct buf sent;

	(void)unused;
	buf_init(&sent, CHAIN_BYTES_MAX);
	for (int i = 0; i < sk_X509_num(chain) && !sent.failed; i++) {
		unsigned char *der = NULL;
		const int len = i2d_X509(sk_X509_value(chain, i), &der);

		if (len <= 0)
			break;
		buf_add(&sent, der, (size_t)len);
		OPENSSL_free(der);
	}
	const bool is_trusted = s->called ? is_trusted_server(s, buf_slice(&sent)) :
					    is_trusted_client(s, buf_slice(&sent));

	buf_done(&sent);
	if (!is_trusted)
		X509_STORE_CTX_set_error(store, X509_V_ERR_CERT_REJECTED);
	return is_trusted;
}

/* ---- a connection ---- */

/* Explains why a handshake in which we are the client has failed. With TLS 1.3, a server refuses
 * our certificate only after our part of the handshake. */
static void explain_called_error(struct served *s)
{
	const int alert = ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
	struct errmsg why = { "the other end does not use TLS 1.2 or 1.3: it has an older version, "
			      "or this is a port for plain HTTP" };

	if (alert >= 0 && alert <= UINT8_MAX)
		s->channel.err =
			web_explain_alert(alert, SSL_get_certificate(s->ssl) != NULL, &why);
	else if (SSL_get_current_cipher(s->ssl) || SSL_get_pending_cipher(s->ssl))
		errmsg_set(&why, 0, "a record was damaged or changed in transit");
	channel_fail(&s->channel, why.text);
}

/* Sets the channel's phase from `result`, which an OpenSSL call has just returned. */
static void judge_served(struct served *s, int result)
{
	int error = SSL_get_error(s->ssl, result);
	const unsigned char *name;
	unsigned len;

	if (s->channel.phase == CHANNEL_HANDSHAKE && SSL_is_init_finished(s->ssl)) {
		SSL_get0_alpn_selected(s->ssl, &name, &len);
		if (len)
			s->channel.protocol = len == strlen("h2") ? SITE_HTTP2 : SITE_HTTP1;
		s->channel.is_tls13 = SSL_version(s->ssl) >= TLS1_3_VERSION;
		s->channel.phase = CHANNEL_OPEN;
	}
	if (error == SSL_ERROR_WANT_X509_LOOKUP) {
		s->channel.phase = CHANNEL_SIGNING;
	} else if (error == SSL_ERROR_ZERO_RETURN && s->channel.phase == CHANNEL_OPEN) {
		s->channel.phase = CHANNEL_ENDED;
	} else if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_NONE) {
		if (s->called)
			explain_called_error(s);
		channel_fail(&s->channel,
			     "the client's TLS is broken, or has nothing in common with ours");
		ERR_clear_error();
	}
}

static size_t read_served_text(struct served *s, struct slice records, char *text)
{
	size_t len = 0, n;

	s->in = records;
	while (SSL_read_ex(s->ssl, text + len, CHANNEL_TEXT_MAX, &n)) {
		len += n;
		/* OpenSSL does not read ahead, so a further call would only ask for bytes. */
		if (!s->in.len && s->channel.phase == CHANNEL_OPEN)
			return len;
	}
	judge_served(s, 0);
	return len;
}

static size_t decrypt_with_openssl(struct tls_channel *c, char *records, size_t n, char *text,
				   struct buf *out)
{
	struct served *s = (struct served *)c;
	size_t len = 0;

	s->out = out;
	s->in = (struct slice){ records, n };
	if (s->is_signed) {
		s->is_signed = 0;
		buf_add_slice(out, buf_slice(&s->flight));
		buf_done(&s->flight);
		c->phase = CHANNEL_HANDSHAKE;
		/* The client has not seen our answer yet, so the early records contain no
		 * application data. */
		(void)read_served_text(s, buf_slice(&s->early), text);
		buf_consume(&s->early, s->early.len - s->in.len);
		s->in = (struct slice){ records, n };
	}
	if (n && c->phase != CHANNEL_SIGNING && c->phase != CHANNEL_FAILED)
		len = read_served_text(s, s->in, text);
	if (c->phase == CHANNEL_SIGNING)
		buf_add_slice(&s->early, s->in);
	else
		buf_done(&s->early);
	s->greeted += c->phase < CHANNEL_OPEN ? n : 0;
	if (!s->called && s->greeted > CHANNEL_HELLO_MAX)
		channel_fail(c, "the client's hello is too long");
	return len;
}

static int encrypt_with_openssl(struct tls_channel *c, struct slice text, int is_last,
				struct buf *out)
{
	struct served *s = (struct served *)c;
	size_t n;

	s->out = out;
	s->in = SLICE("");
	if ((text.len && !SSL_write_ex(s->ssl, text.data, text.len, &n)) ||
	    (is_last && SSL_shutdown(s->ssl) < 0)) {
		ERR_clear_error();
		return ERR_LIMIT;
	}
	return 0;
}

/* Runs the handshake's step that signs. An error is ignored here, because the next call of OpenSSL
 * then fails, too. */
static void sign_with_openssl(struct tls_channel *c)
{
	struct served *s = (struct served *)c;

	s->out = &s->flight;
	s->in = SLICE("");
	(void)SSL_do_handshake(s->ssl);
	ERR_clear_error();
	s->is_signed = 1;
}

static size_t count_served_bytes(const struct tls_channel *c)
{
	const struct served *s = (const struct served *)c;

	if (c->phase < CHANNEL_OPEN)
		return HANDSHAKE_BYTES;
	return OPEN_BYTES + (SSL_has_pending(s->ssl) ? CHANNEL_RECORD_MAX : 0);
}

static void end_served(struct tls_channel *c)
{
	struct served *s = (struct served *)c;

	SSL_free(s->ssl);
	mem_free(s->called);
	buf_done(&s->early);
	buf_done(&s->flight);
	mem_wipe(s, sizeof(*s));
}

static bool has_fast_aes(void)
{
#ifdef __aarch64__
	return (getauxval(AT_HWCAP) & ARM64_HAS_AES) != 0;
#else
	return br_aes_x86ni_ctr_get_vtable() != NULL;
#endif
}

static void free_served_context(void *context)
{
	SSL_CTX_free(context);
}

static SSL_CTX *new_openssl_context(const SSL_METHOD *method)
{
	const char *signatures = "ECDSA+SHA256:ECDSA+SHA384:ECDSA+SHA512:"
				 "RSA-PSS+SHA256:RSA-PSS+SHA384:RSA-PSS+SHA512:"
				 "RSA+SHA256:RSA+SHA384:RSA+SHA512";
	SSL_CTX *x = SSL_CTX_new(method);
	int is_set;

	assert(x);
	/* Allow weak certificates, because they are the operator's choice. The lists below still
	 * restrict versions and ciphers. */
	SSL_CTX_set_security_level(x, 0);
	is_set = SSL_CTX_set_min_proto_version(x, TLS1_2_VERSION) &&
		 SSL_CTX_set_cipher_list(x, has_fast_aes() ? OLD_AES ":" OLD_CHACHA :
							     OLD_CHACHA ":" OLD_AES) &&
		 SSL_CTX_set_ciphersuites(x, has_fast_aes() ? NEW_AES ":" NEW_CHACHA :
							      NEW_CHACHA ":" NEW_AES) &&
		 SSL_CTX_set1_sigalgs_list(x, signatures) && SSL_CTX_set_num_tickets(x, 1);
	assert(is_set);
	SSL_CTX_set_options(x, SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_NO_RENEGOTIATION);
	SSL_CTX_set_mode(x, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
	SSL_CTX_set_session_cache_mode(x, SSL_SESS_CACHE_OFF);
	SSL_CTX_set_cert_verify_callback(x, check_sent_chain, NULL);
	return x;
}

/* Returns the OpenSSL context for these sessions. The context contains the keys of the session
 * tickets, so it is freed together with the sessions. */
static SSL_CTX *find_served_context(struct site_sessions *sessions)
{
	static struct site_attachment without_sessions;
	struct site_attachment *attached =
		sessions ? site_sessions_attachment(sessions) : &without_sessions;

	if (attached->data)
		return attached->data;
	SSL_CTX *x = new_openssl_context(TLS_server_method());

	if (!sessions) {
		SSL_CTX_set_options(x, SSL_OP_NO_TICKET);
		SSL_CTX_set_num_tickets(x, 0);
	}
	SSL_CTX_set_tlsext_servername_callback(x, check_served_version);
	SSL_CTX_set_cert_cb(x, choose_served_certificate, NULL);
	SSL_CTX_set_alpn_select_cb(x, choose_served_protocol, NULL);
	*attached = (struct site_attachment){ x, free_served_context };
	return x;
}

static const BIO_METHOD *start_openssl(void)
{
	static BIO_METHOD *method;

	if (method)
		return method;
	CRYPTO_set_mem_functions(take_block, resize_block, return_block);
	OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG, NULL);
	method = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "channel");
	assert(method);
	BIO_meth_set_read_ex(method, read_served_records);
	BIO_meth_set_write_ex(method, write_served_records);
	BIO_meth_set_ctrl(method, control_served_records);
	return method;
}

bool channel_has_openssl(void)
{
	return true;
}

static struct served *new_served(const BIO_METHOD *method, SSL_CTX *context)
{
	static const struct channel_kind kind = { decrypt_with_openssl, encrypt_with_openssl,
						  sign_with_openssl, count_served_bytes,
						  end_served };
	BIO *bio = BIO_new(method);
	struct served *s = mem_new(sizeof(*s));

	s->channel.kind = &kind;
	s->ssl = SSL_new(context);
	assert(bio && s->ssl);
	buf_init(&s->early, 2 * (size_t)CHANNEL_HELLO_MAX);
	buf_init(&s->flight, FLIGHT_MAX);
	BIO_set_data(bio, s);
	BIO_set_init(bio, 1);
	SSL_set_bio(s->ssl, bio, bio);
	return s;
}

struct tls_channel *channel_accept(const struct site_config *c)
{
	const BIO_METHOD *method = start_openssl();
	struct served *s = new_served(method, find_served_context(c->sessions));

	assert(!c->clients || !c->sessions);
	s->config = *c;
	if (c->clients)
		SSL_set_verify(s->ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
	SSL_set_accept_state(s->ssl);
	return &s->channel;
}

/* ---- a client ---- */

static SSL_CTX *find_calling_context(void)
{
	static SSL_CTX *x;

	if (x)
		return x;
	x = new_openssl_context(TLS_client_method());
	/* BearSSL accepts servers without RFC 5746, too. */
	SSL_CTX_set_options(x, SSL_OP_LEGACY_SERVER_CONNECT | SSL_OP_NO_TICKET);
	SSL_CTX_set_verify(x, SSL_VERIFY_PEER, NULL);
	return x;
}

/* Returns false if the certificate or its key cannot be used. */
static bool show_own_identity(SSL *ssl, const struct web_config *config)
{
	struct web_identity own = { .count = 0 };
	bool is_set = web_read_identity(&own, config->cert, config->key, NULL) == 0;

	if (is_set) {
		struct converted *c = convert_identity(&own);

		is_set = c->own && c->key &&
			 SSL_use_cert_and_key(ssl, c->own, c->key, c->issuers, 1);
		free_converted(c);
	}
	web_identity_done(&own);
	mem_wipe(&own, sizeof(own));
	ERR_clear_error();
	return is_set;
}

int channel_connect(const struct web_config *c, struct buf *out, struct tls_channel **channel,
		    struct errmsg *msg)
{
	static const char *const offers[] = {
		"",
		[SITE_HTTP1] = "\10http/1.1",
		[SITE_HTTP2] = "\2h2",
		[SITE_HTTP1 | SITE_HTTP2] = "\2h2\10http/1.1",
	};
	const char *offer = offers[c->protocols];
	struct ip address;

	if (strlen(c->host) > CHANNEL_HOST_MAX)
		return errmsg_set(msg, ERR_INVALID, "the server's name is too long");
	const BIO_METHOD *method = start_openssl();
	struct served *s = new_served(method, find_calling_context());

	if (c->cert.len && !show_own_identity(s->ssl, c)) {
		channel_free(&s->channel);
		return errmsg_set(msg, ERR_INVALID,
				  "our own certificate or its key cannot be read");
	}
	s->called = mem_new(sizeof(*s->called));
	memcpy(s->called->host, c->host, strlen(c->host) + 1);
	s->called->config = (struct web_config){ c->trust, s->called->host, .now_s = c->now_s };
	if (*c->host && ip_parse(slice_of(c->host), &address) < 0)
		SSL_set_tlsext_host_name(s->ssl, s->called->host);
	SSL_set_alpn_protos(s->ssl, (const unsigned char *)offer, (unsigned)strlen(offer));
	s->out = out;
	judge_served(s, SSL_connect(s->ssl));
	*channel = &s->channel;
	return 0;
}
