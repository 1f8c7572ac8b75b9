/* settled_one_off.h - the one-off services that a rollback has settled. Pure.
 *
 * A rollback cannot undo a migration, so it leaves that service as it is (state/revisions.h). Until
 * a deploy, an update or a start includes it, nothing needs its success: it gets no further
 * attempt, and `health` has only a notice of a failure. Failed or not, it has the settings of the
 * undone release, so commands that deploy no files pass it over.
 */
#ifndef SB_APPLETS_MANAGER_PASS_SETTLED_ONE_OFF_H
#define SB_APPLETS_MANAGER_PASS_SETTLED_ONE_OFF_H
#include <stdbool.h>
#include "applets/manager/state/state.h"

bool settled_one_off_applies(const struct state *state, const struct service *s);
/* Returns the newest task of a settled service's slot that has not completed, or NULL. Borrowed. */
const struct task *settled_one_off_find_unfinished(const struct state *state,
						   const struct service *s);
#endif
