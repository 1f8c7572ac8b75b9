/* proxy.h - the server that a URL names, and the proxy through which to reach it. Pure.
 *
 * The variables mean what they mean to docker: HTTPS_PROXY for https://, HTTP_PROXY for http://,
 * and NO_PROXY for the exceptions, each also in lower case.
 */
#ifndef SB_HTTP_PROXY_H
#define SB_HTTP_PROXY_H
#include <stdint.h>
#include "base/arena.h"
#include "base/err.h"
#include "base/slice.h"

struct proxy_url {
	int is_secure; /* https:// */
	const char *name; /* the host name or address; IPv6 without brackets */
	uint16_t port;
	const char *host; /* for the header Host: with the port, unless that is the usual one */
	const char *host_and_port;
	struct slice target; /* "/path?query"; borrowed from the URL */
};

struct proxy {
	const char *name; /* the proxy's host, or NULL to connect directly */
	uint16_t port;
	const char *headers; /* "Proxy-Authorization: ...\r\n", or "" */
	const char
		*shown; /* for messages, without a password: "the proxy p:3128 of $HTTPS_PROXY" */
};

/* Splits a URL, into a. With msg: ERR_UNSUPPORTED (neither https:// nor http://), or ERR_INVALID,
 * also for characters that could end a line or a header. */
[[nodiscard]] int proxy_split_url(struct arena *a, const char *url, struct proxy_url *out,
				  struct errmsg *msg);

/*
 * Returns true if a list like NO_PROXY's has the server. Commas or blanks separate its entries:
 * "*", a domain with all names below it (also as ".domain" or "*.domain"), an address, or a subnet.
 * A domain or an address may have a port. Names are not resolved.
 */
bool proxy_is_excepted(struct slice list, const struct proxy_url *to);

/*
 * Chooses the way to a server. variable: returns an environment variable, or NULL. "localhost",
 * loopback and link-local addresses are always reached directly. With msg: ERR_UNSUPPORTED (a proxy
 * that is not http://) or ERR_INVALID.
 */
[[nodiscard]] int proxy_choose(struct arena *a, const struct proxy_url *to,
			       const char *(*variable)(const char *name), struct proxy *out,
			       struct errmsg *msg);
/* Sets msg for a proxy's refusal. status: its HTTP status, or the error of waiting for that.
 * Returns ERR_DENIED if trying again is useless, else ERR_UNAVAILABLE. */
[[nodiscard]] int proxy_explain(const struct proxy *p, int status, struct errmsg *msg);
#endif
