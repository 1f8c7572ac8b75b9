/* lifecycle.h - takes each task through its phases, with one engine call at a time. Pure.
 *
 * A phase asks a lower part for what the task needs: its image, networks, files or volumes. That
 * part queues the task again when there is news. Only the wiring calls this folder. */
#ifndef SB_APPLETS_WORKER_LIFECYCLE_H
#define SB_APPLETS_WORKER_LIFECYCLE_H
#include "applets/worker/clients/clients.h"
#include "applets/worker/tasks/group_members.h"
#include "applets/worker/tasks/one_writer.h"
#include "applets/worker/tasks/payloads.h"

struct task_drain {
	struct step_context *step;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	const struct data_plane *plane;
	int is_due; /* ask the kernel for connections of stopping tasks */
};

/* The parts that the phases ask. The phases' own state is in each task. */
struct lifecycle {
	struct step_context *step;
	struct worker_engine *engine;
	struct worker_session *session;
	struct worker_tasks *tasks;
	struct task_payloads *payloads;
	struct bridges *bridges;
	struct pulls *pulls;
	struct retained *retained;
	struct duties *duties;
	struct attach_requests *attach;
	struct task_drain *drain;
};

/*
 * Functions of one phase. go: called when no call is in progress and there is room for one: makes
 * the phase's call, or moves to another phase, or does nothing and so waits for the manager or an
 * engine event. reply: handles the answer (status > 0).
 */
struct wphase_row {
	void (*go)(struct lifecycle *life, struct worker_task *t);
	void (*reply)(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev);
};

extern const struct wphase_row lifecycle_table[PHASE_COUNT];

/* ---- runner.c: assigns and runs tasks ---- */

/* Applies the manager's version of a task. */
void task_assign(struct lifecycle *life, struct worker_task *t, const struct task *spec);
/* Runs queued tasks as long as there is room. */
void task_pump(struct lifecycle *life);
void task_reply(struct lifecycle *life, struct worker_task *t, const struct event_engine_reply *ev);

/* ---- task_image.c: PHASE_IMAGE, PHASE_PULL and PHASE_FETCH ---- */

void task_image_go(struct lifecycle *life, struct worker_task *t);
void task_image_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev);
void task_image_pull_go(struct lifecycle *life, struct worker_task *t);
void task_image_fetch_go(struct lifecycle *life, struct worker_task *t);

/* ---- ends.c: why a container has ended, and the end of its task ---- */

/* Ends a task that has no running container: it has reached the desired state. */
void ends_as_asked(struct lifecycle *life, struct worker_task *t);
/* Fails a task for a cause outside its program. That uses up no attempt. */
void ends_blameless(struct lifecycle *life, struct worker_task *t, const char *why);
/* Returns why the container has ended; never END_NONE. */
enum end_kind ends_judge(const struct lifecycle *life, const struct worker_task *t,
			 const struct container *c);
/* Returns the error text for an exit status other than 0, in the step's arena. */
const char *ends_describe(struct lifecycle *life, const struct container *c);
/* Ends the task with its container, by kept.end. */
void ends_finish(struct lifecycle *life, struct worker_task *t, const struct container *c);

/* ---- restarts.c: stops and starts the same container (tasks/kept.h) ---- */

/* Notes a start since the last inspection, by us or by hand. */
void restarts_saw_start(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Notes the health and the pauses of a running container. */
void restarts_saw_running(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Returns 1 if the task outlives this end of its container, and plans the next start. */
int restarts_keep(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Plans another attempt after the engine has refused a restart. */
void restarts_refused(struct lifecycle *life, struct worker_task *t, const char *why);
/* Halts a running container if a wish or its health asks for that. */
void restarts_review_running(struct lifecycle *life, struct worker_task *t);
/* Returns 1 if the container must wait in PHASE_KEPT. */
int restarts_hold_start(const struct lifecycle *life, const struct worker_task *t);
/* Runs that phase. A restart passes all phases from PHASE_NETWORK, like the first start. */
void restarts_kept_go(struct lifecycle *life, struct worker_task *t);

/* ---- hook_calls.c: runs a task's hooks ---- */

/* Returns 1 if a hook of that stage is due. The task is then in PHASE_HOOK, and asks again after
 * the stage's last hook. */
int hook_calls_begin(struct lifecycle *life, struct worker_task *t, enum hook_stage stage);
void hook_calls_go(struct lifecycle *life, struct worker_task *t);
void hook_calls_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev);
/* Takes a piece of the hook's output. */
void hook_calls_data(struct lifecycle *life, struct worker_task *t, struct slice input);
/* Gives up a hook that keeps the task from stopping. Call it in each step of PHASE_HOOK. */
void hook_calls_review(struct lifecycle *life, struct worker_task *t);

/* ---- drain.c: lets the connections of a task end before it is stopped ---- */

/* Returns 1 if a running task that must stop should wait, and sets its retry_ms. */
int drain_must_wait(struct task_drain *drain, struct worker_task *t);
/* Asks the kernel about all waiting tasks at once. */
void drain_run(struct task_drain *drain);
/* Handles EVENT_CONNECTED. */
void drain_connected(struct task_drain *drain, const struct event_connected *ev);

/* ---- shutdown.c: the daemon or its host stops ---- */

/* Announces that the daemon is about to end. If the host shuts down, first stops the tasks that
 * may write to shared storage. */
void shutdown_run(struct lifecycle *life);
/* Returns how far the host's shutdown has come. */
enum shutdown_stage shutdown_progress(const struct lifecycle *life);

/* ---- silent_engine.c: tasks without an engine ---- */

/* Handles EVENT_PROCESSES: decides what happens to the tasks while the engine is silent. */
void engine_sync_processes(struct lifecycle *life, struct slice living);
/* Asks the kernel which containers run, because the engine does not answer. */
void silent_engine_ask_processes(struct lifecycle *life);
#endif
