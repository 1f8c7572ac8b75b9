/* transfers.h - decides when the jobs of daemon/transfer run, for images and volumes. Pure.
 *
 * No task starts while a job changes one of its volumes. Calls step_context.h, session/, tasks/,
 * images/ and reports/, and reads engine/. */
#ifndef SB_APPLETS_WORKER_TRANSFERS_H
#define SB_APPLETS_WORKER_TRANSFERS_H
#include "applets/worker/images/pulls.h"
#include "applets/worker/images/retained.h"
#include "applets/worker/reports/reports.h"
#include "applets/lib/model/lineage.h"

/* What the leader knows about the engine's volumes, and what it must still be told
 * (volume_report.c). */
struct volume_report {
	struct step_context *step;
	const struct worker_engine *engine;
	const struct worker_session *session;
	struct status_reports *status;
	int is_wanted; /* the leader wants volume reports in this session */
	int has_sent_copies; /* the list of copies has been sent in this session */
	int awaits_files; /* tasks are waiting for files to appear at a host path that they need */
	uint64_t list_job, measure_job; /* the ids of the running jobs, or 0 */
	int is_outdated; /* volumes have changed since list_job began, so its result may be stale */
	/* when the next listing starts, and when the last one started */
	uint64_t due_ms, listed_ms;
	unsigned tries;
	uint8_t sent[SHA256_LEN]; /* digest of the last list; zeros: always send the next */
	enum { SIZES_UNWANTED, SIZES_WANTED, SIZES_KNOWN } sizing;
	struct arena sizes_arena;
	struct list sizes; /* the measured volumes: struct session_holding, by name */
	struct list stored, contents, logs; /* as in struct session_holdings */
	bool sends_logs; /* the leader has asked for the sizes of logs */
	/* Each maps a volume's name to its version counters (struct volume_mark): */
	struct map known; /* the newest counters that the managers know */
	struct map expected; /* the content of `known` when list_job began */
	struct map listed; /* as found by the last listing job, whose id is listed_id */
	uint64_t listed_id;
};

/* The transfers of volumes and images that the leader has ordered this node to carry out. */
struct duties {
	struct step_context *step;
	const struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct pulls *pulls;
	struct retained *retained;
	struct volume_report *volumes;
	struct map all; /* of struct transfer_assignment */
	struct map reversed; /* pairs of nodes for which the sender connects (reverse_dial.c) */
	struct map rounds; /* id of its job -> an open round of idle_rounds.c */
	struct map confirmations; /* id of the first volume in a copy -> struct confirmation */
	struct arena arena;
	/* running jobs for each action: [0] for volumes, [1] for images */
	unsigned jobs[TRANSFER_ACTIONS][2];
	char fetcher[WORKER_ID_MAX + 1]; /* id of the task that fetches its image, or "" */
	/* since when the fetching task has waited for the leader to name sources */
	uint64_t fetcher_ms;
	uint64_t alone_ms; /* since when no manager is reachable, for the fencing timers; or 0 */
};

/* ---- duties.c: the leader's list ---- */

/* Replaces the node's assignments by `transfers`, the leader's list of struct transfer_message. The
 * list is copied. */
void duties_assign(struct duties *duties, const struct list *transfers, int is_new_session);
/* Repeats the volume checks and restores that the leader still lists, because the engine may have
 * lost volumes. */
void duties_doubt(struct duties *duties);
void duties_done(struct duties *duties);

/* ---- transfer_jobs.c: when jobs start ---- */

void transfer_jobs_asked(struct duties *duties, const struct event_transfer_asked *ev);
void transfer_jobs_ended(struct duties *duties, const struct event_transfer_done *ev);
/* Starts the jobs that are due. */
void transfer_jobs_pump(struct duties *duties);
/* Returns true while a job fetches an image. */
bool transfer_jobs_is_fetching(const struct duties *duties);

/* ---- idle_rounds.c and confirmations.c: copies of unchanged data ---- */

/* Handles an idle round's message that the leader has forwarded. */
void idle_rounds_take(struct duties *duties, const struct session_round *message);
/* Takes over the times at which copies were confirmed to be current, from an earlier process's last
 * EFFECT_TRANSFERS. */
void confirmations_recall(struct duties *duties, struct slice text, bool is_of_this_boot);

/* ---- image_transfers.c: images from other nodes ---- */

/* Asks for the image of a task at IMAGE_STEP_FETCH, unless another task is fetching. */
void image_transfers_fetch(struct duties *duties, struct worker_task *t);
/* Returns the images of which this node should fetch a spare copy, as a list of struct
 * session_image, valid in this step. */
struct list image_transfers_second_copies(struct duties *duties);

/* ---- volume_transfers.c: what the transfers of volumes mean for tasks and for prunes ---- */

/* Returns true if the task must not create or start its container yet. The task is run again
 * later. */
bool volume_transfers_hold_task(struct duties *duties, const struct worker_task *t);
/* Returns true if the swarm copies a volume of the task. */
bool volume_transfers_copy_task(struct duties *duties, const struct task *t);
/* Adds the names of the volumes that the swarm needs here to the map, as its keys. */
void volume_transfers_needed(struct duties *duties, struct map *names);
/* Returns true if the swarm may need the copy of volumes that this node stores in the folder named
 * `slot`. */
bool volume_transfers_keep_copy(const struct duties *duties, const char *slot);

/* ---- start_checks.c and backup_results.c ---- */

/* Appends the checks before container starts, and the volumes' known version counters, to a list of
 * struct transfer_message that is valid in this step. */
void start_checks_list(struct duties *duties, struct list *all);
/* Takes over an earlier process's fencing timers (start_checks.c), until the first
 * duties_assign. */
void start_checks_recall_fences(struct duties *duties, struct slice text);
/* Reports a line of progress, and returns 1, if the data is from the job of a backup. */
int backup_results_progress(struct duties *duties, const struct event_engine_data *ev);

/* ---- writers.c: the tasks that use volumes ---- */

/* Returns the engine's names of the task's named volumes, valid in this step. */
struct strings writers_volumes(struct worker_tasks *tasks, const struct task *t);
/* Returns true if the task mounts one of these volumes. */
bool writers_mounts(struct worker_tasks *tasks, const struct task *t, const struct strings *names);
/* Returns true if another task of t's service may have taken over t's anonymous volume. */
bool writers_has_heir(struct worker_tasks *tasks, const struct worker_task *t);
/* Returns true if a container of another task is in the way of a job with the transfer's
 * volumes. */
bool writers_block(struct worker_tasks *tasks, const struct transfer *x);
/* Sets the containers that a copy must freeze, with `first` in front. */
void writers_list(struct worker_tasks *tasks, const struct worker_task *first,
		  struct effect_transfer *job);

/* ---- volume_report.c: tells the leader which volumes the engine has ---- */

void volume_report_done(struct volume_report *volumes);
/* Starts or stops the volume reports. Call it with 0 when a session begins or ends. */
void volume_report_want(struct volume_report *volumes, int is_wanted);
/* Reads the volumes' version counters that the managers know from the leader's list of struct
 * transfer_message. */
void volume_report_assign(struct volume_report *volumes, const struct list *transfers);
/* Returns the newest version counters of this volume that the managers know, or zeros. */
struct volume_mark volume_report_known(const struct volume_report *volumes, const char *name);
/* Returns true if a job with an id above after_id has listed the volumes for the leader. Also true
 * if the node keeps failing to list them, or that job hangs. */
bool volume_report_is_sent(const struct volume_report *volumes, uint64_t after_id);
/* Works like volume_report_is_sent, but the managers must also have stored these volumes' version
 * counters from that list. */
bool volume_report_is_heard(const struct volume_report *volumes, const struct strings *names,
			    uint64_t after_id);
/* Handles measure_volumes. with_logs: the order has measure_logs, too. */
void volume_report_measure(struct volume_report *volumes, bool with_logs);
/* Lists the volumes again, and drops the result of a list that has begun. must_send: the leader
 * waits for the list, even if it is the same. */
void volume_report_changed(struct volume_report *volumes, int must_send);
/* Handles an engine's event about a volume. */
void volume_report_event(struct volume_report *volumes, struct slice name);
/* Handles EVENT_TRANSFER_DONE. Returns false if the job is not one of volume_report.c, but belongs
 * to a transfer. */
bool volume_report_ended(struct volume_report *volumes, const struct event_transfer_done *ev);
/* Starts the jobs that are due. */
void volume_report_pump(struct volume_report *volumes);
#endif
