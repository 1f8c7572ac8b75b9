/* autonomy.h - decides which tasks a node may restart while no manager answers. Pure.
 *
 * A node that is cut off cannot know whether the managers have replaced its tasks. If it restarted
 * a task that runs elsewhere by now, two copies would run. So a node receives the permission in
 * advance (task.may_restart_alone), and only for a task that the managers could not replace
 * elsewhere: a global task, or a task that a constraint, its project or its data pins to that node.
 *
 * A node that is cut off keeps the permission. So only a user's change may unpin the task, never an
 * action of the managers: during an update, the spec to which the service may roll back must pin
 * the task, too.
 *
 * An operator may declare a node autonomous: it is often offline, and rollouts do not wait for
 * it.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_AUTONOMY_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_AUTONOMY_H
#include "applets/manager/pass/service_pass.h"

/* Returns task.may_restart_alone for a task of the service. */
bool autonomy_may_restart_alone(const struct service_pass *sc, const struct task *t);
/* The first function returns true for an autonomous node, and the second for an autonomous node
 * that is down. n may be NULL. */
bool autonomy_applies(const struct state *s, const struct node *n);
bool autonomy_is_absent(const struct state *s, const struct node *n);
/* Returns the absent autonomous node for which a task of the service waits, or NULL. Either the
 * task has no node yet and can run on no other, or it is global and no node runs its service.
 * Rollouts skip such a task. */
const struct node *autonomy_awaited_node(struct pass *pass, const struct service *s,
					 const struct task *t);
#endif
