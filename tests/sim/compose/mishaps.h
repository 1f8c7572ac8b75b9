/* mishaps.h - what may go wrong around one command of the seeded operator. Pure. */
#ifndef SB_TESTS_SIM_COMPOSE_MISHAPS_H
#define SB_TESTS_SIM_COMPOSE_MISHAPS_H
#include "base/rng.h"
#include "console.h"

enum { MISHAP_HOSTS = 3 };

/* Types the command during a random failure, then repairs the failure and lets the swarm settle.
 * Returns the command's output. */
const char *mishaps_type(struct console *c, struct rng *rng, const char *command);
#endif
