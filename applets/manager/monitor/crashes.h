/* crashes.h - tells a crash loop of a container from its rare ends. Pure.
 *
 * The state has only the number of a task's restarts in place. Each manager notes when they came.
 */
#ifndef SB_APPLETS_MANAGER_MONITOR_CRASHES_H
#define SB_APPLETS_MANAGER_MONITOR_CRASHES_H
#include "applets/manager/state/state.h"

enum {
	FAILURES_MIN = 3, /* a service keeps failing with so many ends */
	FAILURES_S = 300, /* within this time */
	RECOVERED_S = 10, /* a program has recovered after twice its last life, and this time */
};

/* Observes a change of a task, and returns the number of its new restarts. all: by the tasks' ids;
 * free it with its values. */
uint64_t crashes_note(struct map *all, const struct change *change);
/* Returns 1 if the task keeps restarting. now_ns: the swarm's time. */
int crashes_is_loop(const struct map *all, const struct task *t, int64_t now_ns);
#endif
