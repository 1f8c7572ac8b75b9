/* loose_replicas.h - warns about the data of replicas that are not pinned to their volume. Pure.
 *
 * Such replicas may run on any node, and use whatever that node has under the volume's name
 * (manager/mounts/pinned.h). So their data may be split between nodes, or stay behind on a node
 * that has no replica. A service whose labels say that it needs no data, such as a cache, is
 * ignored. Each function returns a sentence in `a`, or NULL.
 */
#ifndef SB_APPLETS_MANAGER_API_VOLUMES_LOOSE_REPLICAS_H
#define SB_APPLETS_MANAGER_API_VOLUMES_LOOSE_REPLICAS_H
#include "applets/manager/state/state.h"

/* Warns if a project's replicas write to that volume on several nodes. */
const char *loose_replicas_split(struct arena *a, const struct state *s, const struct volume *v);
/* Warns if a node has data of that volume which no replica sees. */
const char *loose_replicas_left(struct arena *a, const struct state *s, const struct volume *v);
/* Warns if a drain of the node would leave a replica's data behind. */
const char *loose_replicas_drained(struct arena *a, const struct state *s, const struct volume *v,
				   const char *node_id);
#endif
