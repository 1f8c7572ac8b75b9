/* file_versions.h - preserves the owners and modes of a service's deployed files. Pure.
 *
 * The owners and modes change only with `--force-recreate`, or when they change in the checkout on
 * a manager that last changed the service. The first replica prefers the manager that has the
 * originals of its read-only binds, because tasks there mount the originals.
 *
 * Errors are as in project/project.h. docs/reference/mounts.md has the rules that users see.
 */
#ifndef SB_APPLETS_STACK_COMPOSE_DATA_FILE_VERSIONS_H
#define SB_APPLETS_STACK_COMPOSE_DATA_FILE_VERSIONS_H
#include "applets/stack/compose/project/project.h"
#include "applets/stack/compose/project/up_options.h"

/* Keeps the deployed owners and modes of the chosen services' files if the command runs in another
 * checkout. Call it last before the services' hashes are computed. one_off may be NULL. */
void file_versions_prepare(struct project *p, const struct host *host, const struct up_options *o,
			   const struct declared_service *one_off);
/* Call it after file_versions_prepare. Returns ERR_IN_USE if the deploy would replace the tasks of
 * a service while the user still has to choose which host's data its volume uses: the new tasks
 * could not start. */
[[nodiscard]] int file_versions_check_volumes(const struct project *p, struct errmsg *msg);
/* Returns the value of PROJECT_HASH_LABEL for these settings. */
const char *file_versions_hash(struct arena *a, const struct table *table, const void *object);
/* Returns the secret or config among `references` that is mounted at this path, or NULL. */
const struct payload_reference *file_versions_find_file(const struct list *references,
							const char *path);
#endif
