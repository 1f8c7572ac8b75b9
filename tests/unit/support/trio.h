/* trio.h - a simulated swarm of three managers, for tests in C. Pure. */
#ifndef SB_UNIT_TRIO_H
#define SB_UNIT_TRIO_H
#include "tests/sim/scenario.h"

struct scenario *trio_new(void);
/* Fails if the simulator has noticed anything wrong. */
void trio_end(struct scenario *s);
/* Returns the host that leads at first: host1. */
struct host *trio_leader(struct scenario *s);
#endif
