/* Implements rate.h. */
#include "applets/lb/rate.h"
#include "base/mem.h"

enum {
	RATES = 16384, /* clients whose rate is known: 256 KiB */
	SECOND_US = 1000000,
};

/* The generic cell rate algorithm (ITU-T I.371): each request moves a time ahead. */
struct lb_rate {
	uint64_t key, paid_until_us;
};

int rate_is_exceeded(struct lb_rates *rates, const struct lb_pool *pool, uint32_t source,
		     uint64_t now_ms)
{
	uint64_t rate = (uint64_t)pool->route->set.client_rate.value, key, now_us = now_ms * 1000;
	struct lb_rate *r;

	if (!rate)
		return 0;
	if (!rates->items)
		rates->items = mem_new(RATES * sizeof(*r));
	key = pool_mix(pool_mix((uintptr_t)pool) + source);
	r = &rates->items[key % RATES];
	if (r->key != key || r->paid_until_us < now_us)
		*r = (struct lb_rate){ key, now_us };
	if (r->paid_until_us + SECOND_US / rate > now_us + SECOND_US)
		return 1;
	r->paid_until_us += SECOND_US / rate;
	return 0;
}

void rate_done(struct lb_rates *rates)
{
	mem_free(rates->items);
	rates->items = NULL;
}
