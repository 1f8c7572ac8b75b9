/* verification.h - `offsite verify`: tests that the last backups can be restored. Pure.
 *
 * The problem. A backup that restic can read may still be one on which its service does not start.
 *
 * The design. A verification uses the code of a real restore, for one repository at a time. It
 * asks for a dry run on the originals, reads the parts that no service will get, and then runs a
 * restore test for each service with data (restore_test.h). Its requests belong to
 * RESTORE_TEST_REPOSITORY, and change only scratch volumes. All progress is in the state, so a new
 * leader cleans up after an earlier one.
 *
 * A service that does not start is `untried` only if its test lacks something that the service has:
 * a dependency, a hook, privileges, a device, or a mount whose content is unavailable. If the
 * service has passed before with the same settings, it has failed instead.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_VERIFICATION_H
#define SB_APPLETS_MANAGER_BACKUPS_VERIFICATION_H
#include "applets/manager/backups/repository.h"

struct backup_pass;

/* Returns the repositories to verify, in a: `repository`, or if that is NULL, all that have data or
 * images. */
struct strings verification_choose(struct arena *a, const struct state *s, const char *repository);
/* Begins a verification of the named repositories, or adds them to the verification that is under
 * way. */
void verification_begin(struct arena *a, struct offsite_plan *plan, struct strings repositories,
			int64_t wall_ns);
/* Makes the verification clean up and end, if there is one. */
void verification_cancel(struct offsite_plan *plan, int64_t wall_ns);
/* Returns when the next scheduled verification begins, or INT64_MAX if there is none. */
int64_t verification_next(const struct backup_pass *backups);
/* Takes the verification's next step, or begins it by its schedule. Returns true if that has
 * changed the state's repository or RESTORE_TEST_REPOSITORY. */
bool verification_step(struct backup_pass *backups);
#endif
