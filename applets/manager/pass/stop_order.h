/* stop_order.h - in a planned stop, a service ends before those that it depends on. Pure.
 *
 * A worker may need its database to finish the job in hand. So when a drain or a move takes both,
 * the database's task runs until the worker's has ended. A service also depends on the
 * dependencies of its dependencies, as through a migration that has completed.
 */
#ifndef SB_APPLETS_MANAGER_PASS_STOP_ORDER_H
#define SB_APPLETS_MANAGER_PASS_STOP_ORDER_H
#include "applets/manager/pass/service_pass.h"

/* Returns 1 if that task, which should run, has to stop for the same reason. */
typedef int stop_order_test(struct pass *turn, const struct task *t);

/* Returns 1 if a dependent's task on t's node is stopping, or is about to by `is_next`. Then the
 * pass checks the service again when that one changes. */
int stop_order_holds(struct service_pass *sc, const struct task *t, stop_order_test *is_next);
#endif
