/* private.h - the parts of reports.h. Pure. Only for this folder. */
#ifndef SB_APPLETS_MANAGER_REPORTS_PRIVATE_H
#define SB_APPLETS_MANAGER_REPORTS_PRIVATE_H
#include "applets/manager/reports/reports.h"

/* Returns 1 if the encoded report exceeds `max` bytes. The caller must not store such a report: a
 * change that fits into no transaction would block all others. */
static inline int is_too_long(const struct table *table, const void *news, size_t max)
{
	struct json_writer w;
	struct buf text;
	int failed;

	buf_init(&text, max);
	json_begin(&w, &text);
	model_encode(&w, table, MODEL_STORE, news);
	failed = text.failed;
	buf_done(&text);
	return failed;
}

/* Each group of functions below handles one kind of report from the nodes. It notes a report
 * (_note), writes it into the leader's transaction (_write), and forgets it once the state has it
 * (_settle). The _note functions return the same codes as reports_report. */

[[nodiscard]] int task_statuses_note(struct reports *t, const struct state *s, const char *node_id,
				     const struct list *statuses);
void task_statuses_write(struct reports *t, const struct state *s, struct txn *txn, int64_t now_ns);
void task_statuses_settle(struct reports *t, const struct state *s);
void task_statuses_done(struct reports *t);

[[nodiscard]] int node_liveness_note(struct reports *t, const struct state *s, const char *node_id,
				     const struct session_report *report);
/* Marks nodes as down whose grace period is over. */
void node_liveness_expire(struct reports *t, const struct state *s, uint64_t now_ms);
/* Checks whether the managers' addresses have changed. They come from Raft's configuration, not
 * from the nodes' reports. */
void node_liveness_check_managers(struct reports *t, const struct api_context *view);
void node_liveness_write(struct reports *t, const struct api_context *view,
			 const struct manager_config *config, uint64_t now_ms);
void node_liveness_settle(struct reports *t, const struct api_context *view,
			  const struct manager_config *config);
void node_liveness_done(struct reports *t);

/* Returns how many network attachments the node has, or has asked for, for containers outside any
 * service. */
uint32_t attachments_count(const struct reports *t, const struct state *s, const char *node_id);
[[nodiscard]] int attachments_note(struct reports *t, const struct state *s, const char *node_id,
				   const struct task *in);
void attachments_write(struct reports *t, const struct api_context *view);
void attachments_settle(struct reports *t, const struct state *s);
void attachments_done(struct reports *t);

/* Ends the rotation of the root certificate once every node has reported the new one. */
void root_rotation_end(struct reports *t, const struct api_context *view,
		       const struct manager_config *config);
#endif
