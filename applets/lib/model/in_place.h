/* in_place.h - tasks whose node stops and starts the same container. Pure.
 *
 * Under Compose, a container keeps its files when it restarts, and a user may stop and start it. In
 * Docker's swarm, a task ends with its container, and its states never go back.
 *
 * So a task that restarts in place keeps Docker's desired state RUNNING, and its observed state
 * only moves forward: to READY when the container is created, to STARTING at its first start, and
 * to RUNNING when it is first healthy. Two further structs describe the container: struct task_run
 * is what it does now, and struct desired_container (task.wish) is what a user has last asked of
 * it. Below, "desired state" means the container's.
 *
 * docs/reference/services.md has the rules that users see.
 */
#ifndef SB_MODEL_IN_PLACE_H
#define SB_MODEL_IN_PLACE_H
#include "applets/lib/model/table.h"

/* the first feature level at which an update can add stopped replicas */
enum { ADDED_STOPPED_LEVEL = 8 };

enum desired_action {
	DESIRED_START, /* starts a container that is stopped or has ended; leaves any other alone */
	DESIRED_STOP, /* a new task's container is only created */
	DESIRED_RESTART,
};

/* A container's desired state: what a user has last asked of it. A node carries out each such
 * request once. A new task inherits the last request for its replica. If a stopped container starts
 * again, by `docker start` or with its engine, the stop becomes a start with the same serial. */
struct desired_container {
	uint64_t serial; /* the swarm's time in ms; a later desired state has a higher one */
	int kind; /* enum desired_action */
	/* ns from the stop signal to the kill, for any stop while the desired state is pending;
	 * NULL: the spec's grace period */
	int64_t *timeout;
	int is_ordered; /* a start that waits for the service's dependencies, also stopped ones */
	/* a stop that lasts only until the engine restarts, regardless of the restart policy */
	int is_temporary;
};

enum activity {
	ACTIVITY_UP,
	ACTIVITY_RESTARTING, /* it waits for its next start */
	ACTIVITY_HELD, /* it waits for its next start until the managers clear task.is_held */
	ACTIVITY_ENDED, /* it has ended by itself, and its restart policy does not start it again */
	ACTIVITY_STOPPED, /* stopped by a request to the swarm, `docker stop` or `docker kill` */
	ACTIVITY_PAUSED,
};

enum health_status {
	HEALTH_STATUS_NONE,
	HEALTH_STATUS_STARTING,
	HEALTH_STATUS_HEALTHY,
	HEALTH_STATUS_UNHEALTHY
};

/* A part of a task's status. A task that is shut down keeps ACTIVITY_ENDED and its exit code. */
struct task_run {
	int activity; /* enum activity */
	int health; /* enum health_status */
	/* the last health check's output, while the container is unhealthy */
	const char *health_output;
	/* exits that are followed by an automatic restart, since a user last started it */
	uint64_t restarts;
	int64_t exit_code; /* the status of its last exit */
	int64_t started_at, ended_at; /* Unix ns of its last start and end; 0: never */
	int stays_stopped; /* it was stopped by hand, and does not return with its engine */
	int is_in_hook; /* its post_start has not ended */
	/* the error of a hook at its last start or stop (hooks.h), or NULL */
	const char *hook_error;
	uint64_t fulfilled; /* serial of the last desired state that the node has carried out */
};

extern const struct table desired_container_table, task_run_table;
extern const char *const desired_action_names[], *const activity_names[],
							 *const health_status_names[];

struct task;
struct task_spec;

/* Returns true if the tasks of this spec restart in place (RESTART_LABEL). */
bool in_place_is_set(const struct task_spec *spec);
/* Returns true if only a user may repeat the program of this spec (RESTART_NEVER_LABEL), whatever
 * has ended it. The spec need not restart in place. */
bool in_place_never_repeats(const struct task_spec *spec);
/* Returns true if the managers have shut down a task with RESTART_NEVER_LABEL before its program
 * ended by itself. */
bool in_place_is_cut_short(const struct task *t);
/* Returns the newer of two requests to start or stop a container, or `a` if they are equally new.
 * Either may be NULL. */
const struct desired_container *in_place_newer_state(const struct desired_container *a,
						     const struct desired_container *b);
/* Returns true if the task's node has yet to carry out a user's last request to start, stop or
 * restart its container. */
bool in_place_is_pending(const struct task *t);
/* Returns true if its node has yet to carry out a stop or a restart. */
bool in_place_must_halt(const struct task *t);
/* Returns true if the container is down only until its node carries out a user's start or restart.
 * That is not a crash, although the activity is the same as after one. */
bool in_place_awaits_start(const struct task *t);
/* Returns true if the task's last desired state is to stop. */
bool in_place_is_stopped(const struct task *t);
/* Returns true if the task's container has ended and will not restart by itself, and no user has
 * asked to start it again. */
bool in_place_has_ended(const struct task *t);
/* Returns true if the task stays down until a user starts or replaces it. */
bool in_place_is_at_rest(const struct task *t);
/* Returns true if the task's container runs now, and is healthy or has no check. The task need not
 * restart in place. */
bool in_place_is_well(const struct task *t);
#endif
