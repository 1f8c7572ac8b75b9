/* acme.h - gets a certificate from an authority: RFC 8555, with the challenge http-01. Pure.
 *
 * The client needs no web server of its own: lb answers every challenge with the thumbprint of the
 * account's key. Using it accepts the authority's terms of service.
 */
#ifndef SB_APPLETS_LB_ACME_ACME_H
#define SB_APPLETS_LB_ACME_ACME_H
#include "base/arena.h"
#include "crypt/x509.h"
#include "http/remote.h"

enum {
	ACME_POLL_MS = 180000,	/* for a validation or a signature; then a later attempt resumes */
	ACME_URL_MAX = 512,	/* an order with a longer address is not resumed */
};

struct remote_client;
struct site_cert;

/* How far an order has come. Zero: no order has begun. Wipe it after use. */
struct acme_progress {
	char url[ACME_URL_MAX];
	int has_key;			/* the authority may have our request for this key */
	uint8_t key[X509_KEY_LEN];
};

/* When the authority wants a certificate renewed (RFC 9773, 4.2), in Unix seconds. */
struct acme_window {
	int64_t begin_s, end_s;
};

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
	const char *profile;		/* the kind of certificate, such as "shortlived"; or NULL */
	struct slice binding;		/* "ID:KEY" of an external account (7.3.4); or empty */
	const struct site_cert *old;	/* the certificate that an order replaces, or NULL */
	int64_t now_s;			/* Unix time */
	/* Stores the progress before the authority signs. May be NULL. */
	void (*save)(void *context);
	void *context;
	uint32_t told_s;		/* read: the Retry-After of the last answer, or 0 */
	const char *account;		/* read: its address; NULL at first */
	const char *nonce;		/* private, as are the following; zero at first */
	const struct json *directory;
	struct remote_answer answer;
	const struct json *json;
	struct errmsg why;
};

/* Makes a random key. */
void acme_new_key(const struct acme *a, uint8_t key[X509_KEY_LEN]);
/* Returns the thumbprint of the account's key (RFC 7638), in the arena. */
const char *acme_thumbprint(struct acme *a);
/* Finds or creates the account for another client, and sets a->url and a->account. ERR_UNAVAILABLE
 * with msg. */
int acme_register(struct acme *a, struct errmsg *msg);
/*
 * Orders a certificate for a host that route.h has checked, or continues the order in *progress.
 * Appends the chain and a new key in PEM; wipe them after use. ERR_UNAVAILABLE: msg has the
 * authority's reason, or the network's. Afterwards *progress has the order unless that is lost, so
 * another call gets the same certificate.
 */
int acme_order(struct acme *a, const char *host, struct acme_progress *progress, struct buf *pem,
	       struct errmsg *msg);
/* Asks when to renew a->old; needs no account. ERR_NOT_FOUND: the authority does not say.
 * ERR_UNAVAILABLE: it does not answer. */
int acme_ask_window(struct acme *a, struct acme_window *window);
#endif
