/* lost_tasks.h - handles the tasks of a node that is down. Pure.
 *
 * The node may only be cut off. So its task is marked as lost, and is not told to stop. It no
 * longer counts as a replica, and its slot gets a replacement at once. If the replacement is
 * assigned to another node, or the task's data is given up, the task must stop. If its node returns
 * before that, the task stays, and the replacement is deleted.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_ORCHESTRATE_LOST_TASKS_H
#define SB_APPLETS_MANAGER_ORCHESTRATE_LOST_TASKS_H
#include "applets/manager/pass/service_pass.h"

/* Marks t as lost, and returns 1, if it may be running on a node that is down. First call
 * service_pass_room. */
int lost_tasks_mark(struct service_pass *sc, struct slot *slot, const struct task *t);
/* Decides on a replica's task whose node went down: reinstates it if the node has returned, or
 * stops it, as soon as that can be decided. */
void lost_tasks_settle(struct service_pass *sc, struct slot *slot);
/* Returns the replica's newest task that is marked as lost because its node went down, or NULL. */
const struct task *lost_tasks_find(const struct slot *slot);
/* Returns true if a node has returned with a lost task of the service, so that lost_tasks_settle
 * must run before the service's waiting tasks get nodes. */
bool lost_tasks_are_back(const struct state *s, const char *service_id);

/* Removes t from its networks if its node is down and it is not active. After that, t cannot be
 * reinstated. */
void lost_tasks_detach(struct pass *pass, const struct task *t);
/* Frees network addresses for a waiting task that lacks one: detaches its predecessor on the down
 * node n, and the tasks there that must stop anyway. Leaves room for one change in the
 * transaction. */
void lost_tasks_free_addresses(struct pass *pass, const struct node *n, const struct task *waiting);
#endif
