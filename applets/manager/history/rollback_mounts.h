/* rollback_mounts.h - what a rollback does with a service's mounts. Pure.
 *
 * What the service writes is data, and stays as it is. What a release has brought returns. Where
 * no node can take it back, as in a checkout, it stays, and a warning names it.
 */
#ifndef SB_APPLETS_MANAGER_HISTORY_ROLLBACK_MOUNTS_H
#define SB_APPLETS_MANAGER_HISTORY_ROLLBACK_MOUNTS_H
#include "applets/manager/api/private.h"

/* Adapts the spec of that revision to the service as it is now, which may be NULL. Returns 0, or -1
 * after replying with an error. */
int rollback_mounts_adapt(struct call *c, uint64_t revision, const struct service *now,
			  struct service_spec *spec);
#endif
