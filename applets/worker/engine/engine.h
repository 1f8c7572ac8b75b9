/* engine.h - what is known of the engine, and the calls to it that are in progress. Pure.
 *
 * Each kind of call has its own maximum, so the table has room for every part. The answer to a
 * cancelled call is ignored. Calls only step_context.h. */
#ifndef SB_APPLETS_WORKER_ENGINE_H
#define SB_APPLETS_WORKER_ENGINE_H
#include "applets/worker/step_context.h"
#include "applets/lib/engine/container.h"
#include "applets/lib/model/quota.h"

enum {
	/* The limit for calls that keep the engine busy. More calls would only wait inside the
	 * engine, for locks or the disk. */
	WORKER_CALLS_MAX = 16,
	/* Calls that mostly wait: container stops, each with a grace period. At this limit, a
	 * further stop must wait for another to end, so the limit exceeds the size of a large
	 * project. */
	WORKER_SLOW_MAX = 256,
	WORKER_LOGS_MAX = QUOTA_LOGS_MAX, /* log streams, with one connection each */
	WORKER_COMMANDS_MAX = QUOTA_COMMANDS_MAX, /* users' commands, with two calls each */
	/* the commands that are archives, with one process each */
	WORKER_ARCHIVES_MAX = QUOTA_ARCHIVES_MAX,
	WORKER_ATTACHES_MAX = 16, /* concurrent CALL_ATTACH calls, for clients' containers */
	/* Measurements of tasks at once. An engine before API 1.41 takes a second for each. */
	WORKER_MEASURES_MAX = 8,
	PULLS_MAX = 32, /* images that are pulled at once */
	WORKER_CALLS_ALL = WORKER_CALLS_MAX + WORKER_SLOW_MAX + WORKER_LOGS_MAX +
			   2 * WORKER_COMMANDS_MAX + PULLS_MAX + 1 + WORKER_ATTACHES_MAX +
			   WORKER_MEASURES_MAX + 8,
};

enum call_kind {
	CALL_NONE,
	CALL_ENGINE,
	CALL_EVENTS,
	CALL_TASK,
	CALL_NETWORK,
	CALL_LOG,
	CALL_USAGE,
	CALL_ATTACH,
	CALL_COMMAND,
	CALL_PRUNE,
	CALL_PULL,
	CALL_RETAINED,
	CALL_INFO,
	CALL_HOST_NETWORKS,
	CALL_UNMANAGED,
	CALL_OLD_CONTAINER,
	CALL_ARCHIVE, /* a plain connection: to an archive's job, or of a client to the engine */
};

struct engine_request {
	uint64_t id;
	enum call_kind kind;
	int slow;
	/* What the call is for: a worker_task, task_bridge, log_stream, attach_request, pull or
	 * task_command. */
	void *owner;
};

enum engine_state {
	ENGINE_DOWN, /* waits until retry_ms */
	ENGINE_VERSION, /* in this and the next three states, one call is in progress */
	ENGINE_INFO,
	ENGINE_NETWORKS,
	ENGINE_CONTAINERS,
	ENGINE_UP,
};

struct worker_engine {
	struct step_context *step;
	enum engine_state state;
	struct errmsg why; /* why the engine does not answer, or "" if it does */
	unsigned tries;
	struct docker_versions versions;
	char dir[256];
	char log_driver[32]; /* the engine's default log driver, or "" if it reports none */
	int remaps_users; /* the engine runs with userns-remap */
	int lacks_memory_limits; /* the engine accepts memory limits, but ignores them */
	int keeps_containers; /* containers outlive the engine's process: live-restore, or Podman */
	/* the containers stop with the engine's process, as the engine last reported */
	int ends_containers;
	int has_left; /* the engine has closed its connections, and is not back */
	/* when the engine last came back from a stop that may have ended the containers, in Unix
	 * ns */
	int64_t since_ns;
	uint64_t retry_ms, up_ms;
	uint64_t heard_ms; /* when the engine last sent something */
	uint64_t check_ms; /* when to check whether it still answers */
	uint64_t check_call; /* the call for that check, or 0 */
	/* when to ask for the engine's description again, and the id of that call */
	uint64_t info_ms, info_call;
	/* When the current or last period of silence began; 0: it was never silent. */
	uint64_t silent_ms;
	int gave_up; /* silent for too long: report that other nodes should run this node's tasks */
	struct lines events;
	struct arena description_arena;
	struct node_description description;
	int described;
	struct engine_request calls[WORKER_CALLS_ALL];
	unsigned quick, slow; /* the numbers of quick and slow calls for tasks */
};

/* ---- calls.c: engine calls in progress ---- */

/* Sends a request to the engine, and returns the call's id. more: the body arrives in pieces. The
 * caller must have checked that the table of calls has room. */
uint64_t call_start(struct worker_engine *engine, enum call_kind kind, void *owner,
		    const struct docker_request *request, int more);
/* Works like call_start, for CALL_TASK. The call counts against the quick or the slow limit. */
uint64_t call_start_task(struct worker_engine *engine, void *task,
			 const struct docker_request *request, int is_slow);
/* Enters a call into the table without sending a request. The caller must have checked that the
 * table has room. */
struct engine_request *call_add(struct worker_engine *engine, enum call_kind kind, void *owner);
void call_cancel(struct worker_engine *engine, uint64_t id);
/* Cancels all calls for this owner, which is about to be freed. */
void call_forget(struct worker_engine *engine, const void *owner);
/* Returns the call, or NULL if it was cancelled. */
struct engine_request *call_find(struct worker_engine *engine, uint64_t id);
/* Removes an answered call from the table and returns it. */
struct engine_request call_end(struct worker_engine *engine, struct engine_request *c);
void call_cancel_all(struct worker_engine *engine);

/* ---- engine_state.c: its health and description ---- */

/* Starts connecting: requests the engine's version. Ends in ENGINE_UP or engine_sync_lost. */
void engine_sync_probe(struct worker_engine *engine);
/* Checks whether a quiet engine still answers. */
void engine_sync_check(struct worker_engine *engine);
/* Returns what templates know of this node. */
struct template_node task_template_node(const struct worker_engine *engine);
/* Enters one of the states of connecting to the engine, and sends that state's request. */
void engine_state_ask(struct worker_engine *engine, enum engine_state state,
		      struct docker_request request);
/* Stores a copy of the node's description. Returns true if the description has changed. */
bool engine_state_describe(struct worker_engine *engine, const struct node_description *d);
/* Sets a size limit for the log of t, a shallow copy of a task, unless the log is already
 * limited. */
void engine_state_limit_log(const struct worker_engine *engine, struct task *t);
void engine_state_done(struct worker_engine *engine);
#endif
