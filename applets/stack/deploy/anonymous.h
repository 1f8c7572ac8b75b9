/* anonymous.h - keeps the anonymous volumes of a stack's single replica. Pure.
 *
 * Each new task would get an empty volume. So the deploy names it, as `compose up` does, and the
 * managers keep that name through later updates by any client (model/persistent.h).
 *
 * docs/reference/volumes.md says which services keep Docker's behaviour.
 */
#ifndef SB_APPLETS_STACK_ANONYMOUS_H
#define SB_APPLETS_STACK_ANONYMOUS_H
#include "applets/lib/cli/cli.h"
#include "applets/lib/model/service.h"

/* Names the spec's anonymous volumes, including those of its image, or warns of those that it
 * cannot keep. The volumes of a running task are taken over. Call it after persistent_inherit.
 * `stored` may be NULL. */
void anonymous_keep(struct cli *cli, const struct service *stored, struct service_spec *spec);
#endif
