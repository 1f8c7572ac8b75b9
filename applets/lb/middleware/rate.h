/* rate.h - the settings client-rate and rate-limit: how fast clients may send requests. Pure. */
#ifndef SB_APPLETS_LB_MIDDLEWARE_RATE_H
#define SB_APPLETS_LB_MIDDLEWARE_RATE_H
#include "applets/lb/routing/pool.h"

/* Zeroed at first; takes its memory with the first route that has a rate. */
struct lb_rates {
	struct lb_rate *items;
};

/* Counts a request under that key. Returns 0, or how many microseconds it comes too early. */
uint64_t rate_count(struct lb_rates *rates, uint64_t key, const struct lb_limit *limit,
		    uint64_t now_ms);
/* Counts a request from the client address `source`. Returns true if the client exceeds the pool's
 * client-rate. */
bool rate_is_exceeded(struct lb_rates *rates, const struct lb_pool *pool, uint32_t source,
		      uint64_t now_ms);
void rate_done(struct lb_rates *rates);
#endif
