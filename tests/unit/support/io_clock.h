/* io_clock.h - the unit tests' io/clock.h, which a test can stop. I/O.
 *
 * While the clock is stopped, a busy machine makes a test slower, but makes no timeout expire
 * early. Child processes share the clock. */
#ifndef SB_UNIT_IO_CLOCK_H
#define SB_UNIT_IO_CLOCK_H
#include "io/clock.h"
#include "io/loop.h"

/* Stops the monotonic time and the CPU time, until io_clock_resume or the test's end. The monotonic
 * time then continues from its value. */
void io_clock_stop(void);
void io_clock_resume(void);
/* Advances the stopped clock. */
void io_clock_advance(uint64_t by_ms);
/* Runs one turn of the loop, and advances the stopped clock by its duration, but at most by
 * timeout_ms. */
void io_clock_turn(struct loop *l, int timeout_ms);
#endif
