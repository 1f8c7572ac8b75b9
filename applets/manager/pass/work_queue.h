/* work_queue.h - the services and tasks that the control loops must check. Pure.
 *
 * Any part of the leader may add work; orchestrator.c and schedule.c take it. Nothing here is
 * stored: a new leader checks everything.
 */
#ifndef SB_APPLETS_MANAGER_PASS_WORK_QUEUE_H
#define SB_APPLETS_MANAGER_PASS_WORK_QUEUE_H
#include "base/id.h"
#include "base/map.h"

struct work_queue {
	struct map services; /* ids of services to check -> int64_t: when, wall ns; 0 = at once */
	/* keys "SERVICE-ID TASK-ID" of tasks that may need an address or a node */
	struct map waiting;
	int placeable; /* something changed that may allow placing a waiting task */
	char next_waiting[ID_LEN + 1]; /* the service at which the scheduler has paused, or "" */
};

void work_queue_init(struct work_queue *q);
void work_queue_done(struct work_queue *q);
/* Checks the service in the next pass. Ignores NULL. */
void work_queue_add(struct work_queue *q, const char *service_id);
/* Returns true if the service has changed, and its tasks have not been updated yet. */
bool work_queue_is_due(const struct work_queue *q, const char *service_id);
/* Hands a task to the scheduler. If id is "", only the service's virtual IPs are allocated.
 * service_id may be NULL. */
void work_queue_add_task(struct work_queue *q, const char *service_id, const char *id);
#endif
