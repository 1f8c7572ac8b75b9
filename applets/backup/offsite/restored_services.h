/* restored_services.h - judges whether the services run after a restore or a recovery. Pure.
 *
 * A service runs if its replicas have worked for PROGRESS_STABLE_MS without a failure. A program
 * may fail until its database is ready, so only WAITING_STALL_MS without a sound start end the
 * waiting. Jobs, the services of `compose run`, and what a user has stopped do not count.
 */
#ifndef SB_APPLETS_BACKUP_OFFSITE_RESTORED_SERVICES_H
#define SB_APPLETS_BACKUP_OFFSITE_RESTORED_SERVICES_H
#include <stdbool.h>
#include "applets/lib/cli/cli.h"

/* Adds the names of a stack's services to *names; with stack = NULL, those of the whole swarm.
 * 0, or an error of objects_list with msg. */
[[nodiscard]] int restored_services_add_stack(struct cli *cli, const char *stack,
					      struct strings *names, struct errmsg *msg);
/* Waits until these services run. Returns the exit status, after a line for each that does not.
 * is_quiet: it shows no progress. */
[[nodiscard]] int restored_services_require(struct cli *cli, const struct strings *names,
					    bool is_quiet);
#endif
