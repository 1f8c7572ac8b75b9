/* missing_sources.h - decides whether a bind's missing source is created, refused, or left to
 * the engine of its node. Pure. Errors are as in project/project.h. */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_MISSING_SOURCES_H
#define SB_APPLETS_STACK_COMPOSE_DATA_MISSING_SOURCES_H
#include "applets/stack/compose/data/release_plan.h"

/* Returns the stored service's bind with that source and access, or NULL. */
const struct mount *missing_sources_find_stored(const struct declared_service *d,
						const struct mount *bind);
/* Returns ERR_NOT_FOUND for a missing source with `create_host_path: false`. */
[[nodiscard]] int missing_sources_refuse(const struct stack_bind *b, const char *source,
					 struct errmsg *msg);
/* Refuses a new bind of a socket that this host lacks, if that is the node; NULL means it, too. */
[[nodiscard]] int missing_sources_check_socket(const struct release_plan *r,
					       const struct declared_service *d,
					       const struct stack_bind *b, const char *node_id,
					       struct errmsg *msg);
/* Returns 1 if one of the system's paths is the project's to create. As a tie (model/persistent.h),
 * it then has a home, which knows whether it has had files. home: id of the node on
 * which the tie would begin; NULL means this host. */
int missing_sources_needs_tie(const struct release_plan *r, const struct declared_service *d,
			      const struct stack_bind *b, const char *home);
/* Checks a path of which each node has its own. Returns 1 if the caller must create it here, else 0
 * or an error. */
[[nodiscard]] int missing_sources_check_own(const struct release_plan *r,
					    const struct declared_service *d,
					    const struct stack_bind *b, const char *home,
					    struct errmsg *msg);
/* Once the service has its origin: tells that node's engine what to create, and changes the spec if
 * a file has replaced an empty folder. */
void missing_sources_finish(const struct release_plan *r, const struct declared_service *d);
/* Returns 1 if the engine creates that source of a chosen service, should the caller fail to. */
int missing_sources_is_engines(const struct project *p, const char *path);
#endif
