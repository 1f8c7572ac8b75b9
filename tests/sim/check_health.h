/* check_health.h - the invariant of `health`, in the runs with services or volumes. Pure.
 *
 * The engines, not the managers, show what works. If a service has lacked working containers for
 * longer than its alert-after, the leader must report it. The report must be an alert if the
 * service is dead, or once no fault keeps information from the leader. When all faults have healed,
 * the leader must report nothing. These runs also pause containers.
 */
#ifndef SB_TESTS_SIM_CHECK_HEALTH_H
#define SB_TESTS_SIM_CHECK_HEALTH_H
#include "sim.h"

#define CHECK_HEALTH_AFTER "10s" /* the alert-after of the users' services */

/* Checks each second from now on. */
void check_health_start(struct sim *sim);
/* Advances time until each service that lacks containers must have its alert. */
void check_health_linger(struct sim *sim);
/* Returns 1 if the leader reports only conditions that healing cannot remove. Otherwise fills
 * why. */
int check_health_is_silent(struct sim *sim, char why[256]);
#endif
