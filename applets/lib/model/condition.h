/* condition.h - the condition of each slot of a service, and its reason. Pure.
 *
 * Commands, revisions, last good versions, depends_on, `health` and the page all ask here whether a
 * service works. They differ only in the tasks that they add, such as those of the newest spec, and
 * in how long they wait. The tasks may come from the state or from the API.
 *
 * A slot may have several tasks at once. The task that has come furthest speaks for it, so a slot
 * is ready while its old task serves, whatever happens to the replacement.
 *
 * That task changes with each pause or crash, so it cannot be the replica's container: `unpause`
 * would miss what `pause` has frozen. Whatever shows or enters a replica takes its current task,
 * which serves or has served last. The managers end an old task only when its replacement serves.
 * So the oldest task that has been healthy and should still run is current, in whatever state its
 * container is. That needs no history, and holds for the tasks of older managers, too.
 *
 * A ready task serves unless it refuses the connections of one of lb's routes (task_refusal). Only
 * that route, the old task's stop and a release's rollout status wait for that. Names, virtual IPs
 * and depends_on do not, because a program may need its peers before it listens.
 */
#ifndef SB_MODEL_CONDITION_H
#define SB_MODEL_CONDITION_H
#include "applets/lib/model/task.h"

enum {
	CONDITION_FAILURES = 3, /* then further starts are expected to fail, too */
	CONDITION_DELAY_MS = 10000, /* with a longer restart delay, an exit with 0 is meant */
	CONDITION_SETTLE_MS = 1000, /* without a check, a dependency is healthy after so long */
	CONDITION_PORT_S = 600, /* then a refusing port is overdue, unless a deadline is longer */
	CONDITION_HEALTHY_PORT_S = 30, /* the same for a healthy task that listens elsewhere */
	CONDITION_PORT_NEWS_MS = 2000, /* after a deploy, a report may be about the old route */
};

enum condition_kind {
	SLOT_VACANT, /* its task was shut down or lost, and has no replacement */
	SLOT_WAITING, /* for a node, its data, a dependency, or a container that does not stop */
	SLOT_PREPARED, /* for its turn, which comes by itself */
	SLOT_STARTING, /* its node works on it, or its health check has yet to pass */
	SLOT_READY, /* it runs, and is healthy or has no check */
	SLOT_UNHEALTHY, /* it keeps running, although its check fails */
	SLOT_PAUSED,
	SLOT_RESTARTING, /* it has ended by itself, and starts again soon */
	SLOT_PUT_OFF, /* it has failed, and waits for a long restart delay */
	SLOT_RESTING, /* it has exited with 0, and waits for such a delay */
	/* From here on, only a user starts it again. */
	SLOT_STOPPED, /* by a desired state (in_place.h) */
	SLOT_HALTED, /* at its engine, as by `docker stop` */
	SLOT_COMPLETED, /* it runs only once, and has exited with 0 */
	SLOT_FAILED,
	SLOT_KINDS,
};

/* The tasks are borrowed. */
struct condition {
	enum condition_kind is;
	const struct task *task; /* speaks for the slot */
	const struct task *newest; /* that task, or a replacement that has not come so far */
	const struct task *current; /* stands for the replica */
	const struct task
		*replacement; /* the newest that prepares or runs to replace it, or NULL */
	/* The current task; while that has no container, the last that has one; or NULL. */
	const struct task *with_container;
	const struct task *incumbent; /* private: current, unless another serves in its place */
	const struct task *wanted; /* private: the newest that prepares or should run */
	const struct task *ended; /* the newest that has ended by itself, or NULL */
	const struct task *failed; /* had the last of the failures, or NULL */
	uint64_t failures; /* ends that were not meant, also those before restarts in place */
	int64_t failed_ns; /* the time of the last one */
};

struct conditions {
	struct condition *slots; /* read: in the order of their first tasks */
	uint32_t count; /* read */
	int is_global; /* private, as all below */
	int64_t since_ns;
	uint32_t *places, place_count;
};

/* Begins without slots, with room in the arena for tasks_max tasks of the service. Failures before
 * since_ns will not count. */
void condition_init(struct conditions *all, struct arena *a, const struct service *s,
		    size_t tasks_max, int64_t since_ns);
/* Adds a task to its slot, in any order. Ignores a task that is being removed. */
void condition_add(struct conditions *all, const struct task *t);
/* The same for a single slot, which begins zeroed: in an empty slot, all tasks are NULL. */
void condition_add_to_slot(struct condition *c, const struct task *t, int64_t since_ns);
/* Returns 1 if both are tasks of the same replica; in a global service, of the same node. */
int condition_shares_slot(const struct task *a, const struct task *b);
/* Returns 1 if t was created after the other task, or if that is NULL. */
int condition_is_newer(const struct task *t, const struct task *other);
/* Returns the condition of a slot that has only this task. */
enum condition_kind condition_of_task(const struct task *t);
/* Returns how a ready task answers its routes; REFUSAL_NONE for any other task. */
enum refusal_stage condition_of_port(const struct task *t);
/* Returns 1 if the task is well, and none of its ports is awaited or overdue. */
int condition_is_serving(const struct task *t);
/* Returns 1 if the task has failed its check or its port, but its container runs on. */
int condition_may_recover(const struct task *t);

/* Returns why the task does not run, or how it has last failed; NULL if that is unknown. In the
 * arena, or borrowed. */
const char *condition_reason_of_task(struct arena *a, const struct task *t);
/* Returns the same for a slot: what holds it up now, or else its last failure. */
const char *condition_reason(struct arena *a, const struct condition *c);
/* Returns 1 if the slot is unhealthy, has failed for good, or has failed again and again. */
int condition_has_failed(const struct condition *c);
/* Returns 1 if the task has ended by itself, or would have if it did not restart in place. Before
 * its first health, a program may need some starts: its peers may be starting, too. An overdue port
 * counts as well. */
int condition_has_broken_down(const struct task *t);
/* Returns 1 if the task's last end is no failure: it has exited with 0, and has a long delay. */
int condition_end_is_meant(const struct task *t);
/* Returns since when a ready task has run without a restart, in the swarm's ns. The API does not
 * show that time. */
int64_t condition_ready_since(const struct task *t);
/* Returns the same for a task that serves, without the time in which its port was awaited. */
int64_t condition_serving_since(const struct task *t);
/* Returns the task among these that has ended and that t waits to restart, or NULL. That is t
 * itself if it restarts in place. */
const struct task *condition_find_ended(const struct task *tasks, size_t n, const struct task *t);
/* Returns 1 if the task's restart delay is longer than CONDITION_DELAY_MS. */
int condition_has_long_delay(const struct task *t);
#endif
