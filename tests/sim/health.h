/* health.h - what `health` would say about the simulator's committed state. Pure. */
#ifndef SB_TESTS_SIM_HEALTH_H
#define SB_TESTS_SIM_HEALTH_H
#include "contents.h"

/* Returns 1 if GET /swarm/health says that the volume has lost data. */
int health_tells_loss(struct sim *sim, const char *name);
#endif
