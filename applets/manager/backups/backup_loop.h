/* backup_loop.h - the leader's control loop for backups off site (model/offsite.h). Pure.
 *
 * The problem. Volumes, dumps and images are spread over many hosts, and a leader can fail at any
 * step. A backup must still be consistent, and no failure may delete the last good one.
 *
 * The terms. A part is what is saved as a unit: a volume or folder, a database dump, an image, or
 * the swarm's state. A run is one backup of all parts. A job is one restic operation on one node. A
 * pass is one iteration of the leader's control loops.
 *
 * The design. Each stack has a restic repository, and so has the swarm's state. The Raft log has an
 * object for each repository, with all progress, so a new leader goes on where the last one has
 * stopped. A pass copies each object, takes at most one step with it, and stores the copy. A
 * repository has one job at a time. A run saves each part, and then the state, so that the saved
 * state lists the parts' snapshots. Then it checks each repository, and prunes it if that is safe.
 *
 * Calls go only downwards in this list:
 *
 *	backup_loop.c        the schedule, and new settings
 *	verification.c       `offsite verify`
 *	restore_test.c       starts one service on its backup; restore_test_spec.c isolates it
 *	restore_plan.c       what a user's restore replaces, and where; see restore_planner.h
 *	restore_steps.c      the phases of a restore; restore_volumes.c: its imports
 *	restore_holds.c      which tasks must wait for a restore
 *	recovery.c           restores a whole swarm on blank hosts
 *	backup_run.c         a run's saves in one repository; capture_order.c: their order
 *	maintenance.c        when a repository is checked, and whether it may be pruned
 *	retention.c          which snapshots stay
 *	ownership.c          whether this swarm may write and prune at its destination
 *	backup_jobs.c        gives jobs to the nodes, and keeps their reports
 *	dumps.c              whether a database is restored from its volumes, or from its dump
 *	coverage.c           what is saved, and why the rest is not
 *	runs.c, repository.c queries on the stored objects
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_BACKUP_LOOP_H
#define SB_APPLETS_MANAGER_BACKUPS_BACKUP_LOOP_H
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/offsite.h"

#define OFFSITE_SHOWN_NS (3600 * SECOND_NS) /* how long a failed restore is shown */

/* Zeroed at first. */
struct backup_loop {
	uint64_t era; /* set by the caller: changes with each restore of the managers */
	const char *node_id; /* set by the caller: the leader's node id; borrowed */
	struct map reports; /* private: the jobs' reports, by the repository's id */
	int64_t wake_ns; /* private: nothing is due before then */
};

void backup_loop_done(struct backup_loop *c);
/* Call it for each change of the state. */
void backup_loop_note(struct backup_loop *c, const struct change *change);
/* Copies a node's report; ignores it unless that node has the job. */
void backup_loop_report(struct backup_loop *c, const struct state *s, const char *node_id,
			const struct restic_report *in);
/* Takes the next step of each repository. Call it after the other loops. */
void backup_loop_run(struct backup_loop *c, struct pass *pass);
#endif
