/* migrated.h - runs the migrations as a new leader does, for their tests. I/O. */
#ifndef SB_TESTS_UNIT_MIGRATE_MIGRATED_H
#define SB_TESTS_UNIT_MIGRATE_MIGRATED_H
#include "applets/manager/state/state.h"

/* Initialises s with a file of tests/golden, such as "47c62312/manager.state". */
void migrated_load(struct state *s, const char *golden);
/* Stores an object of any level in s; its meta.version must be the stored one, or 0. */
void migrated_put(struct state *s, enum object_kind kind, const void *object);
/* Runs all migrations on s, and checks that a second leader would find nothing to do. Returns the
 * number of changes, without that of the swarm's level. */
uint32_t migrated_run(struct state *s);
#endif
