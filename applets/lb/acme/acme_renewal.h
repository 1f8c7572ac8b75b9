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
	/* each further wait is four times as long, because Let's Encrypt allows five failures an
	 * hour */
	RENEWAL_FIRST_WAIT_S = 15,
	RENEWAL_WAIT_MAX_S = 86400,
	/* the limit for Retry-After: the longest rate limit lasts a week */
	RENEWAL_TOLD_MAX_S = 7 * 86400,
	RENEWAL_TEXT_MAX = 8192, /* the longest text that acme_renewal_build writes */
};

/* An unfinished certificate renewal; all zero if no renewal is under way. It is stored, so that a
 * restart or another leader neither orders again nor forgets to wait. It contains a private key, so
 * wipe it after use. */
struct acme_renewal {
	uint32_t settings; /* a hash of the settings with which the renewal began */
	uint32_t attempts;
	int64_t next_s; /* the earliest time for the next attempt */
	struct acme_progress progress;
	struct errmsg why; /* why the last attempt failed, or "" */
};

/* Returns when to renew a certificate: at a point in the authority's renewal window that `random`
 * chooses. Without a window (zero), renews after two thirds of the lifetime, or after half if the
 * lifetime is under ten days. */
int64_t acme_renewal_due_s(const struct site_cert *cert, const struct acme_window *window,
			   uint16_t random);
/* Counts an attempt, and sets next_s. told_s: the authority's Retry-After, or 0. end_s: when the
 * present certificate expires, or 0; before that, the waits get shorter again, down to an hour. */
void acme_renewal_count(struct acme_renewal *r, int64_t now_s, uint32_t told_s, int64_t end_s);
/* Appends the renewal as JSON, including the private key for the ordered certificate. */
void acme_renewal_build(const struct acme_renewal *r, struct buf *out);
/* Parses a stored renewal. Returns ERR_INVALID if the text is not from acme_renewal_build. Limits
 * the wait to RENEWAL_TOLD_MAX_S from now_s, because the clock may have been wrong. */
[[nodiscard]] int acme_renewal_parse(struct slice text, int64_t now_s, struct acme_renewal *r);
#endif
