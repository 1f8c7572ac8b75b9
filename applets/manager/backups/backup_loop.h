/* offsite.h - the leader's control loop for backups off site (model/offsite.h). Pure.
 *
 * A run saves each part, and then the state, which so lists them. Then it checks each repository,
 * and once a week prunes it, if nothing in it has failed. Each repository has one job at a time,
 * and each node runs restic for one of them.
 *
 *	records.c    questions to the repositories' objects; runs.c: to their runs
 *	cover.c      what is saved, and why the rest is not; cover_report.c: for users
 *	retention.c  which snapshots stay
 *	ownership.c  whether this swarm may write and prune
 *	errands.c    begins jobs, and gives them to the nodes
 *	saving.c     a run's saves in one repository; moment.c: their order; tending.c: what follows
 *	choice.c     what a user's restore brings back
 *	restoring.c  the steps of a restore; switching.c: those with volumes; holds.c: who must wait
 *	verifying.c  tries the way back; trying.c: for one service; trial.c: its stand-in
 *	recovery.c   the return of a swarm on blank hosts
 *	offsite.c    the schedule, and the jobs' results
 *
 * This folder calls only volumes/, transfers/, pass/ and state/.
 *
 * docs/reference/backups.md has the rules that users see.
 */
#ifndef SB_APPLETS_MANAGER_OFFSITE_OFFSITE_H
#define SB_APPLETS_MANAGER_OFFSITE_OFFSITE_H
#include "applets/manager/pass/pass.h"
#include "applets/lib/model/offsite.h"

#define OFFSITE_SHOWN_NS (3600 * SECOND_NS) /* a restore that has failed shows so long */

/* Zeroed at first. */
struct offsite {
	uint64_t era; /* set: see struct node */
	const char *node_id; /* set: the leader's; borrowed */
	struct map reports; /* private: repository's id -> the last word of its job */
	int64_t wake_ns; /* private: nothing is due before then */
};

void offsite_done(struct offsite *c);
void offsite_note(struct offsite *c, const struct change *change);
/* Copies a node's report; ignores it unless that node has the job. */
void offsite_report(struct offsite *c, const struct state *s, const char *node_id,
		    const struct restic_report *in);
/* Returns the last report of the repository's job, or NULL. c may be NULL. */
const struct restic_report *offsite_news(const struct offsite *c, const struct repository *r);
/* Call it after the other loops. */
void offsite_run(struct offsite *c, struct pass *turn);

struct transfer_plan;
/* Adds the nodes' jobs. No other code gives a node a password. */
void errands_plan(struct transfer_plan *p, const struct state *s);
/* Adds the destination, and the password of order->repository. New texts are in a. */
void errands_complete(struct arena *a, const struct state *s, struct restic_order *order);

/* Ends the repository's restore for a user; what it has replaced returns first. r: a copy. Returns
 * why that is refused, or NULL. */
const char *restoring_cancel(struct arena *a, const struct state *s, struct repository *r);
/* Makes a failed restore ready for further wishes. Returns 0 if it is still at work. */
int restoring_reopen(const struct state *s, struct repository *r);
/* Returns the repositories that `verify` tries, in a: that one, or with NULL all. */
struct strings verifying_choose(struct arena *a, const struct state *s, const char *repository);
/* Begins a verification of these, or adds them to the present one. */
void verifying_begin(struct arena *a, struct offsite_plan *plan, struct strings repositories,
		     int64_t wall_ns);
/* Makes the verification clean up and end, if there is one. */
void verifying_cancel(struct offsite_plan *plan, int64_t wall_ns);
/* Returns 1 if the repository's object can list one more run. */
int tending_has_room(const struct repository *r);
/* Copies a stack's objects from a saved state into a. The migrations must have run on it. */
struct offsite_stack saved_stack_read(struct arena *a, const struct state *s, const char *stack);

struct hold {
	const char *why; /* the task must not get a node yet; NULL: it may */
	int must_stop; /* it must also end if it runs */
	int must_rest; /* if it has stopped in place, a wish must not start it yet */
};

/* Returns what restores and a recovery mean for the task. */
struct hold holds_find(const struct pass *turn, const struct task *t);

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
	int *may_have_rival;
	struct buf *notes; /* gets a line about each database with a dump; may be NULL */
};

/* Changes a saved state, after the migrations and before a manager starts from it: all hosts are
 * lost, and all data is wished back. 0, or ERR_INVALID with msg. */
int recovery_begin(struct state *s, const struct recovery_request *request, struct errmsg *msg);
/* Returns the name of a service that would be empty if the recovery ended now, or NULL. */
const char *recovery_awaited_dump(struct arena *a, const struct state *state);
/* Returns 0, or ERR_INVALID with msg if a database among r's wishes could not start. It would hold
 * its stack until the restore gives up. */
int holds_check_databases(struct arena *a, const struct state *s, const struct repository *r,
			  struct errmsg *msg);
#endif
