/* orders.h - adds the nodes' jobs with volumes to the plan of transfers. Pure. */
#ifndef SB_APPLETS_MANAGER_VOLUMES_ORDERS_H
#define SB_APPLETS_MANAGER_VOLUMES_ORDERS_H
#include "applets/manager/transfers/transfer_plan.h"

struct pass;

/* Tells a task's node that the task may start or restart, once the state is known to have the
 * newest version counters (generations) of its volumes. `pass` provides the state, and can be
 * shared by all tasks of a plan. */
void orders_of_task(struct transfer_plan *p, struct pass *pass, const struct task *t);
/* Adds the jobs that follow from the volumes themselves, such as copies and moves. */
void orders_of_volumes(struct transfer_plan *p, const struct state *s);
#endif
