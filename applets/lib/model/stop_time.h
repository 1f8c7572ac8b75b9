/* stop_time.h - how long a container may need to end after the order to stop. Pure.
 *
 * Its node drains its connections, runs its pre_stop hooks, and sends the stop signal. After the
 * grace period, the engine kills it. A container that is still running after all this is considered
 * to hang. */
#ifndef SB_MODEL_STOP_TIME_H
#define SB_MODEL_STOP_TIME_H
#include "applets/lib/model/task.h"

enum {
	/* limits the drain, as a client may keep an idle connection forever */
	STOP_TIME_DRAIN_MS = 5000,
	STOP_TIME_KILL_MS = 5000, /* for the engine to kill it, and for the node to report that */
	STOP_TIME_HOOKS_MS = 60000, /* a pre_stop that hangs must not block a drain */
};

/* Returns the spec's time between the stop signal and the kill. */
int64_t stop_time_grace_ns(const struct task_spec *spec);
/* Returns the time for the pre_stop hooks, which a longer grace period extends. */
uint64_t stop_time_hooks_ms(int64_t grace_ns);
/* Returns the time for a whole stop with that grace period. The result is at most a few years. a:
 * scratch memory. */
uint64_t stop_time_whole_ms(struct arena *a, const struct task_spec *spec, int64_t grace_ns);
/* Returns how much longer than STOP_TIME_DRAIN_MS the task's connections may take to end;
 * stop_time_whole_ms does not include this time. While a replacement serves, the connections get
 * the spec's grace period, if it sets one. */
uint64_t stop_time_longer_drain_ms(const struct task *t);
#endif
