/* one_off.h - services that never get a second task (ONE_OFF_LABEL). Pure. */
#ifndef SB_APPLETS_MANAGER_PASS_ONE_OFF_H
#define SB_APPLETS_MANAGER_PASS_ONE_OFF_H
#include "applets/manager/pass/service_pass.h"

/* Returns true if the service is a one-off and has its task; no other loop may then touch it.
 * Removes the service when ONE_OFF_REMOVE_LABEL says so, or when its node is gone. */
bool one_off_run(struct service_pass *sc);
#endif
