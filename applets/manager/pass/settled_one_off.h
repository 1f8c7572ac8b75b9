/* settled_one_off.h - one-off services, such as migrations, that a rollback has skipped. Pure.
 *
 * A rollback cannot undo a migration, so it leaves that service as it is (state/revisions.h). Until
 * a deploy, an update or a start includes the service, nothing needs it to succeed: it is not
 * retried, and `health` shows its failure only as a notice. Failed or not, it has the settings of
 * the undone release, so commands that deploy no files skip it.
 */
#ifndef SB_APPLETS_MANAGER_PASS_SETTLED_ONE_OFF_H
#define SB_APPLETS_MANAGER_PASS_SETTLED_ONE_OFF_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

bool settled_one_off_applies(const struct state *state, const struct service *s);
/* If a rollback has skipped the one-off service s, returns the newest task of a replica that has
 * not completed. Otherwise returns NULL. The task is borrowed. */
const struct task *settled_one_off_find_unfinished(const struct state *state,
						   const struct service *s);
#endif
