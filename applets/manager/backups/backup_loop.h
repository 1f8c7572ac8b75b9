/* backup_loop.h - the leader's control loop for backups off site (model/offsite.h). Pure.
 *
 * A run saves each part, and then the state, which so lists them. Then it checks each repository,
 * and once a week prunes it, if nothing in it has failed. Each repository has one job at a time,
 * and each node runs restic for one of them.
 *
 *	repository.c    questions to the repositories' objects; runs.c: to their runs
 *	coverage.c      what is saved, and why the rest is not; coverage_report.c: for users
 *	retention.c  which snapshots stay
 *	ownership.c  whether this swarm may write and prune
 *	backup_jobs.c    begins jobs, and gives them to the nodes
 *	backup_run.c     a run's saves in one repository; capture_order.c: their order; maintenance.c: what follows
 *	restore_plan.c     what a user's restore brings back
 *	restore_steps.c  the steps of a restore; restore_volumes.c: those with volumes; restore_holds.c: who must wait
 *	verification.c  tries the way back; restore_test.c: for one service; restore_test_spec.c: its stand-in
 *	recovery.c   the return of a swarm on blank hosts
 *	backup_loop.c    the schedule, and the jobs' results
 *
 * This folder calls only volumes/, transfers/, pass/ and state/.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_BACKUPS_BACKUP_LOOP_H
#define SB_APPLETS_MANAGER_BACKUPS_BACKUP_LOOP_H
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/offsite.h"

#define OFFSITE_SHOWN_NS (3600 * SECOND_NS) /* a restore that has failed shows so long */

/* Zeroed at first. */
struct backup_loop {
	uint64_t era; /* set: see struct node */
	const char *node_id; /* set: the leader's; borrowed */
	struct map reports; /* private: repository's id -> the last word of its job */
	int64_t wake_ns; /* private: nothing is due before then */
};

void backup_loop_done(struct backup_loop *c);
void backup_loop_note(struct backup_loop *c, const struct change *change);
/* Copies a node's report; ignores it unless that node has the job. */
void backup_loop_report(struct backup_loop *c, const struct state *s, const char *node_id,
			const struct restic_report *in);
/* Returns the last report of the repository's job, or NULL. c may be NULL. */
const struct restic_report *backup_jobs_last_report(const struct backup_loop *c,
						    const struct repository *r);
/* Call it after the other loops. */
void backup_loop_run(struct backup_loop *c, struct pass *turn);

struct transfer_plan;
/* Adds the nodes' jobs. No other code gives a node a password. */
void backup_jobs_plan(struct transfer_plan *p, const struct state *s);
/* Adds the destination, and the password of order->repository. New texts are in a. */
void backup_jobs_complete(struct arena *a, const struct state *s, struct restic_order *order);

/* Ends the repository's restore for a user; what it has replaced returns first. r: a copy. Returns
 * why that is refused, or NULL. */
const char *restore_steps_cancel(struct arena *a, const struct state *s, struct repository *r);
/* Makes a failed restore ready for further wishes. Returns 0 if it is still at work. */
int restore_steps_reopen(const struct state *s, struct repository *r);
/* Returns the repositories that `verify` tries, in a: that one, or with NULL all. */
struct strings verification_choose(struct arena *a, const struct state *s, const char *repository);
/* Begins a verification of these, or adds them to the present one. */
void verification_begin(struct arena *a, struct offsite_plan *plan, struct strings repositories,
			int64_t wall_ns);
/* Makes the verification clean up and end, if there is one. */
void verification_cancel(struct offsite_plan *plan, int64_t wall_ns);
/* Returns 1 if the repository's object can list one more run. */
int maintenance_has_room(const struct repository *r);
/* Copies a stack's objects from a saved state into a. The migrations must have run on it. */
struct offsite_stack saved_stack_read(struct arena *a, const struct state *s, const char *stack);

struct restore_hold {
	const char *why; /* the task must not get a node yet; NULL: it may */
	int must_stop; /* it must also end if it runs */
	int must_rest; /* if it has stopped in place, a wish must not start it yet */
};

/* Returns what restores and a recovery mean for the task. */
struct restore_hold restore_holds_find(const struct pass *turn, const struct task *t);

struct recovery_request {
	struct offsite_settings settings; /* the destination, credentials and image from now on */
	const char *node_id; /* of the manager that has saved the state */
	const char *snapshot; /* that it has come from */
	int is_drill; /* backups stay off */
	uint64_t nodes; /* 0: as many as before */
	int64_t wall_ns;
	struct list origins; /* struct restic_origin, of all states at the destination */
	enum offsite_from from;
	/* Set to whether the original may still run: its schedule has not missed two runs since the
	 * destination's last backup. May be NULL. */
	int *original_may_run;
	struct buf *notes; /* gets a line about each database with a dump; may be NULL */
};

/* Changes a saved state, after the migrations and before a manager starts from it: all hosts are
 * lost, and all data is wished back. 0, or ERR_INVALID with msg. */
int recovery_begin(struct state *s, const struct recovery_request *request, struct errmsg *msg);
/* Returns the name of a service that would be empty if the recovery ended now, or NULL. */
const char *recovery_awaited_dump(struct arena *a, const struct state *state);
/* Returns 0, or ERR_INVALID with msg if a database among r's wishes could not start. It would hold
 * its stack until the restore gives up. */
int restore_holds_check_databases(struct arena *a, const struct state *s,
				  const struct repository *r, struct errmsg *msg);
#endif
