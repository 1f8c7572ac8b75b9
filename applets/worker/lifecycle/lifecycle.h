/* lifecycle.h - takes each task through its phases, with one engine call at a time. Pure.
 *
 * A task first gets its prerequisites from lower parts: its image, networks, files and volumes.
 * Then its container is created, started and stopped. Only the wiring calls this folder.
 *
 * If the engine does not answer, a task that has ended is replaced on another node after 6 seconds,
 * or after 30 seconds if it restarts in place. A task whose process still runs is replaced after 5
 * minutes. If the host shuts down, the node hands its tasks over as soon as all have ended.
 */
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

enum { PROCESSES_TEXT_MAX = WORKER_TASKS_MAX * 160 }; /* two ids and a number for each task */

/* Who awaits EVENT_PROCESSES. That event does not say, so only one question is open at a time. */
enum process_question { QUESTION_NONE, QUESTION_SILENT_ENGINE, QUESTION_HIDDEN };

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
	enum process_question question;
	uint64_t look_ms; /* when to ask about the hidden containers again */
	uint64_t awaited_ms; /* wait_reason_review does nothing before */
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

/* Enters the phase after a pause, which grows with each consecutive failure. */
void lifecycle_retry(struct lifecycle *life, struct worker_task *t, enum phase phase);
/* Builds the request for a task's container or a pre_start's, as this node's engine needs it.
 * files: only the members for a step. Changes the task. 0, or an error with msg. */
int lifecycle_create_request(struct lifecycle *life, struct task *task,
			     struct container_files files, struct docker_request *out,
			     struct errmsg *msg);
/* Asks the engine to create the container of a task that has all prerequisites. */
void lifecycle_create(struct lifecycle *life, struct worker_task *t);

/* ---- task_runner.c: assigns and runs tasks ---- */

/* Applies the manager's version of a task. */
void task_runner_assign(struct lifecycle *life, struct worker_task *t, const struct task *spec);
/* Runs queued tasks as long as there is room. */
void task_runner_pump(struct lifecycle *life);
void task_runner_reply(struct lifecycle *life, struct worker_task *t,
		       const struct event_engine_reply *ev);
/* Handles EVENT_PROCESSES. */
void task_runner_take_processes(struct lifecycle *life, struct slice living);

/* ---- prepare.c and task_image.c: PHASE_PREPARE ---- */

/* The answer of a prerequisite. */
enum readiness {
	NEED_IS_READY,
	NEED_WAITS, /* the task runs again when there is news */
	NEED_FAILS, /* t->why has the reason */
};

/* Lets the task get this prerequisite and all later ones. */
void prepare_begin(struct lifecycle *life, struct worker_task *t, enum need first);
/* Chooses the next step of a preparing task: it ends, waits, fails, or goes on to its container. */
void prepare_go(struct lifecycle *life, struct worker_task *t);
void prepare_reply(struct lifecycle *life, struct worker_task *t,
		   const struct event_engine_reply *ev);
/* Answer for NEED_IMAGE, and take the engine's answer for it. */
enum readiness task_image_need(struct lifecycle *life, struct worker_task *t);
void task_image_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev);
/* Notes and holds the pushed image of a container that an earlier daemon has created. */
void task_image_adopt(struct lifecycle *life, struct worker_task *t);

/* ---- container_end.c: why a container has ended, and the end of its task ---- */

/* Ends a task that has no running container: it has reached the desired state. */
void container_end_as_asked(struct lifecycle *life, struct worker_task *t);
/* Fails a task for a cause outside its program. That uses up no attempt. */
void container_end_blameless(struct lifecycle *life, struct worker_task *t, const char *why);
/* Ends a task whose container the engine does not have. */
void container_end_without_container(struct lifecycle *life, struct worker_task *t);
/* Sets restart.end to why the container has ended, never END_NONE, and notes the time of a kill
 * that may have been for lack of memory. */
void container_end_note(const struct lifecycle *life, struct worker_task *t,
			const struct container *c);
/* Returns the error text for an exit status other than 0, in the step's arena. */
const char *container_end_describe(struct lifecycle *life, const struct container *c);
/* Ends the task with its container, by restart.end. */
void container_end_finish(struct lifecycle *life, struct worker_task *t, const struct container *c);

/* ---- hook_calls.c: runs a task's hooks ---- */

/* Returns true if a hook of that stage is due. The task is then in PHASE_HOOK, and asks again after
 * the stage's last hook. */
bool hook_calls_begin(struct lifecycle *life, struct worker_task *t, enum hook_stage stage);
void hook_calls_go(struct lifecycle *life, struct worker_task *t);
void hook_calls_reply(struct lifecycle *life, struct worker_task *t,
		      const struct event_engine_reply *ev);
/* Takes a piece of the hook's output. */
void hook_calls_data(struct lifecycle *life, struct worker_task *t, struct slice input);
/* Gives up a hook that keeps the task from stopping. Call it in each step of PHASE_HOOK. */
void hook_calls_review(struct lifecycle *life, struct worker_task *t);

/* ---- early_check.c: finds a restarted or moved container healthy before its engine does ---- */

/* Decides after each inspection of a running container whether early checks go on. */
void early_check_review(struct lifecycle *life, struct worker_task *t, const struct container *c);
/* Returns true if the engine has completed no check since the container's last start. */
bool early_check_precedes_engine(const struct container *c);
/* Returns true if the task should now enter PHASE_EARLY_CHECK, or PHASE_INSPECT if it awaits the
 * engine's first check. Otherwise sets the timer for that. */
bool early_check_is_due(struct lifecycle *life, const struct worker_task *t);
void early_check_go(struct lifecycle *life, struct worker_task *t);
void early_check_reply(struct lifecycle *life, struct worker_task *t,
		       const struct event_engine_reply *ev);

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

/* ---- hidden_containers.c: containers that run, although the engine lacks them (enum
 * task_presence) ---- */

/* Asks the kernel about each missed container at once, and about the hidden ones every second. */
void hidden_containers_ask_processes(struct lifecycle *life);
/* Takes the answer. A task that may write to a volume or folder ends with its process, so that no
 * node starts a replacement before. Any other task ends at once. */
void hidden_containers_take_processes(struct lifecycle *life, struct slice living);

/* ---- silent_engine.c: tasks without an engine ---- */

/* Takes the kernel's answer: decides what happens to the tasks while the engine is silent. */
void engine_sync_processes(struct lifecycle *life, struct slice living);
/* Asks the kernel which containers run, if the engine has not answered for long enough. */
void silent_engine_ask_processes(struct lifecycle *life);
#endif
