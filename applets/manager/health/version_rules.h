/* version_rules.h - what `health` says about the nodes' versions and the swarm's level. Pure.
 *
 * Each function returns one sentence in the API context's arena, or NULL if there is nothing to
 * say.
 */
#ifndef SB_APPLETS_MANAGER_HEALTH_VERSION_RULES_H
#define SB_APPLETS_MANAGER_HEALTH_VERSION_RULES_H

struct api_context;
struct node;

/* Reports that the nodes run different versions. */
const char *version_rules_mixed(const struct api_context *context);
/* Reports why the swarm's level stays below that of some node. */
const char *version_rules_waiting(const struct api_context *context);
/* Reports that the node's version is too old (model/older.h). */
const char *version_rules_older(const struct api_context *context, const struct node *n);
/* Reports that the node's systemd unit is too old for its binary. */
const char *version_rules_unit_lacks(const struct api_context *context, const struct node *n);
#endif
