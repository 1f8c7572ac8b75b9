/* tls.h - one end of a TLS connection as a state machine: bytes in, bytes out. Pure.
 *
 * Only TLS 1.2 with ECDHE_ECDSA on P-256, and AES-128-GCM (if the processor supports it) or
 * ChaCha20-Poly1305. Both ends show a certificate and check the other's against the trust anchors
 * and the time; a server may also accept clients without a certificate. No renegotiation and no
 * host names: the subject of a certificate identifies the other end.
 *
 * The caller provides the time and all randomness, so the output depends only on the seed and the
 * input. In each round: tls_feed received bytes, tls_read and tls_taken the text, tls_write the
 * answer, tls_flush, and send tls_out.
 *
 * One connection needs struct tls (8 KB) and the caller's buffer (8.5 to 33 KB); while it is
 * idle, only struct tls_parked.
 */
#ifndef SB_CRYPT_TLS_H
#define SB_CRYPT_TLS_H
#include <stddef.h>
#include <stdint.h>
#include "base/err.h"
#include "base/slice.h"

enum {
	TLS_KEY_LEN = 32,	/* a P-256 private key, big endian (SEC 1, 2.3.7) */
	TLS_POINT_LEN = 65,	/* its public point, uncompressed (SEC 1, 2.3.3) */
	TLS_SEED_LEN = 32,
	TLS_CHAIN_MAX = 4,	/* certificates that one end shows: its own and intermediate ones */
	TLS_ANCHORS_MAX = 4,	/* two while the authority is being replaced */
	TLS_DN_MAX = 256,	/* size of an anchor's subject in DER */
	TLS_NAME_MAX = 64,	/* length of a name: ub-common-name and the like of RFC 5280 */
	TLS_PIN_LEN = 32,
	TLS_CERT_MAX = 1024,	/* size of one certificate. A peer that sends more certificates, or
				 * longer ones, is refused before any signature is checked */
	TLS_OVERHEAD = 325 + 85,	/* BearSSL's headers, padding and tags, for both
					 * directions */
	/* Sizes of the caller's buffer. FULL: records of 16 KB in both directions. SMALL: records
	 * of 4 KB; a client asks for them (RFC 6066, 4), and a server with SMALL can serve only
	 * such clients. */
	TLS_BUFFER_FULL = 2 * 16384 + TLS_OVERHEAD,
	TLS_BUFFER_SMALL = 2 * 4096 + TLS_OVERHEAD,
	TLS_PARKED_WORDS = 92,
	TLS_WORDS = 1024,	/* tls.c checks it at compile time */
};

/* Our own certificate and key. Every struct tls made with it borrows it. */
struct tls_identity {
	struct slice chain[TLS_CHAIN_MAX];	/* DER, our own certificate first */
	uint32_t chain_count;
	uint8_t key[TLS_KEY_LEN];
};

/* An authority whose certificates we trust. */
struct tls_anchor {
	uint8_t dn[TLS_DN_MAX];		/* private, as all fields */
	uint32_t dn_len;
	uint8_t point[TLS_POINT_LEN];
};

/* For a client that knows only the digest of the authority's certificate (crypt/token.h). It trusts
 * the certificate in the server's chain that has this digest, which tls_pin_authority returns once
 * the connection is open. */
struct tls_pin {
	uint8_t digest[TLS_PIN_LEN];	/* set by the caller */
	uint8_t der[TLS_CHAIN_MAX][TLS_CERT_MAX];	/* private, as all below */
	size_t len[TLS_CHAIN_MAX];
	uint32_t count;
	int failed;
	struct tls_anchor anchor;
	struct slice authority;
};

struct tls_config {
	/* Borrowed until the end of the connection. NULL: a client that shows no certificate. */
	const struct tls_identity *identity;
	const struct tls_anchor *anchors;	/* borrowed likewise */
	uint32_t anchor_count;
	struct tls_pin *pin;	/* for a client that knows no anchor yet; borrowed likewise. NULL:
				 * use the anchors */
	int strangers;		/* a server: accept clients without a certificate. A certificate
				 * that is shown must still be valid */
	int64_t now_s;		/* Unix time; the other end's certificate must not end before */
	uint8_t seed[TLS_SEED_LEN];	/* fresh from io/entropy.h for each connection */
};

/* Private. Must not move; wiped by tls_done. */
struct tls {
	uint64_t words[TLS_WORDS];
};

/* Private. The keys and sequence numbers of an idle connection: wipe it after use. */
struct tls_parked {
	uint64_t words[TLS_PARKED_WORDS];
};

/* Private. An idle connection on its way to another process: wipe it after use. */
struct tls_moved {
	struct tls_parked parked;
	int is_gcm;
};

/* Reads an authority's own certificate. ERR_INVALID with msg: not a certificate, not an authority,
 * not a P-256 key, or a subject over TLS_DN_MAX. */
int tls_anchor_init(struct tls_anchor *a, struct slice der, struct errmsg *msg);

/* Begins a connection as client. buffer belongs to the caller, its size is one of TLS_BUFFER_*. c
 * is not needed after the call. tls_out has the first bytes at once. */
void tls_init_client(struct tls *t, const struct tls_config *c, void *buffer, size_t size);
/* Begins a connection as server. */
void tls_init_server(struct tls *t, const struct tls_config *c, void *buffer, size_t size);
/* Wipes the struct and the buffer. */
void tls_done(struct tls *t);
/* Returns 1 if the connection is open, and its buffer has no bytes in either direction. */
int tls_is_idle(const struct tls *t);
/* Moves an idle connection into *parked, and calls tls_done. */
void tls_park(struct tls *t, struct tls_parked *parked);
/* Continues the connection in any zeroed struct and any buffer of the same size, and wipes *parked.
 * From then on the peer's names are "", tls_close sends no close_notify, and any alert closes. */
void tls_resume(struct tls *t, struct tls_parked *parked, void *buffer);
/* Like tls_park and tls_resume, but the connection may continue in another process that runs the
 * same binary on this host, at other addresses. */
void tls_move_out(struct tls *t, struct tls_moved *moved);
void tls_move_in(struct tls *t, struct tls_moved *moved, void *buffer);

/*
 * Returns 0 as long as the connection works. ERR_DENIED: the other end shows no certificate, we do
 * not trust its certificate, or it does not trust ours. ERR_CORRUPT: not TLS, or damaged.
 * ERR_UNSUPPORTED: no common version or cipher. ERR_LIMIT: a record exceeds the buffer.
 * ERR_UNAVAILABLE: closed in good order. msg: the reason.
 */
int tls_error(const struct tls *t, struct errmsg *msg);
/* Returns 1 from the end of the handshake until the connection fails or is closed. */
int tls_is_open(const struct tls *t);
/* These return parts of the subject of the peer's certificate: common name, unit (OU), organisation
 * (O), serial number (serialNumber). "" before tls_is_open, without a certificate, or if the part
 * exceeds TLS_NAME_MAX. */
const char *tls_peer_name(const struct tls *t);
const char *tls_peer_unit(const struct tls *t);
const char *tls_peer_organisation(const struct tls *t);
const char *tls_peer_serial_number(const struct tls *t);
/* Returns the authority's certificate in DER once the connection is open; before that, the empty
 * slice. */
struct slice tls_pin_authority(const struct tls_pin *pin);

/* Takes received bytes and returns how many. Takes none while there is text to read, while the
 * handshake has bytes to send, or after an error. */
size_t tls_feed(struct tls *t, struct slice bytes);
/* Returns the bytes to send, valid until the next call that takes a struct tls without const. */
struct slice tls_out(const struct tls *t);
/* Takes note that the first n bytes of tls_out are sent. */
void tls_sent(struct tls *t, size_t n);

/* Returns the text that can be read, valid until tls_taken or tls_done; tls_write does not change
 * it. */
struct slice tls_read(const struct tls *t);
/* Removes the first n bytes of tls_read. */
void tls_taken(struct tls *t, size_t n);
/* Takes text to send and returns how many bytes: 0 while a record waits to be sent. tls_flush, or a
 * full buffer, turns the text into a record. */
size_t tls_write(struct tls *t, struct slice text);
void tls_flush(struct tls *t);
/* Closes: sends the written text, then a close_notify (tls_out). Write nothing afterwards. */
void tls_close(struct tls *t);
#endif
