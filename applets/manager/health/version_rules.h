/* version_rules.h - what `health` says about the nodes' versions and the swarm's level. Pure.
 *
 * Each function returns one sentence in the turn's arena, or NULL if there is nothing to say.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_VERSION_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_VERSION_RULES_H

struct api_context;
struct node;

/* The nodes run different versions. */
const char *version_rules_mixed(const struct api_context *turn);
/* Some node has a higher level than the swarm. */
const char *version_rules_waiting(const struct api_context *turn);
/* The node is older (model/older.h). */
const char *version_rules_older(const struct api_context *turn, const struct node *n);
/* The service's unit on this node is older than its binary. */
const char *version_rules_unit_lacks(const struct api_context *turn, const struct node *n);
#endif
