/* channel_private.h - what the libraries behind channel.h have in common. Pure. */
#ifndef SB_CRYPT_CHANNEL_PRIVATE_H
#define SB_CRYPT_CHANNEL_PRIVATE_H
#include "crypt/channel.h"

enum { CHANNEL_HOST_MAX = 255 }; /* RFC 1035, 2.3.4 */

/* The first member of each library's struct. */
struct tls_channel {
	const struct channel_kind *kind;
	enum channel_phase phase;
	enum site_protocol protocol;
	int is_closed; /* our close_notify is written */
	bool is_tls13;
	char *client_name; /* on the heap, or NULL */
	int err; /* the error code of `fault`; 0 means ERR_CORRUPT */
	struct errmsg *fault; /* on the heap, or NULL */
};

/* A library's implementation of channel.h. The functions of channel.h check the phase and free the
 * struct. */
struct channel_kind {
	size_t (*decrypt)(struct tls_channel *c, char *records, size_t n, char *text,
			  struct buf *out);
	int (*encrypt)(struct tls_channel *c, struct slice text, int is_last, struct buf *out);
	void (*sign)(struct tls_channel *c);
	size_t (*bytes)(const struct tls_channel *c);
	void (*done)(struct tls_channel *c);
};

/* Enters CHANNEL_FAILED. The first reason stays. */
void channel_fail(struct tls_channel *c, const char *why);
/* Copies the name for channel_client_name. */
void channel_name_client(struct tls_channel *c, const char *name);
#endif
