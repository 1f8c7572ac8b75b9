/* site.h - the certificates and settings of a TLS server for other people's clients. Pure.
 *
 * tls.h serves the swarm's own nodes. Use this module for certificates of any authority: TLS 1.2,
 * ECDHE with ECDSA or RSA keys, AES-GCM or ChaCha20-Poly1305, whichever is faster on this host, a
 * certificate for each server name (RFC 6066, 3), resumed sessions, and optionally client
 * certificates. channel.h makes the connections.
 */
#ifndef SB_CRYPT_SITE_H
#define SB_CRYPT_SITE_H
#include "crypt/tls.h"

enum {
	SITE_SESSIONS = 8192,	/* sessions that clients can resume: 100 bytes each, when used */
};

/* What a connection carries (ALPN, RFC 7301). The bits of a set; HTTP/2 is preferred. */
enum site_protocol { SITE_HTTP1 = 1, SITE_HTTP2 = 2 };

/* What a client asks for, and which keys it can check. */
struct site_hello {
	struct slice name;	/* maybe empty */
	int takes_rsa;
	uint32_t curves;	/* for ECDSA: a bit for each number of RFC 8422, 5.1.1 */
};

struct site_cert;	/* a chain of certificates with its key */
struct site_sessions;
struct web_trust;

/* Reads a chain, the server's certificate first, and its key from PEM texts, which may be the same
 * text. ERR_INVALID with msg: a part is missing or damaged, or the key is another certificate's. */
int site_cert_new(struct slice chain, struct slice key, struct site_cert **cert,
		  struct errmsg *msg);
/* Wipes and frees the certificate as soon as no connection uses it. NULL is allowed. */
void site_cert_free(struct site_cert *cert);
/* Returns 2 if the certificate lists the name, 1 if a wildcard covers the name, else 0. For an IP
 * address clients send no name: so the empty name gives 1 if the certificate lists an address. */
int site_cert_covers(const struct site_cert *cert, struct slice name);
/* The same for the first certificate in a PEM text; 0 without one. */
int site_chain_covers(struct slice pem, struct slice name);
/* Returns how well the certificate suits a client at that Unix time; more is better. In this order:
 * it covers the name; the client can check its key; it is valid; it lists the name itself; it is
 * ECDSA; it ends later. */
int64_t site_cert_rank(const struct site_cert *cert, const struct site_hello *hello, int64_t now_s);
/* Returns the Unix time at which `percent` of the certificate's lifetime are over. */
int64_t site_cert_age_s(const struct site_cert *cert, int percent);

/* Finds the id of the issuer's key, and the serial number as DER has it; both are borrowed.
 * ERR_NOT_FOUND: the certificate does not name its issuer's key. */
int site_cert_id(const struct site_cert *cert, struct slice *key_id, struct slice *serial);

/* The sessions live as long as the process. */
struct site_sessions *site_sessions_new(void);
/* Forgets all sessions, and wipes their keys. */
void site_sessions_clear(struct site_sessions *sessions);

struct site_config {
	struct site_cert *cert;		/* the chosen certificate; NULL: call `choose` */
	/* Returns the certificate for a client. NULL refuses the client. */
	struct site_cert *(*choose)(void *context, const struct site_hello *hello);
	/* Returns true if a client that asks for this name must use TLS 1.3. May be NULL. */
	bool (*needs_tls13)(void *context, struct slice name);
	void *context;
	int has_http2;			/* offer it, beside HTTP/1.1 */
	struct site_sessions *sessions;	/* borrowed; NULL: no resumption */
	/* Borrowed. A client must show a certificate of these authorities that is valid at now_s
	 * (Unix time) and may be used by clients. NULL: all clients are welcome. A resumed
	 * session has no certificate, so `sessions` must be NULL with this. */
	const struct web_trust *clients;
	int64_t now_s;
	uint8_t seed[TLS_SEED_LEN];	/* fresh from io/entropy.h */
};
#endif
