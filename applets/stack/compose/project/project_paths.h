/* project_paths.h - a project's binds, and the three forms of a path within the project. Pure.
 *
 *	/home/ann/shop/data	local: absolute, in the checkout from which the command runs
 *	./data			of the project: the same in all checkouts. The top is "."
 *	shop:./data		a key: by this the swarm finds the folder again (model/persistent.h)
 *
 * Results are in the command's arena, or borrowed from the arguments.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_PATHS_H
#define SB_APPLETS_STACK_COMPOSE_PROJECT_PROJECT_PATHS_H
#include "applets/stack/compose/project/project.h"

/* Returns the key by which the swarm records an absolute path of the checkout, such as
 * "shop:./data"; or NULL if the path lies outside the project. */
const char *project_path_key(const struct project *p, const char *path);
/* Returns the project path in a key, such as "./data" for "shop:./data"; or NULL. */
const char *project_path_of_key(const char *key);
/* Returns true if the project path equals `outer`, or is below it. */
bool project_path_is_within(const char *path, const char *outer);
/* Returns true if the project path is within any of the `outer` paths. */
bool project_path_is_within_any(const char *path, const struct strings *outer);
/* Returns the absolute path in this checkout. */
const char *project_path_local(const struct project *p, const char *path);

/* Both return the mount of a service's bind. */
struct mount *project_bind_mount(const struct declared_service *d, const struct stack_bind *b);
struct mount *project_bind_at(const struct declared_service *d, uint32_t index);
#endif
