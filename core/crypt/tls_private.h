/* tls_private.h - the content of struct tls, for tls.c, web.c and site.c. Pure. */
#ifndef SB_CRYPT_TLS_PRIVATE_H
#define SB_CRYPT_TLS_PRIVATE_H
#include <bearssl.h>
#include "base/buf.h"
#include "crypt/site.h"
#include "crypt/web.h"

enum { COMMON_NAME, UNIT, ORGANISATION, SERIAL_NUMBER, NAMES };

enum {
	/* Days from the first of January in the year 0 until 1970: BearSSL counts from there. */
	DAYS_TO_1970 = 719528,
	DAY_S = 86400,
};

struct state {
	union {
		br_ssl_engine_context engine;	/* first member of the other two */
		br_ssl_client_context client;
		br_ssl_server_context server;
	} u;
	int64_t now_s;
	struct buf cert;		/* the peer's certificate, while it arrives */
	br_x509_minimal_context x509;
	br_ec_private_key key;
	br_ec_impl curves;		/* see curves_set */
	br_x509_certificate chain[TLS_CHAIN_MAX];
	br_x509_trust_anchor anchors[TLS_ANCHORS_MAX];
	br_name_element names[NAMES];
	char texts[NAMES][TLS_NAME_MAX + 1];
	const br_x509_class *class;	/* one of the classes below, which the engine calls */
	struct tls_pin *pin;
	unsigned refused;		/* error in the peer's certificates, or in what followed the
					 * handshake */
	uint32_t shown;			/* number of certificates received so far */
	int chain_too_long;
	void *buffer;
	size_t size;
	int opened;
};

_Static_assert(sizeof(struct state) <= sizeof(struct tls), "TLS_WORDS is too small");

static inline struct state *state_of(struct tls *t)
{
	return (struct state *)(void *)t;
}

static inline const struct state *state_in(const struct tls *t)
{
	return (const struct state *)(const void *)t;
}

/* A chain and its key, of any kind. Must not move. */
struct web_identity {
	br_skey_decoder_context key;
	br_x509_certificate chain[WEB_CHAIN_MAX];
	size_t count;
	struct buf der;		/* the chain's bytes */
	struct buf key_der;
};

/* Reads PEM texts into a zeroed struct; then call web_identity_done. ERR_INVALID with msg. */
int web_read_identity(struct web_identity *own, struct slice chain, struct slice key,
		      struct errmsg *msg);
void web_identity_done(struct web_identity *own);
/* Returns the certificate's alternative names (RFC 5280, 4.2.1.6), or the empty slice. */
struct slice web_find_names(struct slice der);
/* As web_check, for the DER that a server has sent in a handshake; its key must be for signing. */
int web_check_sent(struct slice sent, const struct web_config *c, struct errmsg *msg);
/* Returns web_error's result for a server's alert. has_certificate: we have one to show. */
int web_explain_alert(int alert, int has_certificate, struct errmsg *msg);
/* Sets the version, the curves and the ciphers for connections with other people's programs.
 * protocols: a set of enum site_protocol. */
void web_set_engine(struct state *s, unsigned protocols);
void curves_set(struct state *s);
/* Makes a server demand a client's certificate, see struct site_config. Returns memory that the
 * caller frees after the connection. */
void *web_check_client(struct state *s, const struct web_trust *trust, int64_t now_s);
/* As site_client_name, for that memory. */
const char *web_client_name(const void *check);
/* Makes the same check of the DER that a client has sent to another library. Returns such memory,
 * or NULL if the client is refused. */
void *web_check_client_sent(struct slice sent, const struct web_trust *trust, int64_t now_s);

/* What another library keeps with a certificate until that is freed, or with the sessions until
 * they are cleared. Zero at first. */
struct site_attachment {
	void *data;
	void (*end)(void *data);
};

struct site_attachment *site_cert_attachment(struct site_cert *cert);
struct site_attachment *site_sessions_attachment(struct site_sessions *sessions);
const struct web_identity *site_cert_identity(const struct site_cert *cert);

enum { SITE_HANDSHAKE_BYTES = 18 << 10 };

/* An RSA signature that is computed between two runs of a handshake: see channel_bearssl.c. */
struct site_signature {
	struct site_cert *cert;		/* NULL: none is needed yet. The owner frees it */
	unsigned algorithm;
	uint8_t hash[br_sha384_SIZE], bytes[4096 / 8];
	size_t hash_len, len;
	int is_made;
};

/* Begins a server's handshake, for the functions of tls.h except tls_init_* and tls_done. Copies c.
 * With an RSA key the handshake fails and fills *signature, unless site_sign has made that. */
struct tls *site_new_handshake(const struct site_config *c, struct site_signature *signature);
void site_sign(struct site_signature *signature);
/* As channel_client_name. */
const char *site_client_name(const struct tls *t);
/* Wipes and frees the handshake. NULL is allowed. */
void site_free(struct tls *t);
#endif
