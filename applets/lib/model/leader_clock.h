/* leader_clock.h - the date by which all managers judge logins and tokens. Pure.
 *
 * The swarm's time never goes back, so it is no date once a leader's clock was ahead. The date is
 * that of the leader's clock, which the leader tells the other managers. A manager without a leader
 * takes its own clock. The swarm's time stands in for a clock that is not set.
 */
#ifndef SB_MODEL_LEADER_CLOCK_H
#define SB_MODEL_LEADER_CLOCK_H
#include <stdint.h>

/* A smaller difference between two readings is no jump. */
enum { LEADER_CLOCK_JUMP_NS = 1000000000 };

struct leader_clock {
	int64_t now_ns; /* Unix time */
	int64_t ahead_ns; /* how far the swarm's time is ahead of it: 0, or at least a jump */
};
#endif
