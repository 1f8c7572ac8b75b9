/* versions.h - what `health` says about the nodes' versions and the swarm's level. Pure.
 *
 * Each function returns one sentence in the turn's arena, or NULL if there is nothing to say.
 */
#ifndef SB_APPLETS_MANAGER_MONITOR_VERSIONS_H
#define SB_APPLETS_MANAGER_MONITOR_VERSIONS_H

struct api_context;
struct node;

/* The nodes run different versions. */
const char *versions_mixed(const struct api_context *turn);
/* Some node has a higher level than the swarm. */
const char *versions_waiting(const struct api_context *turn);
/* The node is older (model/older.h). */
const char *versions_older(const struct api_context *turn, const struct node *n);
/* The service's unit on this node is older than its binary. */
const char *versions_unit_lacks(const struct api_context *turn, const struct node *n);
#endif
