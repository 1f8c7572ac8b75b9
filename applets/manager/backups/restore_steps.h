/* restore_steps.h - carries out a repository's restore requests. Pure.
 *
 * The problem. A restore replaces live data, on several hosts, and any step can fail. The services
 * must end up with all of the backup or with all of their former data, and never run on a mix.
 *
 * The design. A request restores one part: a volume, folder, database dump or image. These are the
 * only changes of phase; enter_phase asserts them:
 *
 *	FETCHING ---> SWITCHING ---> the end
 *	 ^ |              |
 *	 | |              v
 *	 | |          REVERTING ---> the end, with the former data
 *	 | v              |
 *	STUCK <-----------+          there is no former data
 *
 * All parts are fetched into staging folders while the services run, so a damaged backup changes
 * nothing. Then the services are stopped (restore_holds.h), the volumes are replaced, and each dump
 * is loaded into emptied volumes. Any failure after that, even a power cut, brings the former
 * content back. A stuck restore waits for the user; a recovery fetches again, after ever longer
 * pauses.
 *
 * A client may also upload all parts itself, from any source (api/volumes/staged_parts.h). Such
 * requests have nothing to fetch, and work even if backups are off.
 *
 * In a recovery, and with OFFSITE_FROM_EITHER, a database that gets its volumes keeps its dump as a
 * fallback (a "spare"). SWITCHING then lasts until the database has started. If it does not start,
 * its volumes are emptied, and the dump is loaded.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_STEPS_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_STEPS_H
#include "applets/manager/backups/repository.h"

struct backup_pass;

/* Takes the restore's next step. In this header, r is a copy that the caller stores. */
void restore_steps_next(struct backup_pass *backups, struct repository *r);
/* Processes the result of r's job: a fetch or a load. */
void restore_steps_take_result(struct backup_pass *backups, struct repository *r,
			       const struct restic_report *in);
/* Cancels the restore for a user, after putting back what it has replaced. Returns why the cancel
 * is refused, or NULL. */
[[nodiscard]] const char *restore_steps_cancel(struct arena *a, const struct state *s,
					       struct repository *r);
/* Makes a failed restore ready for further requests. Returns false if the restore is still
 * active. */
[[nodiscard]] bool restore_steps_reopen(const struct state *s, struct repository *r);
/* Ends the restore, although the state of its volumes is unknown. If the restore may have changed
 * them, their services stay stopped. */
void restore_steps_abandon(struct repository *r);
#endif
