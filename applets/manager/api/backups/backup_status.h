/* backup_status.h - the requests that show the backups off site. Pure.
 *
 * No answer has a key or credentials.
 */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_STATUS_H
#define SB_APPLETS_MANAGER_API_BACKUPS_BACKUP_STATUS_H
#include "applets/manager/api/private.h"
#include "applets/lib/model/offsite_answers.h"

/* GET /swarm/offsite: struct offsite_status */
[[nodiscard]] enum api_outcome backup_status_read(struct call *c);
/* GET /swarm/offsite/repositories: [struct repository] */
[[nodiscard]] enum api_outcome backup_status_list(struct call *c);

/* Returns true if a login that is limited to these stacks may see the repository. */
bool backup_status_is_readable(const struct strings *stacks, const char *repository);
/* Returns the error of a failed restore, and what that failure means for the services; or "". */
const char *backup_status_restore_error(const struct api_context *context,
					const struct repository *r);
/* Returns the warnings of a restore that has succeeded. */
struct strings backup_status_restore_warnings(const struct api_context *context,
					      const struct repository *r);
#endif
