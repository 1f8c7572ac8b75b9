/* stops.h - containers that take their time to stop, or hang in their stop. Pure.
 *
 * As in Docker, a stop sends the signal, and kills at the end of the grace period, also if its
 * caller has gone. A container that hangs, as on a dead disk, survives the kill: the call fails.
 */
#ifndef SB_TESTS_SIM_STOPS_H
#define SB_TESTS_SIM_STOPS_H
#include "scenario.h"

enum { STOPS_KILL_WAIT_US = 12 * SECOND }; /* how long Docker waits for its kill to take effect */

/* Tells a running container to end, and kills it after grace_us. Returns true if it has ended. */
bool stops_signal(struct host *host, struct container *c, uint64_t grace_us);
/* The host's containers hang no longer: those that were told to end do so. */
void stops_release(struct host *host);
/* Runs `docker start` for each container that the known fault forgotten-stop has left down, so that
 * all other checks still apply. */
void stops_start_forgotten(struct sim *sim);

/* Scenario steps. The first two apply to the containers that run now. Their args are: an image and
 * seconds; an image; a host. */
void stops_make_slow(struct scenario *s, char *const *args);
void stops_make_hang(struct scenario *s, char *const *args);
void stops_end_hung(struct scenario *s, char *const *args);
#endif
