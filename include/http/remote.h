/* remote.h - a request to a URL and its answer, as data. Pure.
 *
 * Pure code fills in a request, and its edge passes it to io/remote_client.h.
 */
#ifndef SB_HTTP_REMOTE_H
#define SB_HTTP_REMOTE_H
#include <stdint.h>
#include "base/slice.h"

enum {
	REMOTE_TIMEOUT_MS = 30000,	/* even slow providers answer within 10 s */
	REMOTE_BODY_MAX = 4 << 20,	/* of an answer; providers split longer lists */
};

/* The authority that must have signed a server's certificate. All texts are PEM; NULL trust: the
 * system's authorities. */
struct remote_trust {
	const char *authority;
	const char *cert, *key;		/* the client's own; NULL: none */
};

struct remote_request {
	const char *method;	/* "GET" */
	const char *url;	/* "https://api.example.com/v2/x?y=z", percent-encoded (http/url.h)
				 * */
	const char *headers;	/* each "Name: value\r\n", or NULL */
	const char *content_type;	/* of the body; NULL: application/json */
	struct slice body;
	uint64_t timeout_ms;	/* 0: REMOTE_TIMEOUT_MS */
	const struct remote_trust *trust;
	int is_direct;		/* 1: without a proxy, whatever the environment says */
};

struct remote_answer {
	int status;
	struct slice body;		/* in the arena passed to the call */
	uint32_t retry_after_s;		/* from the header Retry-After, or 0 */
	struct slice headers;		/* a line "NAME:VALUE" for each, in the arena */
};
#endif
