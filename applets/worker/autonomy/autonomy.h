/* autonomy.h - an autonomous node stores its assignments, and follows them after a boot. Pure.
 *
 * The stored text has one struct session_order in each line, as a leader would send them. It has
 * only the tasks that can run nowhere else, and only their secrets. Its set of tasks is never
 * complete, so the worker removes nothing on its word.
 *
 * A change of these tasks is stored before the engine hears of it: an old release must not return
 * on the data of its replacement. Other changes have a budget of writes.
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
	struct buf unread; /* the last process's text, until it is needed or outdated */
	struct buf keyring;
	bool has_file; /* the disk may have assignments */
	uint8_t digest[SHA256_LEN]; /* of their text */
	uint64_t saved_tasks, open_tasks; /* hashes of what was last stored, and in the netmap */
	uint64_t recall_ms, save_ms; /* 0: not planned */
	uint64_t paid_ms; /* writes have used up their budget until then */
};

/* ---- autonomy.c: when to store and to recall ---- */

/* Takes over the stored text of the worker's configuration. */
void autonomy_init(struct autonomy *a);
void autonomy_done(struct autonomy *a);
/* Notes the setting, the keyring, and that the order may change the stored text. */
void autonomy_note(struct autonomy *a, const struct session_order *order);
/* Wipes the store. */
void autonomy_end(struct autonomy *a);
/* Stores the assignments, if that is due. is_last: the process ends. */
void autonomy_save(struct autonomy *a, bool is_last);
/* Handles EVENT_STORED. */
void autonomy_stored(struct autonomy *a, struct slice why);
/* Returns the stored orders for this step, once, if the leader's have not come in time. */
struct list autonomy_recall(struct autonomy *a);
/* Returns the records of the netmap for this step, if own tasks change without a leader. */
struct strings autonomy_netmap(struct autonomy *a);

/* ---- stored_orders.c: the text ---- */

void stored_orders_build(struct autonomy *a, struct buf *out);
/* Parses the text into a list of struct session_order. Errors of model_parse. */
[[nodiscard]] int stored_orders_parse(struct arena *arena, struct slice text, struct list *orders,
				      struct errmsg *msg);

/* ---- own_records.c: without a leader, the node lists its own tasks in its netmap ---- */

/* Returns true if the task should get connections. t: may be NULL. is_last: of its service. */
bool own_records_is_open(const struct worker_task *t, bool is_last);
/* Returns a record, for this step, in which the node's tasks are open if they serve now.
 * is_blank: all are closed. */
const char *own_records_amend(struct worker_tasks *tasks, const char *record, bool is_blank);
/* The same for all records of the netmap. */
struct strings own_records_list(const struct autonomy *a, bool is_blank);
#endif
