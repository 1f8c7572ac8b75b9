/* web.h - a TLS client for other people's servers: any authority, RSA too, and host names. Pure.
 *
 * tls.h connects the swarm's own nodes and knows one kind of certificate. Use this for servers that
 * others set up: a provider's API, an engine's port. TLS 1.2, ECDHE with ECDSA or RSA certificates,
 * AES-GCM or ChaCha20-Poly1305. The server's certificates may come in any order after its own.
 * After web_init, call the functions of tls.h with &w->tls, except tls_init_* and tls_error.
 */
#ifndef SB_CRYPT_WEB_H
#define SB_CRYPT_WEB_H
#include <stdint.h>
#include "base/arena.h"
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "crypt/tls.h"

enum {
	WEB_CHAIN_MAX = 16,	/* certificates that we show; public chains have up to 5 */
	WEB_CERT_MAX = 4096,	/* size of a key, or of a client's certificate, in DER */
	WEB_DER_MAX = 64 << 10,	/* size of a chain; a certificate with 1,000 names has 25 KB */
	WEB_WORDS = 1400,	/* web.c checks it at compile time */
};

/* The authorities that we trust. */
struct web_trust {
	struct buf *copy;	/* if set, gets the texts of web_trust_add_system */
	struct arena *arena;	/* private, as all further fields */
	void *anchors;
	uint32_t count, capacity;
	struct slice *servers;	/* certificates that are trusted by themselves, in DER */
	uint32_t server_count;
	int is_system;
};

void web_trust_init(struct web_trust *t, struct arena *a);
/* Adds the authorities in a PEM text. Skips other certificates and damaged ones. Returns the number
 * of authorities in t. */
uint32_t web_trust_add(struct web_trust *t, struct slice pem);
/* Adds a text of this host's trust store. A certificate there that is no authority's is trusted for
 * the server that shows exactly that one. Errors then say how to add to the store. */
void web_trust_add_system(struct web_trust *t, struct slice pem);
int web_trust_is_empty(const struct web_trust *t);

struct web_config {
	const struct web_trust *trust;	/* borrowed until web_done. NULL: any certificate will do,
					 * which protects only from passive eavesdroppers */
	const char *host;		/* name or IP address that the certificate must be valid
					 * for; borrowed likewise */
	struct slice cert, key;		/* PEM: our own certificate and key; empty: we show no
					 * certificate */
	unsigned protocols;		/* to offer: a set of enum site_protocol; 0: no ALPN */
	int64_t now_s;			/* Unix time at which certificates must be valid */
	uint8_t seed[TLS_SEED_LEN];	/* fresh from io/entropy.h */
};

/* Must not move; wiped by web_done. */
struct web {
	struct tls tls;
	uint64_t words[WEB_WORDS];	/* private */
};

/* Begins a connection. buffer: TLS_BUFFER_FULL bytes. ERR_INVALID with msg: cert or key is
 * malformed. Call web_done only after success. */
int web_init(struct web *w, const struct web_config *c, void *buffer, struct errmsg *msg);
void web_done(struct web *w);

/* Returns the Unix time at which the first certificate in a PEM text expires; 0: no certificate
 * found. */
int64_t web_end_s(struct slice pem);
/* Checks a server's certificates as a connection would. c: trust, host and now_s count. 0,
 * ERR_DENIED or ERR_INVALID, with msg. */
int web_check(struct slice pem, const struct web_config *c, struct errmsg *msg);

/* Returns the state of the connection like tls_error. msg says in words what is wrong
 * with the certificate, or what the server refuses. */
int web_error(const struct web *w, struct errmsg *msg);
#endif
