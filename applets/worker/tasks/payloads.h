/* payloads.h - secrets and configs, in memory only while a living task uses them. Pure. */
#ifndef SB_APPLETS_WORKER_PAYLOADS_H
#define SB_APPLETS_WORKER_PAYLOADS_H
#include "applets/worker/tasks/tasks.h"

struct task_payloads {
	struct step_context *step;
	const struct worker_engine *engine;
	struct worker_tasks *tasks;
	struct map all; /* id -> data of a secret or config */
	int is_due; /* the last living task that uses a secret or config may have ended */
};

void payloads_done(struct task_payloads *payloads);
void payloads_take(struct task_payloads *payloads, const struct session_payload *payload);
/* Returns the secret or config as the leader has sent it. Its data is in `text`, or NULL if
 * unknown. */
struct session_payload payloads_encode(const struct task_payloads *payloads, const char *id,
				       struct buf *text);
/* Notes that the leader's changes were applied, so the tasks that use the secrets and configs
 * received earlier have arrived. */
void payloads_assigned(struct task_payloads *payloads);
/* Wipes the secrets and configs that no living task uses. Called at the end of a step. */
void payloads_sweep(struct task_payloads *payloads);
/* Returns 1 if the task uses secrets or configs. */
int payloads_has(const struct worker_task *t);
/* Records whether the task's next spec names other versions of its secrets or configs. If so, the
 * next start writes them. */
void payloads_reassign(struct worker_task *t, const struct task *next);
/* Writes the task's files; EVENT_TASK_FILES reports the result. 0; ERR_NOT_FOUND: the manager must
 * send the data again; ERR_INVALID or ERR_LIMIT with msg: an owner is not a number, or an error in
 * a template. resolvers: the texts of its resolv.conf files (resolver_texts). */
[[nodiscard]] int payloads_write(struct task_payloads *payloads, struct worker_task *t,
				 const struct strings *resolvers, struct errmsg *msg);
/* Removes the files of a task that has ended. */
void payloads_remove_files(struct task_payloads *payloads, struct worker_task *t);
#endif
