/* project_state.h - tells whether a project's services and tasks run, rest or have failed. Pure.
 *
 * A task rests if it is not running, and will not start by itself. Errors are as in project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_STATE_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_STATE_H
#include "applets/stack/compose/project/project.h"

/* Returns true if the first service starts after the second. */
bool project_depends_on(const struct service *s, const struct service *other);
/* Returns true if the first service asks for a restart whenever the second gets one. */
bool project_restarts_with(const struct service *s, const struct service *other);
/* Returns true if the service's desired state is "stopped". s may be NULL. */
bool project_is_stopped(const struct service *s);
/* Returns true if a rollback has settled the service, that is, marked it as done: its release was
 * undone, and a one-off service does not run again because of a rollback. */
bool project_is_settled(const struct project *p, const struct service *s);
/* Returns true, and warns, if a command should not start the stored service: a rollback has marked
 * it as done, and the user has not named it in `keys`. */
bool project_pass_over_settled(const struct project *p, const struct service *s,
			       const struct strings *keys);
/* Returns true if the task is not running, and will not start by itself. */
bool project_is_resting(const struct task *t);
/* Returns true if project_is_resting is true of all the service's tasks in the list (struct
 * task). */
bool project_all_rest(const struct service *s, const struct list *tasks);
/* Returns true if the managers have given the task up, but its node has not confirmed the end of
 * its container. */
bool project_may_still_run(const struct task *t);
/* Returns true if the replica of t needs a new start request, and t has no replacement among these
 * tasks. It also returns true if the task's start was refused: a new request tries again at once,
 * and reports the result. */
bool project_awaits_start(const struct task *t, const struct list *tasks);
/* Returns the exit status of the task's last end; 1 if it has failed without one. */
int project_exit_code(const struct task *t);
/* Sets a replicated service's replicas, and changes nothing else. With adds_stopped, the added
 * containers are created but not started. */
[[nodiscard]] int project_scale(struct cli *cli, const struct service *s, uint64_t replicas,
				bool adds_stopped, struct errmsg *msg);
/* 0, or ERR_IO with msg if a hook has failed at the task's last start or stop. */
[[nodiscard]] int project_check_hooks(const struct project *p, const struct service *s,
				      const struct task *t, struct errmsg *msg);
#endif
