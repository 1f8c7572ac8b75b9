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
/* Reinstates a lost task of the slot, or stops it, as soon as that can be decided. */
void lost_tasks_settle(struct service_pass *sc, struct slot *slot);
/* Returns the slot's newest lost task, or NULL. */
const struct task *lost_tasks_find(const struct slot *slot);
/* Returns true if lost_tasks_settle must run before the service's waiting tasks get nodes. */
bool lost_tasks_are_back(const struct state *s, const char *service_id);

/* Removes t from its networks if its node is down and it is not active. After that, t cannot be
 * reinstated. */
void lost_tasks_detach(struct pass *pass, const struct task *t);
/* For a waiting task that lacks an address: detaches its predecessor on that node, and the tasks
 * there that must stop anyway. Leaves room for one change. */
void lost_tasks_free_addresses(struct pass *pass, const struct node *n, const struct task *waiting);
#endif
