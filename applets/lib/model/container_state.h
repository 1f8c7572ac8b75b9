/* container_state.h - what a task's container does now, for traffic and for users. Pure.
 *
 * docs/explanations/traffic.md says which tasks receive traffic.
 */
#ifndef SB_APPLETS_LIB_MODEL_CONTAINER_STATE_H
#define SB_APPLETS_LIB_MODEL_CONTAINER_STATE_H
#include "applets/lib/model/task.h"

/* Returns true if the task restarts in place and its program exists: healthy, or not, or paused. */
bool container_state_is_up(const struct task *t);
/* Returns the name of the task's observed state. For a container that restarts in place, the result
 * may also be "created", "unhealthy", "paused", "restarting", "waiting", "exited" or "stopped". */
const char *container_state_word(const struct task *t);
/* Returns since when the container is up or down, in Unix ns. */
int64_t container_state_since(const struct task *t);
/* Returns the exit status of the container's last end, or -1 if it has never ended. */
int64_t container_state_last_exit(const struct task *t);
/* Returns what the task waits for while it is PREPARING, if its node has reported that; else
 * NULL. */
const char *container_state_awaited(const struct task *t);
/* Returns the task's error, or else what it waits for, or else the output of its failing health
 * check; NULL if there is none of these. */
const char *container_state_complaint(const struct task *t);
/* Returns 1 if a container that a user has stopped starts again with its engine. */
int container_state_returns_with_engine(const struct task_spec *spec, const struct task_run *run);
#endif
