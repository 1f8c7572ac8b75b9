/* restore_notes.h - the notes and risks that a restore reports to the user. Pure.
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_RESTORE_NOTES_H
#define SB_APPLETS_MANAGER_API_BACKUPS_RESTORE_NOTES_H
#include "applets/manager/backups/restore_plan.h"

/* Returns the notes of the restore plan `chosen`, and then the secrets and variables that differ
 * from those in the backup. When a whole stack is restored, adds a line for each of its volumes and
 * folders that is not restored. */
struct strings restore_notes_list(struct arena *a, const struct state *state,
				  const struct restore_query *query,
				  const struct restore_plan *chosen);
/* Returns the services that must run afterwards: the services that the restore stops, and all
 * services of the stack in the query. Each is a const struct service *. */
struct list restore_notes_services(struct arena *a, const struct state *state,
				   const struct restore_query *query,
				   const struct restore_plan *chosen);
/* Returns the names of the volumes and folders whose content the restore replaces. */
struct strings restore_notes_volumes(struct arena *a, const struct state *state,
				     const struct restore_plan *chosen);
/* Adds a risk, which the user must confirm, to `chosen` for each database that would get the
 * passwords of another project. */
void restore_notes_ask_about_passwords(struct arena *a, const struct state *state,
				       const struct restore_query *query,
				       struct restore_plan *chosen);
/* Adds a risk, which the user must confirm, to `chosen` for each lost volume of which some host
 * still has data that is newer than the backup. */
void restore_notes_ask_about_old_data(struct arena *a, const struct state *state,
				      struct restore_plan *chosen);
#endif
