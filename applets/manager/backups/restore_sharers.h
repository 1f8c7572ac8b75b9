/* restore_sharers.h - tells whether others may use the data that a stack's restore replaces. Pure.
 *
 * The swarm knows the other projects that mount a volume or bind a folder. It cannot know who
 * writes to a folder outside the project, so each such folder is treated as shared, even behind `o:
 * bind`. Results are in `a`, or borrowed from the state.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RESTORE_SHARERS_H
#define SB_APPLETS_MANAGER_BACKUPS_RESTORE_SHARERS_H
#include "applets/manager/state/state.h"
#include "applets/lib/model/offsite.h"

struct restore_sharers {
	struct arena *arena;
	const struct state *state;
	const char *stack; /* the stack that gets the data */
	/* the repository that contains `run`, the backup run to restore */
	const struct repository *saved;
	const struct offsite_run *run;
};

/* Returns a sentence for each volume or folder that a restore request changes, and that others than
 * the stack may use. `target` names a volume, or the service whose dump is loaded; `kind` (enum
 * restic_kind) says which. */
struct strings restore_sharers_explain(const struct restore_sharers *x, int kind,
				       const char *target);
/* Returns true if a service of the stack mounts the volume or folder. */
bool restore_sharers_is_mounted(const struct restore_sharers *x, const char *name);
#endif
