/* checkouts.h - seeds that test that only `up` releases, and only what the user has changed. Pure.
 *
 * Two projects share one compose file and one image name. A team types random commands in three
 * clones: a current one, an outdated one, and one without .env. After each command, `curl` asks
 * every container of both projects for its variables, image and secret. A small model of the rules
 * in docs/reference/projects.md tells what may have changed. All else must stay as it was, down to
 * the containers' ids.
 */
#ifndef SB_TESTS_SIM_COMPOSE_CHECKOUTS_H
#define SB_TESTS_SIM_COMPOSE_CHECKOUTS_H
#include "console.h"

/* Plays a run at the console of a new scenario. */
void checkouts_play(struct console *c, uint64_t seed);
#endif
