/* crashes.h - tells a slot's crash loop from the rare ends of its program. Pure.
 *
 * The state has only a short history, and the number of a task's restarts in place. Each manager
 * notes when the ends came, whether a new task or the same container followed them.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_CRASHES_H
#define SB_APPLETS_MANAGER_HEALTH_CRASHES_H
#include "applets/manager/state/state.h"

enum crash_loop { LOOP_NONE, LOOP_QUICK, LOOP_SLOW /* the program runs for over five minutes */ };

/* Observes a change of a task, and returns the number of its new ends without an order. all: by
 * slots; free it with its values. */
uint64_t crashes_note(struct map *all, const struct change *change);
/* Returns LOOP_NONE, unless t is the newest task of a slot that keeps failing. now_ns: the swarm's
 * time. */
enum crash_loop crashes_find_loop(const struct map *all, const struct task *t, int64_t now_ns);
#endif
