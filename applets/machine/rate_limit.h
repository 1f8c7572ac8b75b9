/* rate_limit.h - keeps the requests of all commands of a store below a provider's rate limit. Pure.
 *
 * Each request reserves its time in the file STORE/cache/NAME.pace, which holds the time at which
 * the full burst is available again. So the jobs of one `create`, and commands that run at the same
 * time, share one limit.
 */
#ifndef SB_MACHINE_RATE_LIMIT_H
#define SB_MACHINE_RATE_LIMIT_H
#include "applets/machine/machine.h"

/* In any t ms there are at most burst + t / gap_ms requests. */
struct rate_limit {
	const char *name;
	uint32_t burst, gap_ms;
};

/* Waits until the next request may be sent. Returns 1 after Ctrl-C. */
[[nodiscard]] int rate_limit_wait(struct machine *m, const struct rate_limit *p);
#endif
