/* certificates.h - the store's certificate authority, and the certificates of clients and engines.
 * Pure.
 *
 * STORE/certs/ca.pem signs all of them: the client's cert.pem in the same folder, and each
 * machine's server.pem. Its key may be docker-machine's (RSA) or ours (P-256); new keys are P-256.
 */
#ifndef SB_MACHINE_CERTIFICATES_H
#define SB_MACHINE_CERTIFICATES_H
#include "applets/machine/machine.h"

enum {
	CERTIFICATES_AUTHORITY_DAYS = 3650,
	CERTIFICATES_DAYS = 1080,	/* for clients and servers: as in docker-machine */
	CERTIFICATES_RENEW_DAYS = 30,	/* days before expiry */
	CERTIFICATES_TEXT_MAX = 64 << 10,
};

/* Texts in PEM, in the machine's arena. */
struct certificates {
	const char *authority;
	const char *cert, *key;			/* the client's */
	const char *server, *server_key;	/* the engine's; "" before it has one */
};

/* Creates the authority and the client's certificate if they are missing, and renews the client's
 * in time. Call it before parallel jobs, which would each create their own. ERR_DENIED: the
 * authority has expired; msg says what to do. */
int certificates_open(struct world *w, struct arena *a, const char *store, struct errmsg *msg);
/* Reads the client's certificate in the machine's folder, where DOCKER_CERT_PATH points. Writes
 * nothing. An adopted engine may have none: then all texts are "". ERR_NOT_FOUND: the machine has
 * not been provisioned. */
int certificates_read(struct machine *m, struct certificates *out, struct errmsg *msg);
/* The same, but first renews the certificate in time, if the store's authority signed it. */
int certificates_client(struct machine *m, struct certificates *out, struct errmsg *msg);
/* Returns 1 unless the machine trusts another authority than the store's. */
int certificates_are_ours(struct machine *m);
/*
 * Copies the client's certificate into the machine's folder. Makes the engine's if it is missing,
 * expires within CERTIFICATES_RENEW_DAYS, comes from another authority, or is not valid for the
 * machine's address; with fresh = 1, always.
 */
int certificates_server(struct machine *m, int fresh, struct certificates *out,
			struct errmsg *msg);
/* Replaces the client's certificate, and an authority that ends within CERTIFICATES_RENEW_DAYS:
 * then all engines need new certificates. */
int certificates_renew(struct world *w, struct arena *a, const char *store, struct errmsg *msg);
/* Returns the Unix time at which the machine's server certificate expires; 0: it has none. */
int64_t certificates_end_s(struct machine *m);
/* Returns 1 if that time is within CERTIFICATES_RENEW_DAYS. */
int certificates_are_due(struct machine *m);

/* Requests the engine's version with these certificates, or without TLS if there are none: *version
 * is then "27.3.1". 0; ERR_UNSUPPORTED, the URL is neither tcp:// nor ssh://; or an error whose msg
 * tells whether the authority, the time or the name is wrong. */
int certificates_ask(struct machine *m, const struct certificates *c, const char **version,
		     struct errmsg *msg);
#endif
