/* restartable.h - what a node knows of a container that it may start again. Pure.
 *
 * The task of such a container outlives the container's runs (model/in_place.h), and so must
 * outlive the daemon, too. The node reports the container's state (struct task_run) to the
 * managers, who give it back after a restart of the daemon. Each report is a write on all managers,
 * so the reports about a container that keeps changing are rate-limited.
 *
 * lifecycle/restarts.h decides about stops and starts. */
#ifndef SB_APPLETS_WORKER_TASKS_RESTARTABLE_H
#define SB_APPLETS_WORKER_TASKS_RESTARTABLE_H
#include "base/err.h"
#include "docker/logmux.h"
#include "applets/lib/model/hooks.h"

#define HOOK_ID_ENDING "-hook" /* appended to the task's id for the container of a pre_start step */

/* Why a container's last run is over. */
enum end_kind {
	END_NONE,
	END_OWN,
	END_UNHEALTHY, /* the node stopped the container because its health check failed */
	END_ORDERED, /* the node has stopped it for a desired state, or to start it again */
	END_BY_HAND, /* `docker stop` or `docker kill` */
	END_INTERRUPTED, /* the container ended together with its engine or host */
};

/* The engine call that a hook needs next (lifecycle/hook_calls.c). */
enum hook_step {
	HOOK_EXEC,
	HOOK_EXEC_START,
	HOOK_EXEC_INSPECT,
	HOOK_CLEAR, /* removes the container of an earlier attempt */
	HOOK_PULL,
	HOOK_CREATE,
	HOOK_CONNECT,
	HOOK_START,
	HOOK_WAIT,
	HOOK_LOGS,
	HOOK_REMOVE,
};

struct hook_progress {
	enum hook_stage stage;
	uint32_t index; /* the index among the stage's hooks; past the end if the stage is over */
	enum hook_step step;
	int has_pulled, has_failed;
	int64_t code;
	uint64_t end_ms; /* the deadline of pre_stop */
	char exec[65]; /* the engine's id of the command */
	char output[ERRMSG_MAX];
	struct logmux mux;
};

/* The engine call that an early health check needs next (lifecycle/early_check.c). */
enum early_check_step { EARLY_CHECK_CREATE, EARLY_CHECK_START, EARLY_CHECK_LOOK };

/* Zeroed at each start of the container. */
struct early_check {
	const char
		/* the request body that creates the check command, in `seen`; NULL for no check */
		*request;
	enum early_check_step step;
	char exec[65]; /* the engine's id of the command */
	uint64_t began_ms, asked_ms; /* when the container, and the command, were started */
	uint64_t due_ms; /* the time of the next step */
	uint64_t timeout_ms; /* a command that takes longer has failed */
	bool has_passed;
	bool awaits_engine; /* the container counts as healthy, but the engine has not checked it */
};

struct restart_state {
	int is_in_place; /* the task's spec asks for restarts in place */
	/* the node no longer restarts the task by itself, and lets the managers replace it */
	int is_given_up;
	struct task_run run;
	struct errmsg health_output, hook_error;
	uint64_t hook_error_serial; /* the serial of the desired state when hook_error was set */
	struct hook_progress hook;
	struct early_check early;
	enum end_kind end;
	enum end_kind halt; /* why the node is stopping the container without ending the task */
	int is_fenced; /* a copy may take over: neither the container nor a hook may run */
	int64_t fence_grace_ns; /* the longest time for the stop of a fenced container */
	/* no engine event about the container was missed since its last inspection */
	int is_watched;
	int is_paused; /* the container was paused at the last inspection */
	int is_signalled; /* an event has reported a stop signal since the last start */
	int is_killed; /* the last reported stop signal was SIGKILL */
	/* when an event reported the container's end, or 0 if none has since the last start */
	uint64_t died_ms;
	uint64_t due_ms; /* the time of the next start */
	uint64_t backoff_ms;
	/* the end of the restart policy's window; the restarts before the window */
	uint64_t window_ms, forgiven;
	/* the rate limit for reports: earlier reports have used it up until this time */
	uint64_t paid_ms;
	int is_report_owed;
	int told_rank; /* the rank (down, up or well) in the last report */
};

struct worker_task;
struct worker_tasks;

/* Returns true if the task may outlive its container's run. */
bool restartable_applies(const struct worker_task *t);
/* Returns true if the node starts the container after a boot, even without a manager. */
bool restartable_outlasts_boot(const struct worker_tasks *tasks, const struct worker_task *t);
/* Returns a user's request to stop, start or restart the container that the node has yet to carry
 * out, or NULL. */
const struct desired_container *restartable_find_desired_state(const struct worker_task *t);
/* Returns true if the container waits for its next start. */
bool restartable_is_waiting(const struct worker_task *t);
/* Returns true if the container stays down until a user starts it. */
bool restartable_is_at_rest(const struct worker_task *t);
/* Returns how often the node has restarted the container by itself, for
 * task_status.restarts_alone. */
uint64_t restartable_restarts_alone(const struct worker_task *t);
/* Stops a running container. It starts again, unless a desired state says otherwise. */
void restartable_halt(struct worker_tasks *tasks, struct worker_task *t, enum end_kind why);
/* Returns the end of a command's output as one line, in the step's arena. */
const char *restartable_one_line(struct worker_tasks *tasks, struct slice output);
/* Reports a change of `run`. After a burst, reports are delayed, so that a crash loop or a flapping
 * check causes about twelve reports a minute. While is_report_owed is set, call it again at each
 * retry. */
void restartable_report(struct worker_tasks *tasks, struct worker_task *t);
/* Returns the `run` for a status that is sent now, in the step's arena; or NULL if the status needs
 * no `run`. */
struct task_run *restartable_tell(struct worker_tasks *tasks, struct worker_task *t);
#endif
