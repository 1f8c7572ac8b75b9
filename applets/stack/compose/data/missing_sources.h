/* missing_sources.h - decides whether a bind's missing source is created, refused, or left to
 * the engine of its node. Pure. Errors are as in project/project.h.
 *
 * A system path that existed before is created again only after `down`. A name like a socket's is
 * never created, because a folder would block the program that creates the socket. From another
 * computer, a new system path is created only below /var/log and /dev/shm, for a service with one
 * replica.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_MISSING_SOURCES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_MISSING_SOURCES_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns the stored service's bind with the same source and read-only flag, or NULL. */
const struct mount *missing_sources_find_stored(const struct declared_service *d,
						const struct mount *bind);
/* Returns ERR_NOT_FOUND for a missing source with `create_host_path: false`. */
[[nodiscard]] int missing_sources_refuse(const struct stack_bind *b, const char *source,
					 struct errmsg *msg);
/* Refuses a new bind of a socket that is missing on this host. It checks only if node_id is this
 * host's node, or NULL. */
[[nodiscard]] int missing_sources_check_socket(const struct release_plan *r,
					       const struct declared_service *d,
					       const struct stack_bind *b, const char *node_id,
					       struct errmsg *msg);
/* Returns true if the project must create a system path, such as /var/log/shop. The path then
 * becomes a tie (model/persistent.h): a volume without content that keeps the service on one node,
 * which remembers whether the path has had files. `home` is the id of the node on which the path
 * would be created, or NULL for this host. */
bool missing_sources_needs_tie(const struct release_plan *r, const struct declared_service *d,
			       const struct stack_bind *b, const char *home);
/* Checks a bind for which each node uses its own path. Returns 1 if the caller must create the path
 * here, else 0 or an error. */
[[nodiscard]] int missing_sources_check_own(const struct release_plan *r,
					    const struct declared_service *d,
					    const struct stack_bind *b, const char *home,
					    struct errmsg *msg);
/* Sets the bind options that tell the engine which sources to create, and changes the spec if a
 * file has replaced an empty folder. Call it once the service's origin is chosen
 * (bind_origin.h). */
void missing_sources_finish(const struct release_plan *r, const struct declared_service *d);
/* Returns true if the engine will create this bind source of a chosen service, even if the caller
 * fails to create it. */
bool missing_sources_is_engines(const struct project *p, const char *path);
#endif
