/* transfer_assignment.h - the node's state for one transfer that the leader has ordered. Pure.
 *
 * Only for the files of this folder. An "assignment" is one entry of the leader's list of
 * transfers, and a "job" is one attempt to carry it out. A "draft" is a copy that a move makes
 * while the tasks still run. An "idle round" checks that copies are still current without
 * transferring them. A "second copy" of an image is a spare on another node.
 *
 * The leader repeats its whole list after each change, and a job may fail or take hours. So the
 * node keeps this state for each assignment, and starts one job after another until the assignment
 * is done or leaves the list.
 *
 * Calls go one way: from duties.c, which keeps the list, to transfer_jobs.c, which decides when a
 * job starts, to the files for each kind of job.
 */
#ifndef SB_APPLETS_WORKER_TRANSFERS_TRANSFER_ASSIGNMENT_H
#define SB_APPLETS_WORKER_TRANSFERS_TRANSFER_ASSIGNMENT_H
#include "applets/worker/transfers/transfers.h"
#include "base/id.h"

enum {
	FIRST_TRY_MS = 100, /* the first job's delay, until the other node has its list, too */
	/* the delay before a second copy: a task may fetch it first, or a node report one */
	SECOND_COPY_MS = 1000,
};

/* What idle_rounds.c knows about a periodic copy. All fields but `id` are used only on the node
 * that holds the copy. */
struct idle_state {
	/* as in struct idle_copy, or "" if the assignment is not a periodic copy */
	char id[ID_LEN + 1];
	/* the stored copy's version counter, or 0 if the next check must be a transfer */
	uint64_t step;
	uint64_t digest, fingerprint; /* these two and has_obstacle are as in struct idle_copy */
	bool has_obstacle;
	unsigned changes; /* the number of consecutive transfers that brought changes */
	uint64_t round; /* the id of the round that is checking the copy, or 0 */
	uint64_t took_ms; /* the duration of the last round or transfer */
	uint64_t inspected_ms;
};

struct transfer_assignment {
	const struct transfer *what; /* the leader's order; allocated in duties.arena */
	/* the result of a finished backup, in duties.arena; or NULL */
	struct restic_report *result;
	uint64_t job; /* the id of the running job, or 0 */
	uint64_t due_ms, started_ms;
	unsigned tries;
	unsigned failures; /* failed jobs for a second copy or a draft, not counting refusals */
	int is_listed, is_over;
	int is_change; /* restores, clears or removes a volume, without a task */
	int has_marked; /* a job has sent the volumes, and so set their version counters */
	/* the last report had an error; a later refused connection must not replace that error */
	int has_failed;
	/* the version counter of the receiver's copy, for the next job's receiver_step */
	uint64_t step;
	/* a job with a higher id began after this assignment's last check or draft */
	uint64_t checked_id;
	/* the job copies a stopped container's volumes, and is cancelled if the container starts */
	int needs_rest;
	/* the check before the container's start has passed */
	int is_passed;
	/* the release files in the check's `tracked` folders must still be updated */
	int needs_files;
	/* the job copies only the `tracked` files, because its task is not about to start */
	int is_for_files;
	/* the job skips the `tracked` files, which may have made the last job fail */
	int skips_files;
	int is_unpacking; /* the job unpacks a draft that the previous job has fetched */
	/* an unpacked draft is reported after the next list of volumes (checked_id) */
	int awaits_list;
	unsigned drafts; /* the number of drafts that the target has unpacked */
	int is_dialling; /* the job opens its own connection, instead of having accepted one */
	/* For a sender, the time to connect to the receiver. For a receiver, the end of its wait
	 * for that connection. 0 if not set. */
	uint64_t call_ms;
	struct idle_state idle;
};

/* ---- transfer_jobs.c ---- */

/* Returns the text by which both ends identify the transfer, valid during this step. */
const char *transfer_jobs_request(struct duties *duties, const struct transfer *x);
/* Cancels the job, if one runs. The caller clears assignment->job, or drops the assignment. */
void transfer_jobs_cancel(struct duties *duties, const struct transfer_assignment *assignment);

/* ---- idle_rounds.c ---- */

/* Handles a transfer in the leader's list. is_fresh: the transfer is new, or has a new session or
 * interval. */
void idle_rounds_assign(struct transfer_assignment *assignment, bool is_fresh);
/* Handles the report that a copy was stored. `facts` is "SAME,DIGEST,FINGERPRINT" from the job's
 * result. */
void idle_rounds_fetched(struct duties *duties, struct transfer_assignment *assignment,
			 const struct session_copied *copied, struct slice facts);
/* Call it for a copy that is due. Returns true if a cheap check for changes (an idle round)
 * replaces the transfer. */
bool idle_rounds_replace_fetch(struct duties *duties, struct transfer_assignment *assignment);
/* Handles the end of a job. Returns false if the job does not belong to a round. */
bool idle_rounds_ended(struct duties *duties, const struct event_transfer_done *ev);
/* Ends the rounds that take too long, or have lost their session. */
void idle_rounds_expire(struct duties *duties);
void idle_rounds_done(struct duties *duties);

/* ---- image_transfers.c ---- */

/* Ends the turn of the task that is fetching an image, and queues the tasks that waited for it.
 * is_over is 0 if the task only gives up its turn, and its fetch is not finished. */
void image_transfers_end_fetch(struct duties *duties, int is_over, int has_image);
/* Ends the fetching task's turn if it has had no source for too long. is_answered: the leader's
 * list has an entry for the task. */
void image_transfers_await_sources(struct duties *duties, const struct worker_task *fetcher,
				   int is_answered);
/* These handle the end of an image fetch: for a task, and for a spare copy of the image. */
void image_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *assignment,
				 const struct event_transfer_done *ev);
void image_transfers_copy_ended(struct duties *duties, struct transfer_assignment *assignment,
				const struct event_transfer_done *ev);

/* ---- volume_transfers.c ---- */

/* Returns true for a draft: a copy that a move makes before its final one. */
bool volume_transfers_is_draft(const struct transfer *x);
/* Returns true for a job that freezes the volumes' writers. */
bool volume_transfers_freezes(const struct transfer *x);
/* Returns true if the transfer's task has a stopped container, which may start again. */
bool volume_transfers_is_resting(struct duties *duties, const struct transfer *x);
/* Returns true if the engine and the tasks allow the sender's job now. */
bool volume_transfers_may_send(struct duties *duties, const struct transfer_assignment *assignment);
/* Returns true for the removal of a copy or of an anonymous volume. Such a removal needs its own
 * report, because the node's list of volumes cannot show it. */
bool volume_transfers_reports_removal(const struct transfer *x);
/* Runs the tasks that volume_transfers_hold_task may have held. */
void volume_transfers_wake_tasks(struct duties *duties);
/* Returns true while a volume of the task has yet to be restored or cleared. */
bool volume_transfers_await_content(struct duties *duties, const struct worker_task *t);
/* Handles the end of a job that sends volumes or an image. */
void volume_transfers_send_ended(struct duties *duties, struct transfer_assignment *assignment,
				 int err);
/* These handle the end of a job that fetches volumes, and of a job that restores, clears or removes
 * a volume (is_change). */
void volume_transfers_fetch_ended(struct duties *duties, struct transfer_assignment *assignment,
				  const struct event_transfer_done *ev);
void volume_transfers_change_ended(struct duties *duties, struct transfer_assignment *assignment,
				   const struct event_transfer_done *ev);

/* ---- confirmations.c: the peer's memory of the answers in idle rounds ---- */

struct confirmation {
	uint64_t generation, step;
	uint64_t at_ns; /* the swarm's time at which the copy was current */
	uint64_t began_ms; /* when the confirming round began; 0: perhaps before the last boot */
	uint64_t began_ns; /* when that round began, by the host's wall clock */
	uint64_t saved_ms; /* the value of began_ms when it was last saved to disk, or 0 */
};

/* Stores when a volume's copy was confirmed to be current. `id` is as in struct idle_copy. */
void confirmations_keep(struct duties *duties, struct slice id, struct confirmation c);
/* Adds the confirmations to the effect, as a text for confirmations_recall. Drops those that are no
 * longer needed. */
void confirmations_write(struct duties *duties, struct effect_transfers *x);
/* Tells a new leader when each copy on this node was last confirmed to be current. */
void confirmations_remind(struct duties *duties);

/* ---- reverse_dial.c: the sender of volumes dials, if the receiver cannot reach it ---- */

#define REVERSE_REQUEST "call" /* a sender that dials appends '+' and this to the request */

/* Plans the first connection for a new assignment. */
void reverse_dial_begin(struct duties *duties, struct transfer_assignment *assignment);
/* Returns true if, as far as this node last saw, the transfer's receiver cannot connect to its
 * sender. */
bool reverse_dial_is_needed(const struct duties *duties,
			    const struct transfer_assignment *assignment);
/* Notes that the transfer's other node has connected to this one. */
void reverse_dial_asked(struct duties *duties, struct transfer_assignment *assignment);
/* Handles the end of a job that sends or fetches. Returns true if the caller should neither report
 * an error nor pause, as while an unreachable sender may still connect by itself. */
bool reverse_dial_ended(struct duties *duties, struct transfer_assignment *assignment, int err);
/* Called on the sender when an idle round has scanned the copied volumes. Sets when the sender
 * connects to the receiver: soon if the volumes have changed and the receiver cannot reach the
 * sender, and otherwise only when the next copy is overdue. */
void reverse_dial_scanned(struct duties *duties, struct transfer_assignment *assignment,
			  bool is_same);
/* Tells the daemon whether other nodes may connect to this one. Also gives it two things to store:
 * the fencing timers, and the times at which copies were confirmed to be current. */
void reverse_dial_listen(struct duties *duties);
/* Returns when the next copy should begin. Call it after a copy's job has ended. */
uint64_t reverse_dial_next_copy_ms(const struct duties *duties,
				   const struct transfer_assignment *assignment);

/* ---- backup_results.c: for TRANSFER_BACKUP ---- */

void backup_results_ended(struct duties *duties, struct transfer_assignment *assignment,
			  const struct event_transfer_done *ev);
/* Copies the assignment's backup result to duties.arena. With is_new_session, also reports the
 * result to the leader again. */
void backup_results_repeat(struct duties *duties, struct transfer_assignment *assignment,
			   int is_new_session);

/* ---- start_checks.c: for TRANSFER_CHECK ---- */

/* Fills in the order for the next check job. */
void start_checks_begin(struct duties *duties, struct transfer_assignment *assignment,
			struct transfer *what);
void start_checks_ended(struct duties *duties, struct transfer_assignment *assignment,
			const struct event_transfer_done *ev);
/* Returns true if the check is for a task's first start, which waits for the managers. */
bool start_checks_is_first(struct duties *duties, const struct transfer_assignment *assignment);
/* Lets the task start when its check has passed, and stops it when it must be fenced. Call it after
 * each event. */
void start_checks_pump(struct duties *duties, struct transfer_assignment *assignment);
#endif
