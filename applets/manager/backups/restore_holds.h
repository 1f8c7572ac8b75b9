/* restore_holds.h - which tasks a restore keeps from running. Pure.
 *
 * The problem. No task may see a part of the old data beside a part of the new.
 *
 * The design. The users of the volumes wait until all volumes are replaced. While a dump is loaded,
 * any service of the stack may be a client of the database. So only the database runs, with its
 * dependencies and its sidecar group. Holds are not stored; they follow from the restore's
 * requests.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_HOLDS_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_HOLDS_H
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/offsite.h"

struct restore_hold {
	const char *why; /* why the task must not be scheduled yet, or NULL if it may */
	int must_stop; /* the task must also stop if it is running */
	int must_rest; /* if the task has stopped in place, a user cannot start it yet */
};

/* Returns what restores and a recovery mean for the task. */
struct restore_hold restore_holds_find(const struct pass *pass, const struct task *t);
/* Returns a task that r's restore holds, and that has yet to end; or NULL. */
const struct task *restore_holds_find_running(const struct pass *pass, const struct repository *r);
/* Returns 0, or ERR_INVALID with msg if a database among r's requests could not start. Such a
 * database would block its stack until the restore gives up. */
[[nodiscard]] int restore_holds_check_databases(struct arena *a, const struct state *s,
						const struct repository *r, struct errmsg *msg);
#endif
