/* channel.h - a TLS connection with a client of lb, the page or the API, or with a server. Pure.
 *
 * Unlike tls.h, a channel takes and gives whole buffers, and owns no buffer once it is open: it
 * keeps only its keys, and the beginning of a record that is incomplete. The library behind it is
 * BearSSL with TLS 1.2, as site.h and web.h describe. After `make TLS=openssl` both ends use
 * OpenSSL instead, and also have TLS 1.3; web.h still checks a server's certificates.
 */
#ifndef SB_CRYPT_CHANNEL_H
#define SB_CRYPT_CHANNEL_H
#include "base/buf.h"
#include "crypt/site.h"

enum {
	CHANNEL_TEXT_MAX = 16384, /* the most plaintext in one record (RFC 5246, 6.2.1) */
	CHANNEL_RECORD_MAX = 5 + CHANNEL_TEXT_MAX + 256, /* with header and tag (RFC 8446, 5.2) */
	CHANNEL_HELLO_MAX = 32 << 10, /* a client's first flight; browsers send 2 KB */
};

enum channel_phase {
	CHANNEL_HANDSHAKE,
	CHANNEL_SIGNING, /* waits for channel_sign, and then channel_decrypt */
	CHANNEL_OPEN,
	CHANNEL_ENDED, /* the peer has closed in good order; we may still send */
	CHANNEL_FAILED,
};

struct tls_channel;
struct web_config;

/* Begins a connection as server. Copies c, whose `cert` must be NULL. */
struct tls_channel *channel_accept(const struct site_config *c);
/* Begins a connection as client, and appends the first records to `out`. Copies c and its host, and
 * borrows its trust until the handshake ends. ERR_INVALID with msg: see web_init. */
[[nodiscard]] int channel_connect(const struct web_config *c, struct buf *out,
				  struct tls_channel **channel, struct errmsg *msg);
/* Wipes and frees the channel. NULL is allowed. */
void channel_free(struct tls_channel *c);

enum channel_phase channel_phase(const struct tls_channel *c);
/* Returns why the channel has failed, or "". */
const char *channel_fault(const struct tls_channel *c);
/* Returns the channel's failure as an error code of web_error, or 0. */
[[nodiscard]] int channel_error(const struct tls_channel *c);
/* Returns the protocol that both ends agreed on, or 0: none, or the handshake has not ended. */
enum site_protocol channel_protocol(const struct tls_channel *c);
/* Returns true if the handshake has ended, and has chosen TLS 1.3. */
bool channel_is_tls13(const struct tls_channel *c);
/* Returns the common name in the client's certificate, or else its organisation, borrowed. It is ""
 * during the handshake, and without site_config.clients. */
const char *channel_client_name(const struct tls_channel *c);
/* Returns about how many bytes of the heap the channel has now. */
size_t channel_bytes(const struct tls_channel *c);

/*
 * Decrypts all n received bytes, and overwrites them. Writes the plaintext to `text` and returns
 * its length, at most n + CHANNEL_RECORD_MAX. `text` may share a buffer with `records` if it begins
 * at least CHANNEL_RECORD_MAX bytes earlier. Appends to `out` what the handshake has to send.
 */
size_t channel_decrypt(struct tls_channel *c, char *records, size_t n, char *text, struct buf *out);
/* Appends the records for a text. is_last: also a close_notify, after which it appends nothing.
 * ERR_UNAVAILABLE: the phase is not CHANNEL_OPEN or CHANNEL_ENDED. ERR_LIMIT: `out` is full. */
[[nodiscard]] int channel_encrypt(struct tls_channel *c, struct slice text, int is_last,
				  struct buf *out);
/* Computes the RSA signature that the handshake waits for, which takes up to 40 ms. Any thread may
 * call it, while no other function gets this channel. Then call channel_decrypt, also without
 * bytes. */
void channel_sign(struct tls_channel *c);
#endif
