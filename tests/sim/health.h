/* health.h - what `health` says, without a request and its delays. Pure. */
#ifndef SB_TESTS_SIM_HEALTH_H
#define SB_TESTS_SIM_HEALTH_H
#include "contents.h"

/* Appends the answer to GET /swarm/health, with the details of each project's entry in its place.
 * Returns false if no leader answers. */
[[nodiscard]] bool health_of_leader(struct sim *sim, struct buf *out);
/* Returns true if a leader answers, and says that the volume would fail over if its home were
 * lost. */
bool health_predicts_failover(struct sim *sim, const char *volume);
/* Like health_of_leader, for a manager that knows only the committed state. */
void health_of_committed(struct sim *sim, struct buf *out);
#endif
