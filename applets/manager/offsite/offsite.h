/* offsite.h - the leader's control loop for backups off site (model/offsite.h). Pure.
 *
 * A run saves each part, and then the state, which so lists them. Then it checks each repository,
 * and prunes it if nothing in it has failed. Each node and each repository has one job at a time.
 *
 *	records.c    questions to the repositories' objects
 *	cover.c      what is saved, and why the rest is not
 *	retention.c  which snapshots stay
 *	ownership.c  whether this swarm may write and prune
 *	errands.c    begins jobs, and gives them to the nodes
 *	saving.c     a run's steps in one repository; restoring.c: those of a restore
 *	recovery.c   the return of a swarm on blank hosts
 *	offsite.c    the schedule, and the jobs' results
 *
 * This folder calls only volumes/, transfers/, pass/ and state/.
 */
#ifndef SB_APPLETS_MANAGER_OFFSITE_OFFSITE_H
#define SB_APPLETS_MANAGER_OFFSITE_OFFSITE_H
#include "applets/manager/pass/pass.h"
#include "model/offsite.h"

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

struct recovery_request {
	struct offsite_settings settings; /* the destination, credentials and image from now on */
	const char *node_id; /* of the manager that has saved the state */
	const char *snapshot; /* that it has come from */
	int is_drill; /* backups stay off */
	uint64_t nodes; /* 0: as many as before */
	int64_t wall_ns;
	struct list origins; /* struct restic_origin, of all states at the destination */
};

/* Changes a saved state, before a manager starts from it: all hosts are lost, and all data is
 * wished back. 0, or ERR_INVALID with msg. */
int recovery_begin(struct state *s, const struct recovery_request *request, struct errmsg *msg);
/* Returns the name of a service that would be empty if the recovery ended now, or NULL. */
const char *recovery_awaited_dump(struct arena *a, const struct state *state);
/* Returns why the task must not get a node yet, or NULL. */
const char *recovery_holds(const struct pass *turn, const struct task *t);
#endif
