/* check_derived.h - what a leader keeps between steps equals a fresh computation. Pure. */
#ifndef SB_TESTS_SIM_CHECK_DERIVED_H
#define SB_TESTS_SIM_CHECK_DERIVED_H
#include "sim.h"

/* To be called after each step of a manager. has_committed: the step has changed the state. It also
 * adds to checks.work_bytes. */
void check_derived_step(struct host *host, bool has_committed);
#endif
