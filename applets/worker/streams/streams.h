/* streams.h - data that flows through the node's session with a manager. Pure.
 *
 * The streams are logs, commands, archives and a new binary. No stream outlives its session. Calls
 * step_context.h, engine/, session/, tasks/ and transfers/writers.c. */
#ifndef SB_APPLETS_WORKER_STREAMS_H
#define SB_APPLETS_WORKER_STREAMS_H
#include "applets/worker/tasks/tasks.h"
#include "docker/logmux.h"

struct archive_job;
struct log_stream;
struct task_command;

struct log_streams {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct map all; /* log streams by id, as 8 bytes big-endian */
	/* struct log_flow, the flow control of one client's logs; keyed like `all` */
	struct map flows;
	uint64_t pages; /* the number of request log pages that the node has asked for */
};

struct task_commands {
	struct step_context *step;
	struct worker_engine *engine;
	const struct worker_session *session;
	struct worker_tasks *tasks;
	struct map all; /* id -> struct task_command */
};

struct binary_upgrade {
	struct step_context *step;
	const struct worker_session *session;
	struct buf binary; /* the bytes of the new swarmbox binary received so far */
};

/* ---- log_streams.c: log streams ---- */

void log_stream_order(struct log_streams *logs, const struct session_logs *order);
void log_stream_data(struct log_streams *logs, struct log_stream *l, struct slice piece);
/* Shows a piece of a hook's output to those who follow the task's log. Call it before the hook
 * takes that piece. */
void log_stream_hook(struct log_streams *logs, const struct worker_task *t, struct slice piece);
/* Handles EVENT_CHECKED. is_blocked: the host's firewall cannot be opened. */
void log_stream_checked(struct log_streams *logs, const struct event_checked *ev, int is_blocked);
/* Handles EVENT_REQUESTS. */
void log_stream_requests(struct log_streams *logs, const struct event_requests *ev);
/* Sends as much log data as the manager's flow control allows, and pauses the engine's logs that
 * must wait. */
void log_stream_pump(struct log_streams *logs);
/* Ends a stream with the engine's answer, or with status 0. */
void log_stream_reply(struct log_streams *logs, struct log_stream *l,
		      const struct event_engine_reply *ev);
/* Ends the streams that still read from the engine, with an error. */
void log_stream_lose_engine(struct log_streams *logs);
/* Forgets all streams and flows, when their session has ended. */
void log_stream_lose_session(struct log_streams *logs);
void log_stream_free_all(struct log_streams *logs);

/* ---- commands.c: users' commands in tasks ---- */

void commands_order(struct task_commands *commands, const struct session_exec *order);
void commands_data(struct task_commands *commands, struct task_command *c, struct slice bytes);
void commands_reply(struct task_commands *commands, struct task_command *c,
		    const struct event_engine_reply *ev);
/* Advances each command by one step. */
void commands_pump(struct task_commands *commands);
/* Disconnects from all commands, and tells the manager why if there is a session. */
void commands_end_all(struct task_commands *commands, const char *why);
/* Handles EVENT_TRANSFER_DONE. Returns 0 if the job was not that of an archive. */
int commands_job_ended(struct task_commands *commands, const struct event_transfer_done *ev);
void commands_done(struct task_commands *commands);

/* ---- archives.c: the jobs that export a volume or stage an archive ---- */

/* Returns NULL if the order's `archive` is invalid. */
struct archive_job *archives_new(const struct session_exec *order);
/* j may be NULL. */
void archives_free(struct archive_job *j);
/* Returns true if the job may start now: no task of an exported volume is just starting. */
bool archives_may_start(struct worker_tasks *tasks, const struct archive_job *j);
/* Starts the job. Its connection is the call with the same id. */
void archives_start(struct worker_tasks *tasks, struct archive_job *j, uint64_t id);
/* Returns true if a task that the export does not freeze may write to its volume. */
bool archives_has_new_writer(struct worker_tasks *tasks, const struct archive_job *j);

/* ---- binary.c: upgrades ---- */

void binary_order(struct binary_upgrade *upgrade, const struct session_upgrade *order);
#endif
