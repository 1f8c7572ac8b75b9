/* acme_renewal.h - when to order an automatic certificate, and what is kept between attempts. Pure.
 *
 * Source: Let's Encrypt's integration guide and rate limits. Times are Unix seconds.
 *
 * This folder decides what edge/main_acme.c asks an authority. It calls no other folder of lb.
 *
 * docs/reference/load-balancer.md has the times of renewals and retries.
 */
#ifndef SB_APPLETS_LB_ACME_ACME_RENEWAL_H
#define SB_APPLETS_LB_ACME_ACME_RENEWAL_H
#include "applets/lb/acme/acme.h"

enum {
	RENEWAL_FIRST_WAIT_S = 15, /* then four times as long: five failures an hour are allowed */
	RENEWAL_WAIT_MAX_S = 86400,
	RENEWAL_TOLD_MAX_S = 7 * 86400, /* for Retry-After: the longest rate limit lasts a week */
	RENEWAL_TEXT_MAX = 8192, /* of acme_renewal_build */
};

/* An unfinished renewal. Zero: none. It is stored, so that a restart or another leader neither
 * orders again nor forgets to wait. Wipe it after use. */
struct acme_renewal {
	uint32_t settings; /* a hash of those with which it began */
	uint32_t attempts;
	int64_t next_s; /* no attempt before */
	struct acme_progress progress;
	struct errmsg why; /* the last attempt has failed; "": it has not */
};

/* Returns when to renew a certificate: at a point of the authority's window that `random` chooses.
 * Without a window (zero), after two thirds of its lifetime, or half of less than ten days. */
int64_t acme_renewal_due_s(const struct site_cert *cert, const struct acme_window *window,
			   uint16_t random);
/* Counts an attempt, and sets next_s. told_s: the authority's Retry-After, or 0. end_s: when the
 * present certificate expires, or 0; before that, the waits get shorter again, down to an hour. */
void acme_renewal_count(struct acme_renewal *r, int64_t now_s, uint32_t told_s, int64_t end_s);
/* Appends JSON, with the order's private key. */
void acme_renewal_build(const struct acme_renewal *r, struct buf *out);
/* ERR_INVALID: not from acme_renewal_build. A wait is cut to RENEWAL_TOLD_MAX_S from now_s: the
 * clock may have been wrong. */
[[nodiscard]] int acme_renewal_parse(struct slice text, int64_t now_s, struct acme_renewal *r);
#endif
