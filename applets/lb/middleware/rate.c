/* Implements rate.h. */
#include "applets/lb/middleware/rate.h"
#include "base/mem.h"

enum {
	RATES = 16384, /* clients whose rate is known: 256 KiB */
	WAYS = 8, /* table slots in which one key may be stored */
	SECOND_US = 1000000,
};

/* One client's state in the generic cell rate algorithm (ITU-T I.371). Each request advances
 * paid_until_us, and a request is refused if that time is too far in the future. */
struct lb_rate {
	uint64_t key, paid_until_us;
};

/* Returns the key's table entry. In a full table, a new client replaces the client whose allowance
 * is closest to being fully restored. */
static struct lb_rate *find_client_rate(struct lb_rates *rates, uint64_t key)
{
	struct lb_rate *first, *oldest;

	if (!rates->items)
		rates->items = mem_new(RATES * sizeof(*first));
	oldest = first = &rates->items[key % (RATES / WAYS) * WAYS];
	for (struct lb_rate *r = first; r < first + WAYS; r++) {
		if (r->key == key)
			return r;
		oldest = r->paid_until_us < oldest->paid_until_us ? r : oldest;
	}
	*oldest = (struct lb_rate){ key, 0 };
	return oldest;
}

uint64_t rate_count(struct lb_rates *rates, uint64_t key, const struct lb_limit *limit,
		    uint64_t now_ms)
{
	struct lb_rate *r = find_client_rate(rates, pool_mix(key));
	uint64_t now_us = now_ms * 1000, last_us = now_us + (limit->burst - 1) * limit->interval_us;

	if (r->paid_until_us > last_us)
		return r->paid_until_us - last_us;
	r->paid_until_us =
		(r->paid_until_us > now_us ? r->paid_until_us : now_us) + limit->interval_us;
	return 0;
}

bool rate_is_exceeded(struct lb_rates *rates, const struct lb_pool *pool, uint32_t source,
		      uint64_t now_ms)
{
	uint64_t rate = (uint64_t)pool->route->set.client_rate.value;

	return rate &&
	       rate_count(rates, pool_mix((uintptr_t)pool) + source,
			  &(struct lb_limit){ .interval_us = SECOND_US / rate, .burst = rate },
			  now_ms);
}

void rate_done(struct lb_rates *rates)
{
	mem_free(rates->items);
	rates->items = NULL;
}
