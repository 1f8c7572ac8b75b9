/* autonomy.h - an autonomous node stores its tasks on disk, and starts them after a boot. Pure.
 *
 * The stored text has one struct session_order on each line, as a leader would send them. It
 * contains only the tasks that can run nowhere else, and only their secrets. Its list of tasks is
 * never marked as complete, so the worker removes no task because the text lacks it.
 *
 * A change of these tasks is stored before the engine is called: an old release must not start
 * again on the data of its replacement. Writes for other changes are rate-limited.
 *
 * Calls step_context.h, and reads tasks/, network/, bridges/ and transfers/.
 *
 * docs/reference/nodes.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_AUTONOMY_H
#define SB_APPLETS_WORKER_AUTONOMY_H
#include "applets/worker/bridges/bridges.h"
#include "applets/worker/tasks/payloads.h"
#include "applets/worker/transfers/transfers.h"
#include "crypt/sha256.h"

struct autonomy {
	struct step_context *step;
	struct worker_session *session;
	struct worker_tasks *tasks;
	const struct task_payloads *payloads;
	const struct bridges *bridges;
	struct duties *duties;
	/* the text stored by the previous process, until it is needed or outdated */
	struct buf unread;
	struct buf keyring;
	bool has_file; /* a file with stored tasks may exist */
	uint8_t digest[SHA256_LEN]; /* the hash of the stored text */
	/* hashes of the tasks last stored, and last opened in the netmap */
	uint64_t saved_tasks, open_tasks;
	uint64_t recall_ms, save_ms; /* when to load and when to save, or 0 if not planned */
	uint64_t paid_ms; /* writes have used up their budget until then */
};

/* ---- autonomy.c: when to store and to recall ---- */

/* Takes over the stored text of the worker's configuration. */
void autonomy_init(struct autonomy *a);
void autonomy_done(struct autonomy *a);
/* Records the autonomy setting and the keyring from a message of the leader, and notes that the
 * tasks stored on disk may need an update. */
void autonomy_note(struct autonomy *a, const struct session_order *order);
/* Wipes the tasks that are stored on disk. */
void autonomy_end(struct autonomy *a);
/* Stores the node's tasks, if a write is due. is_last: the process is about to exit. */
void autonomy_save(struct autonomy *a, bool is_last);
/* Handles EVENT_STORED. */
void autonomy_stored(struct autonomy *a, struct slice why);
/* Returns the leader's messages that were stored on disk, once, if no leader has sent the node's
 * tasks in time. The list is valid during this step. */
struct list autonomy_recall(struct autonomy *a);
/* Returns new netmap records if the node's own tasks have changed while it has no leader. They are
 * valid during this step. */
struct strings autonomy_netmap(struct autonomy *a);

/* ---- stored_orders.c: the text ---- */

void stored_orders_build(struct autonomy *a, struct buf *out);
/* Parses the text into a list of struct session_order. Errors of model_parse. */
[[nodiscard]] int stored_orders_parse(struct arena *arena, struct slice text, struct list *orders,
				      struct errmsg *msg);

/* ---- own_records.c: without a leader, the node lists its own tasks in its netmap ---- */

/* Returns true if the task should receive connections. t may be NULL. is_last: it is its service's
 * only task in the network. */
bool own_records_is_open(const struct worker_task *t, bool is_last);
/* Returns a copy of the netmap record, valid during this step, in which the node's tasks accept
 * connections if they serve now. With is_blank, all of them are closed. */
const char *own_records_amend(struct worker_tasks *tasks, const char *record, bool is_blank);
/* Applies own_records_amend to all records of the netmap. */
struct strings own_records_list(const struct autonomy *a, bool is_blank);
#endif
