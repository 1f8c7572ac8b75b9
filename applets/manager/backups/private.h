/* private.h - what the files of this folder share during a pass (see backup_loop.h). Pure. */
#ifndef SB_APPLETS_MANAGER_BACKUPS_PRIVATE_H
#define SB_APPLETS_MANAGER_BACKUPS_PRIVATE_H
#include "applets/manager/backups/backup_loop.h"
#include "applets/manager/backups/coverage.h"
#include "applets/manager/mounts/pinned.h"

#define MINUTE_NS (60 * SECOND_NS)
/* How long to wait for a task to stop or become healthy, or for a volume to settle. */
#define PATIENCE_NS (10 * MINUTE_NS)
/* How long a program must keep running to count as started: after its health check has passed, and
 * if it has no check. */
#define SETTLE_NS	    (5 * SECOND_NS)
#define UNCHECKED_SETTLE_NS (20 * SECOND_NS)

/* The context of one iteration (pass) of the backup loop. A function that takes this and a
 * repository changes a copy of the repository, which backup_loop.c stores. */
struct backup_pass {
	const struct backup_loop *control;
	struct pass *pass;
	const struct state *state;
	struct arena *arena;
	const struct offsite_plan *plan; /* the stored plan, without this pass's changes */
	struct list covered; /* from coverage_all */
	struct map busy; /* ids of the nodes that have a job */
	/* like `busy`, but without the jobs that make or load a database dump */
	struct map crowded;
	struct map deployed; /* names of the repositories that have services */
	/* These flags cover the repositories that this pass has visited so far. The repository with
	 * the swarm's state is visited last. */
	int is_saving; /* the backup run has yet to save some volume, folder or dump */
	int is_running; /* the run has yet to save, check or prune */
	int is_restoring; /* a recovery has yet to restore some data */
	int is_partial; /* a part has failed in this run */
	int is_advancing; /* a recovery's restore goes on, and has not failed */
};
#endif
