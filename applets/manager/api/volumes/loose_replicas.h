/* loose_replicas.h - names the data of replicas that do not follow their volume. Pure.
 *
 * Such replicas use whatever their node has under that name (manager/mounts/pinned.h). So their
 * data may be split between nodes, or stay behind on a node that has no replica. A service whose
 * labels say that it needs no data, as for a cache, does not count. Each function returns a
 * sentence in `a`, or NULL.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_LOOSE_REPLICAS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_LOOSE_REPLICAS_H
#include "applets/manager/state/state.h"

/* Says that a project's replicas write to that volume on several nodes. */
const char *loose_replicas_split(struct arena *a, const struct state *s, const struct volume *v);
/* Says that a node has data of that volume which no replica sees. */
const char *loose_replicas_left(struct arena *a, const struct state *s, const struct volume *v);
/* Says that a drain of the node would leave such data. */
const char *loose_replicas_drained(struct arena *a, const struct state *s, const struct volume *v,
				   const char *node_id);
#endif
