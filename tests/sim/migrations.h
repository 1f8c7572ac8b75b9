/* migrations.h - a swarm whose managers have an old release's data, and leaders that fail while
 * they convert it. Pure.
 *
 * No old release runs here. Instead, the leader stores the state as level 1 or 6 would have, and
 * all managers stop before they notice. The containers and their data stay as they are.
 */
#ifndef SB_TESTS_SIM_MIGRATIONS_H
#define SB_TESTS_SIM_MIGRATIONS_H
#include "scenario.h"

/* The step "the managers stop with the data of level *". */
void migrations_age(struct scenario *s, char *const *args);
/* Returns true during that step, in which the swarm's level falls. */
bool migrations_is_aging(void);
/* The step "the next * leaders fail while they migrate": each crashes, loses power or is cut off,
 * before or after one of its changes is committed. */
void migrations_plan_faults(struct scenario *s, char *const *args);

/* To be called after a manager's step, before its effects are carried out. */
void migrations_stepped(struct host *host, const struct event *ev, struct effects *fx);
/* Returns true if the committed state has nothing that a migration would change. */
bool migrations_find_nothing(const struct sim *sim);
/* Checks a committed change: below LEVEL_OLDEST no task is started, stopped or moved, and the level
 * rises only when nothing is left to convert. */
void migrations_changed(struct sim *sim, const struct change *change);
#endif
