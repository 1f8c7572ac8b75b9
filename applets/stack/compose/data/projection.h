/* projection.h - turns small read-only binds into projected files (model/projected.h). Pure.
 *
 * The problem. A bind's source is a path on the user's computer, but its task may run on any node.
 *
 * The design. If no service can write to a bind, and its files are few and small, each file becomes
 * a secret of the service. The bind then depends on no host, and is removed from the service's
 * binds. find_obstacle has the conditions. binds.h deals with the binds that remain.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_PROJECTION_H
#define SB_APPLETS_STACK_COMPOSE_DATA_PROJECTION_H
#include "applets/stack/compose/project/project.h"

enum {
	/* Every manager keeps projected files in memory, and each file is a mount. */
	BINDS_FILES_MAX = 256,
	BINDS_BYTES_MAX = 4 << 20,
};

/* Turns read-only binds into secrets. The services' lists of binds keep the others. */
void projection_prepare(struct project *p, const struct host *host);
/* Refuses or warns if a chosen service's projected file is only a Git LFS pointer. Call it after
 * projection_prepare. */
[[nodiscard]] int projection_check(const struct project *p, int is_one_off, struct errmsg *msg);
/* Says which of the chosen services' binds are copies. */
void projection_tell(const struct project *p, const struct host *host);
/* Warns of each service whose containers still read a copy of a bind, although new containers would
 * mount the original. Call it after the deploy and project_read_swarm. */
void projection_warn_of_copies(const struct project *p);
#endif
