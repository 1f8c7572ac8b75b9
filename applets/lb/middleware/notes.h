/* notes.h - what the middlewares remember between the hooks for one request and its response.
 * Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_NOTES_H
#define SB_APPLETS_LB_MIDDLEWARE_NOTES_H
#include "applets/lb/exchange/exchange.h"
#include "applets/lb/middleware/passwords.h"

struct lb_notes {
	struct lb_login *login; /* the pending password check, or NULL */
	struct http_message fields; /* to add to the response */
	struct gzip *gzip; /* the response's compressor, or NULL */
	int takes_gzip; /* the client accepts gzip */
	int is_origin_allowed;
	size_t held; /* private: the heap bytes that notes_count has last counted */
};

/* Returns the exchange's notes, which are empty at first. */
struct lb_notes *notes_of(struct lb_exchange *x);
/* Updates the count of heap bytes that exchanges use with the current size of these notes. */
void notes_count(struct lb_exchange *x);
/* Frees the exchange's password check, if it has one. */
void notes_drop_login(struct lb_exchange *x);
/* The `response` hook that adds `fields`, and the `end` hook. */
void notes_add_fields(struct lb_exchange *x, struct http_message *head);
void notes_end(struct lb_exchange *x);
#endif
