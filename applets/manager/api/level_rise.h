/* level_rise.h - when the swarm's feature level may rise, and what keeps it down. Pure.
 *
 * The level (model/level.h) determines which features and formats the swarm may use. It rises by
 * one when every manager is connected and supports the next level, no node is in the test run of a
 * new binary, and the operator has not set --hold-level. It never falls. The leader decides by this
 * rule, and error messages and `health` use it for their explanations.
 */
#ifndef SB_APPLETS_MANAGER_API_LEVEL_RISE_H
#define SB_APPLETS_MANAGER_API_LEVEL_RISE_H
#include <stdbool.h>
#include <stdint.h>

struct api_context;
struct api_manager;
struct arena;
struct level_need;
struct node;
struct state;

/* Returns why the swarm cannot have that level yet, and what to do, in the API context's arena; or
 * NULL if it can. The state must have its cluster object. */
[[nodiscard]] const char *level_rise_obstacle(const struct api_context *context, uint32_t level);
/* Returns the error for a change that needs a higher level than the swarm has. */
[[nodiscard]] const char *level_rise_refusal(const struct api_context *context,
					     const struct level_need *need);
/* Returns why a binary of that level must not be a manager of this swarm, or NULL if it may. */
[[nodiscard]] const char *level_rise_excludes(const struct api_context *context, uint32_t level);
/* Returns true if the manager m is connected, but its binary's level is below the swarm's level or
 * LEVEL_OLDEST. */
bool level_rise_is_behind(const struct api_context *context, const struct api_manager *m);
/* Returns the message for users if --hold-level keeps the swarm at a level that is too low for this
 * binary (migrate_is_held). */
const char *level_rise_held(const struct state *s, struct arena *a);
/* Returns the message for users of a manager that is too old for the swarm
 * (context->lacks_level). */
const char *level_rise_lacking(const struct api_context *context);
/* Returns the lowest level that the node's binary may have: the swarm's level for a manager, and
 * the level that its tasks need for a worker. */
uint32_t level_rise_floor(const struct api_context *context, const struct node *node);
#endif
