/* call.h - sends JSON requests to a provider's API, and retries them where that can help. Pure.
 *
 * - No connection, an interrupted one, or 5xx: retries, but a POST only if it cannot have arrived.
 * - 429: retries after Retry-After, at most CALL_WAIT_MAX_S.
 * - Waits 1, 2, 4, 8 s between attempts. After CALL_TRIES, or Ctrl-C, returns the last error.
 */
#ifndef SB_MACHINE_CALL_H
#define SB_MACHINE_CALL_H
#include "applets/machine/machine.h"
#include "applets/cli/tree.h"

enum {
	CALL_TRIES = 6,
	CALL_WAIT_MAX_S = 120,	/* not longer, even if an hourly rate limit demands it */
};

/* The content type of struct call's `form`. */
#define CALL_FORM "application/x-www-form-urlencoded; charset=utf-8"

struct call {
	const char *provider;	/* for messages: "DigitalOcean" */
	const char *method;	/* NULL: GET */
	const char *url;	/* complete; encode its parts with call_encode */
	const char *token;	/* "Authorization: Bearer TOKEN"; NULL: no such header. Never
				 * printed */
	const struct tree *body;	/* JSON, or NULL */
	const char *headers;	/* more headers, each with "\r\n"; or NULL */
	const char *form;	/* for call_text: the body, as an HTML form sends it */
	int status;		/* out: of the last answer; 0: no answer */
};

/*
 * Sends the request. 0 for 2xx: *answer is the body, or NULL if it is empty (answer may be NULL).
 * Else ERR_NOT_FOUND (only 404 or 410 with the provider's message, which a proxy's page lacks),
 * ERR_DENIED (401, 403), ERR_EXISTS (409), ERR_INVALID (other 4xx, an unknown host name),
 * ERR_LIMIT (429), ERR_UNAVAILABLE (5xx, no connection), ERR_TIMEOUT, ERR_CORRUPT (not JSON). msg:
 * one line with the provider's own "message".
 */
int call_provider(struct machine *m, struct call *c, struct tree **answer, struct errmsg *msg);

/*
 * Sends c->form, and returns the answer's body, in m's arena, whatever its status. Such a request
 * must be repeatable, because it is repeated like a GET. 0, or an error of struct world's exchange,
 * but never ERR_NOT_FOUND.
 */
int call_text(struct machine *m, struct call *c, struct slice *text, struct errmsg *msg);

/* Returns text encoded as a path segment or query value, in the machine's arena. */
const char *call_encode(struct machine *m, const char *text);
/* Returns 1 if a request with this error may have arrived, although it has no proper answer. */
int call_may_have_arrived(int err);
#endif
