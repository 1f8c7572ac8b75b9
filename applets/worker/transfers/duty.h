/* duty.h - one entry of the leader's list of transfers, for the files of this folder. Pure. */
#ifndef SB_APPLETS_WORKER_TRANSFERS_DUTY_H
#define SB_APPLETS_WORKER_TRANSFERS_DUTY_H
#include "applets/worker/transfers/transfers.h"

struct duty {
	const struct transfer *what; /* in duties.arena */
	uint64_t job; /* 0: none runs */
	uint64_t due_ms, started_ms;
	unsigned tries;
	unsigned failures; /* of a second copy, without refusals */
	int is_listed, is_over;
	int is_change; /* restores, clears or removes a volume, without a task */
	int has_marked; /* a job has sent the volumes, and so has marked them */
	int has_failed; /* the last report had an error, which says more than a
					 * refusal */
	uint64_t step; /* for its next job, see struct transfer */
	uint64_t checked_id; /* each job with a higher id has begun after the last check */
	uint64_t alone_ms; /* since when a check's task has had no manager; 0: it has one */
	int is_passed; /* with is_over: the check's task may start */
};

/* ---- checks.c: for TRANSFER_CHECK ---- */

void checks_ended(struct duties *duties, struct duty *d, const struct event_transfer_done *ev);
/* Lets the task start when it may, and stops it at its fence. Call it after each event. */
void checks_pump(struct duties *duties, struct duty *d);
#endif
