/* The statuses of tasks, from their nodes' reports into the log. Implements a part of private.h. */
#include <string.h>
#include "applets/manager/reports/private.h"
#include "base/mem.h"
#include "applets/lib/model/condition.h"

struct status_news {
	struct arena arena;
	const char *node_id;	/* node that reported it */
	struct task_status *status;
};

static void status_free(struct status_news *n)
{
	if (n)
		arena_done(&n->arena);
	mem_free(n);
}

/* A daemon may restart before its report of a running task is stored. It then tells of the
 * container's end as of a task that is still starting. */
static int state_of_report(const struct task_status *in, const struct task_status *known)
{
	if (in->run && in->state == TASK_STARTING && known->state == TASK_RUNNING)
		return TASK_RUNNING;
	return in->state;
}

static void note_status(struct reports *t, const struct task *task, const struct session_status *in)
{
	enum { STATUS_BYTES = 224 };	/* without an error; thousands may wait */
	struct status_news *n;

	n = map_get(&t->statuses, slice_of(in->task_id));
	const int state = state_of_report(&in->status, n ? n->status : &task->status);

	if (n ? state < n->status->state : t->statuses.count >= TURN_STATUSES_MAX)
		return;		/* the observed state never goes back */
	n = mem_new(sizeof(*n));
	arena_init_sized(&n->arena, STATUS_BYTES);
	n->node_id = arena_str(&n->arena, slice_of(task->node_id));
	n->status = model_copy(&n->arena, &task_status_table, &in->status);
	n->status->state = state;
	n->status->causes = causes_to_store(in->status.causes);
	status_free(map_set(&t->statuses, slice_of(in->task_id), n));
}

/* Returns 0; ERR_DENIED or ERR_LIMIT if it ignored some of the statuses. */
int task_statuses_note(struct reports *t, const struct state *s, const char *node_id,
		       const struct list *statuses)
{
	int err = 0;

	for (uint32_t i = 0; i < statuses->count; i++) {
		const struct session_status *in = LIST_AT(statuses, struct session_status, i);
		const struct task *task = in->task_id ? state_task(s, in->task_id) : NULL;

		if (!task)
			continue;	/* the task was removed meanwhile */
		if (!task->node_id || strcmp(task->node_id, node_id) != 0)
			err = ERR_DENIED;
		else if (is_too_long(&task_status_table, &in->status, TURN_NEWS_MAX))
			err = ERR_LIMIT;
		else
			note_status(t, task, in);
	}
	return err;
}

void reports_limit_times(struct session_report *report, int64_t now_ns)
{
	for (uint32_t i = 0; i < report->statuses.count; i++) {
		struct session_status *status = (struct session_status *)(uintptr_t)
			LIST_AT(&report->statuses, struct session_status, i);

		if (status->status.timestamp > now_ns)
			status->status.timestamp = now_ns;
		if (status->status.timestamp < 0)
			status->status.timestamp = 0;
	}
}

/* Returns 1 if the status changes the task. The observed state never goes back. */
static int status_is_news(const struct task *task, const struct task_status *status)
{
	if (!task || status->state < task->status.state)
		return 0;
	return !model_equal(&task_status_table, &task->status, status);
}

void task_statuses_write(struct reports *t, const struct state *s, struct txn *txn,
			 int64_t now_ns)
{
	for (struct map_entry *e = map_first(&t->statuses); e; e = map_next(e)) {
		const struct status_news *n = e->value;
		const struct task *stored = state_task(s, e->key.data);
		struct task task;

		if (!status_is_news(stored, n->status))
			continue;
		if (!txn_has_room(txn, TXN_CHANGES_MAX / 2) || txn_bytes(txn) > TXN_PASS_BYTES / 2)
			return;
		task = *stored;
		task.status = *n->status;
		if (task.status.state == TASK_RUNNING && task.running_at == 0)
			task.running_at = now_ns;	/* the node's clock may be behind */
		if (condition_of_port(stored) >= REFUSAL_AWAITED)
			task.refused_until = now_ns;
		txn_put(txn, OBJECT_TASK, &task);
	}
}

void task_statuses_settle(struct reports *t, const struct state *s)
{
	struct map_entry *next;
	uint32_t kept = 0;

	/* A pass writes only the first statuses; the others may be many. */
	for (struct map_entry *e = map_first(&t->statuses); e && kept < TXN_CHANGES_MAX; e = next) {
		struct status_news *n = e->value;

		next = map_next(e);
		if (status_is_news(state_task(s, e->key.data), n->status))
			kept++;
		else
			status_free(map_remove(&t->statuses, e->key));
	}
}

void task_statuses_done(struct reports *t)
{
	for (struct map_entry *e = map_first(&t->statuses); e; e = map_next(e))
		status_free(e->value);
	map_done(&t->statuses);
}
