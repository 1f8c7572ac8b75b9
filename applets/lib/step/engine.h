/* engine.h - events and effects of a worker's engine, and of its containers' files. Pure. */
#ifndef SB_STEP_ENGINE_H
#define SB_STEP_ENGINE_H
#include "base/slice.h"

struct event_engine_reply {
	uint64_t id;
	int status;		/* HTTP; 0: the engine cannot be reached */
	struct slice body;	/* empty if it came in pieces */
	struct slice why;	/* only with status 0 */
	int is_timeout;		/* the same: the engine has not answered in time */
};

struct event_engine_data {	/* a piece of a body, before EVENT_ENGINE_REPLY */
	uint64_t id;
	struct slice body;
};

struct event_processes {
	struct slice living;	/* those lines of EFFECT_PROCESSES whose process still runs */
};

struct event_task_files {	/* the answer to EFFECT_TASK_FILES, unless that removed the files */
	struct slice task_id;
	struct slice why;	/* why it failed; empty: the files exist */
};

struct effect_engine_call {
	uint64_t id;
	/* body: JSON or empty. No method: only connects, and the call is hijacked at once. */
	struct slice method, target, body;
	struct slice headers;	/* further lines, each "Name: value\r\n"; may be empty */
	uint64_t timeout_ms;
	int pieces;		/* deliver the body in pieces as it comes (EVENT_ENGINE_DATA) */
	int is_fresh;		/* on a new connection, which an engine that shuts down refuses */
	int hijacks;		/* with pieces: the answer turns the connection into a stream in
				 * both directions. An empty piece: the engine can take input */
	/* With pieces: each chunk of the body becomes a frame of stdout (docker/logmux.h). In the
	 * log of a container with a terminal, only the chunks show where a message begins. */
	int frames_chunks;
};

struct effect_engine_flow {	/* for a hijacked connection; `pauses` for any call with pieces */
	uint64_t id;
	struct slice input;	/* write these bytes; then an empty piece follows */
	int closes;		/* then close the sending side */
	int pauses;		/* deliver no output until the next effect without this flag */
};

struct effect_engine_cancel {	/* cancel the call and close its connection */
	uint64_t id;
};

/* API versions that the engine accepts, numbered as by http_path_version. */
struct effect_engine_versions {
	int lowest, highest;
	int is_podman;
};

struct effect_processes {	/* ask the kernel which of these processes still run */
	struct slice lines;	/* "TASK-ID PID CONTAINER-ID\n" */
};

struct task_file {
	struct slice content;	/* owned by the worker or the effects */
	uint32_t uid, gid, mode;
	int is_secret;		/* the content must never be written to a disk */
	int is_resolver;	/* a resolv.conf: add the settings of the engine and the host */
};

/* Write the files that a task's container mounts; file i is named i. Replaces the task's earlier
 * files. */
struct effect_task_files {
	struct slice task_id;
	const struct task_file *files;
	uint32_t count;		/* 0: remove the task's files; no event answers this */
	struct slice service_id;
	const struct projected_entry *sent;	/* model/projected.h: where some files belong */
	uint32_t sent_count;
	int has_host_users;	/* the container is outside the engine's user namespace */
};

/* Change a container's resolv.conf in the engine's folder. The file must stay the same one,
 * because the container has it mounted. */
struct effect_resolver {
	struct slice path, text;
	/* `text` is the address of a DNS server that comes before the others. */
	enum resolver_change { RESOLVER_ADD, RESOLVER_REMOVE } how;
};
#endif
