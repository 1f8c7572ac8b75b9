/* call.h - sends requests to a provider's API, and retries them where that can help. Pure.
 *
 * - No connection, an interrupted one, a damaged answer, or 5xx: tries CALL_TRIES times, but a POST
 *   only if it cannot have arrived.
 * - A rate limit, or an object that is busy: tries twice as often, and obeys Retry-After up to
 *   CALL_WAIT_MAX_S.
 * - Waits 1, 2, 4, 8, 16, then 30 s between attempts. After the last one, returns its error.
 */
#ifndef SB_MACHINE_CALL_H
#define SB_MACHINE_CALL_H
#include "applets/machine/machine.h"
#include "applets/machine/rate_limit.h"
#include "applets/lib/cli/tree.h"

enum {
	CALL_TRIES = 6,
	CALL_WAIT_MAX_S = 120,	/* not longer, even if an hourly rate limit demands it */
};

/* The content type of struct call's `form`. */
#define CALL_FORM "application/x-www-form-urlencoded; charset=utf-8"
/* Member of "Driver": the Unix time of the last request that creates something, until the machine
 * has run. */
#define CALL_TIME "RequestTime"

struct call {
	const char *provider;	/* for messages: "DigitalOcean" */
	const char *method;	/* NULL: GET */
	const char *url;	/* complete; encode its parts with call_encode */
	const char *token;	/* "Authorization: Bearer TOKEN"; NULL: no such header. Never
				 * printed */
	const struct tree *body;	/* JSON, or NULL */
	const char *headers;	/* more headers, each with "\r\n"; or NULL */
	const char *form;	/* for call_form: the body, as an HTML form sends it */
	const struct rate_limit *rate_limit;	/* or NULL */
	/*
	 * For a request that creates something: a member of "Driver". It is saved as 1, with
	 * CALL_TIME, before each attempt. It is 0 again, in memory, if no attempt can have created
	 * anything.
	 */
	const char *pending;
	int tries;		/* 0: CALL_TRIES; 1: nothing is repeated */
	int busy_status;	/* another status that means ERR_LOCKED; 0: none */
	/* For call_form: `parse` reads an answer with 2xx into `answer`, or returns ERR_CORRUPT;
	 * `explain` converts another to an error like call_provider's. */
	int (*parse)(struct machine *m, struct call *c, struct slice body, struct errmsg *msg);
	int (*explain)(struct machine *m, struct call *c, struct slice body, struct errmsg *msg);
	struct tree *answer;	/* out */
	int status;		/* out: of the last answer; 0: no answer */
	int is_unknown_host;	/* out: 1 if the URL's name does not exist */
	const char *code;	/* out: the provider's name of the error, or "" */
};

/*
 * Sends the request. 0 for 2xx: *answer is the body, or NULL if it is empty (answer may be NULL).
 * Else ERR_NOT_FOUND (only 404 or 410 with the provider's message, which a proxy's page lacks),
 * ERR_DENIED (401, 403), ERR_EXISTS (409), ERR_LOCKED (the object is busy), ERR_FULL (sold out),
 * ERR_INVALID (other 4xx, an unknown host name), ERR_LIMIT (429), ERR_IO (5xx, a broken
 * connection), ERR_UNAVAILABLE (no connection, Ctrl-C), ERR_TIMEOUT, ERR_CORRUPT (not JSON). msg:
 * one line with the provider's own "message".
 */
int call_provider(struct machine *m, struct call *c, struct tree **answer, struct errmsg *msg);

/* Sends c->form. Such a request must be repeatable, because it is repeated like a GET. Errors as
 * above, and those of c->explain. */
int call_form(struct machine *m, struct call *c, struct errmsg *msg);

/* Returns true if this error code of Hetzner, with its message, says that it cannot sell that type
 * in that location now. */
bool call_is_sold_out(const char *code, const char *message);

/* Returns text encoded as a path segment or query value, in the machine's arena. */
const char *call_encode(struct machine *m, const char *text);
#endif
