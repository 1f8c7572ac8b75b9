/* tasks.h - this node's tasks, their states and their run queues. Pure.
 *
 * Only the answer to an inspection changes what we know about a container; an engine event
 * merely causes an inspection. A task's next call is chosen only when there is room for it, so
 * the queues never contain outdated calls.
 *
 * These functions only queue a task, so any part may call them; lifecycle/ runs it. Calls
 * step_context.h and engine/, and reads session/. */
#ifndef SB_APPLETS_WORKER_TASKS_H
#define SB_APPLETS_WORKER_TASKS_H
#include "applets/worker/session/session.h"
#include "applets/worker/tasks/restartable.h"
#include "applets/worker/tasks/twins.h"
#include "applets/lib/engine/images/image.h"
#include "applets/lib/engine/own_tags.h"

enum {
	WORKER_TASKS_MAX = 20000, /* on one node, including tasks being removed */
	WORKER_ID_MAX = 64, /* length of a container's id in hex; a task's id has 25 characters */
	/* enough for Compose's container name, which must also be a valid DNS name */
	WORKER_NAME_SIZE = 256,
};

/* The state of a task's container, which determines the next call (table in lifecycle.c). */
enum phase {
	/* The engine's containers are not listed yet, or the task is not assigned yet. */
	PHASE_HELD,
	PHASE_PREPARE, /* gets its prerequisites (enum need) */
	PHASE_CREATE, /* waits for the engine's answer */
	PHASE_INSPECT, /* reads the state of the container */
	PHASE_CONNECT, /* connects the networks that the create request did not contain */
	PHASE_READY, /* created; waits for the desired state RUNNING */
	PHASE_START,
	PHASE_RUNNING, /* runs, healthy or not yet */
	PHASE_CHECK, /* runs, with a health check in progress: only on Podman */
	PHASE_EARLY_CHECK, /* runs, and the node itself tries its health check */
	PHASE_HOOK, /* a hook runs: before or after the start, or before the stop (model/hooks.h) */
	PHASE_STOP,
	PHASE_RESTARTABLE, /* does not run, and may start later (restartable.h) */
	PHASE_DEAD, /* ended; the container may be kept as history */
	PHASE_REMOVE,
	PHASE_ATTACHED, /* only keeps a container outside any service in a network (attach.c) */
	PHASE_COUNT,
};

/* A task's prerequisites, in the order in which it gets them (lifecycle/prepare.c). */
enum need { NEED_IMAGE, NEED_NETWORKS, NEED_FILES, NEED_VOLUMES, NEED_NOTHING };

/* How far a task has come with NEED_IMAGE. */
enum image_step {
	IMAGE_STEP_LOOK, /* asks whether the engine has the image */
	IMAGE_STEP_PULL, /* waits for a registry (pulls.h) */
	IMAGE_STEP_FETCH, /* waits for another node (image_transfers.c) */
	IMAGE_STEP_COMPARE, /* asks which processor the running version's image is for */
	IMAGE_STEP_DONE,
};

/* An engine can forget a container without ending it. Unless the presence is known, the task keeps
 * its container's id and pid, and none of its phases runs (lifecycle/hidden_containers.c). */
enum task_presence {
	PRESENCE_KNOWN, /* the engine has the container, or no process is left */
	PRESENCE_MISSED, /* the engine lacks it, and the kernel has yet to answer */
	PRESENCE_HIDDEN, /* the engine lacks it, but its process runs */
};

/* How long a container is taking to stop. PACE_HIDDEN: the engine has lost it, so it cannot be
 * stopped. */
enum stop_pace { PACE_USUAL, PACE_SLOW, PACE_HANGS, PACE_HIDDEN };

/* Where a task's container writes, and which container it waits for. Only one_writer.c changes
 * this. */
struct task_writes {
	struct arena arena; /* owns places */
	struct strings places; /* where its container may write (engine/writable.h) */
	int knows_places;
	enum stop_pace pace; /* the pace of this task's own stop */
	/* when the stop becomes slow, and hanging; slow_ms is 0 if it is not stopping */
	uint64_t slow_ms, hang_ms;
	char awaited[WORKER_ID_MAX + 1]; /* the task whose container must end first, or "" */
	enum stop_pace awaited_pace;
};

/* Which connections postpone a task's stop: none, those of lb, or all. */
enum drain_scope { DRAIN_NOTHING, DRAIN_ROUTES, DRAIN_ALL };

enum drain_stage {
	DRAIN_NOT_BEGUN,
	DRAIN_PAUSES, /* waits until search_ms */
	DRAIN_ASKS, /* the next search for open connections will include the task */
	DRAIN_AWAITS_ANSWER,
	DRAIN_OVER,
};

/* The wait for a task's open connections before its stop. lifecycle/drain.c changes this, and the
 * container's end zeroes it. */
struct drain_state {
	enum drain_stage stage;
	enum drain_scope scope;
	uint64_t began_ms;
	uint64_t spread_ms; /* by then, all nodes know that the task will stop */
	/* the time of the next or the current search for the task's connections */
	uint64_t search_ms;
	uint64_t end_ms; /* after this time, open connections no longer postpone the stop */
};

/* The ports at which a task refuses connections. The fields are as in struct task_refusal. */
struct seen_refusal {
	int stage;
	char ports[128], listeners[128];
};

struct worker_task {
	/* The task's id; for a container without that label, the container's id. */
	char id[WORKER_ID_MAX + 1];
	struct arena arena; /* owns spec */
	struct task *spec; /* the manager's last version; NULL: not assigned (yet) */
	struct list given_networks; /* its networks_attachments, before the worker adapts them */
	/* the number of the leader's last complete task list that contained this task */
	uint64_t generation;
	int removed; /* remove the container, then forget the task */
	enum phase phase;
	enum need need; /* in PHASE_PREPARE: the first prerequisite that it lacks */
	enum image_step image_step;
	int is_denied; /* the task cannot get the prerequisite `need` */
	uint64_t call; /* the engine call in progress, or 0 */
	int queued; /* 1: in a run queue */
	struct worker_task *next_run;
	uint64_t retry_ms; /* do nothing before this time; 0: no delay */
	unsigned tries; /* number of consecutive failures of the last call */
	/* the container: */
	char container[WORKER_ID_MAX + 1]; /* the engine's id, or "" */
	/* a container id that only an event has reported so far, or "" */
	char announced[WORKER_ID_MAX + 1];
	int running; /* the container was running at the last inspection */
	int lives; /* the engine does not answer, but the task's process runs */
	enum task_presence presence;
	int is_sought; /* the kernel's next answer decides `presence` */
	int ran; /* it was running at some time: only then it is kept as history */
	int is_new; /* this process has created or started the task's container */
	int is_unverified; /* only the managers say that it runs: inspect before reporting */
	struct restart_state restart;
	struct twins twins;
	struct task_writes writes;
	int listed; /* the engine's last list had its container */
	int again; /* an event arrived during the inspection: inspect again */
	/* until when an out-of-memory kill is reported as the node's problem, or 0 */
	uint64_t oom_ms;
	uint64_t sigkill_ms; /* when it ended by a SIGKILL that its engine does not explain; or 0 */
	int unhealthy; /* it is being stopped for being unhealthy */
	int is_evicted; /* it is being stopped because the host shuts down, or leaves */
	int awaits_guests; /* the task must stop, but its sidecars stop first (group_members.h) */
	int stop_signal; /* as in struct container */
	/* The engine or a user has sent a stop signal. If the container still runs at this time, it
	 * has ignored the signal. 0 without a signal. */
	uint64_t signalled_ms;
	struct drain_state drain;
	uint64_t check_ms; /* when a health check is due, on Podman; 0: never */
	char checked[64]; /* start of the last check, in the engine's format */
	/* The task may have files of secrets and configs on disk, perhaps from an earlier
	 * daemon. */
	int may_have_files;
	int has_files; /* this process has written the files of its secrets and configs */
	/* the spec has named other secrets or configs since the files were written */
	int has_outdated_files;
	int has_resolver; /* its files include a resolv.conf */
	int writing_files; /* waits for EVENT_TASK_FILES */
	uint32_t mounts_ready; /* on Podman: the number of mounts whose volumes exist */
	uint32_t attached; /* number of connected networks, in the order of the spec */
	int has_stale_network; /* a network was recreated: connect it again before the next start */
	/* a network was recreated, so the engine may have dropped the MAC address */
	int may_lack_mac;
	enum image_origin origin; /* where the engine's image came from */
	uint64_t looked; /* the tick of pulls.c at which `origin` was read */
	/* why the image could not be fetched, or why another prerequisite failed */
	struct errmsg why;
	/* it asks other nodes for its image, because the registry does not answer */
	int is_impatient;
	int has_fetched; /* a fetch from other nodes has ended, and may have brought its image */
	/* our tag to look for if the engine still lacks the image's name */
	enum own_tag_kind sought_tag;
	int looks_for_id; /* its pushed image lacks our tag, so the engine is asked for it by id */
	/* the engine's id of the task's image, if the engine does not know that image by name; or
	 * "" */
	char image_id[OWN_TAG_SIZE];
	/* the image id of the task's container in the engine's list, or "" */
	char listed_image[OWN_TAG_SIZE];
	/* the name that Compose would give the listed container, by its labels; or "" */
	char listed_name[WORKER_NAME_SIZE];
	/* the creation time of the task's container in the engine's list, as Unix time */
	int64_t listed_s;
	/* for IMAGE_STEP_COMPARE: the processor that the task's image is for */
	char foreign_processor[16];
	/* the reported status: */
	int state; /* enum task_state; never goes back */
	int dirty;
	int end_known; /* the manager knows that it has ended: do not report that */
	const char *message; /* a string literal */
	int is_fetching; /* the task is preparing, and asks other nodes for its image */
	uint64_t preparing_ms; /* when it became PREPARING */
	char awaited[256]; /* as in struct task_status; "": nothing (lifecycle/wait_reason.c) */
	struct errmsg err;
	uint64_t err_causes; /* enum cause; 0 stands for CAUSE_OTHER */
	struct seen_refusal refusal; /* set by network/listeners.c */
	int has_check; /* the container has a health check */
	int64_t timestamp;
	int64_t pid, exit_code;
	uint64_t mac; /* this and the next field are as in struct container_status */
	int has_other_dns;
	struct arena seen; /* owns the memory of all fields below */
	struct strings image_volumes, anonymous; /* as in struct container_status */
	/* The path of the container's resolv.conf, and the gateway to list in it. Both are NULL,
	 * except for a container outside any service that was created without this network's
	 * dns. */
	const char *resolv_path, *gateway;
	struct list ports; /* struct port_config */
};

struct run_queue {
	struct worker_task *first, *last;
};

struct worker_tasks {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct map all; /* id -> struct worker_task */
	struct run_queue quick_run, slow_run;
	unsigned dirty; /* how many statuses must be sent */
	/* a user's command waits for one of these statuses, so send them without delay */
	int is_awaited;
	unsigned hanging; /* how many containers do not stop */
};

/* ---- task.c: the table and the queues ---- */

struct worker_task *task_get(struct worker_tasks *tasks, struct slice id);
/* Returns the task of the main container in `service` that the sidecar t shares with
 * (model/share.h), or NULL if the node does not know that task. service may be NULL. */
struct worker_task *task_find_owner(struct worker_tasks *tasks, const struct task *t,
				    const char *service);
/* Returns the task with that id, and creates it if needed; NULL if there are too many. */
struct worker_task *task_add(struct worker_tasks *tasks, struct slice id);
void task_remove(struct worker_tasks *tasks, struct worker_task *t);
/* Returns 1 if the task's next engine call mostly waits, as a stop does. */
int task_is_slow(const struct worker_task *t);
/* Queues a changed task: its next call is chosen when there is room. */
void task_run(struct worker_tasks *tasks, struct worker_task *t);
/* Marks the container's state as unknown, after losing the engine. */
void task_hold(struct worker_tasks *tasks, struct worker_task *t);
/* Notes that the engine lacks the task's container. Returns 1 if its process may still run. */
int task_miss_container(struct worker_task *t);
void task_fail(struct worker_tasks *tasks, struct worker_task *t, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void task_changed(struct worker_tasks *tasks, struct worker_task *t);
/* Copies the paths of its container's volumes into t->seen. */
void task_keep_volumes(struct worker_task *t, const struct strings *of_image,
		       const struct strings *anonymous);
/* Advances the observed state; ignores an earlier state. */
void task_observe(struct worker_tasks *tasks, struct worker_task *t, int state);
/* Moves to a phase, whose `go` runs as soon as there is room. */
void task_to(struct worker_tasks *tasks, struct worker_task *t, enum phase phase);
/* These return 1 if the task is preparing, and waits for this prerequisite or image step. */
int task_awaits(const struct worker_task *t, enum need need);
int task_awaits_image(const struct worker_task *t, enum image_step step);
/* Both queue a task that waits for a prerequisite. task_image_to moves it to another image step;
 * task_deny records that the prerequisite cannot be met. */
void task_image_to(struct worker_tasks *tasks, struct worker_task *t, enum image_step step);
void task_deny(struct worker_tasks *tasks, struct worker_task *t, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
/* Frees t, which must have no call in progress and no container. */
void task_forget(struct worker_tasks *tasks, struct worker_task *t);
/* Returns 1 if the managers keep the task's container for its files (RETENTION_KEPT). */
int task_keeps_container(const struct worker_task *t);
int task_has_failed(const struct worker_task *t);
int task_desired(const struct worker_task *t);
/* Returns 1 if the task's container must not run. */
int task_must_stop(const struct worker_task *t);
/* Returns 1 if the task's container must stop, permanently or for a restart. */
int task_must_halt(const struct worker_task *t);
/* Returns how many of the task's networks the create request contains. Docker 28 ignores the MAC
 * address of a network that is connected later, so it is all of them if the engine permits. */
uint32_t task_networks_at_create(const struct worker_tasks *tasks, const struct worker_task *t);
/* Returns the time between the stop signal and the kill; -1 if only the engine knows it. */
int64_t task_grace_ns(const struct worker_task *t);
/* Returns 1 if the task must stop because the container whose namespace it shares has ended. */
int task_has_lost_owner(const struct worker_task *t);
/* Returns the run queue for the task's phase. */
struct run_queue *task_queue_of(struct worker_tasks *tasks, const struct worker_task *t);
/* Queues the task, and cancels a health check in progress if the task must stop now. */
void task_reconsider(struct worker_tasks *tasks, struct worker_task *t);
/* Adopts the manager's status for a task that is new to this process. The engine's list will show
 * whether the container still exists. */
void task_take_over_status(struct worker_tasks *tasks, struct worker_task *t,
			   const struct task_status *status);
void task_free_all(struct worker_tasks *tasks);

/* ---- task_events.c: news from the engine and the timer ---- */

void task_event(struct worker_tasks *tasks, const struct docker_event *event);
/* Handles EVENT_TASK_FILES. */
void task_files_written(struct worker_tasks *tasks, const struct event_task_files *ev);
/* Queues the tasks whose retry is due. */
void task_retry(struct worker_tasks *tasks);
/* Lets every task continue from the state in `found`, the engine's list of struct container. */
void task_events_adopt(struct worker_tasks *tasks, const struct list *found);
/* After losing the engine, whose calls are cancelled: holds all tasks. */
void task_events_lost(struct worker_tasks *tasks);

/* ---- task_problems.c: the engine's shortcomings ---- */

/* Reports the engine's warnings about a task's new container as a problem of its service. "" clears
 * the problem. */
void task_problems_created(struct worker_tasks *tasks, const struct worker_task *t,
			   const char *warnings);
/* Clears the service's engine warnings if this was its last task on this node. */
void task_problems_ended(struct worker_tasks *tasks, const struct worker_task *t);
/* Notes that the kernel has killed a process of the task for lack of memory. */
void task_problems_killed(struct worker_tasks *tasks, struct worker_task *t);
/* Clears outdated out-of-memory problems. Sets a problem while the engine ignores a running task's
 * memory limit. */
void task_problems_review_memory(struct worker_tasks *tasks);
#endif
