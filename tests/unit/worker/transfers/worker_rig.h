/* worker_rig.h - a worker between an engine, a driver and a leader, for tests of volumes. Pure.
 *
 * The engine answers at once, and each test ends the jobs itself. JSON is written with ' in place
 * of ".
 */
#ifndef SB_UNIT_WORKER_RIG_H
#define SB_UNIT_WORKER_RIG_H
#include "applets/worker/worker.h"
#include "applets/lib/model/session.h"

enum { RIG_MAX = 64, SOON_MS = 2000, MINUTE_MS = 60000 };

struct rig_job {
	uint64_t id;
	int action, measures;
	uint32_t writers, tracked;
};

struct rig {
	struct worker *worker;
	struct arena arena;
	uint64_t now_ms, timer_ms, session, events_call;
	struct event queue[RIG_MAX]; /* the engine's answers */
	int queued;
	/* The engine's state. A container is named like its task, by one digit. */
	const char *version, *unused, *other_unused;
	const char *states[10];
	const char *containers; /* the list of containers, or NULL for an empty list */
	int is_down;
	struct buf calls;
	/* The driver's state. */
	struct rig_job jobs[RIG_MAX];
	int job_count;
	uint64_t cancelled_job;
	int status;
	const char *answer;
	/* The leader's state. */
	struct task tasks[10];
	struct transfer_message transfers[RIG_MAX];
	uint32_t task_count, transfer_count;
	struct task_status statuses[10];
	struct buf lists; /* "NAME:GENERATION ", with a line break after each whole list */
	int pieces, gave_up;
	uint64_t asks_images; /* the id of the worker's last question about needed images */
	const char *copy_err;
	int drafts; /* reports that a move's target is ready (is_draft) */
	struct restic_report backup; /* the last backup report */
	struct session_output output; /* the last output */
};

const char *rig_quote(struct rig *r, const char *text);
void rig_step(struct rig *r, struct event ev);
void rig_advance(struct rig *r, uint64_t ms);
void rig_order(struct rig *r, const struct session_order *order);
void rig_assign(struct rig *r);
void rig_open_session(struct rig *r);
struct rig *rig_new_of(const char *version);
struct rig *rig_new(void);
void rig_free(struct rig *r);
/* Returns the newest job of that action that has not ended, or NULL. */
struct rig_job *rig_open_job(struct rig *r, int action, int measures);
/* Ends the job, or returns false if there is no job. `text` is the items of a list, or the reason
 * for a failure. */
[[nodiscard]] bool rig_end_job(struct rig *r, struct rig_job *job, int err, const char *text);
[[nodiscard]] int rig_end_list(struct rig *r, const char *items);
[[nodiscard]] int rig_end_transfer(struct rig *r, int action, int err);
struct task *rig_add_task(struct rig *r, const char *service, const char *volume);
/* Adds a transfer. `task_id` is NULL for a transfer of the volume itself. */
struct transfer_message *rig_add_transfer(struct rig *r, int action, const char *task_id,
					  const char *volume);
void rig_tell_volume_event(struct rig *r, const char *name);
void rig_lose_engine(struct rig *r);
#endif
