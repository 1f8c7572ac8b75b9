/* headers.h - the middlewares that change headers, and gzip: hooks of middleware.h. Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_HEADERS_H
#define SB_APPLETS_LB_MIDDLEWARE_HEADERS_H
#include "applets/lb/exchange/exchange.h"

/* concurrent compressions (11 MiB); further responses are not compressed */
enum { HEADERS_GZIPS_MAX = 256 };

/* Notes what the client accepts, before another hook answers or changes the request. */
void headers_note_request(struct lb_exchange *x);
/* Answers a preflight of CORS (fetch.spec.whatwg.org, 3.2). */
void headers_preflight(struct lb_exchange *x);
/* Applies request-header. */
void headers_request(struct lb_exchange *x);
/* Applies request-header to the request for one backend. If several stacks serve the same route,
 * uses the settings of that backend's stack. */
enum lb_reason headers_attempt(struct lb_exchange *x, struct http_message *copy);
/* Applies CORS, hsts and response-header. */
void headers_response(struct lb_exchange *x, struct http_message *head);
/* Applies `compress`. */
void headers_compress_body(struct lb_exchange *x, struct http_piece *piece);
#endif
