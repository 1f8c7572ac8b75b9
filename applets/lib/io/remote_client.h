/* remote_client.h - blocking HTTP and HTTPS requests to other people's servers, by URL. I/O.
 *
 * For cloud providers, certificate authorities and web hooks. Each request has its own connection.
 *
 * The client uses TLS 1.2 with ECDHE and AES-GCM or ChaCha20; with OpenSSL it also supports TLS
 * 1.3. It accepts RSA up to 4096 bits and ECDSA, with intermediate certificates in any order, and
 * enforces their name constraints. It follows no redirect, and does not check revocation.
 */
#ifndef SB_IO_REMOTE_CLIENT_H
#define SB_IO_REMOTE_CLIENT_H
#include "crypt/web.h"
#include "http/remote.h"

struct remote_client {
	struct web_trust trust; /* private: the system's authorities, loaded when needed */
};

/* Prepares a client. a: keeps the system's authorities, and must live as long as the client. */
void remote_client_init(struct remote_client *c, struct arena *a);
/*
 * Sends the request, with a User-Agent, and waits for the answer, which is in a. Follows no
 * redirection. Uses the environment's proxy (http/proxy.h), and the system's authorities
 * (io/trust_store.h).
 *
 * 0 with any status. With msg: errors of proxy_split_url, proxy_choose, trust_store_load and
 * api_client_exchange.
 */
[[nodiscard]] int remote_client_exchange(struct remote_client *c, const struct remote_request *r,
					 struct arena *a, struct remote_answer *answer,
					 struct errmsg *msg);
#endif
