/* project_state.h - whether a project's stored services and tasks run, rest or have failed. Pure.
 *
 * A task rests if it neither runs nor will by itself. Errors are as in project.h.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_STATE_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_STATE_H
#include "applets/stack/compose/project/project.h"

/* Returns 1 if the first service starts after the second. */
int project_depends_on(const struct service *s, const struct service *other);
/* Returns true if the first service asks for a restart whenever the second gets one. */
bool project_restarts_with(const struct service *s, const struct service *other);
/* Returns 1 if the service's desired state is "stopped". s may be NULL. */
int project_is_stopped(const struct service *s);
/* Returns true if a rollback has settled the service: it has undone its release, and a one-off
 * service does not run again for that. */
bool project_is_settled(const struct project *p, const struct service *s);
/* For a service that a command would start as it is stored. Returns true, with a warning, if a
 * rollback has settled it and it is not among the keys that the user has named. */
bool project_pass_over_settled(const struct project *p, const struct service *s,
			       const struct strings *keys);
/* Returns 1 if the task neither runs nor will by itself. */
int project_is_resting(const struct task *t);
/* Returns 1 if that is true of all the service's tasks among these (struct task). */
int project_all_rest(const struct service *s, const struct list *tasks);
/* Returns true if the managers have given the task up, but its node has not confirmed the end of
 * its container. */
bool project_may_still_run(const struct task *t);
/* Returns 1 if only a new start request starts the replica of t, and t has no replacement among
 * these tasks. Also if its start was refused: such a request tries again at once, and tells the
 * result. */
int project_awaits_start(const struct task *t, const struct list *tasks);
/* Returns the exit status of the task's last end; 1 if it has failed without one. */
int project_exit_code(const struct task *t);
/* Sets a replicated service's replicas, and changes nothing else. adds_stopped: the containers of
 * added replicas are only created. */
[[nodiscard]] int project_scale(struct cli *cli, const struct service *s, uint64_t replicas,
				bool adds_stopped, struct errmsg *msg);
/* 0, or ERR_IO with msg if a hook has failed at the task's last start or stop. */
[[nodiscard]] int project_check_hooks(const struct project *p, const struct service *s,
				      const struct task *t, struct errmsg *msg);
#endif
