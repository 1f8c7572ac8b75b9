/* project_volumes.h - searches the swarm's volumes that project_read_volumes has read. Pure.
 *
 * Each volume is borrowed from p->volumes.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_VOLUMES_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_VOLUMES_H
#include "applets/stack/compose/project/project.h"

/* Returns the volume with this name if it has a home, that is, a node with its data; or NULL. name
 * may be NULL. */
const struct volume_answer *project_volume_find(const struct project *p, const char *name);
/* Returns a volume that has a home node and this key, such as "shop:./data"; or NULL. If there are
 * several, it prefers one in use, and then the newest. */
const struct volume_answer *project_volume_find_key(const struct project *p, const char *key);
/* Returns the swarm's volume with this name, also if it has no home; or NULL. */
const struct volume_answer *project_volume_named(const struct project *p, const char *name);
/* Returns the host name of a node that has one of the volumes, or else the node's id. */
const char *project_volume_host(const struct project *p, const char *node_id);
/* Returns true if the container mounts that volume. With `writes`, the mount must be writable. */
bool project_mounts_volume(const struct container_spec *c, const char *name, int writes);
#endif
