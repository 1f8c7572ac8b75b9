/* gate.h - decides about each request at the web page's port. Pure.
 *
 * The gate answers with the page's files, refuses, or names a request for the node's API. A table
 * lists these requests with the roles that may send them; nothing else passes, and nothing ever
 * reaches the engine.
 *
 * A program sends its token as "Authorization: Bearer" or as X-Consul-Token. A browser's secret has
 * two halves: a cookie, which scripts cannot read, and the header X-Key, which other sites cannot
 * send. The state has the hashes of these secrets (model/web.h).
 *
 * A deploy token passes only below its own stack's path. For a login with stacks, the managers
 * judge each object (applets/manager/api/scope.h), as the request's author names these stacks.
 */
#ifndef SB_APPLETS_WEB_GATE_H
#define SB_APPLETS_WEB_GATE_H
#include "applets/lib/cli/author.h"
#include "http/write.h"
#include "applets/lib/model/node.h"
#include "applets/lib/model/web.h"

/* Header lines for every answer at this port. */
#define GATE_HEADERS "Content-Security-Policy: default-src 'none'; script-src 'self'; " \
	"style-src 'self'; connect-src 'self'; img-src data:; base-uri 'none'; " \
	"form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'\r\n" \
	"X-Content-Type-Options: nosniff\r\nCross-Origin-Opener-Policy: same-origin\r\n" \
	"Referrer-Policy: same-origin\r\nCache-Control: no-store\r\n"

struct gate_request {
	const struct cluster *cluster;
	const char *hostname;		/* of this manager */
	const struct http_head *head;
	struct leader_clock clock;
	uint8_t random[32];		/* for a new cookie */
};

struct gate_verdict {
	struct http_reply reply;	/* status 0: the API answers method and target */
	struct slice method, target;
	const struct web_login *login;	/* in the cluster; NULL: the request has none */
	struct author author;		/* with a login: for author_mark */
	int is_change;
};

/* Fills the verdict, whose texts are in a, in the request or static. */
void gate_decide(struct arena *a, const struct gate_request *r, struct gate_verdict *v);
#endif
