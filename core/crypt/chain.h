/* chain.h - finds a valid path through the certificates that a server sends. Pure.
 * Only for core/crypt. */
#ifndef SB_CRYPT_CHAIN_H
#define SB_CRYPT_CHAIN_H
#include <bearssl.h>
#include "crypt/web.h"

enum {
	CHAIN_SENT_MAX = 16, /* certificates that are looked at; public servers send up to 5 */
	/* the size of all certificates; one with 1,000 names has 25 KB */
	CHAIN_BYTES_MAX = 64 << 10,
	CHAIN_DEPTH_MAX = 8, /* certificates in one path */
	CHAIN_TRIES_MAX = 16, /* paths that are checked: each costs its signatures */
	/* Errors beside BearSSL's, which leaves these numbers free. */
	CHAIN_ERR_OUTSIDE = 63, /* an authority's name constraints exclude the server */
	CHAIN_ERR_SELF_SIGNED = 61,
};

/* The last numbers of extensions 2.5.29.N (RFC 5280, 4.2.1). */
enum chain_extension {
	CHAIN_NAMES = 17,
	CHAIN_CONSTRAINTS = 30,
	CHAIN_ISSUER_KEY = 35,
	CHAIN_USAGES = 37,
};

/* The server for which a certificate must be valid. */
struct chain_host {
	const char *name; /* the host name, or NULL for a server that is addressed by IP */
	uint8_t address[16];
	size_t address_len; /* 4 or 16; 0 with a name */
};

/*
 * Checks certificates in DER, one after the other in `sent`: the server's own first, the others in
 * any order, also repeated or unrelated ones. x: initialised with trust's authorities; has the
 * server's key afterwards. Returns 0, or the first path's BR_ERR_X509_* or CHAIN_ERR_*.
 */
unsigned chain_check(br_x509_minimal_context *x, const struct web_trust *trust,
		     const struct chain_host *host, struct slice sent);
/* Returns the list in a certificate's extension, or the empty slice. */
struct slice chain_find_list(struct slice der, enum chain_extension number);
#endif
