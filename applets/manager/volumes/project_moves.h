/* project_moves.h - an operator's move of a project, from the command to its result. Pure.
 *
 * The command stores the target in the project's record, and begins the move of its volumes in the
 * same transaction. project_placement/live_migration.h then moves the tasks. The loop here ends the
 * move when everything has arrived, or undoes it for all parts at once when one has failed.
 *
 * A move that has succeeded stores its target as the home (project_placement/project_home.h).
 */
#ifndef SB_APPLETS_MANAGER_VOLUMES_PROJECT_MOVES_H
#define SB_APPLETS_MANAGER_VOLUMES_PROJECT_MOVES_H
#include "applets/manager/mounts/project_data.h"
#include "applets/manager/volumes/volume_control.h"

/* The next two functions are for the API, which has checked each step. The API context needs a
 * transaction. */
/* Begins the move. If data is NULL, the project has no services, and only the choice of node is
 * stored. */
void project_moves_begin(struct pass *pass, const char *name, const struct project_data *data,
			 const char *to);
/* Undoes the move, and stores `err` in the project's record. The tasks that have stopped start
 * again where they were. */
void project_moves_undo(struct pass *pass, const struct project_data *data, const char *err);

/* Zeroed at first. */
struct project_moves {
	int is_due; /* this field and the next three are private */
	int has_live_migrations;
	int has_ended; /* a move has ended since the last run */
	int64_t due_ns;
};

/* Notes a change; with NULL, that anything may have changed. */
void project_moves_note(struct project_moves *m, const struct change *change);
/* Ends the moves that are over, and queues the services and volumes of all live migrations for a
 * check. Returns when it must run again even if nothing changes, or 0. */
int64_t project_moves_run(struct project_moves *m, struct volume_control *c, struct pass *pass);
#endif
