/* acme.h - gets a certificate from an authority: RFC 8555, with the challenge http-01. Pure.
 *
 * The client needs no web server of its own: lb answers every challenge with the thumbprint of the
 * account's key. Using it accepts the authority's terms of service.
 */
#ifndef SB_APPLETS_LB_ACME_H
#define SB_APPLETS_LB_ACME_H
#include "base/arena.h"
#include "crypt/x509.h"
#include "http/remote.h"

enum { ACME_POLLS = 40 };	/* with growing pauses: three minutes */

struct remote_client;

struct acme {
	/* As remote_client_exchange, which gets `client`. */
	int (*exchange)(struct remote_client *c, const struct remote_request *r, struct arena *a,
			struct remote_answer *answer, struct errmsg *msg);
	struct remote_client *client;
	void (*wait)(uint64_t ms);
	void (*random)(void *out, size_t n);
	struct arena *arena;
	uint8_t key[X509_KEY_LEN];	/* of the account */
	const char *url;		/* of the directory; NULL: Let's Encrypt */
	const char *email;		/* or NULL */
	const char *account, *nonce;	/* private, as are the following; zero at first */
	struct remote_answer answer;
	const struct json *json;
	struct errmsg why;
};

/* Makes a random key. */
void acme_new_key(const struct acme *a, uint8_t key[X509_KEY_LEN]);
/* Returns the thumbprint of the account's key (RFC 7638), in the arena. */
const char *acme_thumbprint(struct acme *a);
/* Orders a certificate for a host that route.h has checked, and appends the chain and a new key in
 * PEM; wipe them after use. ERR_UNAVAILABLE: msg has the authority's reason, or the network's. */
int acme_order(struct acme *a, const char *host, struct buf *pem, struct errmsg *msg);
#endif
