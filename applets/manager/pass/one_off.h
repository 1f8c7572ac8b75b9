/* one_off.h - services that never get a second task (ONE_OFF_LABEL). Pure.
 *
 * An exit with 0 lets an update go on. There is an exception for servers, which swarmbox recognises
 * by a published port, several replicas or `--update-*` options. Their update fails if a new task
 * exits where the old task was running.
 */
#ifndef SB_APPLETS_MANAGER_PASS_ONE_OFF_H
#define SB_APPLETS_MANAGER_PASS_ONE_OFF_H
#include "applets/manager/pass/service_pass.h"

/* Returns 1 if the service is such, and has its task: then no other loop may touch it. Removes the
 * service when ONE_OFF_REMOVE_LABEL says so, and when its node is gone. */
int one_off_run(struct service_pass *sc);
#endif
