/* failover_drill.h - switches one host off while everything else works. Pure.
 *
 * The judge then checks that the swarm keeps to its forecast and to the copies' interval
 * (judge/promises.c). */
#ifndef SB_TESTS_SIM_FAILOVER_DRILL_H
#define SB_TESTS_SIM_FAILOVER_DRILL_H
#include "sim.h"

/* Returns true if the swarm says that some volume would fail over from the host. */
[[nodiscard]] bool failover_drill_is_predicted(struct host *host);
/* Shows the judge the forecast for each volume of the host, and switches that host off for good. */
void failover_drill_lose(struct host *host);
/* Lets time pass until each predicted failover has happened, or has got its verdict. */
void failover_drill_await(struct sim *sim);
#endif
