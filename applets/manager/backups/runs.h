/* runs.h - queries on the backup runs that a repository has snapshots of. Pure.
 *
 * A run is one backup; its parts are the volumes, folders and dumps that it should save. A
 * project's data is consistent only within one run. So code that wants several parts chooses a run
 * here, and takes exactly its parts. A run without a serial number was made by version 0.4, and may
 * have parts from the runs just before it.
 *
 * Results are in `a`, or borrowed from the arguments.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_RUNS_H
#define SB_APPLETS_MANAGER_BACKUPS_RUNS_H
#include "applets/manager/backups/repository.h"

/* Returns the last run that began up to at_ns, or NULL. A run that has found services is preferred
 * to later runs, which have only the volumes that removed services have left. r may be NULL. */
const struct offsite_run *runs_choose(const struct state *s, const struct repository *r,
				      int64_t at_ns);
/* Returns the record of the run that began then, or NULL. */
const struct offsite_run *runs_find(const struct repository *r, int64_t run_at);
/* Returns the last recorded run up to at_ns that has the service's dump, or its volumes instead of
 * the dump; or NULL. */
const struct offsite_run *runs_choose_for_dump(const struct repository *r, const char *service,
					       int64_t at_ns);
/* Returns the time up to which a restore for at_ns may use backups. That is at_ns, unless a run
 * began by then but read its data later: then it is the moment before that run. may_be_listed:
 * at_ns may come from a listing, so a time within the second in which a run began selects that run.
 * r may be NULL. */
int64_t runs_limit_time(const struct repository *r, int64_t at_ns, int may_be_listed);
/* Returns a copy of `run` that keeps only those of its parts that are volumes with a snapshot. */
struct offsite_run runs_list_volumes(struct arena *a, const struct repository *r,
				     const struct offsite_run *run);
/* Returns the run's snapshot of one of its parts, or NULL. */
const struct offsite_snapshot *runs_snapshot(const struct repository *r,
					     const struct offsite_run *run,
					     const struct offsite_run_part *part);
/* Returns a part without a snapshot, or NULL if the run is complete. */
const struct offsite_run_part *runs_find_missing(const struct repository *r,
						 const struct offsite_run *run);
/* Returns the run's part of that name, or NULL. */
const struct offsite_run_part *runs_find_part(const struct offsite_run *run, int kind,
					      const char *name);
/* Returns the snapshot of the state with the run's services, or NULL. */
const struct offsite_snapshot *runs_find_state(const struct state *s,
					       const struct offsite_run *run);
/* Returns when the run with that serial number began, or 0 if there is no such run. */
int64_t runs_time_of_serial(const struct state *s, uint64_t serial);
/* Removes from r the records of backup runs that have no snapshot left. `state` is the repository
 * with the backups of the swarm's state. */
void runs_drop_spent(struct repository *r, const struct repository *state);
#endif
