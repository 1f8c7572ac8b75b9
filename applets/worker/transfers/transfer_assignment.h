/* transfer_assignment.h - one entry of the leader's list of transfers, as its node keeps it; for
 * the files of this folder. Pure.
 *
 * The leader repeats its whole list after each change, and a job may fail or take hours. So the
 * node keeps this state for each entry, and starts one job after another until the entry is over or
 * leaves the list. Calls go one way: from duties.c, which keeps the list, to transfer_jobs.c, which
 * decides when a job starts, to the files for each kind of job.
 */
#ifndef SB_APPLETS_WORKER_TRANSFERS_TRANSFER_ASSIGNMENT_H
#define SB_APPLETS_WORKER_TRANSFERS_TRANSFER_ASSIGNMENT_H
#include "applets/worker/transfers/transfers.h"
#include "base/id.h"

enum {
	FIRST_TRY_MS = 100, /* the other end gets its list at about the same time */
	SECOND_COPY_MS = 1000, /* a task may bring a second copy meanwhile, or a holder report it */
};

/* What idle_rounds.c knows of a regular copy. All but `id` is only for the peer. */
struct idle_state {
	char id[ID_LEN + 1]; /* as in struct idle_copy; "": the assignment is no such copy */
	uint64_t step; /* of the stored copy; 0: the next round is a transfer */
	uint64_t digest, fingerprint; /* as in struct idle_copy, like the next */
	bool has_obstacle;
	unsigned changes; /* the last transfers in a row that have brought some */
	uint64_t round; /* id of the round that asks about the copy; 0: none */
	uint64_t took_ms; /* the duration of the last round or transfer */
	uint64_t inspected_ms;
};

struct transfer_assignment {
	const struct transfer *what; /* in duties.arena */
	struct restic_report *result; /* likewise, of a backup that is over; else NULL */
	uint64_t job; /* 0: none runs */
	uint64_t due_ms, started_ms;
	unsigned tries;
	unsigned failures; /* of a second copy or a draft, without refusals */
	int is_listed, is_over;
	int is_change; /* restores, clears or removes a volume, without a task */
	int has_marked; /* a job has sent the volumes, and so has marked them */
	int has_failed; /* the last report had an error, which says more than a refusal */
	uint64_t step; /* receiver_step of its next job */
	uint64_t checked_id; /* each job with a higher id has begun after the last check or draft */
	int needs_rest; /* it copies a stopped container's volumes, and ends when that starts */
	int is_passed; /* with is_over: the check's task may start */
	int needs_files; /* no job has had the check's present `tracked` yet */
	int is_for_files; /* the job has only those, because its task is not about to start */
	int skips_files; /* the job lacks them, because they may have failed the last one */
	int is_unpacking; /* the job is the second of a draft's two */
	int awaits_list; /* a draft is unpacked, and its report waits for a list after checked_id */
	unsigned drafts; /* that the target has unpacked */
	int is_dialling; /* the job has not accepted its connection */
	/* A sender dials then; a receiver waits for that until then. 0: no time. */
	uint64_t call_ms;
	struct idle_state idle;
};

/* ---- transfer_jobs.c ---- */

/* Returns the text by which both ends name the transfer, for this step. */
const char *transfer_jobs_request(struct duties *duties, const struct transfer *x);
/* Cancels the job, if one runs. The caller clears d->job, or drops the assignment. */
void transfer_jobs_cancel(struct duties *duties, const struct transfer_assignment *d);

/* ---- idle_rounds.c ---- */

/* Takes an entry of the leader's list. is_fresh: it is new, or has a new session or interval. */
void idle_rounds_assign(struct transfer_assignment *d, bool is_fresh);
/* Takes the report of a stored copy. facts: "SAME,DIGEST,FINGERPRINT" of its job's result. */
void idle_rounds_fetched(struct duties *duties, struct transfer_assignment *d,
			 const struct session_copied *copied, struct slice facts);
/* For an assignment that is due. Returns true if an idle round takes the place of its job. */
bool idle_rounds_replace_fetch(struct duties *duties, struct transfer_assignment *d);
/* Takes the end of a job. Returns false if it is no job of a round. */
bool idle_rounds_ended(struct duties *duties, const struct event_transfer_done *ev);
/* Ends the rounds that take too long, or have lost their session. */
void idle_rounds_expire(struct duties *duties);
void idle_rounds_done(struct duties *duties);

/* ---- image_transfers.c ---- */

/* Ends the turn of the task that fetches, and runs the tasks that have waited for it. */
void image_transfers_end_fetch(struct duties *duties, int is_over, int has_image);
/* Ends that turn when the task has had no source for too long. is_answered: the leader's list has
 * an entry for the task. */
void image_transfers_await_sources(struct duties *duties, const struct worker_task *fetcher,
				   int is_answered);
/* Take the end of a fetch for a task, and of a fetch of a second copy. */
void image_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *d,
				 const struct event_transfer_done *ev);
void image_transfers_copy_ended(struct duties *duties, struct transfer_assignment *d,
				const struct event_transfer_done *ev);

/* ---- volume_transfers.c ---- */

/* Returns 1 for a move's copy that is not the last. */
int volume_transfers_is_draft(const struct transfer *x);
/* Returns 1 for a job that freezes the volumes' writers. */
int volume_transfers_freezes(const struct transfer *x);
/* Returns 1 if the transfer's task has a stopped container, which may start again. */
int volume_transfers_is_resting(struct duties *duties, const struct transfer *x);
/* Returns 1 if the engine and the tasks allow the sender's job now. */
int volume_transfers_may_send(struct duties *duties, const struct transfer_assignment *d);
/* Returns 1 for a removal that only a report of its own can confirm. */
int volume_transfers_reports_removal(const struct transfer *x);
/* Runs the tasks that volume_transfers_hold_task may have held. */
void volume_transfers_wake_tasks(struct duties *duties);
/* Returns 1 while a volume of the task has yet to be restored or cleared. */
int volume_transfers_await_content(struct duties *duties, const struct worker_task *t);
/* Takes the end of a job that sends volumes or an image. */
void volume_transfers_send_ended(struct duties *duties, struct transfer_assignment *d, int err);
/* Take the end of a fetch of volumes, and of a job with is_change. */
void volume_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *d,
				  const struct event_transfer_done *ev);
void volume_transfers_change_ended(struct duties *duties, struct transfer_assignment *d,
				   const struct event_transfer_done *ev);

/* ---- confirmations.c: the peer's memory of the answers in idle rounds ---- */

struct confirmation {
	uint64_t generation, step;
	uint64_t at_ns; /* the swarm's time at which the copy was current */
	uint64_t began_ms; /* when that round began */
};

/* id: as in struct idle_copy. */
void confirmations_keep(struct duties *duties, struct slice id, struct confirmation c);
/* Returns them as a text for confirmations_recall, for this step. Drops the unneeded ones. */
struct slice confirmations_write(struct duties *duties);
/* Sends them to a new leader. */
void confirmations_remind(struct duties *duties);

/* ---- reverse_dial.c: the sender of volumes dials, if the receiver cannot reach it ---- */

#define REVERSE_REQUEST "call" /* follows the request and a '+' */

/* Takes a new assignment. */
void reverse_dial_begin(struct duties *duties, struct transfer_assignment *d);
/* Returns 1 if this node has last seen that the receiver cannot reach its sender. */
int reverse_dial_is_needed(const struct duties *duties, const struct transfer_assignment *d);
/* Notes that the other end has dialled. */
void reverse_dial_asked(struct duties *duties, struct transfer_assignment *d);
/* Takes the end of a job that sends or fetches. Returns 1 if it is not worth a report or a rest. */
int reverse_dial_ended(struct duties *duties, struct transfer_assignment *d, int err);
/* Notes at the sender that an idle round has asked about the copy, or has found a change. */
void reverse_dial_scanned(struct duties *duties, struct transfer_assignment *d, bool is_same);
/* Tells the driver whether other nodes may dial this one, the fences and the confirmations. */
void reverse_dial_listen(struct duties *duties);
/* Returns when the next copy should begin, after the job of one. */
uint64_t reverse_dial_next_copy_ms(const struct duties *duties,
				   const struct transfer_assignment *d);

/* ---- backup_results.c: for TRANSFER_BACKUP ---- */

void backup_results_ended(struct duties *duties, struct transfer_assignment *d,
			  const struct event_transfer_done *ev);
/* Copies the result to duties.arena, and reports it to a new session. */
void backup_results_repeat(struct duties *duties, struct transfer_assignment *d,
			   int is_new_session);

/* ---- start_checks.c: for TRANSFER_CHECK ---- */

/* Completes the order of the next job. */
void start_checks_begin(struct duties *duties, struct transfer_assignment *d,
			struct transfer *what);
void start_checks_ended(struct duties *duties, struct transfer_assignment *d,
			const struct event_transfer_done *ev);
/* Returns 1 if the check is for a task's first start, which waits for the managers. */
int start_checks_is_first(struct duties *duties, const struct transfer_assignment *d);
/* Lets the task start when it may, and stops it at its fence. Call it after each event. */
void start_checks_pump(struct duties *duties, struct transfer_assignment *d);
#endif
