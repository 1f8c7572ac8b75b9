/* x509.h - writes, requests and reads the certificates of a swarm. Pure.
 *
 * X.509 v3 (RFC 5280) and PKCS #10 requests (RFC 2986), only with P-256 keys and ecdsa-with-SHA256
 * (RFC 5758), as in Docker's swarm: a node's common name is its id, its unit is "swarm-manager" or
 * "swarm-worker", its organisation is the swarm's id. The subject's serial number is swarmbox's own
 * addition (applets/manager/authority.h). Signatures are deterministic (RFC 6979), so
 * only keys and serial numbers need randomness, which the caller provides.
 */
#ifndef SB_CRYPT_X509_H
#define SB_CRYPT_X509_H
#include <stdint.h>
#include "base/buf.h"
#include "base/err.h"
#include "base/slice.h"
#include "crypt/tls.h"

enum {
	X509_KEY_LEN = TLS_KEY_LEN,
	X509_POINT_LEN = TLS_POINT_LEN,
	X509_SEED_LEN = 40,	/* random bytes for a key: 64 bits more than the curve's order, so
				 * that the remainder is uniformly distributed (FIPS 186-4,
				 * B.4.1) */
	X509_SIGNATURE_LEN = 64,
	X509_SERIAL_LEN = 16,
	X509_NAME_MAX = TLS_NAME_MAX,
	X509_DER_MAX = TLS_CERT_MAX,	/* limit for a certificate or request; one with three names
					 * has 600 bytes */
	X509_PEM_MAX = 1600,	/* the same in PEM */
};

/* A certificate's subject or issuer; "": the part is absent. */
struct x509_name {
	char common_name[X509_NAME_MAX + 1];
	char unit[X509_NAME_MAX + 1];
	char organisation[X509_NAME_MAX + 1];
	char serial_number[X509_NAME_MAX + 1];	/* of the subject, not of the certificate */
};

struct x509_cert {
	struct x509_name subject, issuer;
	uint8_t point[X509_POINT_LEN];
	int64_t not_before_s, not_after_s;	/* Unix time */
	int is_authority;
};

/* Makes a private key from X509_SEED_LEN random bytes. Wipe both after use. */
void x509_key(const uint8_t seed[X509_SEED_LEN], uint8_t key[X509_KEY_LEN]);
/* Computes the public key, an uncompressed point. ERR_INVALID: not a private key of the curve. */
int x509_point(const uint8_t key[X509_KEY_LEN], uint8_t point[X509_POINT_LEN]);

/* The content and the issuer of a new certificate. */
struct x509_issue {
	struct slice issuer;			/* DER of the authority's certificate; empty: the
						 * certificate signs itself (a root) */
	uint8_t issuer_key[X509_KEY_LEN];
	struct x509_name subject;
	uint8_t point[X509_POINT_LEN];
	uint8_t serial[X509_SERIAL_LEN];	/* random; its top bit is ignored */
	int64_t not_before_s, not_after_s;
	int is_authority;			/* 1: may sign other certificates; 0: for TLS, as
						 * client and server */
	int is_server_only;			/* 1: not valid for a client */
	const char *const *names;		/* a host's names and IPv4 addresses (RFC 5280,
						 * 4.2.1.6), ended by NULL; or NULL */
	/* The RSA key of an authority that another program created, in DER (PKCS #1); `issuer` is
	 * then its certificate, of any kind. Empty: issuer_key is used. */
	struct slice issuer_rsa_key;
};

/* Appends the certificate in DER. Copies the issuer's name and key id from the issuer's own
 * certificate. ERR_INVALID with msg: the issuer's certificate or key is malformed, they do not
 * match, or a time is outside the years 1950 to 2261. */
int x509_issue(const struct x509_issue *what, struct buf *out, struct errmsg *msg);
/* Reads a certificate without checking its signature. ERR_INVALID with msg: not a certificate of
 * this kind, over X509_DER_MAX, or damaged. */
int x509_read(struct slice der, struct x509_cert *cert, struct errmsg *msg);
/* Finds a certificate's subject and public key (SubjectPublicKeyInfo) in its bytes. ERR_INVALID: as
 * x509_read. */
int x509_own_der(struct slice der, struct slice *subject, struct slice *public_key);
/* Returns 1 if authority's key signed cert. Does not check names or times. */
int x509_is_signed_by(struct slice cert, struct slice authority);

/* Appends a request in DER. ERR_INVALID: key is not valid. */
int x509_request(const uint8_t key[X509_KEY_LEN], const struct x509_name *subject,
		 struct buf *out);
/* The same for a host's name, which a public authority wants as an alternative name. */
int x509_request_host(const uint8_t key[X509_KEY_LEN], const char *host, struct buf *out);
/* Signs the bytes for a JSON Web Signature: R, then S (RFC 7518, 3.4). */
void x509_sign(const uint8_t key[X509_KEY_LEN], struct slice bytes,
	       uint8_t signature[X509_SIGNATURE_LEN]);
/* Reads a request. ERR_INVALID with msg: not a request of this kind, over X509_DER_MAX, or not
 * signed by the key that it contains. */
int x509_request_read(struct slice der, struct x509_name *subject,
		      uint8_t point[X509_POINT_LEN], struct errmsg *msg);

/* ---- PEM (RFC 7468) ---- */

/* Appends a block; label: "CERTIFICATE", "CERTIFICATE REQUEST", "EC PRIVATE KEY". */
void pem_write(struct buf *out, const char *label, struct slice der);
/* Finds the next block with that label in *text, appends its DER to out, and sets *text to the
 * rest. Skips other blocks. ERR_NOT_FOUND: no such block is left. ERR_INVALID: the block is
 * damaged. */
int pem_next(struct slice *text, const char *label, struct buf *out);
/* The same for a certificate that is shown to others, also under OpenSSL's other labels. It drops
 * the settings of a TRUSTED CERTIFICATE, which may distrust it: do not read authorities so. */
int pem_next_shown(struct slice *text, struct buf *out);
/* Write and read a private key in Docker's format (RFC 5915). ERR_INVALID: not a P-256 key. */
void pem_write_key(struct buf *out, const uint8_t key[X509_KEY_LEN]);
int pem_read_key(struct slice text, uint8_t key[X509_KEY_LEN]);
#endif
