/* Implements latency.h. */
#include "applets/lib/routes/latency.h"

const uint16_t latency_bounds_ms[] = {
	5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10000, 30000
};

uint64_t latency_count(const struct latency *h)
{
	uint64_t count = 0;

	for (int i = 0; i < LATENCY_BUCKETS; i++)
		count += h->counts[i];
	return count;
}

void latency_add(struct latency *h, const struct latency *more, const struct latency *less)
{
	h->sum_ms += more->sum_ms - (less ? less->sum_ms : 0);
	for (int i = 0; i < LATENCY_BUCKETS; i++)
		h->counts[i] += more->counts[i] - (less ? less->counts[i] : 0);
}

uint32_t latency_percentile_ms(const struct latency *h, unsigned percent)
{
	const uint64_t all = latency_count(h);
	uint64_t count = 0;

	for (int i = 0; i < LATENCY_BUCKETS - 1; i++) {
		count += h->counts[i];
		if (count * 100 >= all * percent)
			return latency_bounds_ms[i];
	}
	return 0;
}

void latency_build(const struct latency *h, struct buf *out)
{
	buf_add_u64(out, h->sum_ms);
	for (int i = 0; i < LATENCY_BUCKETS; i++) {
		buf_add_char(out, ' ');
		buf_add_u64(out, h->counts[i]);
	}
}

struct latency latency_parse(struct slice text)
{
	struct latency h = {};

	(void)slice_to_u64(slice_word(&text), UINT64_MAX, &h.sum_ms); /* an invalid sum stays 0 */
	for (int i = 0; i < LATENCY_BUCKETS; i++)
		/* an invalid count stays 0 */
		(void)slice_to_u64(slice_word(&text), UINT64_MAX, &h.counts[i]);
	return h;
}
