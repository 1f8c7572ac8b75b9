/* leader_clock.h - the date by which all managers check the expiry of logins and tokens. Pure.
 *
 * The swarm's time never goes back, so it stops being the real date once a leader's clock has run
 * ahead. The date therefore comes from the leader's clock, which the leader sends to the other
 * managers. A manager without a leader uses its own clock. If the clock is not set, the swarm's
 * time is used.
 */
#ifndef SB_MODEL_LEADER_CLOCK_H
#define SB_MODEL_LEADER_CLOCK_H
#include <stdint.h>

/* The smallest difference between two readings that is treated as a jump of the clock. */
enum { LEADER_CLOCK_JUMP_NS = 1000000000 };

struct leader_clock {
	int64_t now_ns; /* Unix time */
	/* how far the swarm's time is ahead: 0, or at least LEADER_CLOCK_JUMP_NS */
	int64_t ahead_ns;
};
#endif
