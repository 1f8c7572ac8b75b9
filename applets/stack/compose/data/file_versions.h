/* file_versions.h - keeps what a command does not mean to change in a service's files. Pure.
 *
 * The owners and modes of deployed files follow only the checkout on a manager that last changed
 * the service, or `--force-recreate`. The first replica prefers the manager that has the originals
 * of its read-only binds, because tasks there mount these.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_FILE_VERSIONS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_FILE_VERSIONS_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Comes last before the services get their hashes. Keeps the deployed owners and modes of the
 * chosen services' files against another checkout. one_off may be NULL. */
void file_versions_prepare(struct project *p, const struct host *host, const struct up_options *o,
			   const struct declared_service *one_off);
/* After file_versions_prepare. ERR_IN_USE: the deploy would replace the tasks of a service whose
 * volume is undecided, so that their replacements would wait. */
[[nodiscard]] int file_versions_check_volumes(const struct project *p, struct errmsg *msg);
/* Returns the value of PROJECT_HASH_LABEL for these settings. */
const char *file_versions_hash(struct arena *a, const struct table *table, const void *object);
/* Returns the one of a container's secrets or configs that has this path, or NULL. */
const struct payload_reference *file_versions_find_file(const struct list *references,
							const char *path);
#endif
