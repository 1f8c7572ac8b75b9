/* payload_rotation.h - decides whether a failed update may be rolled back automatically. Pure.
 *
 * Restoring old files, configs and secrets does no harm. But any other part of a release may have
 * converted the data, or may protect it, and the old version must not run then. So a release is
 * rolled back automatically only if it has changed nothing else, in any service of its stack.
 *
 * docs/reference/secrets.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_PASS_PAYLOAD_ROTATION_H
#define SB_APPLETS_MANAGER_PASS_PAYLOAD_ROTATION_H
#include "applets/manager/state/state.h"

/* Returns true if only read-only files, configs and secrets have changed since the service's last
 * good version. The service must have a previous spec. a: scratch memory. */
bool payload_rotation_is_only_change(struct arena *a, const struct state *state,
				     const struct service *s);
#endif
