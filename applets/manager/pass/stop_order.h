/* stop_order.h - in a planned stop, a service ends before those that it depends on. Pure.
 *
 * A worker may need its database to finish its current job. So when a drain or a move stops both,
 * the database's task runs until the worker's task has ended. A service also depends on the
 * dependencies of its dependencies, such as through a migration that has completed.
 */
#ifndef SB_APPLETS_MANAGER_PASS_STOP_ORDER_H
#define SB_APPLETS_MANAGER_PASS_STOP_ORDER_H
#include "applets/manager/pass/service_pass.h"

/* Returns 1 if t, which should run, has to stop for the same reason as the task being checked. */
typedef int stop_order_test(struct pass *turn, const struct task *t);

/* Returns true if a task on t's node that depends on t is stopping, or is about to according to
 * `is_next`. The service is then checked again when that task's service changes. */
bool stop_order_holds(struct service_pass *sc, const struct task *t, stop_order_test *is_next);
#endif
