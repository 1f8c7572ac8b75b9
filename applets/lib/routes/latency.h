/* latency.h - a histogram of response times. Pure.
 *
 * A response time ends when the response begins, and leaves out the client's upload. So a download
 * or a WebSocket is not slow merely because it lasts long.
 */
#ifndef SB_APPLETS_LIB_ROUTES_LATENCY_H
#define SB_APPLETS_LIB_ROUTES_LATENCY_H
#include "base/buf.h"

enum { LATENCY_BUCKETS = 13 };

/* The upper bounds of all buckets but the last: Prometheus' usual bounds, and 30 s. */
extern const uint16_t latency_bounds_ms[LATENCY_BUCKETS - 1];

/* Zeroed at first. */
struct latency {
	uint64_t sum_ms;
	uint64_t counts[LATENCY_BUCKETS];
};

static inline void latency_observe(struct latency *h, uint64_t ms)
{
	int i = 0;

	while (i < LATENCY_BUCKETS - 1 && ms > latency_bounds_ms[i])
		i++;
	h->counts[i]++;
	h->sum_ms += ms;
}

/* Returns the number of responses. */
uint64_t latency_count(const struct latency *h);
/* Adds `more` to the histogram, and subtracts `less`, which may be NULL. */
void latency_add(struct latency *h, const struct latency *more, const struct latency *less);
/* Returns the lowest bucket bound within which this percentage of the responses falls, or 0 if
 * there is none. */
uint32_t latency_percentile_ms(const struct latency *h, unsigned percent);
/* Appends the sum and the counts, separated by blanks. */
void latency_build(const struct latency *h, struct buf *out);
/* Parses the text of latency_build. A number that is missing or invalid counts as 0. */
struct latency latency_parse(struct slice text);
#endif
