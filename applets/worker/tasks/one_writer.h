/* one_writer.h - keeps a container off the volumes of a container that has yet to end. Pure.
 *
 * A database writes until its stop is complete. A second server that starts on its files before
 * then destroys them, and the database's own lock does not reach across containers. The managers
 * cannot prevent that by slots: the second server may belong to any service. So the node decides,
 * by what the containers mount (engine/writable.h):
 *
 *	A task does not start while a container that was told to end may write to one of its places.
 *
 * There is one exemption: the ending container's service has another task on this node that uses
 * the place and should stay. Then the two run side by side anyway, as replicas do, services that
 * share a volume, and the tasks of a start-first update. A `compose run` is never exempt.
 *
 * No timer ends the wait. Timers only decide when the node reports a slow or hanging stop.
 *
 * The node compares names and paths, and follows no symbolic link.
 *
 * docs/reference/volumes.md has the rules that users see.
 */
#ifndef SB_APPLETS_WORKER_TASKS_ONE_WRITER_H
#define SB_APPLETS_WORKER_TASKS_ONE_WRITER_H
#include <stdbool.h>
#include "applets/worker/tasks/tasks.h"

/* Returns true if neither the task's container nor its pre_start may start now, because a container
 * that is stopping may still write to the same volumes. The task is queued again when that may have
 * changed. */
bool one_writer_hold_task(struct worker_tasks *tasks, struct worker_task *t);
/* Returns true if the task's container may write to any volume or folder. */
bool one_writer_may_write(struct worker_tasks *tasks, struct worker_task *t);
/* Queues the waiting tasks after the leader has changed the node's tasks, because the change may
 * allow them to start. */
void one_writer_reassigned(struct worker_tasks *tasks);
/* Once in each step: times the stops, and queues the tasks whose wait is over. */
void one_writer_run(struct worker_tasks *tasks);
/* Returns the text for the status of a task that waits or does not stop, in the step's arena, and
 * adds its causes. NULL for any other task. */
const char *one_writer_explain(struct worker_tasks *tasks, struct worker_task *t, uint64_t *causes);
#endif
