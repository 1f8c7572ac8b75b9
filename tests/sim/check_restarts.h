/* check_restarts.h - invariants of restarts in place. Part of sim.h. Pure. */
#ifndef SB_SIM_CHECK_RESTARTS_H
#define SB_SIM_CHECK_RESTARTS_H
#include "sim.h"

/* Counts the Raft log entries that a task's restarts have caused. Zeroed at first. */
struct restart_entries {
	uint64_t since_us;
	unsigned count;
	int was_tied_by_group;
};

/* In check.c: returns 1 if the volume of another service in the task's sidecar group has ever kept
 * the task on its node. */
int check_was_tied_by_group(const struct sim *sim, const struct task *t);

/* Checks a committed change of a task: a crash loop must not flood the log. */
void check_restarts_entry(struct sim *sim, const struct change *change,
			  struct restart_entries *seen);
/* Checks a worker's effects: without a manager, it restarts no task that may run elsewhere. */
void check_restarts_effects(struct host *host, const struct event *ev, const struct effects *fx);
#endif
