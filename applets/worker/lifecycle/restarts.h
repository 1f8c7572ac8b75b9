/* restarts.h - decides when a task's container stops and starts again on its node. Pure.
 *
 * In Docker's swarm a task ends with its container, and the managers create the next task. That has
 * two drawbacks. A Compose project expects the same container back, with its files. And a node
 * without a manager would start nothing. So a node starts the same container again if the task
 * restarts in place (model/in_place.h), or if the managers have granted may_restart_alone and
 * cannot be reached. It must never do so while a replacement may run on another node.
 *
 * Each inspection of the container calls one of the functions under "news from the engine". After
 * the container ends, plan_after_end chooses the next activity from the cause (container_end.c),
 * the user's desired state and the restart policy. The task then waits in PHASE_RESTARTABLE. There
 * restarts_go applies new desired states, and restarts_hold_start checks every reason not to start
 * yet.
 *
 * tasks/restartable.h has the state. docs/reference/services.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_LIFECYCLE_RESTARTS_H
#define SB_APPLETS_WORKER_LIFECYCLE_RESTARTS_H
#include "applets/worker/lifecycle/lifecycle.h"

/* ---- news from the engine ---- */

/* Notes a start since the last inspection, by us or by hand. */
void restarts_saw_start(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Notes the health and the pauses of a running container. */
void restarts_saw_running(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Returns true if the task outlives this end of its container, and plans the next start. */
bool restarts_handle_end(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Plans another attempt after the engine has refused a restart. */
void restarts_refused(struct lifecycle *life, struct worker_task *t, const char *why);

/* ---- what to do next ---- */

/* Stops a running container if a user has asked for a stop or a restart, or if it must restart
 * because it is unhealthy. */
void restarts_review_running(struct lifecycle *life, struct worker_task *t);
/* Returns true if the container must wait in PHASE_RESTARTABLE. */
bool restarts_hold_start(const struct lifecycle *life, const struct worker_task *t);
/* Runs PHASE_RESTARTABLE. A restart checks the same prerequisites as the first start, except the
 * image. */
void restarts_go(struct lifecycle *life, struct worker_task *t);
#endif
