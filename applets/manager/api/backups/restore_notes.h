/* restore_notes.h - what a user learns of a restore, beyond the parts that return. Pure.
 *
 * Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_API_BACKUPS_RESTORE_NOTES_H
#define SB_APPLETS_MANAGER_API_BACKUPS_RESTORE_NOTES_H
#include "applets/manager/backups/restore_plan.h"

/* Returns the plan's notes, and then the secrets and variables that differ from the backup's.
 * For a stack, each part of its data that stays as it is has a line, too. */
struct strings restore_notes_list(struct arena *a, const struct state *state,
				  const struct restore_query *query,
				  const struct restore_plan *chosen);
/* Returns the services that must run afterwards: those that the restore stops, and those of the
 * stack that it names. Each is a const struct service *. */
struct list restore_notes_services(struct arena *a, const struct state *state,
				   const struct restore_query *query,
				   const struct restore_plan *chosen);
/* Returns the names of the volumes and folders that get other content. */
struct strings restore_notes_volumes(struct arena *a, const struct state *state,
				     const struct restore_plan *chosen);
/* Adds a risk for each database that would get the passwords of another project. */
void restore_notes_ask_about_passwords(struct arena *a, const struct state *state,
				       const struct restore_query *query,
				       struct restore_plan *chosen);
/* Adds a risk for each lost volume of which a host has old data that is newer than the backup. */
void restore_notes_ask_about_old_data(struct arena *a, const struct state *state,
				      struct restore_plan *chosen);
#endif
