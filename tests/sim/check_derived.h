/* check_derived.h - what a leader keeps between steps equals a fresh computation. Pure. */
#ifndef SB_TESTS_SIM_CHECK_DERIVED_H
#define SB_TESTS_SIM_CHECK_DERIVED_H
#include "sim.h"

/* Compares the manager's cached data with a fresh computation. Call it after each step of a
 * manager. has_committed: the step has changed the state. */
void check_derived_step(struct host *host, bool has_committed);
/* Returns the scratch memory that all managers' steps in this process have used, as a measure of
 * their work. */
uint64_t check_derived_work_bytes(void);
#endif
