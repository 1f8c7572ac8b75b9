/* steps.h - the migrations of each level, for migrate.c. Pure. */
#ifndef SB_APPLETS_MANAGER_MIGRATE_STEPS_H
#define SB_APPLETS_MANAGER_MIGRATE_STEPS_H
#include "applets/manager/pass/pass.h"

enum { LEVEL_OF_0_7 = 6 }; /* the last level at which a swarm may have data of lower levels */

/*
 * Converts as many objects as turn->txn has room for, and is called again once that is applied. It
 * is finished when it writes nothing.
 *
 * A step sees the results of all earlier steps. It recognises an old object by its format, not by
 * the swarm's level, and leaves current objects alone. It writes only what LEVEL_OLDEST has,
 * because the previous release may lead again. It moves no task, and no node gets orders meanwhile.
 */
typedef void migration_step(struct pass *turn);

/* Each ends with NULL. */
extern migration_step *const steps_from_level_1[];
extern migration_step *const steps_from_level_2[];
extern migration_step *const steps_from_level_3[];
extern migration_step *const steps_from_level_4[];
extern migration_step *const steps_from_level_5[];
extern migration_step *const steps_from_level_6[];
extern migration_step *const steps_from_level_7[];
#endif
