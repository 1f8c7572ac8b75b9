/* condition.h - the condition of each slot of a service, and its reason. Pure.
 *
 * A slot is one replica of a service, with all tasks that have run as that replica. In a global
 * service, each node is a slot.
 *
 * Commands, revisions, last working versions, depends_on, `health` and the page all use this module
 * to decide whether a service works. They differ only in the tasks that they add, such as those of
 * the newest spec, and in how long they wait. The tasks may come from the state or from the API.
 *
 * A slot may have several tasks at once. The most advanced task determines the slot's condition, so
 * a slot is ready while its old task serves, whatever happens to the replacement.
 *
 * The most advanced task changes with each pause or crash, so it cannot identify the replica's
 * container: `unpause` would miss the container that `pause` has frozen. Commands that show or
 * enter a replica use its current task, which serves or has served last. The managers stop an old
 * task only when its replacement serves. So the current task is the oldest task that has been
 * healthy and should still run, whatever the state of its container. This rule needs no history,
 * and also works for the tasks of older managers.
 *
 * A ready task serves unless it refuses the connections of one of lb's routes (task_refusal). Only
 * that route, the old task's stop and a release's rollout status wait until the task accepts them.
 * Names, virtual IPs and depends_on do not wait, because a program may need its peers before it
 * listens.
 */
#ifndef SB_MODEL_CONDITION_H
#define SB_MODEL_CONDITION_H
#include "applets/lib/model/task.h"

enum {
	CONDITION_FAILURES = 3, /* after this many failures, further starts are expected to fail */
	CONDITION_DELAY_MS = 10000, /* with a longer restart delay, an exit with 0 is intended */
	/* a dependency without a health check is healthy after this time */
	CONDITION_SETTLE_MS = 1000,
	/* a port that refuses connections for this long is overdue, unless the service's deadline
	 * is longer */
	CONDITION_PORT_S = 600,
	/* the shorter limit for a healthy task that listens on another port or address */
	CONDITION_HEALTHY_PORT_S = 30,
	/* for this long after a deploy, a report of a refusing port may be about the old route */
	CONDITION_PORT_NEWS_MS = 2000,
};

enum condition_kind {
	SLOT_VACANT, /* its task was shut down or lost, and has no replacement */
	/* waits for a node, its data, a dependency, or a container that does not stop */
	SLOT_WAITING,
	SLOT_PREPARED, /* waits for its turn, which comes without a user's action */
	SLOT_STARTING, /* its node works on it, or its health check has yet to pass */
	SLOT_READY, /* it runs, and is healthy or has no check */
	SLOT_UNHEALTHY, /* it keeps running, although its check fails */
	SLOT_PAUSED,
	SLOT_RESTARTING, /* it has ended by itself, and starts again soon */
	SLOT_PUT_OFF, /* it has failed, and waits for a long restart delay */
	SLOT_RESTING, /* it has exited with 0, and waits for a long restart delay */
	/* In the following conditions, only a user can start the replica again. */
	SLOT_STOPPED, /* stopped by a user's request to the swarm (in_place.h) */
	SLOT_HALTED, /* stopped directly at its engine, as by `docker stop` */
	SLOT_COMPLETED, /* it runs only once, and has exited with 0 */
	SLOT_FAILED,
	SLOT_KINDS,
};

/* The condition of one replica. The tasks are borrowed. */
struct condition {
	enum condition_kind is;
	const struct task *task; /* the most advanced task, which determines `is` */
	const struct task *newest; /* `task`, or a newer replacement that is less advanced */
	const struct task *current; /* the task that represents the replica */
	const struct task
		*replacement; /* the newest task that is meant to replace `current`, or NULL */
	/* The current task if it has a container; else the last task that has one; or NULL. */
	const struct task *with_container;
	/* private: the task that would be `current` if no other task served in its place */
	const struct task *incumbent;
	const struct task *wanted; /* private: the newest task that prepares or should run */
	const struct task *ended; /* the newest task that has ended by itself, or NULL */
	const struct task *failed; /* the task with the most recent failure, or NULL */
	uint64_t failures; /* unintended exits, including those before restarts in place */
	int64_t failed_ns; /* the time of the most recent failure */
};

struct conditions {
	struct condition *slots; /* read-only: in the order of their first tasks */
	uint32_t count; /* read-only */
	int is_global; /* private, as all below */
	int64_t since_ns;
	uint32_t *places, place_count;
};

/* Initializes an empty list of replicas, with room in the arena for tasks_max tasks of the service.
 * Failures before since_ns will not be counted. */
void condition_init(struct conditions *all, struct arena *a, const struct service *s,
		    size_t tasks_max, int64_t since_ns);
/* Adds a task to the condition of its replica. Tasks may be added in any order. Ignores a task that
 * is being removed. */
void condition_add(struct conditions *all, const struct task *t);
/* Adds a task to one replica's condition, like condition_add. *c must begin zeroed; until a task is
 * added, all its task pointers are NULL. */
void condition_add_to_slot(struct condition *c, const struct task *t, int64_t since_ns);
/* Returns true if both are tasks of the same replica; in a global service, of the same node. */
bool condition_shares_slot(const struct task *a, const struct task *b);
/* Returns true if t was created after the other task, or if that is NULL. */
bool condition_is_newer(const struct task *t, const struct task *other);
/* Returns the condition of a replica that has only this task. */
enum condition_kind condition_of_task(const struct task *t);
/* Returns whether, and at what stage, a ready task refuses connections to its routes' ports.
 * Returns REFUSAL_NONE for a task that is not ready. */
enum refusal_stage condition_of_port(const struct task *t);
/* Returns true if the task runs and is healthy (in_place_is_well), and the swarm is not waiting for
 * it to accept connections at a route's port. */
bool condition_is_serving(const struct task *t);
/* Returns true if the task is unhealthy, or has refused connections to a route's port for too long,
 * but its container keeps running. */
bool condition_may_recover(const struct task *t);

/* Returns why the task does not run, or how it has last failed; NULL if that is unknown. In the
 * arena, or borrowed. */
const char *condition_reason_of_task(struct arena *a, const struct task *t);
/* Returns what blocks the replica now, or else its last failure; NULL if unknown. The text is in
 * the arena, or borrowed. */
const char *condition_reason(struct arena *a, const struct condition *c);
/* Returns true if the replica is unhealthy, has failed permanently, or has failed repeatedly. */
bool condition_has_failed(const struct condition *c);
/* Returns true if the task has ended by itself, or would have if it did not restart in place, or if
 * its port is overdue. Some restarts are tolerated before the task is first healthy, because its
 * peers may be starting too. */
bool condition_has_broken_down(const struct task *t);
/* Returns true if the task's last exit was intended: it has exited with 0, and has a long restart
 * delay. */
bool condition_end_is_meant(const struct task *t);
/* Returns since when a ready task has run without a restart, in the swarm's ns. The API does not
 * show that time. */
int64_t condition_ready_since(const struct task *t);
/* Like condition_ready_since, for a task that serves, but excludes the time in which it still
 * refused connections to a route's port. */
int64_t condition_serving_since(const struct task *t);
/* Returns the ended task among `tasks` that t is waiting to restart, or NULL. Returns t itself if
 * it restarts in place. */
const struct task *condition_find_ended(const struct task *tasks, size_t n, const struct task *t);
/* Returns true if the task's restart delay is longer than CONDITION_DELAY_MS. */
bool condition_has_long_delay(const struct task *t);
#endif
